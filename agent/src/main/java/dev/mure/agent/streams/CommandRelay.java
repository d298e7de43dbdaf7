package dev.mure.agent.streams;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.RunningCommand;
import dev.mure.node.ChunkSize;
import dev.mure.node.InputWindow;
import dev.mure.trust.grpc.BulkWindows;
import dev.mure.v1.AgentStreamMessage;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a command to its stream. The end of a call arrives behind its input, so input that the command does not read
 * is queued, and the client limits it by awaiting acknowledgements.
 */
final class CommandRelay {
    private static final Logger log = LoggerFactory.getLogger(CommandRelay.class);
    /** More than a client that awaits acknowledgements sends. */
    private static final int MAX_UNWRITTEN = 64;
    /** A command that has taken this much input gets a large window, if one is available. */
    private static final int BULK_BYTES = 512 << 10;

    private final RunningCommand command;
    private final BlockingClientCall<AgentStreamMessage, TaskInput> call;
    private final boolean acknowledges;
    private final BlockingQueue<TaskInput> unwritten = new LinkedBlockingQueue<>();
    private final InputWindow window = new InputWindow(MAX_UNWRITTEN);
    private final Semaphore largeWindows;
    private final Semaphore largeChunks;
    /** Fair, so that endless output does not hold up the input that would stop it. */
    private final Lock sending = new ReentrantLock(true);

    CommandRelay(RunningCommand command, BlockingClientCall<AgentStreamMessage, TaskInput> call, boolean acknowledges,
            Semaphore largeWindows, Semaphore largeChunks) {
        this.command = command;
        this.call = call;
        this.acknowledges = acknowledges;
        this.largeWindows = largeWindows;
        this.largeChunks = largeChunks;
    }

    /** Returns when the manager has ended the call. */
    void run() throws StatusException, InterruptedException {
        Thread output = Thread.ofVirtual().name("command-output").start(this::forwardOutput);
        Thread input = Thread.ofVirtual().name("command-input").start(this::forwardInput);
        try {
            for (Optional<TaskInput> next = read(); next.isPresent(); next = read()) {
                if (next.get().hasSize()) {
                    write(next.get());
                } else {
                    window.add(next.get().getData().size());
                    unwritten.add(next.get());
                }
            }
        } finally {
            output.interrupt();
            input.interrupt();
        }
    }

    private Optional<TaskInput> read() throws StatusException, InterruptedException {
        return Optional.ofNullable(call.read());
    }

    private void forwardInput() {
        long written = 0;
        int windowBytes = 0;
        try {
            while (true) {
                TaskInput input = unwritten.take();
                if (acknowledges && windowBytes == 0 && written >= BULK_BYTES && largeWindows.tryAcquire()) {
                    windowBytes = BulkWindows.LARGE_BYTES;
                }
                // The margin is for the end of the input, which a client sends even if its window is full.
                window.acknowledge(windowBytes + windowBytes / 4);
                write(input);
                written += input.getData().size();
                if (acknowledges && input.hasData()) {
                    send(TaskOutput.newBuilder().setInputWindowBytes(windowBytes).build());
                }
            }
        } catch (StatusException | InterruptedException e) {
            log.debug("Input stream ended", e);
        } finally {
            if (windowBytes > 0) {
                largeWindows.release();
            }
        }
    }

    /** Keeps the stream open if the command has closed its input, because its output still matters. */
    private void write(TaskInput input) throws InterruptedException {
        try {
            command.write(input);
        } catch (IOException | ContainerRuntimeException e) {
            log.debug("The command no longer accepts input", e);
        }
    }

    private void forwardOutput() {
        try {
            try (ChunkSize size = new ChunkSize(largeChunks)) {
                TaskOutput output = command.read(size.maxBytes());
                for (; !output.hasExitCode() && !output.hasTrouble(); output = command.read(size.maxBytes())) {
                    size.onMessage(output.getSerializedSize());
                    send(output);
                }
                send(output);
            } catch (IOException | ContainerRuntimeException e) {
                send(TaskOutput.newBuilder().setTrouble(String.valueOf(e.getMessage())).build());
            }
        } catch (StatusException | InterruptedException e) {
            log.debug("Output stream cancelled", e);
        }
    }

    private void send(TaskOutput output) throws StatusException, InterruptedException {
        sending.lockInterruptibly();
        try {
            TaskStreams.send(call, output);
        } finally {
            sending.unlock();
        }
    }
}
