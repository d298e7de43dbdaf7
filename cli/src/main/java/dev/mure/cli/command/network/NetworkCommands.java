package dev.mure.cli.command.network;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The {@code network} command group. */
public final class NetworkCommands implements CommandGroup {
    @Override
    public String description() {
        return "Make networks in which services on all nodes find each other.";
    }

    @Override
    public List<String> verbs() {
        return List.of("create", "inspect", "ls", "rm");
    }

    @Override
    public @Nullable Command verb(String name) {
        return switch (name) {
            case "create" -> new NetworkCreate();
            case "inspect" -> new NetworkInspect();
            case "ls", "list" -> new NetworkList();
            case "rm", "remove" -> new NetworkRemove();
            default -> null;
        };
    }
}
