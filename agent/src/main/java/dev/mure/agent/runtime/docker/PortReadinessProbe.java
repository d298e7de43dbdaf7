package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.ContainerConfig;
import com.github.dockerjava.api.model.ExposedPort;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.InternetProtocol;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.Refused;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether a server without a health check is not listening yet. In a network its name resolves as soon as it
 * counts as running, and most servers need a moment before they listen. Only images that expose a port are treated as
 * servers. A port that is exposed merely because it is published in host mode does not count, because such a process
 * may wait for its own name to resolve before it listens.
 *
 * @param proc the {@code /proc} directory of the engine's host
 */
record PortReadinessProbe(Path proc, Images images) {

    /** Looks up the ports that an image exposes. */
    interface Images {
        ExposedPort @Nullable [] exposedPorts(String imageId) throws Refused, ContainerRuntimeException, InterruptedException;
    }

    static PortReadinessProbe of(EngineConnection engine) {
        return new PortReadinessProbe(Path.of("/proc"), image -> Optional
                .ofNullable(engine.call("inspect " + image, LIMIT, docker -> docker.inspectImageCmd(image).exec())
                        .getConfig())
                .map(ContainerConfig::getExposedPorts).orElse(null));
    }

    /** Time after which a container counts as running even if it is not listening. */
    static final Duration LIMIT = Duration.ofSeconds(10);
    private static final Set<String> ENGINES_OWN = Set.of("bridge", "host", "none");
    /**
     * Matches a socket that listens on a non-loopback address. The engine's embedded name server listens on loopback.
     */
    private static final Pattern LISTENS =
            Pattern.compile("(?m)^ *\\d+: (?!.{6}7F:)(?!0{24}01000000:)[0-9A-F]+:[0-9A-F]{4} [0-9A-F:]+ 0A ");

    boolean isAwaited(InspectContainerResponse answer, Instant now) throws ContainerRuntimeException, InterruptedException {
        InspectContainerResponse.ContainerState state = answer.getState();
        return "running".equals(state.getStatus()) && state.getHealth() == null
                && Instant.parse(Objects.requireNonNull(state.getStartedAt())).plus(LIMIT).isAfter(now)
                && !ENGINES_OWN.containsAll(answer.getNetworkSettings().getNetworks().keySet())
                && hasTcpPort(answer.getConfig().getExposedPorts())
                && !listens(Objects.requireNonNullElse(state.getPidLong(), 0L))
                && imageExposesPort(answer);
    }

    private boolean imageExposesPort(InspectContainerResponse answer) throws ContainerRuntimeException, InterruptedException {
        boolean publishes = Optional.ofNullable(answer.getHostConfig()).map(HostConfig::getPortBindings)
                .filter(ports -> !ports.getBindings().isEmpty()).isPresent();
        try {
            return !publishes || hasTcpPort(images.exposedPorts(answer.getImageId()));
        } catch (Refused e) {
            return true; // The image was removed by force; the wait is bounded anyway.
        }
    }

    private static boolean hasTcpPort(ExposedPort @Nullable [] exposed) {
        return exposed != null
                && Arrays.stream(exposed).anyMatch(port -> port.getProtocol() != InternetProtocol.UDP);
    }

    /** True if the process listens, or if that cannot be determined, so that the task is not delayed. */
    private boolean listens(long pid) {
        Path net = proc.resolve(Long.toString(pid)).resolve("net");
        try {
            String sockets = Files.readString(net.resolve("tcp"));
            return LISTENS.matcher(sockets).find()
                    || (Files.exists(net.resolve("tcp6"))
                            && LISTENS.matcher(Files.readString(net.resolve("tcp6"))).find());
        } catch (IOException e) {
            return true;
        }
    }
}
