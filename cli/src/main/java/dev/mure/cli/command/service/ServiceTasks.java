package dev.mure.cli.command.service;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.command.names.NameHints;
import dev.mure.cli.command.names.NameKind;
import dev.mure.cli.command.tasks.TaskList;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.transport.Code;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.ServiceView;
import dev.mure.v1.TaskView;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure service ps}: lists the current task of each slot, followed by the tasks that it replaced. */
final class ServiceTasks implements Command {
    @Override
    public CommandSpec spec() {
        return TaskList.declare(
                FlagSpecs.command("[OPTIONS] SERVICE [SERVICE...]", "List the tasks of one or more services.", "",
                        "For a job with a schedule, also shows the next due time and the last runs."))
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        List<String> services = flags.requireArguments("SERVICE");
        ListTasksRequest filter = TaskList.filter(invocation);
        List<TaskView> tasks = new ArrayList<>();
        List<String> errors = new ArrayList<>();
        StringBuilder schedules = new StringBuilder();
        boolean showsSchedules = !flags.isSet("--quiet") && !flags.has("--format");
        for (String service : services) {
            try {
                ListTasksResponse response =
                        invocation.client().call(filter.toBuilder().addServices(service).build(),
                                ListTasksResponse.getDefaultInstance());
                StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
                tasks.addAll(response.getTasksList());
                if (showsSchedules && mayBeJob(response)) {
                    schedules.append(scheduleOf(service, invocation));
                }
            } catch (ControlApiException e) {
                if (e.code() != Code.NOT_FOUND) {
                    throw e;
                }
                errors.add("no such service: " + service
                        + NameHints.of(e, invocation.client(), List.of(NameKind.SERVICE), service));
            }
        }
        if (errors.size() < services.size()) {
            TaskList.print(tasks, invocation);
            invocation.out().append(schedules.toString());
        }
        for (String error : errors) {
            invocation.err().append("mure: ").append(error).append('\n');
        }
        return errors.isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
    }

    /** Saves a request for any other service. */
    private static boolean mayBeJob(ListTasksResponse response) {
        return response.getTasksCount() == 0 || response.getTasks(0).getJobRun() != 0;
    }

    private static String scheduleOf(String service, Invocation invocation) {
        GetServiceRequest request = GetServiceRequest.newBuilder().setService(service)
                .setConsistency(StaleReads.consistency(invocation.flags())).build();
        ServiceView view = invocation.client().call(request, GetServiceResponse.getDefaultInstance()).getService();
        return view.hasScheduleStatus() ? new ScheduleReport(view).print(invocation.environment().time().now()) : "";
    }
}
