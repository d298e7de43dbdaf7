package dev.mure.cli.command.service;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.command.tasks.TaskList;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.transport.Code;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.TaskView;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure service ps}: lists the current task of each slot, followed by the tasks that it replaced. */
final class ServiceTasks implements Command {
    @Override
    public CommandSpec spec() {
        return TaskList.declare(
                FlagSpecs.command("[OPTIONS] SERVICE [SERVICE...]", "List the tasks of one or more services.")).build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        List<String> services = flags.requireArguments("SERVICE");
        ListTasksRequest filter = TaskList.filter(invocation);
        List<TaskView> tasks = new ArrayList<>();
        List<String> errors = new ArrayList<>();
        for (String service : services) {
            try {
                ListTasksResponse response =
                        invocation.client().call(filter.toBuilder().addServices(service).build(),
                                ListTasksResponse.getDefaultInstance());
                StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
                tasks.addAll(response.getTasksList());
            } catch (ControlApiException e) {
                if (e.code() != Code.NOT_FOUND) {
                    throw e;
                }
                errors.add("no such service: " + service);
            }
        }
        if (errors.size() < services.size()) {
            TaskList.print(tasks, invocation);
        }
        for (String error : errors) {
            invocation.err().append("mure: ").append(error).append('\n');
        }
        return errors.isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
    }
}
