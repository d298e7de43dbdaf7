package dev.mure.cli.command.stack;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.command.tasks.TaskList;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.StackLabel;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.ListServicesResponse;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.ServiceView;
import java.util.ArrayList;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure stack ps}. */
final class StackTasks implements Command {
    @Override
    public CommandSpec spec() {
        return TaskList.declare(FlagSpecs.command("[OPTIONS] STACK", "List the tasks of a stack.")).build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        String stack = invocation.flags().onlyArgument("STACK");
        ListTasksRequest.Builder tasks = TaskList.filter(invocation).toBuilder();
        for (ServiceView service : invocation.client().call(ListServicesRequest.newBuilder()
                .addLabels(StackLabel.KEY + '=' + stack)
                .setConsistency(tasks.getConsistency())
                .build(), ListServicesResponse.getDefaultInstance()).getServicesList()) {
            tasks.addServices(service.getId());
        }
        if (tasks.getServicesCount() == 0) {
            throw new CommandException(ExitCode.FAILURE, "nothing found in stack: " + stack);
        }
        ListTasksResponse response = invocation.client().call(tasks.build(), ListTasksResponse.getDefaultInstance());
        StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
        TaskList.print(new ArrayList<>(response.getTasksList()), invocation);
        return ExitCode.OK;
    }
}
