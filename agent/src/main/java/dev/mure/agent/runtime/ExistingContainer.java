package dev.mure.agent.runtime;

import dev.mure.v1.PortConfig;
import java.util.List;
import java.util.Optional;

/**
 * A container as observed by the runtime.
 *
 * @param health retained after the container has exited, because being unhealthy may be why it was stopped
 * @param imageDigest the registry digest ({@code sha256:…}) of the image, if the runtime has it
 * @param ports the published ports; empty unless the container is running
 * @param imageVolumes the paths of the image's VOLUME instructions, if the runtime has inspected them
 */
public record ExistingContainer(ContainerRef container, ContainerState state, ContainerHealth health,
        Optional<String> imageDigest,
        List<PortConfig> ports, List<String> imageVolumes) {

    public ExistingContainer {
        ports = List.copyOf(ports);
        imageVolumes = List.copyOf(imageVolumes);
    }

    /** Creates an instance whose image declares no volumes. */
    public ExistingContainer(ContainerRef container, ContainerState state, ContainerHealth health,
            Optional<String> imageDigest,
            List<PortConfig> ports) {
        this(container, state, health, imageDigest, ports, List.of());
    }

    /** Returns a copy with another health status. */
    public ExistingContainer withHealth(ContainerHealth newHealth) {
        return new ExistingContainer(container, state, newHealth, imageDigest, ports, imageVolumes);
    }

    /** Creates an instance without a health check, digest or ports. */
    public ExistingContainer(ContainerRef container, ContainerState state) {
        this(container, state, new ContainerHealth.None(), Optional.empty(), List.of());
    }
}
