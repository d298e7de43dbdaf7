package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.CreateNetworkCmd;
import com.github.dockerjava.api.model.Network;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.ApiVersion;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.Refused;
import dev.mure.node.Mtu;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** The networks of an engine, which other nodes and people may use as well. */
public final class DockerNetworks implements AutoCloseable {

    private static final Duration ASK_LIMIT = Duration.ofSeconds(10);
    private static final Duration WORK_LIMIT = Duration.ofSeconds(30);
    /** With it came a way to keep the engine from dropping what comes from other nodes. */
    private static final ApiVersion OPEN_BRIDGES = new ApiVersion(1, 48);
    private static final String MODE = "com.docker.network.bridge.gateway_mode_ipv4";
    private static final int NOT_FOUND = 404;

    /**
     * A network as the engine has it.
     *
     * @param subnet
     *            empty if it has none
     * @param open
     *            whether the engine lets in what comes from other nodes
     */
    public record Found(String id, String name, Map<String, String> labels, String subnet, String gateway,
            boolean open) {}

    /**
     * A bridge that is wanted.
     *
     * @param device
     *            name of its interface
     * @param given
     *            from which containers get addresses that bring none
     */
    public record Wanted(String name, Map<String, String> labels, String device, String subnet, String given,
            String gateway, int mtu) {}

    private final String address;
    private final EngineConnection engine;

    /**
     * Does not connect yet.
     *
     * @param address
     *            the engine's: `unix:///path` or `tcp://host:port`
     */
    public DockerNetworks(String address) {
        this.address = address;
        this.engine = new EngineConnection(address);
    }

    /** Why an engine's containers are not in this machine's networks, in one line; empty if they are, or the engine does not answer. */
    public Optional<String> obstacle() throws InterruptedException {
        if (!address.startsWith("unix:")) {
            return Optional.of("its container engine may be on another machine");
        }
        try {
            return EngineCapabilities.isRootless(engine.call("info", ASK_LIMIT, docker -> docker.infoCmd().exec()))
                    ? Optional.of("its container engine does not run as root")
                    : Optional.empty();
        } catch (Refused | ContainerRuntimeException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns a watcher that is not started yet.
     *
     * @param label marks the networks of the cluster, and has their ids
     * @param changed called on the watcher's thread
     */
    public AttachedContainerWatcher containers(String label, Runnable changed) {
        return new AttachedContainerWatcher(engine, label, changed);
    }

    public List<Found> list() throws ContainerRuntimeException, InterruptedException {
        try {
            return engine.call("list networks", ASK_LIMIT, docker -> {
                boolean closes = closesBridges(version(docker));
                return docker.listNetworksCmd().exec().stream().map(network -> found(network, closes)).toList();
            });
        } catch (Refused e) {
            throw refused("networks can't be listed", e);
        }
    }

    private static Found found(Network network, boolean closes) {
        Optional<Network.Ipam.Config> range = Optional.ofNullable(network.getIpam())
                .map(Network.Ipam::getConfig)
                .flatMap(all -> all.stream().findFirst());
        return new Found(network.getId(), network.getName(),
                Objects.requireNonNullElse(network.getLabels(), Map.of()),
                range.map(Network.Ipam.Config::getSubnet).orElse(""),
                range.map(Network.Ipam.Config::getGateway).orElse(""),
                !closes || Objects.requireNonNullElse(network.getOptions(), Map.of()).containsKey(MODE));
    }

    /** Asked each time: an upgraded engine may be back before anybody has missed the old one. */
    private static Optional<ApiVersion> version(DockerClient docker) {
        return ApiVersion.common(Objects.requireNonNullElse(docker.versionCmd().exec().getApiVersion(), ""));
    }

    /** Also those of networks that an older engine has made. */
    private static boolean closesBridges(Optional<ApiVersion> version) {
        return version.filter(spoken -> spoken.has(OPEN_BRIDGES)).isPresent();
    }

    public void create(Wanted network) throws ContainerRuntimeException, InterruptedException {
        try {
            engine.run("create network " + network.name(), WORK_LIMIT, docker -> {
                CreateNetworkCmd create = docker.createNetworkCmd().withName(network.name())
                        .withCheckDuplicate(true)
                        .withDriver("bridge")
                        .withLabels(network.labels())
                        .withIpam(new Network.Ipam().withConfig(new Network.Ipam.Config()
                                .withSubnet(network.subnet())
                                .withIpRange(network.given())
                                .withGateway(network.gateway())))
                        .withOptions(options(network, version(docker)));
                return create.exec();
            });
        } catch (Refused e) {
            throw refused("the container engine does not make network " + network.name(), e);
        }
    }

    /** An older engine refuses a mode that it does not know, and lets in what comes from other nodes without it. */
    static Map<String, String> options(Wanted network, Optional<ApiVersion> version) {
        Map<String, String> options = new HashMap<>();
        options.put("com.docker.network.bridge.name", network.device());
        options.put(Mtu.OPTION, Integer.toString(network.mtu()));
        if (closesBridges(version)) {
            options.put(MODE, "nat-unprotected");
        }
        return options;
    }

    /** Does nothing if it is gone; fails while containers are in it. */
    public void remove(Found network) throws ContainerRuntimeException, InterruptedException {
        try {
            engine.run("remove network " + network.name(), WORK_LIMIT,
                    docker -> docker.removeNetworkCmd(network.id()).exec());
        } catch (Refused e) {
            if (e.status() != NOT_FOUND) {
                throw refused("the container engine does not remove network " + network.name(), e);
            }
        }
    }

    private static ContainerRuntimeException refused(String what, Refused e) {
        return new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, what + ": " + e.reason(), e);
    }

    @Override
    public void close() {
        engine.close();
    }
}
