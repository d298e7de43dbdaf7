package dev.mure.agent.network;

import dev.mure.agent.network.DataPath.Bridge;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.DockerNetworks;
import dev.mure.agent.runtime.docker.DockerNetworks.Found;
import dev.mure.agent.runtime.docker.DockerNetworks.Wanted;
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
    private static final Set<String> RESERVED = Set.of("bridge", "host", "none", "default");

    private final DockerNetworks engine;
    /** Ids of the networks that tasks on this node have requested. */
    private final Set<String> asked = ConcurrentHashMap.newKeySet();
    private volatile Map<String, Present> present = Map.of();
    private volatile Map<String, String> troubles = Map.of();

    /**
     * A bridge that exists in the engine.
     *
     * @param name the engine's name for the network
     * @param createdNanos when the bridge was created or first seen, per {@link System#nanoTime}
     * @param outdated true if the engine blocks traffic from other nodes to the bridge
     */
    record Present(String name, long since, boolean outdated) {}

    EngineBridges(DockerNetworks engine) {
        this.engine = engine;
    }

    /** Requests that the next reconciliation create the network's bridge. */
    void ask(String networkId) {
        asked.add(networkId);
    }

    /** Returns the network's bridge; empty if it does not exist. */
    Optional<Present> present(String networkId) {
        return Optional.ofNullable(present.get(networkId));
    }

    /** Returns the ids of the networks whose bridges must be recreated once no container is attached. */
    List<String> outdated() {
        return present.entrySet().stream()
                .filter(network -> network.getValue().outdated())
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    /** Returns the reason why the engine failed to create or remove the network's bridge. */
    Optional<String> trouble(String networkId) {
        return Optional.ofNullable(troubles.get(networkId));
    }

    /**
     * Creates and removes bridges to match the data path. A failure of one network does not block the others.
     *
     * @return true if a bridge was created or newly found
     */
    boolean make(DataPath path, int mtu) throws IOException, InterruptedException {
        List<Found> found = new ArrayList<>(list());
        Map<String, Present> now = new HashMap<>();
        Map<String, String> failed = new HashMap<>();
        Set<String> seen = new HashSet<>();
        for (Found network : List.copyOf(found)) {
            String id = network.labels().getOrDefault(NodeNetworks.LABEL, "");
            Optional<Bridge> wanted =
                    path.bridges().stream().filter(bridge -> bridge.networkId().equals(id)).findFirst();
            boolean like = wanted.filter(bridge -> isLike(network, bridge)).isPresent();
            if (like && (network.open() || !remove(network))) {
                long since = present(id).map(Present::since).orElseGet(System::nanoTime);
                now.put(id, new Present(network.name(), since, !network.open()));
            } else if (like) {
                found.remove(network);
                seen.add(id);
            } else if (!id.isEmpty() && !path.refused().containsKey(id)) {
                attempt(id, failed, () -> engine.remove(network));
                found.remove(network);
                seen.add(id);
            }
        }
        Set<String> taken = found.stream().map(Found::name).collect(Collectors.toCollection(HashSet::new));
        taken.addAll(RESERVED);
        boolean made = false;
        for (Bridge bridge : path.bridges()) {
            String id = bridge.networkId();
            if (!now.containsKey(id) && !failed.containsKey(id)
                    && (bridge.attachable() || asked.contains(id) || seen.contains(id))) {
                String name = freeName(bridge, taken);
                attempt(id, failed, () -> {
                    engine.create(wanted(bridge, name, mtu));
                    now.put(id, new Present(name, System.nanoTime(), false));
                    taken.add(name);
                });
                made |= now.containsKey(id);
            }
        }
        asked.retainAll(path.bridges().stream().map(Bridge::networkId).collect(Collectors.toSet()));
        boolean more = made || !present.keySet().containsAll(now.keySet());
        present = Map.copyOf(now);
        if (!failed.equals(troubles)) {
            failed.values().forEach(trouble -> log.warn("{}", trouble));
        }
        troubles = Map.copyOf(failed);
        return more;
    }

    /**
     * Tries to remove an outdated bridge, because only the engine can reliably determine whether containers are
     * attached.
     */
    private boolean remove(Found network) throws InterruptedException {
        try {
            engine.remove(network);
            log.info("Network {} is made anew: its engine closes it to other nodes as it is", network.name());
            return true;
        } catch (ContainerRuntimeException e) {
            log.debug("Network {} stays as it is for now", network.name(), e);
            return false;
        }
    }

    private interface Step {
        void run() throws ContainerRuntimeException, InterruptedException;
    }

    private static void attempt(String networkId, Map<String, String> failed, Step step) throws InterruptedException {
        try {
            step.run();
        } catch (ContainerRuntimeException e) {
            failed.put(networkId, e.reason());
        }
    }

    private List<Found> list() throws IOException, InterruptedException {
        try {
            return engine.list();
        } catch (ContainerRuntimeException e) {
            throw new IOException(e.reason(), e);
        }
    }

    /** Compares subnet and gateway, because the node's mesh number may have changed since the bridge was created. */
    private static boolean isLike(Found network, Bridge bridge) {
        return network.subnet().equals(bridge.range().toString()) && network.gateway().equals(bridge.gateway());
    }

    /**
     * Returns the overlay network's own name, by which users attach, unless a foreign network on this host has that
     * name.
     */
    static String freeName(Bridge bridge, Set<String> taken) {
        return taken.contains(bridge.name()) ? bridge.name() + "-" + bridge.networkId() : bridge.name();
    }

    private static Wanted wanted(Bridge bridge, String name, int mtu) {
        return new Wanted(name, Map.of(NodeNetworks.LABEL, bridge.networkId()), bridge.device(),
                bridge.range().toString(),
                bridge.given().toString(), bridge.gateway(), bridge.mtu(mtu));
    }

    /** Removes the bridges of all overlay networks, regardless of their cluster. */
    void clear() throws IOException, InterruptedException {
        Map<String, String> failed = new HashMap<>();
        for (Found network : list()) {
            String id = network.labels().getOrDefault(NodeNetworks.LABEL, "");
            if (!id.isEmpty()) {
                attempt(id, failed, () -> engine.remove(network));
            }
        }
        if (!failed.isEmpty()) {
            throw new IOException(String.join("; ", failed.values()));
        }
    }
}
