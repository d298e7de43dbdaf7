package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.Refused;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Waits for changes of a container's health, without blaming the container for checks that the engine could not run.
 */
final class HealthWatcher {

    private static final Duration ASK_LIMIT = Duration.ofSeconds(20);
    /** Bounds how long a health change goes unnoticed if its event is lost. */
    private static final Duration LOOK = Duration.ofSeconds(30);
    /** Short, because the engine sends no event when a process starts listening. */
    private static final Duration START_LOOK = Duration.ofMillis(100);
    /** Short, because the engine sends no event when a further check fails. */
    private static final Duration DOUBT_LOOK = Duration.ofMillis(500);
    /** Prefix of the engine's error if containerd has responded but the host lacks {@code ps}. */
    private static final String NO_LIST = "ps: ";
    private static final int SERVER_ERROR = 500;

    private final EngineConnection engine;
    private final ContainerEvents events;
    private final Look look;

    /** Inspects the current state of a container. */
    @FunctionalInterface
    interface Look {
        ContainerInspection at(ContainerRef container) throws ContainerRuntimeException, InterruptedException;
    }

    HealthWatcher(EngineConnection engine, ContainerEvents events, Look look) {
        this.engine = engine;
        this.events = events;
        this.look = look;
    }

    /** Waits until the health differs from {@code lastSeen}; empty if the container is not running. */
    Optional<ContainerHealth> await(ContainerRef container, ContainerHealth seen) throws ContainerRuntimeException, InterruptedException {
        Instant able = Instant.MAX;
        try (ContainerEvents.Subscription news = events.subscribe(container.id())) {
            while (true) {
                ContainerInspection now = look.at(container);
                if (!now.isRunning()) {
                    return Optional.empty();
                }
                EngineHealthStatus health = now.checked();
                if (health.said().equals(seen)) {
                    news.await(now.begins() ? START_LOOK : LOOK);
                } else if (!health.isBad()) {
                    return Optional.of(health.said());
                } else {
                    if (able.equals(Instant.MAX) || health.isCertain(able)) {
                        Instant answered = requireContainerd(container);
                        EngineHealthStatus again = look.at(container).checked();
                        if (again.isBad() && again.isCertain(able)) {
                            return Optional.of(again.said());
                        }
                        able = able.equals(Instant.MAX) ? answered : able;
                    }
                    news.await(DOUBT_LOOK);
                }
            }
        }
    }

    /** Verifies that containerd responds, with a call that depends on it, and returns the engine's current time. */
    private Instant requireContainerd(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        try {
            engine.run("list processes of " + container.id(), ASK_LIMIT,
                    docker -> docker.topContainerCmd(container.id()).exec());
        } catch (Refused e) {
            // A proxy in front of the engine may forbid this call.
            if (e.status() >= SERVER_ERROR && !e.reason().startsWith(NO_LIST)) {
                throw EngineErrors.infrastructure(e);
            }
        }
        try {
            return engine
                    .call("info", ASK_LIMIT, docker -> Optional.ofNullable(docker.infoCmd().exec().getSystemTime()))
                    .map(Instant::parse)
                    .orElseGet(Instant::now);
        } catch (Refused e) {
            throw EngineErrors.infrastructure(e);
        }
    }
}
