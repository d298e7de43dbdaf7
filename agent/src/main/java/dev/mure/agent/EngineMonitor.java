package dev.mure.agent;

import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.RuntimeDescription;
import dev.mure.node.RestartingLoop;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Polls the container engine, so that an outage can be reported to the cluster. */
final class EngineMonitor implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(EngineMonitor.class);

    /**
     * Most polls only ping, because Docker spawns other processes to describe itself. An engine that was unreachable is
     * described immediately.
     */
    private static final int POLLS_PER_DESCRIBE = 15;

    private final ContainerRuntime runtime;
    private final Duration pollInterval;
    private final Thread thread =
            Thread.ofVirtual().name("engine-watch").unstarted(new RestartingLoop(this::run, log::error));
    private final CountDownLatch firstPoll = new CountDownLatch(1);
    private volatile String problem = "the container engine has not answered yet";
    private volatile Optional<RuntimeDescription> description = Optional.empty();
    private long pollCount;

    private EngineMonitor(ContainerRuntime runtime, Duration pollInterval) {
        this.runtime = runtime;
        this.pollInterval = pollInterval;
    }

    static EngineMonitor start(ContainerRuntime runtime, Duration pollInterval) {
        EngineMonitor monitor = new EngineMonitor(runtime, pollInterval);
        monitor.thread.start();
        return monitor;
    }

    /** Waits for the result of the first poll, but at most for the timeout, because the engine may hang. */
    void awaitFirstPoll(Duration timeout) throws InterruptedException {
        boolean _ = firstPoll.await(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Returns a one-line description of the engine's problem; empty if the engine responds. */
    String problem() {
        return problem;
    }

    /** Returns the engine's most recent description, which an upgrade may change; empty before the first response. */
    Optional<RuntimeDescription> description() {
        return description;
    }

    /** Returns the engine's directories; none while they are unknown, or if they are on another host. */
    List<Path> dataDirectories() {
        return description.map(RuntimeDescription::dataDirectories).orElse(List.of());
    }

    private void run() {
        try {
            while (true) {
                poll();
                firstPoll.countDown();
                Thread.sleep(pollInterval);
            }
        } catch (InterruptedException e) {
            log.debug("Stopped polling the engine");
        }
    }

    private void poll() throws InterruptedException {
        String newProblem = "";
        try {
            if (problem.isEmpty() && ++pollCount % POLLS_PER_DESCRIBE != 0) {
                runtime.ping();
            } else {
                describe();
            }
        } catch (ContainerRuntimeException e) {
            newProblem = "the container engine is unhealthy: " + e.reason();
        }
        if (!newProblem.equals(problem)) {
            if (!newProblem.isEmpty()) {
                log.warn("{}", newProblem);
            } else if (firstPoll.getCount() == 0) {
                log.warn("The container engine is responding again");
            }
            problem = newProblem;
        }
    }

    private void describe() throws ContainerRuntimeException, InterruptedException {
        RuntimeDescription latest = runtime.describe();
        if (!latest.support().ignored().isEmpty() && !description.equals(Optional.of(latest))) {
            log.info("Service settings ignored on this node: {}",
                    String.join(", ", latest.support().ignored()));
        }
        if (description.isEmpty()) {
            log.info("Using container runtime {} {}", latest.runtime(), latest.version());
        }
        description = Optional.of(latest);
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
