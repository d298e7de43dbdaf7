package dev.mure.manager.api.control.overview;

import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.node.NodeUnavailability;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeLoad;
import dev.mure.v1.Cell;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterSummary;
import dev.mure.v1.Explanation;
import dev.mure.v1.Group;
import dev.mure.v1.ManagerSummary;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.NodeSummary;
import dev.mure.v1.ResourceAmounts;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSummary;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * An immutable summary of the cluster at one moment. Each overview is derived from the previous one, and rescans only
 * the tasks of services that have changed.
 */
final class Overview {

    /**
     * Cache lifetime for a service that has not converged. Its problems also change with time, and with the capacity
     * that other services leave.
     */
    private static final long UNCONVERGED_TTL_MILLIS = 5_000;
    /**
     * Cache lifetime for a converged service. Even its summary changes occasionally: a replacement that is being
     * prepared on another node becomes slow.
     */
    private static final long CONVERGED_TTL_MILLIS = 30_000;

    static final Overview NONE = new Overview(ClusterState.empty(), 0, Map.of(), List.of(),
            ClusterSummary.getDefaultInstance());

    /**
     * This manager's local view of the managers.
     *
     * @param leaderId empty if no leader is known
     */
    record ManagerView(String selfId, String leaderId, ManagerObservations observations) {}

    /**
     * The cached summary of a service.
     *
     * @param byNode the service's cells by node id
     * @param validUntilMillis the state time at which the entry expires, unless the service or a node changes earlier
     */
    private record CachedSummary(ServiceSummary summary, Map<String, List<Cell>> byNode, long validUntilMillis) {}

    private final ClusterState state;
    private final long nowMillis;
    /** Keyed by id, ordered by name. */
    private final Map<String, CachedSummary> services;
    private final List<NodeSummary> nodes;
    private final ClusterSummary cluster;

