package dev.mure.manager.planning.scheduler;

import dev.mure.manager.planning.node.NodeSelector;
import dev.mure.manager.planning.node.NodeUnavailability;
import dev.mure.manager.planning.node.PlacementFailure;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.HostPort;
import dev.mure.manager.state.store.ResourceDemand;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.placement.Platforms;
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
    private static final int MAX_REASONS = 3;

    private final ClusterState state;
    private final Map<String, List<Task>> placedByNode = new HashMap<>();

    UnschedulableReasons(ClusterState state) {
        this.state = state;
    }

    /** Records a task that was placed in this round, because it holds its ports from now on. */
    void recordPlacement(Task task, String nodeId) {
        placedByNode.computeIfAbsent(nodeId, key -> new ArrayList<>()).add(task);
    }

    /** Describes why one node rejects a task. */
    RejectedNode describe(NodeCapacity capacity, PlacementFailure failure, TaskRequirements requirements,
            ResourceDemand takenOver) {
        Node node = capacity.node();
        NodeSelector selector = requirements.selector();
        List<ResourceShortage> shortages =
                failure == PlacementFailure.RESOURCES ? capacity.shortages(requirements, takenOver) : List.of();
        List<String> reasons = switch (failure) {
            case NOT_AVAILABLE -> NodeUnavailability.of(node)
                    .map(unavailability -> unavailability.of(node.getName()))
                    .stream()
                    .toList();
            case RESOURCES -> shortages.stream().map(ResourceShortage::describeRequest).toList();
            case CONSTRAINTS ->
                    selector.constraints().firstUnmetBy(node).map(text -> "not met: " + text).stream().toList();
            case PLATFORM -> selector.platforms().firstUnmetBy(node)
                    .map(text -> text + ", the node is " + Platforms.formatNodePlatforms(List.of(node))).stream()
                    .toList();
            case DEVICE -> selector.devices().firstUnmetBy(node).stream().toList();
            case UNSUPPORTED -> node.getDescription()
                    .getUnsupportedList()
                    .stream()
                    .filter(requirements.agent().options()::contains)
                    .map(field -> "not supported: " + field)
                    .toList();
            // These words are a stored format: StoredData finds the holder by them.
            case HOST_PORT -> requirements.demand()
                    .ports()
                    .stream()
                    .flatMap(port -> holder(port, node.getId())
                            .map(holder -> "port " + port.number() + " is held by " + holder)
                            .stream())
                    .toList();
            case NETWORK, ADDRESS -> capacity.describeNetworkProblems(requirements);
            case OLDER_AGENT, NODE_ADDRESS, VOLUME, VOLUME_OUTDATED, VOLUME_MOVING, DATA_IN_USE, SECOND_WRITER,
                    MAX_REPLICAS ->
                    List.of();
        };
        return new RejectedNode(node, failure, capacity.findPermanentFailure(requirements), reasons, shortages);
    }

    /** Returns the error of a task that all these nodes reject. */
    static String noSuitableNode(List<RejectedNode> rejectedNodes) {
        PlacementFailures failures = new PlacementFailures();
        rejectedNodes.forEach(node -> failures.add(node.failure()));
        return failures.noSuitableNode() + summary(rejectedNodes);
    }

    /**
     * Returns, for example, {@code : port 8080 is held by web.1}; empty if there are no details. A network that shuts
     * a node out comes first, and then the reasons that many nodes share.
     */
    static String summary(List<RejectedNode> rejectedNodes) {
        TreeSet<String> shutOut = new TreeSet<>();
        TreeSet<String> sharedReasons = new TreeSet<>();
        TreeSet<String> nodeReasons = new TreeSet<>();
        for (RejectedNode rejected : rejectedNodes) {
            switch (rejected.failure()) {
                case NOT_AVAILABLE -> nodeReasons.addAll(rejected.reasons());
                case NETWORK, ADDRESS ->
                        rejected.reasons()
                                .forEach(reason -> (rejected.isShutOut() ? shutOut : nodeReasons)
                                        .add(rejected.node().getName() + ": " + reason));
                default -> sharedReasons.addAll(rejected.reasons());
            }
        }
        List<String> reasons = Stream.of(shutOut, sharedReasons, nodeReasons).flatMap(TreeSet::stream).toList();
        String shown = reasons.stream().limit(MAX_REASONS)
                .collect(Collectors.joining("; "));
        return shown.isEmpty()
                ? ""
                : ": " + shown + (reasons.size() > MAX_REASONS ? "; …" : "");
    }

    private Optional<String> holder(HostPort port, String nodeId) {
        return Stream.concat(
                state.tasksOnNode(nodeId).stream().filter(TaskStates::occupiesNode),
                placedByNode.getOrDefault(nodeId, List.of()).stream())
                .filter(task -> state.demandOf(task).ports().contains(port))
                .min(Comparator.comparing(Task::getServiceId).thenComparingInt(Task::getSlot))
                .map(task -> state.service(task.getServiceId()).map(Service::getName).orElse("another service") + '.'
                        + task.getSlot());
    }
}
