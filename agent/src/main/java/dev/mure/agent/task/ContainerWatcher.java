package dev.mure.agent.task;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.node.RestartingLoop;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches one container on virtual threads. While the container runs, one thread waits for its exit, and another for
 * health changes if it has a health check. After the exit, one thread waits for an external restart. Engine failures
 * are retried indefinitely.
 */
final class ContainerWatcher implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ContainerWatcher.class);

    private final ContainerRef container;
    private final ContainerRuntime runtime;
    private final SupervisionSettings settings;
    private final Listener listener;
    /** The process of a running container; empty if it is not visible, as when the engine is on another host. */
    private final Optional<ProcessHandle> process;
    private final Thread exit;
    private final Thread health;
    private final Thread restart;
    /** The time at which the process was first found to have exited. */
    private OptionalLong exitedAtNanos = OptionalLong.empty();

    /** Receives container events on the watcher's threads. Must not block. */
    interface Listener {

        /** Called when the container has stopped running. No further events follow. */
        void onExit(ContainerState exit);

        void onHealthChange(ContainerHealth health);

        /** Called when an exited container was restarted externally. No further events follow. */
        void onRestart();
    }

    private ContainerWatcher(ContainerRef container, Optional<ProcessHandle> process, ContainerHealth knownHealth,
            ContainerRuntime runtime, SupervisionSettings settings, Listener listener) {
        this.container = container;
        this.runtime = runtime;
        this.settings = settings;
        this.listener = listener;
        this.process = process;
        this.exit = Thread.ofVirtual().name("task-" + container.taskId() + "-end")
                .unstarted(new RestartingLoop(this::awaitExit, log::error));
        this.health =
                Thread.ofVirtual().name("task-" + container.taskId() + "-health")
                        .unstarted(new RestartingLoop(() -> awaitHealth(knownHealth), log::error));
        this.restart = Thread.ofVirtual().name("task-" + container.taskId() + "-restart")
                .unstarted(new RestartingLoop(this::awaitRestart, log::error));
    }

    /**
     * Starts watching a running container.
     *
     * @param pid the container's process id
     * @param knownHealth the last known health
     */
    static ContainerWatcher ofRunning(ContainerRef container, long pid, ContainerHealth knownHealth,
            ContainerRuntime runtime,
            SupervisionSettings settings, Listener listener) {
        ContainerWatcher watcher =
                new ContainerWatcher(container, ProcessHandle.of(pid), knownHealth, runtime, settings, listener);
        watcher.exit.start();
        if (!(knownHealth instanceof ContainerHealth.None)) {
            watcher.health.start();
        }
        return watcher;
    }

    /** Starts watching an exited container. */
    static ContainerWatcher ofExited(ContainerRef container, ContainerRuntime runtime, SupervisionSettings settings,
            Listener listener) {
        ContainerWatcher watcher =
                new ContainerWatcher(container, Optional.empty(), new ContainerHealth.None(), runtime, settings,
                        listener);
        watcher.restart.start();
        return watcher;
    }

    /** Stops watching. Only an event that is already being delivered may still arrive. Does not block. */
    @Override
    public void close() {
        exit.interrupt();
        health.interrupt();
        restart.interrupt();
    }

    private void awaitExit() {
        try {
            ContainerState state = retry("end", () -> runtime.await(container), this::detectExitWithoutEngine)
                    .orElseGet(ContainerState.Absent::new);
            health.interrupt();
            listener.onExit(state);
        } catch (InterruptedException e) {
            log.debug("Task {}: no longer watched", container.taskId());
        }
    }

    /**
     * Detects an exit while the engine is unreachable. As long as the process is alive the task need not be replaced,
     * however long the outage.
     */
    private Optional<ContainerState> detectExitWithoutEngine() {
        if (process.map(ProcessHandle::isAlive).orElse(true)) {
            exitedAtNanos = OptionalLong.empty();
            return Optional.empty();
        }
        long now = System.nanoTime();
        long since = exitedAtNanos.orElse(now);
        exitedAtNanos = OptionalLong.of(since);
        return now - since > settings.exitConfirmationTimeout().toNanos()
                ? Optional
                        .of(new ContainerState.Lost("its container exited while the container engine was unresponsive"))
                : Optional.empty();
    }

    private void awaitHealth(ContainerHealth knownHealth) {
        try {
            ContainerHealth current = knownHealth;
            while (true) {
                ContainerHealth previous = current;
                Optional<ContainerHealth> next = retry("health", () -> runtime.awaitHealth(container, previous))
                        .flatMap(result -> result);
                if (next.isEmpty()) {
                    return; // The exit thread reports the exit.
                }
                current = next.get();
                listener.onHealthChange(current);
                if (current instanceof ContainerHealth.None) {
                    return; // The container has finished starting and has no health check.
                }
            }
        } catch (InterruptedException e) {
            log.debug("Task {}: health no longer watched", container.taskId());
        }
    }

    private void awaitRestart() {
        try {
            if (retry("restart", () -> runtime.awaitRestart(container)).orElse(false)) {
                listener.onRestart();
            }
        } catch (InterruptedException e) {
            log.debug("Task {}: no longer watched", container.taskId());
        }
    }

    private interface RuntimeCall<T> {
        T call() throws ContainerRuntimeException, InterruptedException;
    }

    /** Retries the call until the engine responds. Returns empty if the container is gone. */
    private <T> Optional<T> retry(String event, RuntimeCall<T> operation) throws InterruptedException {
        return retry(event, operation, Optional::empty);
    }

    /**
     * @param fallback supplies a result that does not need the engine, if there is one
     */
    private <T> Optional<T> retry(String event, RuntimeCall<T> operation, Supplier<Optional<T>> fallback)
            throws InterruptedException {
        Backoff backoff = Backoff.none(settings);
        while (true) {
            try {
                return Optional.of(operation.call());
            } catch (ContainerRuntimeException e) {
                if (e.kind() == ContainerRuntimeException.Kind.NO_SUCH_CONTAINER) {
                    return Optional.empty();
                }
                Optional<T> fallbackResult = fallback.get();
                if (fallbackResult.isPresent()) {
                    return fallbackResult;
                }
                log.debug("Task {}: waiting for its {} failed; retrying", container.taskId(), event, e);
                backoff = backoff.next();
                backoff.sleep();
            }
        }
    }
}
