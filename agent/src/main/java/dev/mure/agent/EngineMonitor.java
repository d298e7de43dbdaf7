package dev.mure.agent;

import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.RuntimeDescription;
import dev.mure.agent.runtime.ContainerRuntimeException;
import java.time.Duration;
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
    private static final int LOOKS_BETWEEN_DESCRIPTIONS = 15;

    private final ContainerRuntime runtime;
    private final Duration period;
    private final Thread thread = Thread.ofVirtual().name("engine-watch").unstarted(this::run);
    private final CountDownLatch firstLook = new CountDownLatch(1);
    private volatile String trouble = "the container engine has not answered yet";
    private volatile Optional<RuntimeDescription> engine = Optional.empty();
    private long looks;

    private EngineMonitor(ContainerRuntime runtime, Duration period) {
        this.runtime = runtime;
        this.period = period;
    }

    static EngineMonitor start(ContainerRuntime runtime, Duration period) {
        EngineMonitor watch = new EngineMonitor(runtime, period);
        watch.thread.start();
        return watch;
    }

    /** Waits for the result of the first poll, but at most for the timeout, because the engine may hang. */
    void awaitFirstLook(Duration timeout) throws InterruptedException {
        boolean _ = firstLook.await(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Returns a one-line description of the engine's problem; empty if the engine responds. */
    String trouble() {
        return trouble;
    }

    /** Returns the engine's most recent description, which an upgrade may change; empty before the first response. */
    Optional<RuntimeDescription> engine() {
        return engine;
    }

    private void run() {
        try {
            while (true) {
                look();
                firstLook.countDown();
                Thread.sleep(period);
            }
        } catch (InterruptedException e) {
            log.debug("Ended");
        }
    }

    private void look() throws InterruptedException {
        String found = "";
        try {
            if (trouble.isEmpty() && ++looks % LOOKS_BETWEEN_DESCRIPTIONS != 0) {
                runtime.ping();
            } else {
                describe();
            }
        } catch (ContainerRuntimeException e) {
            found = "the container engine is in trouble: " + e.reason();
        }
        if (!found.equals(trouble)) {
            if (!found.isEmpty()) {
                log.warn("{}", found);
            } else if (firstLook.getCount() == 0) {
                log.warn("The container engine answers again");
            }
            trouble = found;
        }
    }

    private void describe() throws ContainerRuntimeException, InterruptedException {
        RuntimeDescription now = runtime.describe();
        if (!now.support().ignored().isEmpty() && !engine.equals(Optional.of(now))) {
            log.info("Passed over on this node, whatever services ask for: {}",
                    String.join(", ", now.support().ignored()));
        }
        if (engine.isEmpty()) {
            log.info("Runs containers with {} {}", now.runtime(), now.version());
        }
        engine = Optional.of(now);
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
