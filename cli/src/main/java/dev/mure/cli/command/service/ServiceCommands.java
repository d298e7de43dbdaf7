package dev.mure.cli.command.service;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.CommandGroup;
import dev.mure.cli.command.EachArgument;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.access.ServiceLogs;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.RemoveServiceRequest;
import dev.mure.v1.RemoveServiceResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** The {@code service} command group. */
public final class ServiceCommands implements CommandGroup {
    @Override
    public String description() {
        return "Manage services: create, inspect, update, restart, roll back and remove them.";
    }

    @Override
    public List<String> verbs() {
        return List.of("create", "history", "inspect", "logs", "ls", "ps", "restart", "rm", "rollback", "scale",
                "update");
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
            case "restart" -> new ServiceRestart();
            case "rm", "remove" -> new ServiceRemove();
            case "rollback" -> new ServiceRollback();
            case "scale" -> new ServiceScale();
            case "update" -> new ServiceUpdate();
            default -> null;
        };
    }

    /** {@code mure service rm}. */
    private static final class ServiceRemove implements Command {
        @Override
        public CommandSpec spec() {
            return FlagSpecs.command("SERVICE [SERVICE...]", "Remove one or more services and their tasks.")
                    .aliases("remove")
                    .build();
        }

        @Override
        public ExitCode run(Invocation invocation) {
            return EachArgument.run(invocation, "SERVICE", service -> {
                RemoveServiceResponse removed = invocation.client()
                        .call(RemoveServiceRequest.newBuilder().setRequest(invocation.newRequestId(0))
                                .setService(service).build(), RemoveServiceResponse.getDefaultInstance());
                invocation.warn(removed.getWarningsList());
                invocation.out().append(service).append('\n');
            });
        }
    }
}
