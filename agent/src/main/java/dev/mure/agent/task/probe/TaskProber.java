package dev.mure.agent.task.probe;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.FailedCheck;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.health.HealthCheckResult;
import dev.mure.node.RestartingLoop;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.HealthProbe;
import dev.mure.v1.PortConfig;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes the container of one task on a virtual thread, until the prober is stopped. An unhealthy task is probed only
 * if it is kept. Any
 * thread may read the health; calls of {@link #start} and {@link #stop} must not overlap.
 */
public final class TaskProber {

    private static final Logger log = LoggerFactory.getLogger(TaskProber.class);

    private final NodeScope scope;
    private final ContainerRuntime runtime;
    private final Duration retryDelay;
    private final Runnable onChange;
    private @Nullable Thread thread;
    private volatile boolean keepsUnhealthy;
    private volatile ContainerHealth health = new ContainerHealth.Starting();
    private volatile Optional<String> warning = Optional.empty();
    private volatile Optional<FailedCheck> lastFailure = Optional.empty();

    /**
     * @param retryDelay the delay after a probe that has no result, because the engine did not respond
     * @param onChange called when the health or the warning has changed; must not block
     */
    public TaskProber(NodeScope scope, ContainerRuntime runtime, Duration retryDelay, Runnable onChange) {
        this.scope = scope;
        this.runtime = runtime;
        this.retryDelay = retryDelay;
        this.onChange = onChange;
    }

    /** Adapts a request with a probe: the runtime must make the probe's port reachable, and run no check itself. */
    public static ContainerRequest adapt(ContainerRequest request) {
        HealthConfig config = request.spec().getHealth();
        return config.hasProbe()
                ? request.withEndpointPort(config.getProbe().getPort()).withSpec(
                        request.spec().toBuilder().setHealth(HealthConfig.newBuilder().addTest("NONE")).build())
                : request;
    }

    public ContainerHealth health() {
        return health;
    }

    /** Returns the last probe; empty if it passed or none has ended yet. */
    public Optional<FailedCheck> lastFailure() {
        return lastFailure;
    }

    /** Returns the output of the last probe that passed, which describes a redirect; empty before the first one. */
    public Optional<String> warning() {
        return warning;
    }

    /**
     * Starts probing, unless the config has no probe or probing was started before. Does not block.
     *
     * @param wasHealthy true if an earlier agent has reported the task as running
     */
    public void start(ContainerRef container, HealthConfig config, boolean wasHealthy) {
        if (thread == null && config.hasProbe()) {
            ProbeTimings timings = ProbeTimings.of(config);
            ProbeSchedule schedule =
                    wasHealthy ? ProbeSchedule.ofRunningTask(timings) : ProbeSchedule.ofStartingTask(timings);
            health = schedule.state().health();
            thread = Thread.ofVirtual().name("task-" + container.taskId() + "-probe")
                    .start(new RestartingLoop(() -> run(container, config.getProbe(), schedule), log::error));
        }
    }

    /** Sets whether an unhealthy task may become healthy again. */
    public void setKeepsUnhealthy(boolean keeps) {
        keepsUnhealthy = keeps;
    }

    /** Stops probing, and retains the last health. Does not block. */
    public void stop() {
        if (thread != null) {
            thread.interrupt();
        }
    }

    private void run(ContainerRef container, HealthProbe probe, ProbeSchedule initial) {
        long origin = System.nanoTime();
        ProbeSchedule schedule = initial;
        try {
            while (true) {
                while (health instanceof ContainerHealth.Unhealthy && !keepsUnhealthy) {
                    Thread.sleep(retryDelay);
                }
                TimeUnit.NANOSECONDS.sleep(schedule.delay(System.nanoTime() - origin));
                long began = System.nanoTime() - origin;
                boolean failureCounts = runtime.countsFailedCheck(Instant.now());
                Optional<HealthCheckResult> result =
                        probe(container, probe, Duration.ofNanos(schedule.timings().timeout()))
                                .filter(found -> found.succeeded() || failureCounts);
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
                if (result.isPresent()) {
                    lastFailure = result.get().failure();
                    schedule = schedule.after(result.get(), began, System.nanoTime() - origin);
                    publish(schedule.state().health(),
                            result.get().succeeded() ? Optional.of(result.get().output()) : warning);
                } else {
                    Thread.sleep(retryDelay);
                }
            }
        } catch (InterruptedException e) {
            log.debug("Task {}: no longer probed", container.taskId());
        }
    }

    private void publish(ContainerHealth latest, Optional<String> latestWarning) {
        if (!latest.equals(health) || !latestWarning.equals(warning)) {
            warning = latestWarning;
            health = latest;
            onChange.run();
        }
    }

    /**
     * Returns no result for a failure unless the engine confirms that the container runs. An exit must be reported with
     * its exit code, and neither an engine's outage nor a backup's pause is the task's fault.
     */
    private Optional<HealthCheckResult> probe(ContainerRef container, HealthProbe probe, Duration timeout)
            throws InterruptedException {
        long began = System.nanoTime();
        if (wasPausedSince(container, began)) {
            return Optional.empty();
        }
        try {
            Optional<InetSocketAddress> address = runtime.endpoint(container, PortConfig.Protocol.TCP, probe.getPort());
            HealthCheckResult result = address.isPresent()
                    ? ProbeClient.probe(probe, address.get(), timeout)
                    : ProbeClient.failure(probe, "the agent cannot reach the container: use a health check command");
            return result.succeeded() || (!wasPausedSince(container, began) && isRunning(container))
                    ? Optional.of(result)
                    : Optional.empty();
        } catch (ContainerRuntimeException e) {
            log.debug("Task {}: probe skipped", container.taskId(), e);
            return Optional.empty();
        }
    }

    private boolean wasPausedSince(ContainerRef container, long nanoTime) {
        return runtime.volumeHost().filter(host -> host.wasPausedSince(container, nanoTime)).isPresent();
    }

    private boolean isRunning(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        return runtime.find(scope, container.taskId()).filter(found -> found.state() instanceof ContainerState.Running)
                .isPresent();
    }
}
