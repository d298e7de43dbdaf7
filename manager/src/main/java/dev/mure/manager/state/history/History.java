package dev.mure.manager.state.history;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterHistory;
import dev.mure.v1.DivergedNode;
import dev.mure.v1.HistoryPosition;
import dev.mure.v1.Leadership;
import dev.mure.v1.ManagerHistory;
import dev.mure.v1.Node;
import java.time.Instant;
import java.util.List;

/**
 * Compares what a node has applied with the history of a state.
 *
 * <p>All states of one history agree on the leadership that wrote a given index, so a disagreement proves a fork.
 * Whatever is unknown proves nothing: an index before the retained leaderships, a position without a leadership, or a
 * list that an older release did not extend.
 */
public final class History {

    /** Managers send the list with every ping. */
    static final int MAX_LEADERSHIPS = 100;

    private static final long UNKNOWN = 0;

    /** The result of a comparison. */
    public enum Verdict {
        /** There is no evidence of a loss. */
        CONSISTENT,
        /**
         * The node is ahead of the state. On a follower, that is usually lag. On a leader it is a loss, provided that
         * the leader commits an entry afterwards: it then had everything that was ever committed.
         */
        AHEAD,
        /** The node has applied entries that the history lacks. */
        LOST
    }

    private History() {}

    /** Returns the position of the state's last transaction. */
    public static HistoryPosition positionOf(ClusterState state) {
        return HistoryPosition.newBuilder()
                .setEpoch(epochOf(state))
                .setIndex(state.index())
                .setLeadershipId(leadershipOf(state))
                .build();
    }

    /** Returns the id of the leadership that wrote the state's last transaction; 0 if unknown. */
    public static long leadershipOf(ClusterState state) {
        return leadershipAt(of(state).getLeadershipsList(), state.index());
    }

    /**
     * Returns the cluster with a new leadership.
     *
     * @param random any random number
     * @param firstIndex the state index of the transaction that stores the result
     */
    public static Cluster withLeadership(Cluster cluster, long random, long firstIndex) {
        Cluster.Builder next = cluster.toBuilder();
        ClusterHistory.Builder history = next.getHistoryBuilder()
                .addLeaderships(Leadership.newBuilder().setId(random | 1).setFirstIndex(firstIndex));
        while (history.getLeadershipsCount() > MAX_LEADERSHIPS) {
            history.removeLeaderships(0);
        }
        return next.build();
    }

    /**
     * Returns the epoch in which a truncated history continues. Agents accept assignments only from the highest epoch
     * that they have seen, which may have begun in a history that this state lacks: in a recovery from another manager,
     * or a restore of the same backup. Unix time in seconds exceeds all of those epochs.
     */
    public static long nextEpoch(long current, Instant now) {
        return Math.max(current + 1, now.getEpochSecond());
    }

    /** Returns the nodes that are recorded as diverged. A new epoch, however it began, ends all records. */
    public static List<DivergedNode> diverged(ClusterState state) {
        ClusterHistory history = of(state);
        return history.getDivergedEpoch() == epochOf(state) ? history.getDivergedList() : List.of();
    }

    public static boolean isManager(DivergedNode node) {
        return !node.getRaftPeerId().isEmpty();
    }

    /** Judges the position that an agent presents. */
    public static Verdict ofAgent(ClusterState state, String nodeId, HistoryPosition position) {
        // A restore, a forced recovery and an accepted loss raise the epoch: an operator has truncated the history.
        if (state.cluster().isEmpty() || position.getEpoch() < epochOf(state)) {
            return Verdict.CONSISTENT;
        }
        for (DivergedNode recorded : diverged(state)) {
            if (!isManager(recorded) && recorded.getNodeId().equals(nodeId)
                    && recorded.getPosition().equals(position)) {
                return Verdict.LOST;
            }
        }
        if (position.getEpoch() > epochOf(state) || position.getIndex() > state.index()) {
            return Verdict.AHEAD;
        }
        long writer = leadershipAt(of(state).getLeadershipsList(), position.getIndex());
        return differ(writer, position.getLeadershipId()) ? Verdict.LOST : Verdict.CONSISTENT;
    }

