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
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Awaits the exits and restarts of containers, and tells the stops that it requested from other causes. */
final class ContainerExitWatcher {

    /** Bounds how long a restart goes unnoticed if its event is lost. */
    private static final Duration RESTART_POLL_INTERVAL = Duration.ofMinutes(5);
    /**
     * A container that was signalled within this time before its exit is assumed to have been terminated by the signal.
     */
    private static final Duration SIGNAL_WINDOW = Duration.ofMinutes(1);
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
        return result instanceof ContainerState.Exited
                && events.wasSignalled(container.id(), current.minus(SIGNAL_WINDOW), current)
                        ? new ContainerState.Lost("its container was stopped outside Mure")
                        : result;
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
