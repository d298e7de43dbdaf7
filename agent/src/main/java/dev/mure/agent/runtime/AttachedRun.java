package dev.mure.agent.runtime;

import dev.mure.node.ChunkSize;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.RunCommand;
import dev.mure.v1.SecretReference;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The main process of a one-off task, as its client's stream sees it. The stream reads and writes; the task's
 * supervision connects the process and reports how the task ended. Thread-safe.
 */
public final class AttachedRun implements RunningCommand {
    private static final Logger log = LoggerFactory.getLogger(AttachedRun.class);
    private static final Duration EXIT_POLL_INTERVAL = Duration.ofMillis(100);

    private final RunCommand request;
    private final Runnable onClose;

    /** The limit of the stream's last read, which applies to the output that is read ahead. */
    private volatile int chunkBytes = ChunkSize.SMALL_BYTES;

    // Guarded by this.
    private final List<TaskOutput> unread = new ArrayList<>();
    private Optional<RunningCommand> process = Optional.empty();
    private Optional<TaskOutput> result = Optional.empty();
    private boolean outputOpen;
    private boolean closed;

    /**
     * @param onClose called when the stream has ended; must not block
     */
    public AttachedRun(RunCommand request, Runnable onClose) {
        this.request = request;
        this.onClose = onClose;
    }

    /** Returns the settings of the process's input and terminal. */
    public TaskCommand command() {
        return request.getCommand();
    }

    /** Returns the spec with the client's command, variables, user and directory. */
    public ContainerSpec applyTo(ContainerSpec original) {
        TaskCommand command = request.getCommand();
        ContainerSpec.Builder spec = original.toBuilder().addAllEnv(command.getEnvList()).setTty(command.hasTerminal());
        if (!request.getEntrypoint().isEmpty()) {
            spec.clearCommand().addCommand(request.getEntrypoint()).clearArgs().addAllArgs(command.getCommandList());
        } else if (command.getCommandCount() > 0 && request.hasEntrypoint()) {
            spec.clearCommand().addAllCommand(command.getCommandList()).clearArgs();
        } else if (command.getCommandCount() > 0) {
            spec.clearArgs().addAllArgs(command.getCommandList());
        }
        if (!command.getUser().isEmpty()) {
            spec.setUser(command.getUser());
        }
        if (!command.getDir().isEmpty()) {
            spec.setDir(command.getDir());
        }
        // As for exec, the client's variables take precedence over secrets.
        spec.clearSecrets();
        for (SecretReference secret : original.getSecretsList()) {
            if (command.getEnvList().stream().noneMatch(variable -> variable.startsWith(secret.getEnv() + '='))) {
                spec.addSecrets(secret);
            } else if (secret.hasFile()) {
                spec.addSecrets(secret.toBuilder().clearEnv());
            }
        }
        return spec.build();
    }

    /**
     * Tells the client that the process has started, forwards its output, and closes the connection at the end of that.
     *
     * @param hasExited lifts the backpressure. An engine discards the output that it cannot deliver within two seconds
     *     of the exit, and no more than its buffers hold is left by then
     */
    public void connect(RunningCommand connection, BooleanSupplier hasExited) throws InterruptedException {
        if (command().getTerminal().getRows() > 0) {
            try {
                connection.write(TaskInput.newBuilder().setSize(command().getTerminal()).build());
            } catch (IOException | ContainerRuntimeException e) {
                log.debug("Cannot set the size of the terminal", e);
            }
        }
        synchronized (this) {
            process = Optional.of(connection);
            outputOpen = true;
            unread.add(TaskOutput.getDefaultInstance());
            notifyAll();
        }
        Thread.ofVirtual().name("run-output").start(() -> forwardOutput(connection, hasExited));
    }

    /** Ends the stream after the remaining output, unless it has a result already. */
    public synchronized void onExit(int code) {
        if (process.isEmpty()) {
            onFailure("the command exited with code " + code + ", but its output was lost");
        }
        result = result.or(() -> Optional.of(TaskOutput.newBuilder().setExitCode(code).build()));
        notifyAll();
    }

    /** Ends the stream of a process that cannot be executed, as that of an exec command ends. */
    public synchronized void onExecFailure(String reason) {
        if (result.isEmpty()) {
            unread.add(new FailedCommand(reason, command().hasTerminal()).read());
            result = Optional.of(TaskOutput.newBuilder().setExitCode(FailedCommand.exitCode(reason)).build());
            notifyAll();
        }
    }

    /** Ends the stream with an error, unless it has a result already. */
    public synchronized void onFailure(String reason) {
        if (result.isEmpty()) {
            result = Optional.of(TaskOutput.newBuilder().setTrouble(reason).build());
            outputOpen = false;
            notifyAll();
        }
    }

    private void forwardOutput(RunningCommand connection, BooleanSupplier hasExited) {
        try (connection) {
            TaskOutput output = connection.read(chunkBytes);
            for (; !output.hasExitCode(); output = connection.read(chunkBytes)) {
                enqueue(output, hasExited);
            }
        } catch (IOException | ContainerRuntimeException e) {
            onFailure("the connection to the command broke: " + e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            synchronized (this) {
                outputOpen = false;
                notifyAll();
            }
        }
    }

    /** Discards the output after the stream has ended, so that it does not block a process that is stopping. */
    private synchronized void enqueue(TaskOutput output, BooleanSupplier hasExited) throws InterruptedException {
        while (!unread.isEmpty() && !closed && result.isEmpty() && !hasExited.getAsBoolean()) {
            wait(EXIT_POLL_INTERVAL.toMillis());
        }
        if (!closed) {
            unread.add(output);
            notifyAll();
        }
    }

    /** Returns the next output, or the result. The first output is empty if the process has started. */
    @Override
    public synchronized TaskOutput read() throws InterruptedException {
        while (unread.isEmpty() && (result.isEmpty() || outputOpen)) {
            wait();
        }
        if (unread.isEmpty()) {
            return result.orElseThrow();
        }
        notifyAll();
        return unread.removeFirst();
    }

    @Override
    public TaskOutput read(int maxBytes) throws InterruptedException {
        chunkBytes = maxBytes;
        return read();
    }

    @Override
    public void write(TaskInput input) throws IOException, ContainerRuntimeException, InterruptedException {
        RunningCommand connection;
        synchronized (this) {
            connection = process.orElseThrow(() -> new IOException("the command has not started"));
        }
        connection.write(input);
    }

    /** True once the stream has ended, so that the task must be stopped. */
    public synchronized boolean isClosed() {
        return closed;
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
            unread.clear();
            notifyAll();
        }
        onClose.run();
    }
}
