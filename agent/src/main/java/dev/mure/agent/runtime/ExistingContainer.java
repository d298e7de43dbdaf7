package dev.mure.agent.runtime;

import dev.mure.v1.PortConfig;
import java.util.List;
import java.util.Optional;

/**
 * A container as the runtime found it.
 *
 * @param health
 *            kept when the container has ended: that it was unhealthy is why it was stopped
 * @param imageDigest
 *            `sha256:…` as the registry names its image, if the runtime knows
 * @param ports
 *            what is reachable from outside; empty unless it runs
 * @param imageVolumes
 *            the paths of its image's VOLUME instructions, as far as the runtime has looked
 */
public record ExistingContainer(ContainerRef container, ContainerState state, ContainerHealth health, Optional<String> imageDigest,
        List<PortConfig> ports, List<String> imageVolumes) {

    public ExistingContainer {
        ports = List.copyOf(ports);
        imageVolumes = List.copyOf(imageVolumes);
    }

    /** One whose image declares no volumes. */
    public ExistingContainer(ContainerRef container, ContainerState state, ContainerHealth health, Optional<String> imageDigest,
            List<PortConfig> ports) {
        this(container, state, health, imageDigest, ports, List.of());
    }

    /** The same with news of its health. */
    public ExistingContainer withHealth(ContainerHealth now) {
        return new ExistingContainer(container, state, now, imageDigest, ports, imageVolumes);
    }

    /** One without a health check, a digest and ports. */
    public ExistingContainer(ContainerRef container, ContainerState state) {
        this(container, state, new ContainerHealth.None(), Optional.empty(), List.of());
    }
}
