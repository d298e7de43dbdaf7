package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.docker.engine.InspectedContainer;
import dev.mure.agent.runtime.docker.engine.InspectedContainer.PublishedPort;
import dev.mure.agent.runtime.docker.engine.ProcessConfig;
import dev.mure.agent.runtime.docker.images.ImageJson;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.PortConfig;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The interpreted result of inspecting a container.
 *
 * @param ports the ports published on the engine's host
 * @param loopbackPorts the ports published only for this host itself
 * @param imageDigest the digest in the reference that the container was created from
 * @param finishedAt the time of exit, if the container has exited
 * @param address the container's address in a network of the engine's host, while it is running in one
 * @param awaitingListen true if a container without a health check is not listening on a port yet
 * @param healthCommand the command that the engine checks the container with, while it is running
 */
record ContainerInspection(ContainerState state, EngineHealthStatus engineHealth, List<PortConfig> ports,
        List<PortConfig> loopbackPorts,
        Optional<String> imageDigest, List<String> imageVolumes, Optional<Instant> finishedAt, Optional<String> address,
        boolean awaitingListen, Optional<HealthCommand> healthCommand, String stopSignal) {

    private static final int SIGKILL_EXIT_CODE = 128 + 9;
    private static final String DEFAULT_STOP_SIGNAL = "SIGTERM";
    static final String LOOPBACK = "127.0.0.1";

    /**
     * Interprets an inspect response.
     *
     * @param rootless true if the engine is rootless, in which case the ports at 127.0.0.1 are those added by
     *     {@link ContainerCreateRequest}
     */
    static ContainerInspection of(InspectedContainer response, boolean awaitingListen, boolean rootless) {
        ContainerState state = state(response.state());
        boolean running = state instanceof ContainerState.Running;
        ProcessConfig config = response.config();
        return new ContainerInspection(state,
                awaitingListen ? EngineHealthStatus.AWAITING_LISTEN : EngineHealthStatus.of(response),
                running ? ports(response, port -> !rootless || !isAtLoopback(port)) : List.of(),
                running ? ports(response, port -> rootless && isAtLoopback(port)) : List.of(),
                ImageName.parse(config.image()).digest(), ImageJson.volumes(config.volumes()),
                state instanceof ContainerState.Exited ? response.state().finishedAt() : Optional.empty(),
                running ? address(response) : Optional.empty(), awaitingListen,
                running ? HealthCommand.of(response) : Optional.empty(),
                config.stopSignal().isEmpty() ? DEFAULT_STOP_SIGNAL : config.stopSignal());
    }

    /** Describes a container that cannot be inspected. One that runs is unhealthy, so that it is stopped first. */
    static ContainerInspection failed(boolean running, String reason) {
        return new ContainerInspection(running ? new ContainerState.Running(0) : new ContainerState.Lost(reason),
                new EngineHealthStatus(new ContainerHealth.Unhealthy(reason), Optional.empty()), List.of(), List.of(),
                Optional.empty(), List.of(), Optional.empty(), Optional.empty(), false, Optional.empty(),
                DEFAULT_STOP_SIGNAL);
    }

    ContainerInspection withUnknownHealth() {
        return new ContainerInspection(state, new EngineHealthStatus(new ContainerHealth.Starting(), Optional.empty()),
                ports, loopbackPorts, imageDigest, imageVolumes, finishedAt, address, false, healthCommand, stopSignal);
    }

    /** Returns a copy whose container is lost because the engine restarted. */
    ContainerInspection asLostWithEngine() {
        return new ContainerInspection(new ContainerState.Lost("exited when the container engine was restarted"),
                engineHealth, ports, loopbackPorts, imageDigest, imageVolumes, finishedAt, address, false,
                Optional.empty(), stopSignal);
    }

    ExistingContainer toExistingContainer(ContainerRef container) {
        return new ExistingContainer(container, state, health(), imageDigest, ports, imageVolumes);
    }

    /**
     * Returns the health as far as it is conclusive, so that a running container is not stopped for a failure of the
     * engine.
     */
    ContainerHealth health() {
        return isRunning() && !engineHealth.isConclusive(Instant.MAX)
                ? new ContainerHealth.Starting()
                : engineHealth.reported();
    }

    boolean isRunning() {
        return state instanceof ContainerState.Running;
    }

    boolean usesHostNetwork() {
        return address.filter(LOOPBACK::equals).isPresent();
    }

    private static ContainerState state(InspectedContainer.State state) {
        return switch (state.status()) {
            case "created" -> new ContainerState.Created();
            case "running", "paused", "restarting" ->
                    new ContainerState.Running(state.pid());
            default -> exited(state);
        };
    }

    /**
     * Describes the cause of an exit. The engine's OOM flag is set if any process was killed, which may have been a
     * helper long before the exit.
     */
    private static ContainerState exited(InspectedContainer.State state) {
        int code = state.exitCode();
        String error = state.error();
        if (!state.outOfMemory()) {
            return new ContainerState.Exited(code, error);
        }
        if (code == SIGKILL_EXIT_CODE) {
            return new ContainerState.Exited(code, "out of memory", true);
        }
        return new ContainerState.Exited(code,
                (error.isEmpty() ? "" : error + "; ") + "one of its processes was killed for lack of memory");
    }

    private static Optional<String> address(InspectedContainer response) {
        if (response.endpoints().stream().anyMatch(found -> found.networkName().equals(ContainerNetworks.HOST_MODE))) {
            return Optional.of(LOOPBACK);
        }
        return response.endpoints().stream().flatMap(endpoint -> Stream.of(endpoint.address(), endpoint.ipv6Address()))
                .filter(address -> !address.isEmpty()).findFirst();
    }

    /** Returns the loopback address at which only this host reaches a port of the container. */
    Optional<InetSocketAddress> loopbackEndpoint(PortConfig.Protocol protocol, int targetPort) {
        return loopbackPorts.stream()
                .filter(port -> port.getTargetPort() == targetPort
                        && (port.getProtocol() == PortConfig.Protocol.UDP) == (protocol == PortConfig.Protocol.UDP))
                .map(port -> new InetSocketAddress(InetAddress.getLoopbackAddress(), port.getPublishedPort()))
                .findFirst();
    }

    /** Each port is listed once per IP family, possibly with different host ports; the IPv4 binding takes precedence. */
    private static List<PortConfig> ports(InspectedContainer response, Predicate<PublishedPort> filter) {
        Map<PortConfig, List<PublishedPort>> byTarget = response.ports().stream().filter(filter)
                .collect(Collectors.groupingBy(port -> PortConfig.newBuilder().setTargetPort(port.port())
                        .setProtocol(port.udp() ? PortConfig.Protocol.UDP : PortConfig.Protocol.TCP)
                        .setMode(PortConfig.PublishMode.HOST).build()));
        return byTarget.entrySet().stream()
                .flatMap(target -> preferIpv4(target.getValue()).stream()
                        .map(port -> target.getKey().toBuilder().setPublishedPort(port.hostPort()).build()))
                .distinct()
                .sorted(Comparator.comparing(PortConfig::getProtocol).thenComparingInt(PortConfig::getTargetPort)
                        .thenComparingInt(PortConfig::getPublishedPort))
                .toList();
    }

    private static List<PublishedPort> preferIpv4(List<PublishedPort> ports) {
        List<PublishedPort> ipv4 = ports.stream().filter(port -> !port.hostAddress().contains(":")).toList();
        return ipv4.isEmpty() ? ports : ipv4;
    }

    private static boolean isAtLoopback(PublishedPort port) {
        return LOOPBACK.equals(port.hostAddress());
    }
}
