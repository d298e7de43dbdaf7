package dev.mure.cli.command.rollout;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The {@code rollout} command group. */
public final class RolloutCommands implements CommandGroup {
    @Override
    public String description() {
        return "Manage rolling updates and rollbacks: watch, pause, resume, abort.";
    }

    @Override
    public List<String> verbs() {
        return List.of("abort", "ls", "pause", "promote", "resume", "set", "status", "step", "watch");
    }

    @Override
    public @Nullable Command verb(String name) {
        return switch (name) {
            case "abort" -> new RolloutAbort();
            case "ls", "list" -> new RolloutList();
            case "pause" -> RolloutControlCommand.pause();
            case "promote" -> RolloutControlCommand.promote();
            case "resume" -> RolloutControlCommand.resume();
            case "set" -> new RolloutSet();
            case "status" -> new RolloutStatus();
            case "step" -> new RolloutStep();
            case "watch" -> new RolloutWatch();
            default -> null;
        };
    }
}
