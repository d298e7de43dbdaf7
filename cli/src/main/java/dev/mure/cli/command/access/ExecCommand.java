package dev.mure.cli.command.access;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.ExecRequest;
import dev.mure.v1.StartExec;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure exec}: runs a command in a running task on any node. */
public final class ExecCommand implements Command {
    @Override
    public CommandSpec spec() {
        return CommandSession.withFlags(FlagSpecs.command("[OPTIONS] SERVICE|TASK COMMAND [ARG...]",
                "Run a command in a running task.", "",
                "For a service, the longest-running task is used. Exits with the command's exit code. Processes"
                        + " that the command started are terminated with it, even if this client, a manager or the"
                        + " node's agent is killed.",
                "", "Requires the admin role. Managers log the user and the command."))
                .stopAtFirstArgument()
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        List<String> arguments = flags.requireArguments("SERVICE|TASK");
        if (arguments.size() < 2) {
            throw new CliUsageException("missing argument: COMMAND");
        }
        return new CommandSession(invocation, arguments.subList(1, arguments.size()),
                input -> ExecRequest.newBuilder().setInput(input).build())
                .run(command -> ExecRequest.newBuilder()
                        .setStart(StartExec.newBuilder().setTarget(arguments.getFirst()).setCommand(command)).build(),
                        false);
    }
}
