package dev.mure.agent.task.probe;

import dev.mure.agent.runtime.CommandProcesses;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.RunningCommand;
import dev.mure.node.RestartingLoop;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskOutput;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a task's primary command on a virtual thread: regularly, and at once when the command or the managers' query
 * changes. Thread-safe.
 */
public final class PrimaryProber {

    private static final Logger log = LoggerFactory.getLogger(PrimaryProber.class);

    private static final Duration INTERVAL = Duration.ofSeconds(2);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** @param answeredQuery the last query that was known before a run of the command began */
    public record Result(boolean primary, long answeredQuery) {

        public static final Result NONE = new Result(false, 0);

        public static Result of(ContainerStatus reported) {
            return new Result(reported.getPrimary(), reported.getAnsweredRoleQuery());
        }
    }

    private record Request(List<String> command, long query) {

        static final Request NONE = new Request(List.of(), 0);
    }

    private final NodeScope scope;
    private final ContainerRuntime runtime;
    private final Runnable onChange;
    private final Semaphore requested = new Semaphore(0);
    // Guarded by this.
    private @Nullable Thread thread;
    private Request request = Request.NONE;
    private Result result = Result.NONE;

    /** @param onChange called when the result has changed; must not block */
    public PrimaryProber(NodeScope scope, ContainerRuntime runtime, Runnable onChange) {
        this.scope = scope;
        this.runtime = runtime;
        this.onChange = onChange;
    }

    public synchronized Result result() {
        return result;
    }

    /**
     * Applies the latest settings. Does not block.
     *
     * @param command empty to stop, which also ends the role
     * @param query 0 if the managers ask nothing
     * @param reported what an earlier agent has found; it stands until the command has run
     */
    public synchronized void watch(ContainerRef container, List<String> command, long query, Result reported) {
        if (command.isEmpty()) {
            stop();
            result = Result.NONE;
            return;
        }
        Request latest = new Request(command, query == 0 ? request.query() : query);
        if (latest.equals(request)) {
            return;
        }
        request = latest;
        if (thread == null) {
            result = reported;
            thread = Thread.ofVirtual().name("task-" + container.taskId() + "-primary")
                    .start(new RestartingLoop(() -> run(container), log::error));
        }
        requested.release();
    }

    /** Stops running the command, and retains the last result. Does not block. */
    public synchronized void stop() {
        if (thread != null) {
            thread.interrupt();
            thread = null;
            request = Request.NONE;
        }
    }

    private void run(ContainerRef container) {
        try {
            while (true) {
                Request current = nextRequest();
                Optional<Boolean> primary = leads(container, current.command());
                if (primary.isPresent()) {
                    publish(primary.get(), current.query());
                }
                boolean _ = requested.tryAcquire(INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException e) {
            log.debug("Task {}: its primary command no longer runs", container.taskId());
        }
    }

    private synchronized Request nextRequest() throws InterruptedException {
        requireNotStopped();
        requested.drainPermits();
        return request;
    }

    private synchronized void publish(boolean primary, long query) throws InterruptedException {
        requireNotStopped();
        Result latest = new Result(primary, query == 0 ? result.answeredQuery() : query);
        if (!latest.equals(result)) {
            result = latest;
            onChange.run();
        }
    }

    private void requireNotStopped() throws InterruptedException {
        if (!Thread.currentThread().equals(thread)) {
            throw new InterruptedException();
        }
    }

    /** Returns no result if the engine does not respond or a backup has paused the task: neither moves the role. */
    private Optional<Boolean> leads(ContainerRef container, List<String> command) throws InterruptedException {
        long began = System.nanoTime();
        if (wasPausedSince(container, began)) {
            return Optional.empty();
        }
        try {
            if (succeeds(container, command)) {
                return Optional.of(true);
            }
        } catch (ContainerRuntimeException e) {
            log.debug("Task {}: its primary command did not run", container.taskId(), e);
            if (e.kind() == ContainerRuntimeException.Kind.UNREACHABLE) {
                return Optional.empty();
            }
        }
        return wasPausedSince(container, began) ? Optional.empty() : Optional.of(false);
    }

    private boolean succeeds(ContainerRef container, List<String> command)
            throws ContainerRuntimeException, InterruptedException {
        CommandProcesses processes = CommandProcesses.of(scope.nodeId(), "primary-" + container.taskId());
        try (RunningCommand running = runtime.access().exec(container,
                TaskCommand.newBuilder().addAllCommand(command).addEnv(processes.variable()).build())) {
            FutureTask<Integer> exitCode = new FutureTask<>(() -> awaitExit(running));
            Thread.startVirtualThread(exitCode);
            try {
                return exitCode.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS) == 0;
            } catch (ExecutionException e) {
                throw new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE,
                        "the command's exit code is unknown", e);
            } catch (TimeoutException e) {
                return false;
            } finally {
                if (exitCode.cancel(true)) {
                    processes.kill();
                }
            }
        }
    }

    /** Discards the output, which may be private. */
    private static int awaitExit(RunningCommand running)
            throws IOException, ContainerRuntimeException, InterruptedException {
        TaskOutput output = running.read();
        while (!output.hasExitCode()) {
            output = running.read();
        }
        return output.getExitCode();
    }

    private boolean wasPausedSince(ContainerRef container, long nanoTime) {
        return runtime.volumeHost().filter(host -> host.wasPausedSince(container, nanoTime)).isPresent();
    }
}
