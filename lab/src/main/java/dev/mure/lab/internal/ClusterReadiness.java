package dev.mure.lab.internal;

import dev.mure.v1.NodeState;
import dev.mure.v1.NodeView;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks that a cluster has exactly the expected managers and agents, and that all of them are healthy. */
public final class ClusterReadiness {

    private ClusterReadiness() {}

    /** Describes the first difference between the nodes and the expected names; empty if there is none. */
    public static Optional<String> firstUnmetCondition(List<NodeView> nodes, Collection<String> managers,
            Collection<String> agents) {
        return findMismatch("reachable managers", managers,
                nodes.stream().filter(node -> node.getNode().hasManager() && node.getReachable()))
                .or(() -> findMismatch("ready agents", agents, nodes.stream().filter(ClusterReadiness::isReady)));
    }

    private static boolean isReady(NodeView node) {
        return node.getNode().hasSession() && node.getNode().getState() == NodeState.NODE_STATE_READY;
    }

    private static Optional<String> findMismatch(String description, Collection<String> names, Stream<NodeView> nodes) {
        List<String> expected = names.stream().sorted().toList();
        List<String> actual = nodes.map(node -> node.getNode().getName()).sorted().toList();
        return actual.equals(expected)
                ? Optional.empty()
                : Optional.of("the " + description + " to be " + expected + ", not " + actual);
    }
}
