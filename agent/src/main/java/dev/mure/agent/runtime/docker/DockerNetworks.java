package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.CreateNetworkCmd;
import com.github.dockerjava.api.model.Network;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.ApiVersion;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.ListedContainer;
import dev.mure.agent.runtime.docker.engine.ListedNetwork;
import dev.mure.agent.runtime.docker.engine.NetworkEndpoint;
import dev.mure.node.Mtu;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Manages the networks of an engine, which other nodes and users may share. */
public final class DockerNetworks implements AutoCloseable {

    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration OPERATION_TIMEOUT = Duration.ofSeconds(30);
    /**
     * The API version from which the engine drops traffic from other nodes to a bridge, unless a gateway mode allows
     * it.
     */
    private static final ApiVersion GATEWAY_MODE_SINCE = new ApiVersion(1, 48);
    private static final String GATEWAY_MODE_OPTION = "com.docker.network.bridge.gateway_mode_ipv4";
    private static final String DEVICE_OPTION = "com.docker.network.bridge.name";
    private static final String DEFAULT_BRIDGE_OPTION = "com.docker.network.bridge.default_bridge";
    private static final String MASQUERADE_OPTION = "com.docker.network.bridge.enable_ip_masquerade";
    private static final int NOT_FOUND = 404;

    /**
     * A network as the engine reports it.
     *
     * @param subnet empty if the network has none
     * @param open true if the engine admits traffic from other nodes
     */
    public record NetworkInfo(String id, String name, Map<String, String> labels, String subnet, String gateway,
            boolean open) {}

    /**
     * The desired configuration of a bridge.
     *
     * @param device the name of the bridge interface
     * @param ipRange the range from which containers without a fixed address are allocated one
     */
    public record BridgeSpec(String name, Map<String, String> labels, String device, String subnet, String ipRange,
            String gateway, int mtu) {}

    /** A bridge network whose options name its interface, as those of the default bridge and of Mure's bridges do. */
    public record BridgeInfo(String device, boolean isDefault, boolean masquerades) {}

    private final String address;
    private final EngineConnection engine;

    /**
     * Does not connect yet.
     *
     * @param address the engine's address: {@code unix:///path} or {@code tcp://host:port}
     */
    public DockerNetworks(String address) {
        this.address = address;
        this.engine = new EngineConnection(address);
    }

