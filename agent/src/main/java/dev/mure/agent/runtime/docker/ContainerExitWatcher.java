package dev.mure.agent.runtime.docker;

import com.github.dockerjava.transport.DockerHttpClient.Request.Method;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Awaits the exits and restarts of containers, and tells the stops that it requested from other causes. */
final class ContainerExitWatcher {

    /** Bounds how long a restart goes unnoticed if its event is lost. */
    private static final Duration RESTART_POLL_INTERVAL = Duration.ofMinutes(5);
    /** A container that was told to stop within this time before its exit is assumed to have exited for that reason. */
    private static final Duration SIGNAL_WINDOW = Duration.ofMinutes(1);
    /** The signals that stop any container, besides its own stop signal. An unnamed signal may be one of them. */
    private static final Set<Integer> STOP_SIGNALS = Set.of(SignalMasks.number("TERM"), SignalMasks.number("INT"),
            SignalMasks.number("KILL"), SignalMasks.UNKNOWN);
    private static final int NOT_FOUND = 404;

    private final EngineConnection engine;
    private final ContainerEvents events;
    private final ContainerInspector inspector;
    /**
     * Ids of the containers that this agent stopped. Their exit is reported without the delay of determining its cause.
     */
    private final Set<String> stoppedByAgent = ConcurrentHashMap.newKeySet();

    ContainerExitWatcher(EngineConnection engine, ContainerEvents events, ContainerInspector inspector) {
        this.engine = engine;
        this.events = events;
        this.inspector = inspector;
    }

    ContainerState await(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        try {
            JsonObject result =
                    engine.stream("wait " + container.id(), Method.POST, "/containers/" + container.id() + "/wait",
                            response -> JsonParser
                                    .parseReader(new InputStreamReader(response.getBody(), StandardCharsets.UTF_8))
                                    .getAsJsonObject());
            String cause = result.get("Error") instanceof JsonObject error && error.has("Message")
                    ? error.get("Message").getAsString()
                    : "";
            ContainerState exited = new ContainerState.Exited(result.get("StatusCode").getAsInt(), cause);
            return stoppedByAgent.contains(container.id()) ? exited : determineExitCause(container, exited);
        } catch (EngineApiException e) {
            if (e.status() == NOT_FOUND) {
                return new ContainerState.Absent();
            }
            throw EngineErrors.infrastructure(e);
        }
    }

    /**
     * Determines the real cause of an exit: out of memory, {@code docker stop} or {@code docker restart}, or a shutdown
     * of the engine, which still serves existing connections while it stops its containers.
     */
    private ContainerState determineExitCause(ContainerRef container, ContainerState exited)
            throws ContainerRuntimeException, InterruptedException {
        engine.requireReachable();
        Instant current = Instant.now();
        ContainerState result = inspector.inspect(container).map(ContainerInspection::state)
                .filter(state -> !(state instanceof ContainerState.Running))
                .orElse(exited);
        return result instanceof ContainerState.Exited && wasToldToStop(container, current)
                ? new ContainerState.Lost("its container was stopped outside Mure")
                : result;
    }

    /** Other signals ask a program to reload or to report, and do not explain its exit. */
    private boolean wasToldToStop(ContainerRef container, Instant exit)
            throws ContainerRuntimeException, InterruptedException {
        Set<Integer> sent = events.signalsSent(container.id(), exit.minus(SIGNAL_WINDOW), exit);
        if (sent.isEmpty()) {
            return false;
        }
        // If the container has been removed too, its stop signal is unknown, and any signal counts.
        return !Collections.disjoint(sent, STOP_SIGNALS) || inspector.inspectRaw(container)
                .map(found -> sent.contains(SignalMasks.number(found.stopSignal())))
                .orElse(true);
    }

    boolean awaitRestart(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        try (ContainerEvents.Subscription subscription = events.subscribe(container.id())) {
            while (true) {
                Optional<ContainerInspection> current = inspector.inspectRaw(container);
                if (current.isEmpty() || current.get().isRunning()) {
                    return current.isPresent();
                }
                subscription.await(RESTART_POLL_INTERVAL);
            }
        }
    }

    void onStopping(ContainerRef container) {
        stoppedByAgent.add(container.id());
    }

    void onRemoved(ContainerRef container) {
        stoppedByAgent.remove(container.id());
    }
}
