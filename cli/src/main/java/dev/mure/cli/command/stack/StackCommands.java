package dev.mure.cli.command.stack;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import dev.mure.cli.command.access.ServiceLogs;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The {@code stack} command group. */
public final class StackCommands implements CommandGroup {
    @Override
    public String description() {
        return "Manage stacks: applications deployed from compose files.";
    }

    @Override
    public List<String> verbs() {
        return List.of("config", "deploy", "export", "logs", "ls", "ps", "rm", "rollback", "services");
    }

    @Override
    public @Nullable Command verb(String name) {
        return switch (name) {
            case "config" -> new StackConfig();
            case "deploy", "up" -> new StackDeploy();
            case "export" -> new StackExport();
            case "logs" -> ServiceLogs.ofStack();
            case "ls", "list" -> new StackList();
            case "ps" -> new StackTasks();
            case "rm", "remove", "down" -> new StackRemove();
            case "rollback" -> new StackRollback();
            case "services" -> new StackServices();
            default -> null;
        };
    }
}
