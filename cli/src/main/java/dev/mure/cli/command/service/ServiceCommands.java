package dev.mure.cli.command.service;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import dev.mure.cli.command.access.ServiceLogs;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The {@code service} command group. */
public final class ServiceCommands implements CommandGroup {
    @Override
    public String description() {
        return "Manage services: create, inspect, update, roll back and remove them.";
    }

    @Override
    public List<String> verbs() {
        return List.of("create", "history", "inspect", "logs", "ls", "ps", "rm", "rollback", "scale", "update");
    }

    @Override
    public @Nullable Command verb(String name) {
        return switch (name) {
            case "create" -> new ServiceCreate();
            case "history" -> new ServiceHistory();
            case "inspect" -> new ServiceInspect();
            case "logs" -> ServiceLogs.ofService();
            case "ls", "list" -> new ServiceList();
            case "ps" -> new ServiceTasks();
            case "rm", "remove" -> new ServiceRemove();
            case "rollback" -> new ServiceRollback();
            case "scale" -> new ServiceScale();
            case "update" -> new ServiceUpdate();
            default -> null;
        };
    }
}
