package dev.mure.agent.task;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRuntimeException;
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
    private final News news;
    /** The process of a running container; empty if it is not visible, as when the engine is on another host. */
    private final Optional<ProcessHandle> process;
    private final Thread end;
    private final Thread health;
    private final Thread restart;
    /** The time at which the process was first found to have exited. */
    private OptionalLong goneNanos = OptionalLong.empty();

    /** Receives container events on the watcher's threads. Must not block. */
    interface News {

        /** Called when the container has stopped running. No further events follow. */
        void ended(ContainerState end);

        void healthIs(ContainerHealth health);

        /** Called when an exited container was restarted externally. No further events follow. */
        void restarted();
    }

    private ContainerWatcher(ContainerRef container, Optional<ProcessHandle> process, ContainerHealth seen,
            ContainerRuntime runtime, SupervisionSettings settings, News news) {
        this.container = container;
        this.runtime = runtime;
        this.settings = settings;
        this.news = news;
        this.process = process;
        this.end = Thread.ofVirtual().name("task-" + container.taskId() + "-end").unstarted(this::awaitEnd);
        this.health =
                Thread.ofVirtual().name("task-" + container.taskId() + "-health").unstarted(() -> awaitHealth(seen));
        this.restart = Thread.ofVirtual().name("task-" + container.taskId() + "-restart").unstarted(this::awaitRestart);
    }

    /**
     * Starts watching a running container.
     *
     * @param pid the container's process id
     * @param knownHealth the last known health
     */
    static ContainerWatcher ofRunning(ContainerRef container, long pid, ContainerHealth seen, ContainerRuntime runtime,
            SupervisionSettings settings, News news) {
        ContainerWatcher watch =
                new ContainerWatcher(container, ProcessHandle.of(pid), seen, runtime, settings, news);
        watch.end.start();
        if (!(seen instanceof ContainerHealth.None)) {
            watch.health.start();
        }
        return watch;
    }

    /** Starts watching an exited container. */
    static ContainerWatcher ofEnded(ContainerRef container, ContainerRuntime runtime, SupervisionSettings settings,
            News news) {
        ContainerWatcher watch = new ContainerWatcher(container, Optional.empty(), new ContainerHealth.None(), runtime, settings,
                news);
        watch.restart.start();
        return watch;
    }

    /** Stops watching. Only an event that is already being delivered may still arrive. Does not block. */
    @Override
    public void close() {
        end.interrupt();
        health.interrupt();
        restart.interrupt();
    }

    private void awaitEnd() {
        try {
            ContainerState state = outlast("end", () -> runtime.await(container), this::endedWithoutEngine)
                    .orElseGet(ContainerState.Absent::new);
            health.interrupt();
            news.ended(state);
        } catch (InterruptedException e) {
            log.debug("Task {}: no longer watched", container.taskId());
        }
    }

    /**
     * Detects an exit while the engine is unreachable. As long as the process is alive the task need not be replaced,
     * however long the outage.
     */
    private Optional<ContainerState> endedWithoutEngine() {
        if (process.map(ProcessHandle::isAlive).orElse(true)) {
            goneNanos = OptionalLong.empty();
            return Optional.empty();
        }
        long now = System.nanoTime();
        long since = goneNanos.orElse(now);
        goneNanos = OptionalLong.of(since);
        return now - since > settings.engineAbsence().toNanos()
                ? Optional.of(new ContainerState.Lost("its container ended while the container engine did not answer"))
                : Optional.empty();
    }

    private void awaitHealth(ContainerHealth seen) {
        try {
            ContainerHealth known = seen;
            while (true) {
                ContainerHealth before = known;
                Optional<ContainerHealth> next = outlast("health", () -> runtime.awaitHealth(container, before))
                        .flatMap(answer -> answer);
                if (next.isEmpty()) {
                    return; // The exit thread reports the exit.
                }
                known = next.get();
                news.healthIs(known);
                if (known instanceof ContainerHealth.None) {
                    return; // The container has finished starting and has no health check.
                }
            }
        } catch (InterruptedException e) {
            log.debug("Task {}: health no longer watched", container.taskId());
        }
    }

    private void awaitRestart() {
        try {
            if (outlast("restart", () -> runtime.awaitRestart(container)).orElse(false)) {
                news.restarted();
            }
        } catch (InterruptedException e) {
            log.debug("Task {}: no longer watched", container.taskId());
        }
    }

    private interface Wait<T> {
        T call() throws ContainerRuntimeException, InterruptedException;
    }

    /** Retries the call until the engine responds. Returns empty if the container is gone. */
    private <T> Optional<T> outlast(String what, Wait<T> wait) throws InterruptedException {
        return outlast(what, wait, Optional::empty);
    }

    /**
     * @param fallback supplies a result that does not need the engine, if there is one
     */
    private <T> Optional<T> outlast(String what, Wait<T> wait, Supplier<Optional<T>> otherwise)
            throws InterruptedException {
        Backoff pause = Backoff.none(settings);
        while (true) {
            try {
                return Optional.of(wait.call());
            } catch (ContainerRuntimeException e) {
                if (e.kind() == ContainerRuntimeException.Kind.NO_SUCH_CONTAINER) {
                    return Optional.empty();
                }
                Optional<T> found = otherwise.get();
                if (found.isPresent()) {
                    return found;
                }
                log.debug("Task {}: waiting for its {} failed, trying again", container.taskId(), what, e);
                pause = pause.next();
                pause.sleep();
            }
        }
    }
}
