package dev.mure.manager.operations.service;

import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.placement.Constraints;
import dev.mure.spec.placement.Platforms;
import dev.mure.spec.placement.RequiredDevices;
import dev.mure.v1.Node;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Optional;

/**
 * Checks an update of a global service for constraints, devices and a platform that exclude its nodes. A missing
 * task fails no check, so nothing would roll back a mistyped setting.
 */
final class LostNodes {

    private LostNodes() {}

    /**
     * Returns a warning if a constraint or a device excludes some nodes. The image check warns about platforms.
     *
     * @throws RejectedException if the service would stop on all of its nodes
     */
    static List<String> check(ClusterState state, TaskSpec before, ServiceSpec spec) throws RejectedException {
        if (!spec.hasGlobal()) {
            return List.of();
        }
        TaskSpec after = spec.getTask();
        List<Node> nodes = state.nodes().stream().filter(Node::hasDescription).toList();
        List<Node> current = nodes.stream().filter(node -> unmetRequirement(before, node).isEmpty()).toList();
        if (!current.isEmpty() && nodes.stream().allMatch(node -> unmetRequirement(after, node).isPresent())) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "service " + spec.getName()
                    + " would stop on all nodes (" + describe(after, current.getFirst())
                    + "); nothing was changed: correct the setting, or first add or label a node that can run it");
        }
        List<Node> lost = current.stream().filter(node -> unmetSetting(after, node).isPresent()).toList();
        return lost.isEmpty()
                ? List.of()
                : List.of("the service stops running on " + lost.size() + " of " + current.size() + " nodes ("
                        + describe(after, lost.getFirst()) + ")");
    }

    private static Optional<String> unmetRequirement(TaskSpec task, Node node) {
        return unmetSetting(task, node).or(() -> Platforms.of(task, List.of()).firstUnmetBy(node));
    }

    private static Optional<String> unmetSetting(TaskSpec task, Node node) {
        RequiredDevices devices = RequiredDevices.of(task);
        return Constraints.of(task.getPlacement()).firstUnmetBy(node).map(constraint -> "does not meet " + constraint)
                .or(() -> devices.isKnownToBeUnmetBy(node) ? devices.firstUnmetBy(node) : Optional.empty());
    }

    private static String describe(TaskSpec task, Node node) {
        return node.getName() + ": " + unmetRequirement(task, node).orElseThrow();
    }
}
