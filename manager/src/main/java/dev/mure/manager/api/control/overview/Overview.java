package dev.mure.manager.api.control.overview;

import dev.mure.manager.planning.NodeUnavailability;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.ManagerObservations;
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
    private static final long TROUBLED_MILLIS = 5_000;
    /**
     * Cache lifetime for a converged service. Even its summary changes occasionally: a replacement that is being
     * prepared on another node becomes slow.
     */
    private static final long AT_REST_MILLIS = 30_000;

    static final Overview NONE = new Overview(ClusterState.empty(), 0, Map.of(), List.of(),
            ClusterSummary.getDefaultInstance());

    /**
     * This manager's local view of the managers.
     *
     * @param leaderId empty if no leader is known
     */
    record Managers(String selfId, String leaderId, ManagerObservations seen) {}

    /**
     * The cached summary of a service.
     *
     * @param byNode the service's cells by node id
     * @param validUntilMillis the state time at which the entry expires, unless the service or a node changes earlier
     */
    private record Found(ServiceSummary summary, Map<String, List<Cell>> byNode, long goodUntilMillis) {}

    private final ClusterState state;
    private final long nowMillis;
    /** Keyed by id, ordered by name. */
    private final Map<String, Found> services;
    private final List<NodeSummary> nodes;
    private final ClusterSummary cluster;

    private Overview(ClusterState state, long nowMillis, Map<String, Found> services, List<NodeSummary> nodes,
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
    private static List<ServiceSummary> listed(Map<String, Found> services) {
        return services.values()
                .stream()
                .map(Found::summary)
                .filter(service -> !service.getRemoved() || service.hasExplanation())
                .toList();
    }

    /** Returns the overview of a later state. */
    Overview at(ClusterState next, long nextMillis, Managers managers) {
        Explanations explanations = new Explanations(next, nextMillis, managers.seen);
        ServiceSummaries summaries = new ServiceSummaries(next, nextMillis, explanations);
        // Any node change invalidates all cached summaries, because most services have or could have a task on any
        // node.
        boolean sameAround = next.hasNodesOf(state) && next.hasObjectsOf(state);
        Map<String, Found> found = new LinkedHashMap<>();
        Map<String, List<Cell>> cells = new HashMap<>();
        for (Service service : next.services().stream().sorted(Comparator.comparing(Service::getName)).toList()) {
            Found known = services.get(service.getId());
            Found now = known != null && sameAround && nextMillis < known.goodUntilMillis
                    && next.hasServiceOf(state, service.getId()) ? known : find(summaries, service, nextMillis);
            found.put(service.getId(), now);
            now.byNode.forEach((node, its) -> cells.computeIfAbsent(node, _ -> new ArrayList<>()).addAll(its));
        }
        List<Node> byName = next.nodes().stream().sorted(Comparator.comparing(Node::getName)).toList();
        List<NodeSummary> nextNodes = byName.stream()
                .map(node -> node(node, next.loadOn(node.getId()), cells.getOrDefault(node.getId(), List.of()),
                        explanations.ofItself(node), managers))
                .toList();
        ClusterSummary.Builder sums = ClusterSummary.newBuilder()
                .setId(next.cluster().map(Cluster::getId).orElse(""))
                .addAllExplanations(explanations.ofCluster())
                .addAllManagers(byName.stream().filter(Node::hasManager).map(node -> manager(node, managers)).toList())
                .setNodesInUse((int) byName.stream()
                        .filter(node -> node.hasDescription() && !node.getLeaving() && NodeUnavailability.of(node).isEmpty())
                        .count());
        return new Overview(next, nextMillis, found, nextNodes, summed(sums, listed(found), nextNodes));
    }

    private static Found find(ServiceSummaries summaries, Service service, long nowMillis) {
        Map<String, List<Cell>> byNode = new HashMap<>();
        ServiceSummary summary =
                summaries.of(service, (node, cell) -> byNode.computeIfAbsent(node, _ -> new ArrayList<>(2)).add(cell));
        boolean atRest = summary.getGroup() == Group.GROUP_RUNS && !summary.hasExplanation() && !service.getRemoved();
        return new Found(summary, byNode, nowMillis + (atRest ? AT_REST_MILLIS : TROUBLED_MILLIS));
    }

    private static NodeSummary node(Node node, NodeLoad load, List<Cell> cells, List<Explanation> explanations,
            Managers managers) {
        boolean onlyManages = node.hasManager() && !node.hasDescription();
        NodeSummary.Builder summary = NodeSummary.newBuilder()
                .setId(node.getId())
                .setName(node.getName())
                .setState(onlyManages && isReachable(node, managers) ? NodeState.NODE_STATE_READY : node.getState())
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

    private static ManagerSummary manager(Node node, Managers managers) {
        return ManagerSummary.newBuilder()
                .setNodeId(node.getId())
                .setName(node.getName())
                .setLeader(node.getId().equals(managers.leaderId))
                .setSelf(node.getId().equals(managers.selfId))
                .setReachable(isReachable(node, managers))
                .build();
    }

    private static boolean isReachable(Node manager, Managers managers) {
        return !managers.seen.silentSince().containsKey(manager.getId());
    }

    private static ClusterSummary summed(ClusterSummary.Builder sums, List<ServiceSummary> services,
            List<NodeSummary> nodes) {
        List<Group> groups = Stream.of(
                services.stream().map(ServiceSummary::getGroup),
                nodes.stream().map(NodeSummary::getGroup),
                sums.getExplanationsList().stream().map(one -> ServiceSummaries.group(one, Group.GROUP_RUNS)))
                .flatMap(some -> some)
                .toList();
        sums.setBroken((int) groups.stream().filter(Group.GROUP_BROKEN::equals).count())
                .setWaiting((int) groups.stream().filter(Group.GROUP_WAITS::equals).count())
                .setRollingOut((int) groups.stream().filter(Group.GROUP_ROLLING_OUT::equals).count())
                .setServices(services.size());
        for (ServiceSummary service : services) {
            CellCounter.add(sums.getCellsBuilder(), service.getCells());
            if (!service.getJob()) {
                sums.setDesiredTasks(sums.getDesiredTasks() + service.getDesired())
                        .setRunningTasks(sums.getRunningTasks() + service.getRunning());
            }
        }
        for (NodeSummary node : nodes) {
            boolean busy = node.getCells().getRuns() + node.getCells().getOlder() + node.getCells().getStarting() > 0;
            sums.setNodes(sums.getNodes() + (node.getAgent() ? 1 : 0))
                    .setNodesWithTasks(sums.getNodesWithTasks() + (busy ? 1 : 0));
            if (node.getState() != NodeState.NODE_STATE_DOWN) {
                add(sums.getCapacityBuilder(), node.getCapacity());
                add(sums.getReservedBuilder(), node.getReserved());
            }
        }
        return sums.build();
    }

    private static void add(ResourceAmounts.Builder sum, ResourceAmounts more) {
        sum.setNanoCpus(sum.getNanoCpus() + more.getNanoCpus())
                .setMemoryBytes(sum.getMemoryBytes() + more.getMemoryBytes());
    }
}
