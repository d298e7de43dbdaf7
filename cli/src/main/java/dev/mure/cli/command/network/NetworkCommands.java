package dev.mure.cli.command.network;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The {@code network} command group. */
public final class NetworkCommands implements CommandGroup {
    @Override
    public String description() {
        return "Manage networks that connect services across nodes.";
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