    /**
     * Judges another manager. Unlike an agent, it cannot follow a new epoch by itself, because its log has the lost
     * entries.
     */
    public static Verdict ofManager(ManagerHistory own, ManagerHistory other) {
        if (conflict(own, other)) {
            return Verdict.LOST;
        }
        return other.getPosition().getIndex() > own.getPosition().getIndex() ? Verdict.AHEAD : Verdict.CONSISTENT;
    }

    /** True if neither manager's state is a continuation of the other's. Symmetric, and needs no leader. */
    public static boolean conflict(ManagerHistory a, ManagerHistory b) {
        long common = Math.min(a.getPosition().getIndex(), b.getPosition().getIndex());
        return differ(leadershipAt(a.getLeadershipsList(), common), leadershipAt(b.getLeadershipsList(), common))
                || knowsAsDiverged(a, b) || knowsAsDiverged(b, a);
    }

    /** True if the first manager's state has a record of the second, at its current position. */
    static boolean knowsAsDiverged(ManagerHistory observer, ManagerHistory other) {
        return lists(observer.getDivergedList(), other) || hasAccepted(observer, other);
    }

    /** True if, according to the first manager, an operator has given up the second's current state. */
    public static boolean hasAccepted(ManagerHistory observer, ManagerHistory other) {
        return lists(observer.getAcceptedList(), other);
    }

    /** Returns what a manager with this state tells the others. */
    public static ManagerHistory.Builder summarize(ClusterState state, String raftPeerId) {
        return ManagerHistory.newBuilder()
                .setRaftPeerId(raftPeerId)
                .setPosition(positionOf(state))
                .addAllLeaderships(of(state).getLeadershipsList())
                .addAllDiverged(diverged(state).stream().filter(History::isManager).toList())
                .addAllAccepted(of(state).getAcceptedList());
    }

    /** Describes another manager as diverged. The state may lack its node. */
    public static DivergedNode asDiverged(ClusterState state, ManagerHistory manager) {
        String nodeId = nodeIdOf(manager.getRaftPeerId());
        return DivergedNode.newBuilder()
                .setNodeId(nodeId)
                .setNodeName(state.node(nodeId).map(Node::getName).orElse(nodeId))
                .setRaftPeerId(manager.getRaftPeerId())
                .setPosition(manager.getPosition())
                .build();
    }

    /** A Raft id is {@code <node id>-<incarnation>}. */
    public static String nodeIdOf(String raftPeerId) {
        int dash = raftPeerId.lastIndexOf('-');
        return dash < 0 ? raftPeerId : raftPeerId.substring(0, dash);
    }

    private static boolean lists(List<DivergedNode> records, ManagerHistory manager) {
        for (DivergedNode recorded : records) {
            if (recorded.getRaftPeerId().equals(manager.getRaftPeerId())
                    && recorded.getPosition().equals(manager.getPosition())) {
                return true;
            }
        }
        return false;
    }

    private static long leadershipAt(List<Leadership> leaderships, long index) {
        for (int i = leaderships.size() - 1; i >= 0; i--) {
            if (leaderships.get(i).getFirstIndex() <= index) {
                return leaderships.get(i).getId();
            }
        }
        return UNKNOWN;
    }

    private static boolean differ(long a, long b) {
        return a != UNKNOWN && b != UNKNOWN && a != b;
    }

    private static ClusterHistory of(ClusterState state) {
        return state.cluster().orElse(Cluster.getDefaultInstance()).getHistory();
    }

    private static long epochOf(ClusterState state) {
        return state.cluster().orElse(Cluster.getDefaultInstance()).getEpoch();
    }
}
