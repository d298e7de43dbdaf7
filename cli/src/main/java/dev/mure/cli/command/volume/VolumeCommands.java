package dev.mure.cli.command.volume;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The {@code volume} command group. */
public final class VolumeCommands implements CommandGroup {
    @Override
    public String description() {
        return "Manage volumes: list, inspect, release and remove them.";
    }

    @Override
    public List<String> verbs() {
        return List.of("inspect", "ls", "release", "rm");
    }

    @Override
    public @Nullable Command verb(String name) {
        return switch (name) {
            case "inspect" -> new VolumeInspect();
            case "ls", "list" -> new VolumeList();
            case "release" -> new VolumeRelease();
            case "rm", "remove" -> new VolumeRemove();
            default -> null;
        };
    }
}
