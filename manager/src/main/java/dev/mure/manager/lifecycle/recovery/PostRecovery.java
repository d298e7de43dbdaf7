package dev.mure.manager.lifecycle.recovery;

import dev.mure.manager.api.control.node.Demotion;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.OpenSession;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What the state says of a cluster that was made anew out of one manager: history may have been cut, which agents learn by the epoch, and
 * the other managers are none any more. Services, tasks and sessions stay as they are, so no container stops.
 */
public final class PostRecovery {

    /** Somebody has to restart each agent. */
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private PostRecovery() {}

    /**
     * Notes it.
     *
     * @param self Raft id of the manager that was left
     * @param moved whether its agents have to be told first where it is now: they are waited for
     */
    public static Decision<Boolean> note(String self, boolean moved) {
        return (pending, now) -> {
            Remaining left = withoutManagersBut(pending, self, now);
            List<Mutation> mutations = new ArrayList<>(left.mutations());
            if (moved) {
                mutations.addAll(heldByNobody(pending));
            }
            left.cluster().map(cluster -> withNextEpoch(cluster, moved ? now + TIMEOUT.toMillis() : 0))
                    .ifPresent(next -> mutations.add(Mutation.newBuilder().setPutCluster(next).build()));
            return new DecisionResult<>(mutations, Optional.empty(), true);
        };
    }

    /** Who is where it was not before is a new manager to its agents, and those of former managers are waited for. */
    private static List<Mutation> heldByNobody(ClusterState state) {
        return state.nodes().stream()
                .filter(node -> node.hasSession() && node.getState() == NodeState.NODE_STATE_READY)
                .map(node -> Mutation.newBuilder()
                        .setOpenSession(OpenSession.newBuilder()
                                .setNodeId(node.getId())
                                .setSessionId(node.getSession().getId())
                                .setDescription(node.getDescription()))
                        .build())
                .toList();
    }

    /**
     * What is left when managers are no more.
     *
     * @param mutations of the nodes
     * @param cluster in which their keys have no power
     */
    record Remaining(List<Mutation> mutations, Optional<Cluster> cluster) {}

    /**
     * Takes all managers off the list but the one with that Raft id.
     *
     * @param now state time
     */
    static Remaining withoutManagersBut(ClusterState state, String raftPeerId, long now) {
        List<Mutation> mutations = new ArrayList<>();
        Optional<Cluster> cluster = state.cluster();
        for (Node node : state.nodes()) {
            if (node.hasManager() && !node.getManager().getRaftPeerId().equals(raftPeerId)) {
                mutations.addAll(node.hasSession()
                        ? Demotion.of(node)
                        : List.of(Mutation.newBuilder().setForgetNode(node.getId()).build()));
                cluster = cluster.map(known -> Demotion.revoking(known, node, now));
            }
        }
        return new Remaining(mutations, cluster);
    }

    private static Cluster withNextEpoch(Cluster cluster, long awaitedUntil) {
        return cluster.toBuilder()
                .setEpoch(cluster.getEpoch() + 1)
                .setAgentsAwaitedUntilClockMillis(Math.max(cluster.getAgentsAwaitedUntilClockMillis(), awaitedUntil))
                .build();
    }
}
