package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.ContainerConfig;
import com.github.dockerjava.api.model.ExposedPort;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.InternetProtocol;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.SocketTables;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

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
        Optional<ContainerConfig> config(String imageId)
                throws EngineApiException, ContainerRuntimeException, InterruptedException;
    }

    static PortReadinessProbe of(EngineConnection engine) {
        return new PortReadinessProbe(Path.of("/proc"), image -> new ImageConfigs(engine).inspect(image, TIMEOUT));
    }

    /** Time after which a container counts as running even if it is not listening. */
    static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Set<String> BUILT_IN_NETWORKS = Set.of("bridge", "host", "none");

    boolean isAwaitingListen(InspectContainerResponse response, Instant now)
            throws ContainerRuntimeException, InterruptedException {
        InspectContainerResponse.ContainerState state = response.getState();
        return "running".equals(state.getStatus()) && state.getHealth() == null
                && Instant.parse(Objects.requireNonNull(state.getStartedAt())).plus(TIMEOUT).isAfter(now)
                && !BUILT_IN_NETWORKS.containsAll(response.getNetworkSettings().getNetworks().keySet())
                && hasTcpPort(response.getConfig().getExposedPorts())
                && !isListening(Objects.requireNonNullElse(state.getPidLong(), 0L))
                && imageMayExposePort(response);
    }

    private boolean imageMayExposePort(InspectContainerResponse response)
            throws ContainerRuntimeException, InterruptedException {
        boolean publishes = Optional.ofNullable(response.getHostConfig()).map(HostConfig::getPortBindings)
                .filter(ports -> !ports.getBindings().isEmpty()).isPresent();
        if (!publishes) {
            return true;
        }
        try {
            Optional<ContainerConfig> config = images.config(response.getImageId());
            return config.isEmpty() || hasTcpPort(config.get().getExposedPorts());
        } catch (EngineApiException e) {
            return true; // The image was removed by force; the wait is bounded anyway.
        }
    }

    private static boolean hasTcpPort(ExposedPort @Nullable [] exposed) {
        return exposed != null
                && Arrays.stream(exposed).anyMatch(port -> port.getProtocol() != InternetProtocol.UDP);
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
