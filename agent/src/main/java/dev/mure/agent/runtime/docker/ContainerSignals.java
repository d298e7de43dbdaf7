package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.StopSignal;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/**
 * Signals containers with the engine's {@code kill} request. Its {@code stop} request would start a timer that the agent
 * can neither change nor take over after a restart.
 */
final class ContainerSignals {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    /** Allows for the resolution of the recorded time of a signal. */
    private static final Duration HISTORY_MARGIN = Duration.ofSeconds(1);
    private static final int NOT_FOUND = 404;
    private static final int NOT_RUNNING = 409;

    private final EngineConnection engine;
    private final ContainerEvents events;
    private final ContainerInspector inspector;

    ContainerSignals(EngineConnection engine, ContainerEvents events, ContainerInspector inspector) {
        this.engine = engine;
        this.events = events;
        this.inspector = inspector;
    }

    Optional<StopSignal> stopSignal(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        Optional<ContainerInspection> found = inspector.inspectRaw(container);
        if (found.isEmpty() || !(found.get().state() instanceof ContainerState.Running(long pid))) {
            return Optional.empty();
        }
        String signal = found.get().stopSignal();
        return Optional.of(new StopSignal() {
            @Override
            public void send() throws ContainerRuntimeException, InterruptedException {
                signal(container, signal);
            }

            @Override
            public boolean wasSent(Duration age) throws ContainerRuntimeException, InterruptedException {
                Instant now = Instant.now();
                Set<Integer> sent = events.signalsSent(container.id(), now.minus(age).minus(HISTORY_MARGIN), now);
                return sent.contains(SignalMasks.number(signal)) || sent.contains(SignalMasks.UNKNOWN);
            }

            @Override
            public Disposition disposition() {
                return SignalMasks.disposition(ContainerProcesses.status(container, pid), signal);
            }
        });
    }

    void kill(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        signal(container, "SIGKILL");
    }

    private void signal(ContainerRef container, String signal) throws ContainerRuntimeException, InterruptedException {
        try {
            engine.run("signal " + container.id(), TIMEOUT,
                    docker -> docker.killContainerCmd(container.id()).withSignal(signal).exec());
        } catch (EngineApiException e) {
            if (e.status() != NOT_RUNNING && e.status() != NOT_FOUND) {
                throw EngineErrors.infrastructure(e);
            }
        }
    }
}
