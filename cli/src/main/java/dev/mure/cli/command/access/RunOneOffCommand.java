package dev.mure.cli.command.access;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.v1.AttachRunRequest;
import dev.mure.v1.CreateRunRequest;
import dev.mure.v1.CreateRunResponse;
import dev.mure.v1.RemoveServiceRequest;
import dev.mure.v1.RemoveServiceResponse;
import dev.mure.v1.RunCommand;
import dev.mure.v1.RunOptions;
import dev.mure.v1.StartRun;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure run}: runs a command in a new task that has a service's spec. */
public final class RunOneOffCommand implements Command {
    @Override
    public CommandSpec spec() {
        return CommandSession.withFlags(FlagSpecs.command("[OPTIONS] SERVICE [COMMAND] [ARG...]",
                "Run a one-off task of a service.", "",
                "The task has the service's image, variables, secrets, networks and mounts, and runs where its data"
                        + " is. It gets no traffic. COMMAND is passed to the entrypoint; the default is the service's"
                        + " own. Exits with the command's exit code. The task is stopped and removed when this client"
                        + " exits, even if it is killed.",
                "", "Requires the admin role. Managers log the user and the program, but not its arguments."))
                .value("--entrypoint", "PROGRAM", "Replace the entrypoint; '' for none.")
                .flag("--no-volumes", "Omit the service's writable volumes and bind mounts.")
                .flag("--share-volumes", "Use writable volumes and bind mounts even while other tasks do.")
                .stopAtFirstArgument()
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        List<String> arguments = flags.requireArguments("SERVICE");
        RunOptions options = RunOptions.newBuilder().setShareVolumes(flags.isSet("--share-volumes"))
                .setNoVolumes(flags.isSet("--no-volumes")).build();
        if (options.getShareVolumes() && options.getNoVolumes()) {
            throw new CliUsageException("--share-volumes conflicts with --no-volumes: specify only one");
        }
        RunCommand.Builder run = RunCommand.newBuilder();
        String entrypoint = flags.value("--entrypoint");
        if (entrypoint != null) {
            if (entrypoint.isEmpty() && arguments.size() < 2) {
                throw new CliUsageException("missing argument: COMMAND, which an empty --entrypoint needs");
            }
            run.setEntrypoint(entrypoint);
        }
        CreateRunRequest creation = CreateRunRequest.newBuilder().setRequest(invocation.newRequestId(0))
                .setService(arguments.getFirst()).setRun(options).build();
        try (RunJob job = new RunJob(invocation);
                InterruptHooks.Registration _ = invocation.environment().interrupts().register(job::close)) {
            return new CommandSession(invocation, arguments.subList(1, arguments.size()),
                    input -> AttachRunRequest.newBuilder().setInput(input).build())
                    .run(command -> AttachRunRequest.newBuilder()
                            .setStart(job.create(creation).setCommand(run.setCommand(command))).build(), true);
        }
    }

    /** The job in the cluster. It would be removed anyway, but until then it would keep the next run off its data. */
    private static final class RunJob implements AutoCloseable {
        private final Invocation invocation;
        private volatile String id = "";

        RunJob(Invocation invocation) {
            this.invocation = invocation;
        }

        StartRun.Builder create(CreateRunRequest request) {
            CreateRunResponse created = invocation.client().call(request, CreateRunResponse.getDefaultInstance());
            id = created.getId();
            return StartRun.newBuilder().setId(id).setIndex(created.getIndex());
        }

        @Override
        public synchronized void close() {
            if (id.isEmpty()) {
                return;
            }
            RemoveServiceRequest removal =
                    RemoveServiceRequest.newBuilder().setRequest(invocation.newRequestId(0)).setService(id).build();
            id = "";
            try {
                RemoveServiceResponse _ = invocation.client().call(removal, RemoveServiceResponse.getDefaultInstance());
            } catch (CommandException e) {
                // The job is gone already, or the leader removes it once its agent has stopped the task.
            }
        }
    }
}
