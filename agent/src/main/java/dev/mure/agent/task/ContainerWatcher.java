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
 * Waits for news of one container: while it runs with a virtual thread for its end, and another one for its health if it has a check;
 * when it has ended with one for its restart. Trouble with the engine is outlasted.
 */
final class ContainerWatcher implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ContainerWatcher.class);

    private final ContainerRef container;
    private final ContainerRuntime runtime;
    private final SupervisionSettings settings;
    private final News news;
    /** Of a running container, where it can be seen: not if the engine is on another machine. */
    private final Optional<ProcessHandle> process;
    private final Thread end;
    private final Thread health;
    private final Thread restart;
    /** Since when the process is known to have ended. */
    private OptionalLong goneNanos = OptionalLong.empty();

    /** Takes the news, on the watch's threads; must not block. */
    interface News {

        /** The container does not run any more. Nothing comes after it. */
        void ended(ContainerState end);

        void healthIs(ContainerHealth health);

        /** The container had ended, and somebody started it again. Nothing comes after it. */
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
     * Begins to watch a running container.
     *
     * @param pid
     *            of its process
     * @param seen
     *            its health as it is known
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

    /** Begins to watch a container that has ended. */
    static ContainerWatcher ofEnded(ContainerRef container, ContainerRuntime runtime, SupervisionSettings settings,
            News news) {
        ContainerWatcher watch = new ContainerWatcher(container, Optional.empty(), new ContainerHealth.None(), runtime, settings,
                news);
        watch.restart.start();
        return watch;
    }

    /** Ends the watching; at most the news that is being told still comes. Does not block. */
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

    /** As long as its process lives nothing has to be replaced, however long the engine is away. */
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
                    return; // Its end is the other thread's news.
                }
                known = next.get();
                news.healthIs(known);
                if (known instanceof ContainerHealth.None) {
                    return; // It has begun with its work, and nobody checks it.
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

    /** The answer, however long the engine can't give it; empty when the container is gone. */
    private <T> Optional<T> outlast(String what, Wait<T> wait) throws InterruptedException {
        return outlast(what, wait, Optional::empty);
    }

    /** @param otherwise an answer that does not need the engine, if there is one */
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
