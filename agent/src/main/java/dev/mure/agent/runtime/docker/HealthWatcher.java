package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.FailedCheck;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Waits for changes of a container's health, without blaming the container for checks that the engine could not run.
 * A starting container is provisionally healthy once it passes a check of the {@link EarlyChecker}.
 */
final class HealthWatcher {

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);
    /** Bounds how long a health change goes unnoticed if its event is lost. */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(30);
    /** Short, because the engine sends no event when a process starts listening. */
    private static final Duration STARTING_POLL_INTERVAL = Duration.ofMillis(100);
    /** Short, because the engine sends no event when a further check fails. */
    private static final Duration INCONCLUSIVE_POLL_INTERVAL = Duration.ofMillis(500);
    /** Prefix of the engine's error if containerd has responded but the host lacks {@code ps}. */
    private static final String PS_ERROR_PREFIX = "ps: ";
    private static final int SERVER_ERROR = 500;

    private final EngineConnection engine;
    private final ContainerEvents events;
    private final Inspector inspector;
    /** Carries a container's schedule from a provisional result to the next call, which follows at once. */
    private final Map<ContainerRef, EarlyChecker> suspended = new ConcurrentHashMap<>();

    /** The last early check of each container that is awaited, if it failed. */
    private final Map<ContainerRef, FailedCheck> earlyFailures = new ConcurrentHashMap<>();

    /** Inspects the current state of a container. */
    @FunctionalInterface
    interface Inspector {
        ContainerInspection inspect(ContainerRef container) throws ContainerRuntimeException, InterruptedException;
    }

    HealthWatcher(EngineConnection engine, ContainerEvents events, Inspector inspector) {
        this.engine = engine;
        this.events = events;
        this.inspector = inspector;
    }

    /** Waits until the health differs from {@code lastSeen}; empty if the container is not running. */
    Optional<ContainerHealth> await(ContainerRef container, ContainerHealth lastSeen)
            throws ContainerRuntimeException, InterruptedException {
        Instant responsiveAt = Instant.MAX;
        EarlyChecker early =
                Objects.requireNonNullElseGet(suspended.remove(container), () -> new EarlyChecker(engine, container));
        try (ContainerEvents.Subscription subscription = events.subscribe(container.id())) {
            while (true) {
                ContainerInspection inspection = inspector.inspect(container);
                if (!inspection.isRunning()) {
                    return Optional.empty();
                }
                early.killAbandonedCheck(inspection);
                EngineHealthStatus health = inspection.engineHealth();
                boolean wasStarting = lastSeen instanceof ContainerHealth.Starting;
                if (wasStarting && health.reported() instanceof ContainerHealth.Healthy) {
                    return Optional.of(new ContainerHealth.Healthy(early.waitForEngine(inspection)));
                } else if (awaitsEngine(lastSeen, health) && early.appliesTo(inspection)) {
                    ContainerHealth checked = early.checkIfDue(inspection, lastSeen);
                    early.lastFailure().ifPresent(failure -> earlyFailures.put(container, failure));
                    if (!checked.equals(lastSeen)) {
                        suspended.put(container, early);
                        return Optional.of(checked);
                    }
                    subscription.await(early.pollInterval(inspection));
                } else if (isUnchanged(lastSeen, health)) {
                    subscription.await(inspection.awaitingListen() ? STARTING_POLL_INTERVAL : POLL_INTERVAL);
                } else if (!health.isUnhealthy()) {
                    return Optional.of(health.reported());
                } else {
                    if (responsiveAt.equals(Instant.MAX) || health.isConclusive(responsiveAt)) {
                        Instant engineTime = requireContainerd(container);
                        EngineHealthStatus rechecked = inspector.inspect(container).engineHealth();
                        if (rechecked.isUnhealthy() && rechecked.isConclusive(responsiveAt)) {
                            return Optional.of(rechecked.reported());
                        }
                        responsiveAt = responsiveAt.equals(Instant.MAX) ? engineTime : responsiveAt;
                    }
                    subscription.await(INCONCLUSIVE_POLL_INTERVAL);
                }
            }
        } finally {
            earlyFailures.remove(container);
        }
    }

    /** Returns the last check if it failed. Only the engine's checks have output, so they stand for equal early ones. */
    Optional<FailedCheck> lastFailure(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        Optional<FailedCheck> ofEngine = inspector.inspect(container).healthCommand()
                .flatMap(HealthCommand::lastFailure);
        Optional<FailedCheck> early = Optional.ofNullable(earlyFailures.get(container));
        return ofEngine.filter(failure -> early.isEmpty() || early.get().outcome().equals(failure.outcome()))
                .or(() -> early);
    }

    private static boolean awaitsEngine(ContainerHealth lastSeen, EngineHealthStatus health) {
        return health.reported() instanceof ContainerHealth.Starting
                && (lastSeen instanceof ContainerHealth.Starting || lastSeen instanceof ContainerHealth.Provisional);
    }

    /** A container that has passed a check does not return to starting, as the engine reports after a pause. */
    private static boolean isUnchanged(ContainerHealth lastSeen, EngineHealthStatus health) {
        return lastSeen instanceof ContainerHealth.Healthy
                ? !health.isUnhealthy()
                : awaitsEngine(lastSeen, health) || health.reported().equals(lastSeen);
    }

    /** Verifies that containerd responds, with a call that depends on it, and returns the engine's current time. */
    private Instant requireContainerd(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        try {
            var _ = engine.get("list processes of " + container.id(), REQUEST_TIMEOUT,
                    "/containers/" + container.id() + "/top", json -> json);
        } catch (EngineApiException e) {
            // A proxy in front of the engine may forbid this call.
            if (e.status() >= SERVER_ERROR && !e.reason().startsWith(PS_ERROR_PREFIX)) {
                throw EngineErrors.infrastructure(e);
            }
        }
        try {
            return engine.query(REQUEST_TIMEOUT).info().time().orElseGet(Instant::now);
        } catch (EngineApiException e) {
            throw EngineErrors.infrastructure(e);
        }
    }
}