    private Overview(ClusterState state, long nowMillis, Map<String, CachedSummary> services, List<NodeSummary> nodes,
            ClusterSummary cluster) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.services = services;
        this.nodes = nodes;
        this.cluster = cluster;
    }

    ClusterState state() {
        return state;
    }

    long nowMillis() {
        return nowMillis;
    }

    /** Returns the services, ordered by name. */
    List<ServiceSummary> services() {
        return listed(services);
    }

    /** Returns the nodes, ordered by name. */
    List<NodeSummary> nodes() {
        return nodes;
    }

    ClusterSummary cluster() {
        return cluster;
    }

    /** A removed service is listed only if its removal is stuck. */
    private static List<ServiceSummary> listed(Map<String, CachedSummary> services) {
        return services.values()
                .stream()
                .map(CachedSummary::summary)
                .filter(service -> !service.getRemoved() || service.hasExplanation())
                .toList();
    }

    /** Returns the overview of a later state. */
    Overview advanceTo(ClusterState next, long nextMillis, ManagerView managers) {
        Explanations explanations = new Explanations(next, nextMillis, managers.observations);
        ServiceSummaries summaries = new ServiceSummaries(next, nextMillis, explanations);
        // Any node change invalidates all cached summaries, because most services have or could have a task on any
        // node.
        boolean sameNodesAndObjects = next.hasSameNodes(state) && next.hasSameObjects(state);
        Map<String, CachedSummary> entries = new LinkedHashMap<>();
        Map<String, List<Cell>> cells = new HashMap<>();
        for (Service service : next.services().stream().sorted(Comparator.comparing(Service::getName)).toList()) {
            CachedSummary cached = services.get(service.getId());
            CachedSummary entry = cached != null && sameNodesAndObjects && nextMillis < cached.validUntilMillis
                    && next.hasSameService(state, service.getId()) ? cached : summarize(summaries, service, nextMillis);
            entries.put(service.getId(), entry);
            entry.byNode.forEach(
                    (node, nodeCells) -> cells.computeIfAbsent(node, _ -> new ArrayList<>()).addAll(nodeCells));
        }
        List<Node> byName = next.nodes().stream().sorted(Comparator.comparing(Node::getName)).toList();
        List<NodeSummary> nextNodes = byName.stream()
                .map(node -> nodeSummary(node, next.loadOn(node.getId()), cells.getOrDefault(node.getId(), List.of()),
                        explanations.ofNodeOnly(node), managers))
                .toList();
        ClusterSummary.Builder totals = ClusterSummary.newBuilder()
                .setId(next.cluster().map(Cluster::getId).orElse(""))
                .addAllExplanations(explanations.ofCluster())
                .addAllManagers(
                        byName.stream().filter(Node::hasManager).map(node -> managerSummary(node, managers)).toList())
                .setNodesInUse((int) byName.stream()
                        .filter(node -> node.hasDescription() && !node.getLeaving()
                                && NodeUnavailability.of(node).isEmpty())
                        .count());
        return new Overview(next, nextMillis, entries, nextNodes, withTotals(totals, listed(entries), nextNodes));
    }

    private static CachedSummary summarize(ServiceSummaries summaries, Service service, long nowMillis) {
        Map<String, List<Cell>> byNode = new HashMap<>();
        ServiceSummary summary =
                summaries.of(service, (node, cell) -> byNode.computeIfAbsent(node, _ -> new ArrayList<>(2)).add(cell));
        boolean converged =
                summary.getGroup() == Group.GROUP_RUNS && !summary.hasExplanation() && !service.getRemoved();
        return new CachedSummary(summary, byNode,
                nowMillis + (converged ? CONVERGED_TTL_MILLIS : UNCONVERGED_TTL_MILLIS));
    }

    private static NodeSummary nodeSummary(Node node, NodeLoad load, List<Cell> cells, List<Explanation> explanations,
            ManagerView managers) {
        boolean managerOnly = node.hasManager() && !node.hasDescription();
        NodeSummary.Builder summary = NodeSummary.newBuilder()
                .setId(node.getId())
                .setName(node.getName())
                .setState(managerOnly && isReachable(node, managers) ? NodeState.NODE_STATE_READY : node.getState())
                .setAvailability(node.getAvailability())
                .setManager(node.hasManager())
                .setAgent(node.hasDescription())
                .setCapacity(ResourceAmounts.newBuilder()
                        .setNanoCpus(node.getDescription().getNanoCpus())
                        .setMemoryBytes(node.getDescription().getMemoryBytes()))
                .setReserved(
                        ResourceAmounts.newBuilder().setNanoCpus(load.nanoCpus()).setMemoryBytes(load.memoryBytes()))
                .setCells(CellCounter.of(cells));
        explanations.stream().findFirst().ifPresent(summary::setExplanation);
        return summary.setGroup(ServiceSummaries.group(summary.getExplanation(), Group.GROUP_RUNS)).build();
    }

    private static ManagerSummary managerSummary(Node node, ManagerView managers) {
        return ManagerSummary.newBuilder()
                .setNodeId(node.getId())
                .setName(node.getName())
                .setLeader(node.getId().equals(managers.leaderId))
                .setSelf(node.getId().equals(managers.selfId))
                .setReachable(isReachable(node, managers))
                .build();
    }

    private static boolean isReachable(Node manager, ManagerView managers) {
        return !managers.observations.unreachableSince().containsKey(manager.getId());
    }

    private static ClusterSummary withTotals(ClusterSummary.Builder totals, List<ServiceSummary> services,
            List<NodeSummary> nodes) {
        List<Group> groups = Stream.of(
                services.stream().map(ServiceSummary::getGroup),
                nodes.stream().map(NodeSummary::getGroup),
                totals.getExplanationsList().stream()
                        .map(explanation -> ServiceSummaries.group(explanation, Group.GROUP_RUNS)))
                .flatMap(stream -> stream)
                .toList();
        totals.setBroken((int) groups.stream().filter(Group.GROUP_BROKEN::equals).count())
                .setWaiting((int) groups.stream().filter(Group.GROUP_WAITS::equals).count())
                .setRollingOut((int) groups.stream().filter(Group.GROUP_ROLLING_OUT::equals).count())
                .setServices(services.size());
        for (ServiceSummary service : services) {
            CellCounter.add(totals.getCellsBuilder(), service.getCells());
            if (!service.getJob()) {
                totals.setDesiredTasks(totals.getDesiredTasks() + service.getDesired())
                        .setRunningTasks(totals.getRunningTasks() + service.getRunning());
            }
        }
        for (NodeSummary node : nodes) {
            boolean busy = node.getCells().getRuns() + node.getCells().getOlder() + node.getCells().getStarting() > 0;
            totals.setNodes(totals.getNodes() + (node.getAgent() ? 1 : 0))
                    .setNodesWithTasks(totals.getNodesWithTasks() + (busy ? 1 : 0));
            if (node.getState() != NodeState.NODE_STATE_DOWN) {
                add(totals.getCapacityBuilder(), node.getCapacity());
                add(totals.getReservedBuilder(), node.getReserved());
            }
        }
        return totals.build();
    }

    private static void add(ResourceAmounts.Builder sum, ResourceAmounts other) {
        sum.setNanoCpus(sum.getNanoCpus() + other.getNanoCpus())
                .setMemoryBytes(sum.getMemoryBytes() + other.getMemoryBytes());
    }
}
