package dev.mure.lab;

import dev.mure.v1.NodeState;
import dev.mure.v1.NodeView;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks that a cluster has exactly the expected managers and agents, and that all of them are healthy. */
final class Completeness {

    private Completeness() {}

    /** Describes the first condition that is not met yet; empty if the cluster is ready. */
    static Optional<String> missing(ClusterReader reader, List<ManagerNode> managers, Collection<String> agents) {
        try {
            List<NodeView> nodes = reader.nodes();
            return differing("reachable managers", managers.stream().map(ManagerNode::name),
                    nodes.stream().filter(node -> node.getNode().hasManager() && node.getReachable()))
                    .or(() -> differing("ready agents", agents.stream(), nodes.stream().filter(Completeness::isReady)))
                    .or(() -> lagging(managers, reader.cluster().getIndex()));
        } catch (LabFailure e) {
            return Optional.of("the managers (" + e.getMessage() + ")");
        }
    }

    private static boolean isReady(NodeView node) {
        return node.getNode().hasSession() && node.getNode().getState() == NodeState.NODE_STATE_READY;
    }

    private static Optional<String> differing(String what, Stream<String> names, Stream<NodeView> nodes) {
        List<String> wanted = names.sorted().toList();
        List<String> found = nodes.map(node -> node.getNode().getName()).sorted().toList();
        return found.equals(wanted)
                ? Optional.empty()
                : Optional.of("the " + what + " to be " + wanted + ", not " + found);
    }

    private static Optional<String> lagging(List<ManagerNode> managers, long index) {
        return managers.stream().filter(manager -> manager.reader().staleCluster().getIndex() < index).findFirst()
                .map(manager -> manager.name() + " to apply index " + index);
    }
}
