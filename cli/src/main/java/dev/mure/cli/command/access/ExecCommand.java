package dev.mure.cli.command.access;

import com.google.protobuf.ByteString;
import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.connect.DuplexStream;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.cli.process.Terminal;
import dev.mure.v1.ExecRequest;
import dev.mure.v1.StartExec;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure exec}: runs a command in a running task on any node. */
public final class ExecCommand implements Command {
    private static final int CHUNK_BYTES = 1 << 14;

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] SERVICE|TASK COMMAND [ARG...]", "Run a command in a running task.", "",
                "For a service, the longest-running task is used. Exits with the command's exit code. Processes"
                        + " that the command started are terminated with it, even if this client, a manager or the"
                        + " node's agent is killed.",
                "", "Requires the admin role. Managers log the user and the command.")
                .flag("-i", "--interactive", "Forward standard input.")
                .flag("-t", "--tty", "Allocate a pseudo-TTY.")
                .list("-e", "--env", "KEY=VALUE", "Set an environment variable; KEY alone uses the local value.")
                .value("-u", "--user", "USER[:GROUP]", "User to run the command as.")
                .value("-w", "--workdir", "PATH", "Working directory of the command.")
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
        TaskCommand.Builder command = TaskCommand.newBuilder()
                .addAllCommand(arguments.subList(1, arguments.size()))
                .setInput(flags.isSet("--interactive"))
                .setUser(Objects.requireNonNullElse(flags.value("--user"), ""))
                .setDir(Objects.requireNonNullElse(flags.value("--workdir"), ""));
        for (String variable : flags.values("--env")) {
            String value = invocation.environment().variables().get(variable);
            if (variable.indexOf('=') > 0) {
                command.addEnv(variable);
            } else if (value != null) {
                command.addEnv(variable + "=" + value);
            }
        }
        Terminal terminal = flags.isSet("--tty") && flags.isSet("--interactive")
                ? Terminal.enterRawMode().orElseThrow(() -> new CommandException(ExitCode.FAILURE,
                        "the input device is not a terminal: omit --tty"))
                : null;
        try (InterruptHooks.Registration _ =
                invocation.environment().interrupts().register(() -> Terminal.restore(terminal))) {
            if (flags.isSet("--tty")) {
                command.setTerminal(terminal == null ? Terminal.screenSize() : terminal.size());
            }
            return run(invocation, ExecRequest.newBuilder()
                    .setStart(StartExec.newBuilder().setTarget(arguments.getFirst()).setCommand(command))
                    .build());
        } finally {
            Terminal.restore(terminal);
        }
    }

    private static ExitCode run(Invocation invocation, ExecRequest startRequest) {
        try (DuplexStream<TaskOutput> stream =
                invocation.client().streams().duplex(startRequest, TaskOutput.getDefaultInstance())) {
            if (startRequest.getStart().getCommand().getInput()) {
                Thread input = new Thread(() -> forwardInput(invocation.in(), stream), "mure-input");
                input.setDaemon(true);
                input.start();
            }
            if (startRequest.getStart().getCommand().hasTerminal()) {
                Terminal.onResize(size -> send(stream, TaskInput.newBuilder().setSize(size).build()));
            }
            for (TaskOutput output = stream.next(); output != null; output = stream.next()) {
                switch (output.getKindCase()) {
                    case DATA -> print(invocation.out(), output.getData());
                    case ERROR_DATA -> print(invocation.err(), output.getErrorData());
                    case EXIT_CODE -> {
                        return ExitCode.ofProcess(output.getExitCode());
                    }
                    default -> {
                        // Ignore output kinds from a newer manager.
                    }
                }
            }
            throw new CommandException(ExitCode.OUTCOME_UNKNOWN, "the command terminated without an exit code");
        } catch (IOException e) {
            throw new CommandException(ExitCode.OUTCOME_UNKNOWN,
                    "the connection to the command was lost, which terminated it: " + e.getMessage());
        }
    }

    private static void print(PrintStream out, ByteString data) {
        out.write(data.toByteArray(), 0, data.size());
        out.flush();
    }

    private static void forwardInput(InputStream in, DuplexStream<TaskOutput> stream) {
        byte[] chunk = new byte[CHUNK_BYTES];
        try {
            for (int count = in.read(chunk); count >= 0; count = in.read(chunk)) {
                send(stream, TaskInput.newBuilder().setData(ByteString.copyFrom(chunk, 0, count)).build());
            }
        } catch (IOException e) {
            // Treat a read error as the end of the input.
        }
        send(stream, TaskInput.newBuilder().setEnd(true).build());
    }

    private static void send(DuplexStream<TaskOutput> stream, TaskInput input) {
        try {
            stream.send(ExecRequest.newBuilder().setInput(input).build());
        } catch (IOException e) {
            // The thread that reads the stream reports the failure.
        }
    }
}
