package dev.mure.agent.task;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.node.Deadline;
import java.time.Duration;
import java.util.Optional;

/** The main process of a container, which can be stopped without the engine. */
record ContainerProcess(ContainerRef container, long pid) {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(30);

    boolean isRunning(ContainerRuntime runtime) {
        return pid > 0 && !container.id().isEmpty() && runtime.isProcessOf(container, pid);
    }

    /** Sends SIGTERM, and SIGKILL after the grace period. The process may survive, if the agent lacks the permission. */
    void stop(ContainerRuntime runtime, Duration grace) throws InterruptedException {
        // A handle also knows the start time, so it never signals another process with the same id.
        Optional<ProcessHandle> process = ProcessHandle.of(pid).filter(_ -> isRunning(runtime));
        process.ifPresent(ProcessHandle::destroy);
        awaitExit(runtime, grace);
        process.ifPresent(ProcessHandle::destroyForcibly);
        awaitExit(runtime, KILL_TIMEOUT);
    }

    private void awaitExit(ContainerRuntime runtime, Duration timeout) throws InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        while (isRunning(runtime) && !deadline.isExpired()) {
            Thread.sleep(POLL_INTERVAL);
        }
    }
}
