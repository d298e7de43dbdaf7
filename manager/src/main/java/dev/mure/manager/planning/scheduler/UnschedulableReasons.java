package dev.mure.manager.planning.scheduler;

import dev.mure.manager.planning.NodeUnavailability;
import dev.mure.manager.planning.PlacementFailure;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.ResourceDemand;
import dev.mure.manager.state.store.HostPort;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.Platforms;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds the details of why nodes reject a task, beyond the node counts: the unmet constraint, the unsupported feature,
 * the missing resource, the port and its holder, or the reason why the node is unavailable.
 */
final class UnschedulableReasons {

    /** Limits the summary, because further reasons are usually similar. */
    private static final int MOST = 3;

    private final ClusterState state;
    private final Map<String, List<Task>> placedNow = new HashMap<>();

    UnschedulableReasons(ClusterState state) {
        this.state = state;
    }

    /** Records a task that was placed in this round, because it holds its ports from now on. */
    void placed(Task task, String nodeId) {
        placedNow.computeIfAbsent(nodeId, none -> new ArrayList<>()).add(task);
    }

    /** Describes why one node rejects a task. */
    RejectedNode on(NodeCapacity room, PlacementFailure obstacle, TaskRequirements needs, ResourceDemand takenOver) {
        Node node = room.node();
        List<ResourceShortage> shortages = obstacle == PlacementFailure.RESOURCES ? room.shortages(needs, takenOver) : List.of();
        List<String> reasons = switch (obstacle) {
            case NOT_AVAILABLE -> NodeUnavailability.of(node)
                    .map(trouble -> trouble.of(node.getName()))
                    .stream()
                    .toList();
            case RESOURCES -> shortages.stream().map(ResourceShortage::need).toList();
            case CONSTRAINTS -> needs.constraints().unmetBy(node).map(text -> "not met: " + text).stream().toList();
            case PLATFORM -> needs.platforms().unmetBy(node)
                    .map(text -> text + ", the node is " + Platforms.ofNodes(List.of(node))).stream().toList();
            case UNSUPPORTED -> node.getDescription()
                    .getUnsupportedList()
                    .stream()
                    .filter(needs.newFields().names()::contains)
                    .map(field -> "can't be done: " + field)
                    .toList();
            case HOST_PORT -> needs.demand()
                    .ports()
                    .stream()
                    .flatMap(port -> holder(port, node.getId())
                            .map(holder -> "port " + port.number() + " is held by " + holder)
                            .stream())
                    .toList();
            case NETWORK, ADDRESS -> room.networkTroubles(needs);
            case OLDER_AGENT, VOLUME, DATA_IN_USE, MAX_REPLICAS -> List.of();
        };
        return new RejectedNode(node, obstacle, room.lastingObstacle(needs), reasons, shortages);
    }

    /**
     * Returns, for example, {@code : port 8080 is held by web.1}; empty if there are no details. Reasons that many
     * nodes share come first.
     */
    static String summary(List<RejectedNode> refusing) {
        TreeSet<String> rules = new TreeSet<>();
        TreeSet<String> nodes = new TreeSet<>();
        for (RejectedNode refused : refusing) {
            switch (refused.obstacle()) {
                case NOT_AVAILABLE -> nodes.addAll(refused.reasons());
                case NETWORK, ADDRESS ->
                        refused.reasons().forEach(reason -> nodes.add(refused.node().getName() + ": " + reason));
                default -> rules.addAll(refused.reasons());
            }
        }
        String first = Stream.concat(rules.stream(), nodes.stream()).limit(MOST).collect(Collectors.joining("; "));
        return first.isEmpty() ? "" : ": " + first + (rules.size() + nodes.size() > MOST ? "; …" : "");
    }

    private Optional<String> holder(HostPort port, String nodeId) {
        return Stream.concat(
                state.tasksOnNode(nodeId).stream().filter(TaskStates::occupies),
                placedNow.getOrDefault(nodeId, List.of()).stream())
                .filter(task -> state.demandOf(task).ports().contains(port))
                .min(Comparator.comparing(Task::getServiceId).thenComparingInt(Task::getSlot))
                .map(task -> state.service(task.getServiceId()).map(Service::getName).orElse("another service") + '.'
                        + task.getSlot());
    }
}