    /**
     * Returns a one-line reason why the engine's containers cannot join this host's networks; empty if they can, or if
     * the engine does not respond.
     */
    public Optional<String> findProblem() throws InterruptedException {
        if (!address.startsWith("unix:")) {
            return Optional.of("its container engine may be on another machine");
        }
        try {
            if (engine.query(QUERY_TIMEOUT).version().isPodman()) {
                return Optional.of("its container engine is Podman, and networks need Docker Engine");
            }
            return engine.query(QUERY_TIMEOUT).info().isRootless()
                    ? Optional.of("its container engine does not run as root")
                    : Optional.empty();
        } catch (EngineApiException | ContainerRuntimeException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns a watcher that is not started yet.
     *
     * @param label the label that marks the cluster's networks and holds their ids
     * @param onChange called on the watcher's thread
     */
    public AttachedContainerWatcher newContainerWatcher(String label, Runnable onChange,
            AttachedContainerWatcher.SandboxListener sandboxListener) {
        return new AttachedContainerWatcher(engine, label, onChange, sandboxListener);
    }

    public List<NetworkInfo> list() throws ContainerRuntimeException, InterruptedException {
        try {
            boolean blocksByDefault = blocksRemoteTraffic(version());
            return engine.query(QUERY_TIMEOUT).networks(Map.of()).stream()
                    .map(network -> toNetworkInfo(network, blocksByDefault)).toList();
        } catch (EngineApiException e) {
            throw failure("networks can't be listed", e);
        }
    }

    /** True if a container that is not a task, running or not, is in one of the networks. */
    public boolean hasPlainContainers(List<String> networkNames)
            throws ContainerRuntimeException, InterruptedException {
        try {
            return !networkNames.isEmpty()
                    && engine.query(QUERY_TIMEOUT).allContainers(Map.of("network", networkNames)).stream()
                            .anyMatch(container -> !container.labels().containsKey(ContainerLabels.TASK));
        } catch (EngineApiException e) {
            throw failure("containers can't be listed", e);
        }
    }

    /** Returns the main process of the running container with each address, where there is one. */
    public Map<String, Long> processesByAddress(Set<String> addresses)
            throws ContainerRuntimeException, InterruptedException {
        Map<String, Long> processes = new HashMap<>();
        try {
            for (ListedContainer container : engine.query(QUERY_TIMEOUT).runningContainers(Map.of())) {
                for (NetworkEndpoint endpoint : container.endpoints()) {
                    if (addresses.contains(endpoint.address())) {
                        processOf(container).ifPresent(pid -> processes.put(endpoint.address(), pid));
                    }
                }
            }
        } catch (EngineApiException e) {
            throw failure("containers can't be listed", e);
        }
        return processes;
    }

    private Optional<Long> processOf(ListedContainer container) throws ContainerRuntimeException, InterruptedException {
        try {
            return Optional.of(engine.query(QUERY_TIMEOUT).container(container.id()).state().pid())
                    .filter(pid -> pid > 0);
        } catch (EngineApiException e) {
            return Optional.empty(); // It was removed.
        }
    }

    public List<BridgeInfo> bridges() throws ContainerRuntimeException, InterruptedException {
        try {
            List<BridgeInfo> bridges = new ArrayList<>();
            for (ListedNetwork network : engine.query(QUERY_TIMEOUT).networks(Map.of())) {
                Map<String, String> options = network.options();
                String device = options.get(DEVICE_OPTION);
                if (device != null) {
                    bridges.add(new BridgeInfo(device, "true".equals(options.get(DEFAULT_BRIDGE_OPTION)),
                            !"false".equals(options.get(MASQUERADE_OPTION))));
                }
            }
            return bridges;
        } catch (EngineApiException e) {
            throw failure("networks can't be listed", e);
        }
    }

    private static NetworkInfo toNetworkInfo(ListedNetwork network, boolean blocksByDefault) {
        ListedNetwork.Subnet subnet = network.subnets().stream().findFirst().orElse(new ListedNetwork.Subnet("", ""));
        return new NetworkInfo(network.id(), network.name(), network.labels(), subnet.range(), subnet.gateway(),
                !blocksByDefault || network.options().containsKey(GATEWAY_MODE_OPTION));
    }

    /** Not cached, because an engine may be upgraded and restarted without any call failing. */
    private Optional<ApiVersion> version() throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return engine.query(QUERY_TIMEOUT).version().api();
    }

    /** True if the engine blocks traffic from other nodes by default, even to bridges that an older engine created. */
    private static boolean blocksRemoteTraffic(Optional<ApiVersion> version) {
        return version.filter(apiVersion -> apiVersion.isAtLeast(GATEWAY_MODE_SINCE)).isPresent();
    }

    public void create(BridgeSpec network) throws ContainerRuntimeException, InterruptedException {
        try {
            Map<String, String> options = options(network, version());
            engine.run("create network " + network.name(), OPERATION_TIMEOUT, docker -> {
                CreateNetworkCmd create = docker.createNetworkCmd().withName(network.name())
                        .withCheckDuplicate(true)
                        .withDriver("bridge")
                        .withLabels(network.labels())
                        .withIpam(new Network.Ipam().withConfig(new Network.Ipam.Config()
                                .withSubnet(network.subnet())
                                .withIpRange(network.ipRange())
                                .withGateway(network.gateway())))
                        .withOptions(options);
                return create.exec();
            });
        } catch (EngineApiException e) {
            throw failure("the container engine can't create network " + network.name(), e);
        }
    }

    /**
     * Sets the gateway mode only where needed: an older engine rejects the unknown mode, and admits traffic from other
     * nodes without it.
     */
    static Map<String, String> options(BridgeSpec network, Optional<ApiVersion> version) {
        Map<String, String> options = new HashMap<>();
        options.put(DEVICE_OPTION, network.device());
        options.put(Mtu.OPTION, Integer.toString(network.mtu()));
        if (blocksRemoteTraffic(version)) {
            options.put(GATEWAY_MODE_OPTION, "nat-unprotected");
        }
        return options;
    }

    /** Removes a network. A no-op if it is already gone; fails while containers are attached. */
    public void remove(NetworkInfo network) throws ContainerRuntimeException, InterruptedException {
        try {
            engine.run("remove network " + network.name(), OPERATION_TIMEOUT,
                    docker -> docker.removeNetworkCmd(network.id()).exec());
        } catch (EngineApiException e) {
            if (e.status() != NOT_FOUND) {
                throw failure("the container engine can't remove network " + network.name(), e);
            }
        }
    }

    private static ContainerRuntimeException failure(String message, EngineApiException e) {
        return new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, message + ": " + e.reason(),
                e);
    }

    @Override
    public void close() {
        engine.close();
    }
}
