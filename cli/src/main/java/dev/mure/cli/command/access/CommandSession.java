package dev.mure.cli.command.access;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.connect.DuplexStream;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.cli.process.Terminal;
import dev.mure.node.ChunkReader;
import dev.mure.node.ChunkSize;
import dev.mure.node.InputWindow;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Connects this process's input, outputs and terminal to a command in the cluster, for {@code exec} and {@code run}. */
final class CommandSession {
    /**
     * Input that the command does not read must not fill the connection: pings and the end of the call are behind it.
     * This many large chunks fit into an agent's large window.
     */
    private static final int MAX_UNACKNOWLEDGED_CHUNKS = 16;

    private final Invocation invocation;
    private final TaskCommand.Builder command;
    private final Function<TaskInput, Message> inputRequest;
    private final InputWindow inputWindow = new InputWindow(MAX_UNACKNOWLEDGED_CHUNKS);
    private volatile int chunkBytes = ChunkSize.SMALL_BYTES;

    /** @param inputRequest wraps input in the call's request type */
    CommandSession(Invocation invocation, List<String> commandLine, Function<TaskInput, Message> inputRequest) {
        this.invocation = invocation;
        this.inputRequest = inputRequest;
        Flags flags = invocation.flags();
        command = TaskCommand.newBuilder()
                .addAllCommand(commandLine)
                .setInput(flags.isSet("--interactive"))
                .setAcknowledgeInput(flags.isSet("--interactive"))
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
    }

    /** Adds the flags that a session reads. */
    static FlagSpecs withFlags(FlagSpecs specs) {
        return specs
                .flag("-i", "--interactive", "Forward standard input.")
                .flag("-t", "--tty", "Allocate a pseudo-TTY.")
                .list("-e", "--env", "KEY=VALUE", "Set an environment variable; KEY alone uses the local value.")
                .value("-u", "--user", "USER[:GROUP]", "User to run the command as.")
                .value("-w", "--workdir", "PATH", "Working directory of the command.");
    }

    /**
     * Runs the command, and returns its exit code.
     *
     * @param start builds the call's first request
     * @param oneOff true if input is sent only after the first response. Until then, Ctrl-C ends this process
     */
    ExitCode run(Function<TaskCommand, Message> start, boolean oneOff) {
        boolean tty = invocation.flags().isSet("--tty");
        Terminal terminal = tty && command.getInput()
                ? Terminal.enterRawMode().orElseThrow(() -> new CommandException(ExitCode.FAILURE,
                        "the input device is not a terminal: omit --tty"))
                : null;
        try (InterruptHooks.Registration _ =
                invocation.environment().interrupts().register(() -> Terminal.restore(terminal))) {
            if (tty) {
                command.setTerminal(terminal == null ? Terminal.screenSize() : terminal.size());
            }
            if (oneOff && terminal != null) {
                terminal.setSignalKeys(true);
            }
            return relay(start.apply(command.build()), oneOff, terminal);
        } finally {
            Terminal.restore(terminal);
        }
    }

    private ExitCode relay(Message start, boolean oneOff, @Nullable Terminal terminal) {
        try (DuplexStream<TaskOutput> stream =
                invocation.client().streams().duplex(start, TaskOutput.getDefaultInstance())) {
            if (!oneOff) {
                startInput(stream);
            }
            TaskOutput output = stream.next();
            // An empty first response announces the start, and acknowledges no input.
            boolean announced = output != null && output.getKindCase() == TaskOutput.KindCase.KIND_NOT_SET;
            if (oneOff) {
                if (terminal != null) {
                    terminal.setSignalKeys(false);
                }
                startInput(stream);
            }
            for (output = announced ? stream.next() : output; output != null; output = stream.next()) {
                switch (output.getKindCase()) {
                    case DATA -> print(invocation.out(), output.getData());
                    case ERROR_DATA -> print(invocation.err(), output.getErrorData());
                    case EXIT_CODE -> {
                        return ExitCode.ofProcess(output.getExitCode());
                    }
                    case KIND_NOT_SET -> onAcknowledgement(output.getInputWindowBytes());
                    default -> {
                        // Ignore output kinds from a newer manager.
                    }
                }
            }
            throw new CommandException(ExitCode.OUTCOME_UNKNOWN, "the command terminated without an exit code");
        } catch (IOException e) {
            throw new CommandException(ExitCode.OUTCOME_UNKNOWN,
                    "the connection to the command was lost, and its agent may take 30 s to end it: " + e.getMessage());
        }
    }

    private void onAcknowledgement(int windowBytes) {
        chunkBytes = Math.clamp(windowBytes / MAX_UNACKNOWLEDGED_CHUNKS, ChunkSize.SMALL_BYTES, ChunkSize.LARGE_BYTES);
        inputWindow.acknowledge(windowBytes);
    }

    private void startInput(DuplexStream<TaskOutput> stream) {
        if (command.getInput()) {
            Thread input = new Thread(() -> forwardInput(invocation.in(), stream), "mure-input");
            input.setDaemon(true);
            input.start();
        }
        if (command.hasTerminal()) {
            Terminal.onResize(size -> send(stream, TaskInput.newBuilder().setSize(size).build()));
        }
    }

    private static void print(PrintStream out, ByteString data) {
        out.write(data.toByteArray(), 0, data.size());
        out.flush();
    }

    private void forwardInput(InputStream in, DuplexStream<TaskOutput> stream) {
        ChunkReader chunks = new ChunkReader(in);
        try {
            for (ByteBuffer chunk = chunks.read(chunkBytes); chunk.hasRemaining(); chunk = chunks.read(chunkBytes)) {
                inputWindow.add(chunk.remaining());
                send(stream, TaskInput.newBuilder().setData(ByteString.copyFrom(chunk)).build());
            }
        } catch (IOException | InterruptedException e) {
            // Treat a read error as the end of the input.
        }
        send(stream, TaskInput.newBuilder().setEnd(true).build());
    }

    private void send(DuplexStream<TaskOutput> stream, TaskInput input) {
        try {
            stream.send(inputRequest.apply(input));
        } catch (IOException e) {
            // The thread that reads the stream reports the failure.
        }
    }
}
