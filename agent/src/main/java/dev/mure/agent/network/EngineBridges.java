package dev.mure.agent.network;

import dev.mure.agent.network.DataPath.Bridge;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.DockerNetworks;
import dev.mure.agent.runtime.docker.DockerNetworks.BridgeSpec;
import dev.mure.agent.runtime.docker.DockerNetworks.NetworkInfo;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the engine's bridge networks through which containers join overlay networks. A bridge is created for each
 * network that is attachable or that a task on this node needs, and remains until the network is removed from the
 * cluster.
 */
final class EngineBridges {

    private static final Logger log = LoggerFactory.getLogger(EngineBridges.class);

    /** Names with a special meaning to engines, whether or not such a network exists. */
    private static final Set<String> RESERVED_NAMES = Set.of("bridge", "host", "none", "default");

    private final DockerNetworks engine;
    /** Ids of the networks that tasks on this node have requested. */
    private final Set<String> requested = ConcurrentHashMap.newKeySet();
    private volatile Map<String, ExistingBridge> existing = Map.of();
    private volatile Map<String, String> errors = Map.of();

    /**
     * A bridge that exists in the engine.
     *
     * @param name the engine's name for the network
     * @param createdNanos when the bridge was created or first seen, per {@link System#nanoTime}
     * @param outdated true if the engine blocks traffic from other nodes to the bridge
     */
    record ExistingBridge(String name, long createdNanos, boolean outdated) {}

    EngineBridges(DockerNetworks engine) {
        this.engine = engine;
    }

    /** Requests that the next reconciliation create the network's bridge. */
    void request(String networkId) {
        requested.add(networkId);
    }

    /** Returns the network's bridge; empty if it does not exist. */
    Optional<ExistingBridge> find(String networkId) {
        return Optional.ofNullable(existing.get(networkId));
    }

    /** Returns the ids of the networks whose bridges must be recreated once no container is attached. */
    List<String> outdated() {
        return existing.entrySet().stream()
                .filter(network -> network.getValue().outdated())
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    /** True if recreating the bridges would harm a plain container. Even a stopped one could not start again. */
    boolean hasPlainContainers() throws IOException, InterruptedException {
        try {
            return engine.hasPlainContainers(existing.values().stream().map(ExistingBridge::name).toList());
        } catch (ContainerRuntimeException e) {
            throw new IOException(e.reason(), e);
        }
    }

    /** Returns the reason why the engine failed to create or remove the network's bridge. */
    Optional<String> error(String networkId) {
        return Optional.ofNullable(errors.get(networkId));
    }

    /**
     * Creates and removes bridges to match the data path. A failure of one network does not block the others.
     *
     * @return true if a bridge was created or newly found
     */
    boolean reconcile(DataPath path, int mtu) throws IOException, InterruptedException {
        List<NetworkInfo> engineNetworks = new ArrayList<>(list());
        Map<String, ExistingBridge> current = new HashMap<>();
        Map<String, String> failed = new HashMap<>();
        Set<String> removed = new HashSet<>();
        for (NetworkInfo network : List.copyOf(engineNetworks)) {
            String id = network.labels().getOrDefault(NodeNetworks.NETWORK_ID_LABEL, "");
            Optional<Bridge> desired =
                    path.bridges().stream().filter(bridge -> bridge.networkId().equals(id)).findFirst();
            boolean matches = desired.filter(bridge -> matchesAddressing(network, bridge)).isPresent();
            if (matches && (network.open() || !tryRemove(network))) {
                long createdNanos = find(id).map(ExistingBridge::createdNanos).orElseGet(System::nanoTime);
                current.put(id, new ExistingBridge(network.name(), createdNanos, !network.open()));
            } else if (matches) {
                engineNetworks.remove(network);
                removed.add(id);
            } else if (!id.isEmpty() && !path.rejected().containsKey(id)) {
                attempt(id, failed, () -> engine.remove(network));
                engineNetworks.remove(network);
                removed.add(id);
            }
        }
        Set<String> takenNames =
                engineNetworks.stream().map(NetworkInfo::name).collect(Collectors.toCollection(HashSet::new));
        takenNames.addAll(RESERVED_NAMES);
        boolean created = false;
        for (Bridge bridge : path.bridges()) {
            String id = bridge.networkId();
            if (!current.containsKey(id) && !failed.containsKey(id)
                    && (bridge.attachable() || requested.contains(id) || removed.contains(id))) {
                String name = freeName(bridge, takenNames);
                attempt(id, failed, () -> {
                    engine.create(specOf(bridge, name, mtu));
                    current.put(id, new ExistingBridge(name, System.nanoTime(), false));
                    takenNames.add(name);
                });
                created |= current.containsKey(id);
            }
        }
        requested.retainAll(path.bridges().stream().map(Bridge::networkId).collect(Collectors.toSet()));
        boolean added = created || !existing.keySet().containsAll(current.keySet());
        existing = Map.copyOf(current);
        if (!failed.equals(errors)) {
            failed.values().forEach(error -> log.warn("{}", error));
        }
        errors = Map.copyOf(failed);
        return added;
    }

    /**
     * Tries to remove an outdated bridge, because only the engine can reliably determine whether containers are
     * attached.
     */
    private boolean tryRemove(NetworkInfo network) throws InterruptedException {
        try {
            engine.remove(network);
            log.info("Recreating network {}: with its current options, the engine blocks traffic from other nodes",
                    network.name());
            return true;
        } catch (ContainerRuntimeException e) {
            log.debug("Cannot recreate network {} yet", network.name(), e);
            return false;
        }
    }

    private interface Operation {
        void run() throws ContainerRuntimeException, InterruptedException;
    }

    private static void attempt(String networkId, Map<String, String> failed, Operation operation)
            throws InterruptedException {
        try {
            operation.run();
        } catch (ContainerRuntimeException e) {
            failed.put(networkId, e.reason());
        }
    }

    private List<NetworkInfo> list() throws IOException, InterruptedException {
        try {
            return engine.list();
        } catch (ContainerRuntimeException e) {
            throw new IOException(e.reason(), e);
        }
    }

    /** Compares subnet and gateway, because the node's mesh number may have changed since the bridge was created. */
    private static boolean matchesAddressing(NetworkInfo network, Bridge bridge) {
        return network.subnet().equals(bridge.range().toString()) && network.gateway().equals(bridge.gateway());
    }

    /**
     * Returns the overlay network's own name, by which users attach, unless a foreign network on this host has that
     * name.
     */
    static String freeName(Bridge bridge, Set<String> takenNames) {
        return takenNames.contains(bridge.name()) ? bridge.name() + "-" + bridge.networkId() : bridge.name();
    }

    private static BridgeSpec specOf(Bridge bridge, String name, int mtu) {
        return new BridgeSpec(name, Map.of(NodeNetworks.NETWORK_ID_LABEL, bridge.networkId()), bridge.device(),
                bridge.range().toString(),
                bridge.dynamicRange().toString(), bridge.gateway(), bridge.mtu(mtu));
    }

    /** Removes the bridges of all overlay networks, regardless of their cluster. */
    void removeAll() throws IOException, InterruptedException {
        Map<String, String> failed = new HashMap<>();
        for (NetworkInfo network : list()) {
            String id = network.labels().getOrDefault(NodeNetworks.NETWORK_ID_LABEL, "");
            if (!id.isEmpty()) {
                attempt(id, failed, () -> engine.remove(network));
            }
        }
        if (!failed.isEmpty()) {
            throw new IOException(String.join("; ", failed.values()));
        }
    }
}
