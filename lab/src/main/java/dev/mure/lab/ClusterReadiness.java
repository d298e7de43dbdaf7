package dev.mure.lab;

import dev.mure.v1.NodeState;
import dev.mure.v1.NodeView;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks that a cluster has exactly the expected managers and agents, and that all of them are healthy. */
final class ClusterReadiness {

    private ClusterReadiness() {}

    /** Describes the first condition that is not met yet; empty if the cluster is ready. */
    static Optional<String> firstUnmetCondition(ClusterReader reader, List<ManagerNode> managers,
            Collection<String> agents) {
        try {
            List<NodeView> nodes = reader.nodes();
            return findMismatch("reachable managers", managers.stream().map(ManagerNode::name),
                    nodes.stream().filter(node -> node.getNode().hasManager() && node.getReachable()))
                    .or(() -> findMismatch("ready agents", agents.stream(),
                            nodes.stream().filter(ClusterReadiness::isReady)))
                    .or(() -> findLaggingManager(managers, reader.cluster().getIndex()));
        } catch (LabFailure e) {
            return Optional.of("the managers (" + e.getMessage() + ")");
        }
    }

    private static boolean isReady(NodeView node) {
        return node.getNode().hasSession() && node.getNode().getState() == NodeState.NODE_STATE_READY;
    }

    private static Optional<String> findMismatch(String description, Stream<String> names, Stream<NodeView> nodes) {
        List<String> expected = names.sorted().toList();
        List<String> actual = nodes.map(node -> node.getNode().getName()).sorted().toList();
        return actual.equals(expected)
                ? Optional.empty()
                : Optional.of("the " + description + " to be " + expected + ", not " + actual);
    }

    private static Optional<String> findLaggingManager(List<ManagerNode> managers, long index) {
        return managers.stream().filter(manager -> manager.reader().staleCluster().getIndex() < index).findFirst()
                .map(manager -> manager.name() + " to apply index " + index);
    }
}
