package dev.mure.agent.task.probe;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.OpenConnections;
import dev.mure.agent.runtime.SocketTables;
import dev.mure.node.RestartingLoop;
import dev.mure.v1.ContainerStatus;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds out when a task whose ports are unknown begins to listen. Calls must not overlap. */
public final class ListenerProber {
    private static final Logger log = LoggerFactory.getLogger(ListenerProber.class);

    private static final long MIN_DELAY_MILLIS = 250;
    /** Probes slow down with the task's age, so a worker that never listens costs only about 200 in a year. */
    private static final int AGE_DIVISOR = 10;

    /** The values of the same fields of {@link ContainerStatus}. */
    public record Result(boolean notListening, long listenDelayMillis) {
        public static final Result NONE = new Result(false, 0);
    }

    private final ContainerRuntime runtime;
    private final Runnable onChange;
    private Optional<Thread> thread = Optional.empty();
    private volatile Result result = Result.NONE;

    /**
     * @param onChange called when the result has changed; must not block
     */
    public ListenerProber(ContainerRuntime runtime, Runnable onChange) {
        this.runtime = runtime;
        this.onChange = onChange;
    }

    /**
     * Starts probing, unless it has started. Does not block.
     *
     * @param reported the status that the managers have, which may be from an earlier agent
     */
    public void start(ContainerRef container, ContainerStatus reported) {
        if (thread.isEmpty()) {
            result = new Result(reported.getNotListening(), reported.getListenDelayMillis());
            thread = Optional.of(Thread.ofVirtual().name("task-" + container.taskId() + "-listener")
                    .start(new RestartingLoop(() -> run(container), log::error)));
        }
    }

    /** Stops probing. Does not block. */
    public void stop() {
        thread.ifPresent(Thread::interrupt);
    }

    public Result result() {
        return result;
    }

    private void run(ContainerRef container) {
        long origin = System.nanoTime();
        try {
            Optional<SocketTables> sockets =
                    runtime.openConnections(container).map(OpenConnections::procNet).map(SocketTables::new);
            while (sockets.isPresent() && !sockets.get().hasNonLoopbackListener()) {
                publish(new Result(true, 0));
                Thread.sleep(Math.max(MIN_DELAY_MILLIS, millisSince(origin) / AGE_DIVISOR));
            }
            if (result.notListening()) {
                publish(new Result(false, Math.max(1, millisSince(origin))));
            }
        } catch (ContainerRuntimeException | IOException | InterruptedException e) {
            log.debug("Task {}: its listeners are no longer probed", container.taskId(), e);
        }
    }

    private void publish(Result latest) {
        if (!latest.equals(result)) {
            result = latest;
            onChange.run();
        }
    }

    private static long millisSince(long originNanos) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - originNanos);
    }
}
