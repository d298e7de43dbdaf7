package dev.mure.agent.network;

import com.google.common.collect.Lists;
import dev.mure.agent.routes.NodeProbes;
import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.node.Deadline;
import dev.mure.v1.MeshNode;
import dev.mure.v1.RouteTarget;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the TCP connections from this node's containers to replaced tasks on dead nodes, which the kernel forwards without
 * the agent. Thread-safe.
 */
final class DeadNodeFlows implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(DeadNodeFlows.class);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    /** How long a task that has left the routes is remembered while its node is ready: it may still be draining. */
    private static final Duration RETENTION = Duration.ofMinutes(10);
    /** The kernel limits the size of a socket filter. */
    private static final int FLOWS_PER_COMMAND = 200;
    private static final Pattern ORIGINAL_TUPLE =
            Pattern.compile("(?m)^tcp .*? src=([0-9.]+) dst=([0-9.]+) sport=([0-9]+) dport=([0-9]+) ");

    /** Finds the containers that opened connections. */
    @FunctionalInterface
    interface Containers {

        /** Returns the main process of the running container with each address, where there is one. */
        Map<String, Long> processesByAddress(Set<String> addresses)
                throws ContainerRuntimeException, InterruptedException;
    }

    /** A task's address that has left the routes. */
    private record Departed(String nodeId, String trafficAddress, Deadline expiry) {}

    private final CommandRunner commands;
    private final Containers containers;
    private final NodeProbes probes = new NodeProbes(_ -> false);

    // Guarded by this.
    private RouteTable routes = RouteTable.EMPTY;
    private Map<String, RouteTarget> current = Map.of();
    private final Map<String, Departed> departed = new HashMap<>();
    private Optional<ReconcileLoop> loop = Optional.empty();

    DeadNodeFlows(CommandRunner commands, Containers containers) {
        this.commands = commands;
        this.containers = containers;
    }

    /** Does not block. */
    synchronized void applyRoutes(RouteTable table) {
        Map<String, RouteTarget> next = new HashMap<>();
        for (RouteTarget task : table.currentTasks()) {
            task.getAddressesList().forEach(address -> next.put(address.getAddress(), task));
        }
        current.forEach((address, task) -> {
            if (!next.containsKey(address)) {
                departed.put(address,
                        new Departed(task.getNodeId(), routes.trafficAddressOf(task), Deadline.after(RETENTION)));
            }
        });
        Set<String> readyBefore = readyNodeIds();
        departed.entrySet().removeIf(entry -> next.containsKey(entry.getKey())
                || (entry.getValue().expiry.isExpired() && readyBefore.contains(entry.getValue().nodeId)));
        current = next;
        routes = table;
        if (!suspects().isEmpty()) {
            loop = loop.or(() -> Optional.of(ReconcileLoop.start("dead-node-flows", RETENTION, this::reconcile)));
            loop.orElseThrow().trigger();
        }
    }

    private synchronized Set<String> readyNodeIds() {
        return NetworkTable.of(routes, Set.of()).readyNodes().stream().map(MeshNode::getNodeId)
                .collect(Collectors.toSet());
    }

    /** Returns the departed addresses on nodes that are down or removed. */
    private synchronized Map<String, Departed> suspects() {
        Set<String> ready = readyNodeIds();
        Map<String, Departed> suspects = new HashMap<>(departed);
        suspects.values().removeIf(task -> ready.contains(task.nodeId));
        return suspects;
    }

    private void reconcile() throws IOException, InterruptedException {
        for (Map<String, Departed> suspects = suspects(); !suspects.isEmpty(); suspects = suspects()) {
            for (Map.Entry<String, Departed> suspect : suspects.entrySet()) {
                Departed task = suspect.getValue();
                if (!isInMesh(task.nodeId) || probes.check(task.nodeId, task.trafficAddress)) {
                    endConnectionsTo(suspect.getKey());
                    forget(suspect.getKey());
                }
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    private synchronized boolean isInMesh(String nodeId) {
        return routes.mesh().getNodesList().stream().anyMatch(node -> node.getNodeId().equals(nodeId));
    }

    private synchronized void forget(String address) {
        departed.remove(address);
    }

    /**
     * Without its flow, a client's next packet to a virtual IP reaches another task, which resets the connection. A
     * client that only waits sends nothing, so its socket is destroyed too.
     */
    private void endConnectionsTo(String address) throws IOException, InterruptedException {
        if (!commands.isInstalled("conntrack")) {
            return;
        }
        Map<String, List<String>> filtersByClient = new HashMap<>();
        Matcher flow = ORIGINAL_TUPLE.matcher(commands.run("conntrack", "-L", "-p", "tcp", "-r", address));
        while (flow.find()) {
            filtersByClient.computeIfAbsent(flow.group(1), _ -> new ArrayList<>()).add("( src %s:%s and dst %s:%s )"
                    .formatted(flow.group(1), flow.group(3), flow.group(2), flow.group(4)));
        }
        if (filtersByClient.isEmpty()) {
            return;
        }
        log.info("Ending the connections to {}, whose node is dead", address);
        NftablesTable.deleteFlows(commands, "-p", "tcp", "-r", address);
        try {
            Map<String, Long> processes = containers.processesByAddress(filtersByClient.keySet());
            for (Map.Entry<String, List<String>> client : filtersByClient.entrySet()) {
                Long pid = processes.get(client.getKey());
                destroySockets(
                        pid == null ? commands : HostCommandRunner.inNamespace(Path.of("/proc/" + pid + "/ns/net")),
                        client.getValue());
            }
        } catch (ContainerRuntimeException e) {
            log.warn("Cannot find the clients of {}: {}", address, e.reason());
        }
    }

    private static void destroySockets(CommandRunner namespace, List<String> filters) throws InterruptedException {
        try {
            for (List<String> part : Lists.partition(filters, FLOWS_PER_COMMAND)) {
                String _ = namespace.run("ss", "--kill", "--tcp", "--numeric", String.join(" or ", part));
            }
        } catch (IOException e) {
            log.warn("Cannot close a client's sockets; they end when it sends again");
            log.debug("Closing sockets failed", e);
        }
    }

    @Override
    public void close() {
        Optional<ReconcileLoop> running;
        synchronized (this) {
            running = loop;
        }
        running.ifPresent(ReconcileLoop::close);
        probes.close();
    }
}
