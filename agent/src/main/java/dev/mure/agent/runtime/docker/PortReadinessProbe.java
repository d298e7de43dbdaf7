package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.SocketTables;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.InspectedContainer;
import dev.mure.agent.runtime.docker.engine.NetworkEndpoint;
import dev.mure.agent.runtime.docker.engine.ProcessConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/**
 * Detects whether a server without a health check is not listening yet. In a network its name resolves as soon as it
 * counts as running, and most servers need a moment before they listen. Only images that expose a port are treated as
 * servers. A port that is exposed merely because it is published in host mode does not count, because such a process
 * may wait for its own name to resolve before it listens.
 *
 * @param proc the {@code /proc} directory of the engine's host
 */
record PortReadinessProbe(Path proc, ImageLookup images) {

    /** Looks up the configuration of an image; empty if it is unknown. */
    interface ImageLookup {
        Optional<ProcessConfig> config(String imageId)
                throws EngineApiException, ContainerRuntimeException, InterruptedException;
    }

    static PortReadinessProbe of(EngineConnection engine) {
        return new PortReadinessProbe(Path.of("/proc"), image -> engine.query(TIMEOUT).image(image).config());
    }

    /** Time after which a container counts as running even if it is not listening. */
    static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Set<String> BUILT_IN_NETWORKS = Set.of("bridge", "host", "none");

    boolean isAwaitingListen(InspectedContainer response, Instant now)
            throws ContainerRuntimeException, InterruptedException {
        InspectedContainer.State state = response.state();
        return state.status().equals("running") && state.health().isEmpty()
                && state.startedAt().plus(TIMEOUT).isAfter(now)
                && !response.endpoints().stream().map(NetworkEndpoint::networkName)
                        .allMatch(BUILT_IN_NETWORKS::contains)
                && response.config().exposesTcpPort() && !isListening(state.pid()) && imageMayExposePort(response);
    }

    private boolean imageMayExposePort(InspectedContainer response)
            throws ContainerRuntimeException, InterruptedException {
        try {
            return !response.publishes()
                    || images.config(response.imageId()).map(ProcessConfig::exposesTcpPort).orElse(true);
        } catch (EngineApiException e) {
            return true; // The image was removed by force; the wait is bounded anyway.
        }
    }

    /** True if the process listens, or if that cannot be determined, so that the task is not delayed. */
    private boolean isListening(long pid) throws InterruptedException {
        try {
            return new SocketTables(proc.resolve(pid + "/net")).hasNonLoopbackListener();
        } catch (IOException e) {
            return true;
        }
    }
}
