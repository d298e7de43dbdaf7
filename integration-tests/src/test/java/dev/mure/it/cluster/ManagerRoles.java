package dev.mure.it.cluster;

import dev.mure.lab.ClusterHarness;
import dev.mure.lab.Distribution;
import dev.mure.lab.Polling;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Puts the clients, the leader and an agent's session on three different managers. With all three on one manager, a
 * test would miss every fault in the calls between managers.
 */
public final class ManagerRoles {

    private ManagerRoles() {}

    /** Requires a ready cluster with three managers and an agent. */
    public static void separate(ClusterHarness cluster) {
        String manager = Polling.untilPresent("a session on a follower", ClusterHarness.CONVERGENCE_TIMEOUT, () -> {
            Optional<String> found = findManagerForClients(cluster.reader().nodes());
            if (found.isEmpty()) {
                // An agent picks its manager at random.
                cluster.restartFrom(cluster.agents().getLast(), Distribution.ofThisBuild());
                cluster.awaitReady();
            }
            return found;
        });
        cluster.prefer(cluster.manager(manager));
    }

    /** Returns the follower with the fewest sessions; empty if the leader holds all sessions. */
    private static Optional<String> findManagerForClients(List<NodeView> nodes) {
        List<Node> followers = nodes.stream().filter(node -> !node.getLeader()).map(NodeView::getNode)
                .filter(Node::hasManager).sorted(Comparator.comparingLong(follower -> sessionsOn(follower, nodes)))
                .toList();
        if (sessionsOn(followers.getLast(), nodes) == 0) {
            return Optional.empty();
        }
        return Optional.of(followers.getFirst().getName());
    }

    private static long sessionsOn(Node manager, List<NodeView> nodes) {
        return nodes.stream().filter(node -> node.getNode().getSession().getManagerId().equals(manager.getId()))
                .count();
    }
}
