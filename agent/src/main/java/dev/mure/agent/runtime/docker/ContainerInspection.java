package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.ExposedPort;
import com.github.dockerjava.api.model.InternetProtocol;
import com.github.dockerjava.api.model.Ports;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.docker.images.ImageJson;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.PortConfig;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The interpreted result of inspecting a container.
 *
 * @param ports the ports published on the engine's host
 * @param loopbackPorts the ports published only for this host itself
 * @param image the reference that the container was created from
 * @param finishedAt the time of exit, if the container has exited
 * @param address the container's address in a network of the engine's host, while it is running in one
 * @param awaitingListen true if a container without a health check is not listening on a port yet
 * @param healthCommand the command that the engine checks the container with, while it is running
 */
record ContainerInspection(ContainerState state, EngineHealthStatus engineHealth, List<PortConfig> ports,
        List<PortConfig> loopbackPorts,
        ImageName image, List<String> imageVolumes, Optional<Instant> finishedAt, Optional<String> address,
        boolean awaitingListen, Optional<HealthCommand> healthCommand) {

    private static final int SIGKILL_EXIT_CODE = 128 + 9;
    static final String LOOPBACK = "127.0.0.1";

    /**
     * Interprets an inspect response.
     *
     * @param rootless true if the engine is rootless, in which case the ports at 127.0.0.1 are those added by
     *     {@link ContainerCreateRequest}
     */
    static ContainerInspection of(InspectContainerResponse response, boolean awaitingListen, boolean rootless) {
        ContainerState state = state(response.getState());
        return new ContainerInspection(state,
                awaitingListen ? EngineHealthStatus.AWAITING_LISTEN : EngineHealthStatus.of(response),
                state instanceof ContainerState.Running
                        ? ports(response, binding -> !rootless || !isAtLoopback(binding))
                        : List.of(),
                state instanceof ContainerState.Running
                        ? ports(response, binding -> rootless && isAtLoopback(binding))
                        : List.of(),
                ImageName.parse(Objects.requireNonNullElse(response.getConfig().getImage(), "")),
                ImageJson
                        .volumes(Objects.requireNonNullElse(response.getConfig().getVolumes(), Map.<String, Object>of())
                                .keySet()),
                state instanceof ContainerState.Exited
                        ? Optional.ofNullable(response.getState().getFinishedAt()).map(Instant::parse)
                        : Optional.empty(),
                state instanceof ContainerState.Running ? address(response) : Optional.empty(), awaitingListen,
                state instanceof ContainerState.Running ? HealthCommand.of(response) : Optional.empty());
    }

    ContainerInspection withUnknownHealth() {
        return new ContainerInspection(state, new EngineHealthStatus(new ContainerHealth.Starting(), Optional.empty()),
                ports,
                loopbackPorts, image, imageVolumes, finishedAt, address, false, healthCommand);
    }

    /** Returns a copy whose container is lost because the engine restarted. */
    ContainerInspection asLostWithEngine() {
        return new ContainerInspection(new ContainerState.Lost("exited when the container engine was restarted"),
                engineHealth, ports,
                loopbackPorts, image, imageVolumes, finishedAt, address, false, Optional.empty());
    }

    ExistingContainer toExistingContainer(ContainerRef container) {
        return new ExistingContainer(container, state, health(), image.digest(), ports, imageVolumes);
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

    private static ContainerState state(InspectContainerResponse.ContainerState state) {
        return switch (Objects.requireNonNullElse(state.getStatus(), "")) {
            case "created" -> new ContainerState.Created();
            case "running", "paused", "restarting" ->
                    new ContainerState.Running(Objects.requireNonNullElse(state.getPidLong(), 0L));
            default -> exited(state);
        };
    }

    /**
     * Describes the cause of an exit. The engine's OOM flag is set if any process was killed, which may have been a
     * helper long before the exit.
     */
    private static ContainerState exited(InspectContainerResponse.ContainerState state) {
        int code = Math.toIntExact(Objects.requireNonNullElse(state.getExitCodeLong(), 0L));
        String error = Objects.requireNonNullElse(state.getError(), "");
        if (!Boolean.TRUE.equals(state.getOOMKilled())) {
            return new ContainerState.Exited(code, error);
        }
        if (code == SIGKILL_EXIT_CODE) {
            return new ContainerState.Exited(code, "out of memory", true);
        }
        return new ContainerState.Exited(code,
                (error.isEmpty() ? "" : error + "; ") + "one of its processes was killed for lack of memory");
    }

    private static Optional<String> address(InspectContainerResponse response) {
        Map<String, ContainerNetwork> networks = response.getNetworkSettings().getNetworks();
        if (networks.containsKey(ContainerNetworks.HOST_MODE)) {
            return Optional.of(LOOPBACK);
        }
        return networks.values().stream()
                .flatMap(network -> Stream.of(network.getIpAddress(), network.getGlobalIPv6Address()))
                .filter(address -> address != null && !address.isEmpty())
                .findFirst();
    }

    /** Returns the loopback address at which only this host reaches a port of the container. */
    Optional<InetSocketAddress> loopbackEndpoint(PortConfig.Protocol protocol, int targetPort) {
        return loopbackPorts.stream()
                .filter(port -> port.getTargetPort() == targetPort
                        && (port.getProtocol() == PortConfig.Protocol.UDP) == (protocol == PortConfig.Protocol.UDP))
                .map(port -> new InetSocketAddress(InetAddress.getLoopbackAddress(), port.getPublishedPort()))
                .findFirst();
    }

    private static List<PortConfig> ports(InspectContainerResponse response, Predicate<Ports.Binding> filter) {
        return response.getNetworkSettings().getPorts().getBindings().entrySet().stream()
                .flatMap(entry -> published(entry, filter))
                .distinct()
                .sorted(Comparator.comparing(PortConfig::getProtocol).thenComparingInt(PortConfig::getTargetPort)
                        .thenComparingInt(PortConfig::getPublishedPort))
                .toList();
    }

    /**
     * Each port is listed once per IP family, possibly with different host ports; the IPv4 binding takes precedence.
     */
    private static Stream<PortConfig> published(Map.Entry<ExposedPort, Ports.Binding[]> entry,
            Predicate<Ports.Binding> filter) {
        List<Ports.Binding> bindings = Stream.of(Objects.requireNonNullElse(entry.getValue(), new Ports.Binding[0]))
                .filter(filter)
                .toList();
        List<Ports.Binding> ipv4Bindings = bindings.stream().filter(binding -> !isIpv6(binding)).toList();
        return (ipv4Bindings.isEmpty() ? bindings : ipv4Bindings).stream().map(binding -> PortConfig.newBuilder()
                .setProtocol(entry.getKey().getProtocol() == InternetProtocol.UDP
                        ? PortConfig.Protocol.UDP
                        : PortConfig.Protocol.TCP)
                .setTargetPort(entry.getKey().getPort())
                .setPublishedPort(Integer.parseInt(binding.getHostPortSpec()))
                .setMode(PortConfig.PublishMode.HOST)
                .build());
    }

    private static boolean isAtLoopback(Ports.Binding binding) {
        return LOOPBACK.equals(binding.getHostIp());
    }

    private static boolean isIpv6(Ports.Binding binding) {
        return binding.getHostIp() != null && binding.getHostIp().contains(":");
    }
}
