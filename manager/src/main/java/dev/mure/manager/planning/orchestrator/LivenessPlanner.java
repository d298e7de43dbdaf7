package dev.mure.manager.planning.orchestrator;

import com.google.protobuf.util.Timestamps;
import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.node.NodeGrace;
import dev.mure.manager.planning.node.ReconnectStorm;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeSessions;
import dev.mure.manager.state.store.StateTime;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.Cluster;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Session;
import dev.mure.v1.SetNodeState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Marks a node ready while its agent holds a session, and down once the session has been lost for the cluster's grace
 * period.
 *
 * <p>The loss and its state time are recorded in the state, so a leader change alone never marks a node down. A new
 * leader grants the full grace period to sessions that were lost before its term, because agents cannot reconnect
 * without a leader. After a cold start of the managers or a restore from a backup, previously connected agents get much
 * longer. If the agent's host closed the session instead of just going silent, the grace period is tripled.
 *
 * <p>No node is marked down during a {@link ReconnectStorm}.
 */
final class LivenessPlanner implements Planner {

    /**
     * Multiplies the grace period for an agent that is restarting. Its containers keep running, and moving them would
     * cause the very disruption that this avoids.
     */
    private static final long RESTART_GRACE_FACTOR = 3;
    /** Hosts boot at different speeds, and the first agent to return would otherwise get all tasks, for good. */
    private static final long COLD_START_GRACE_FACTOR = 6;

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        List<Node> overdue = new ArrayList<>();
        for (Node node : nodesToCheck(state, changed)) {
            if (isAwaited(node)) {
                long deadline = deadlineMillis(state, node.getSession());
                if (nowMillis < deadline) {
                    plan.wakeAt(TimerKey.session(node.getId()), deadline);
                } else {
                    overdue.add(node);
                }
            } else if (NodeSessions.isConnected(node) && node.getState() != NodeState.NODE_STATE_READY) {
                plan.setNodeState(
                        SetNodeState.newBuilder().setNodeId(node.getId()).setState(NodeState.NODE_STATE_READY));
            }
        }
        if (!overdue.isEmpty()) {
            markDownAfterStorm(state, overdue, nowMillis, plan);
        }
        return plan.build();
    }

    /** Includes the awaited managers, because a change to any other node may end the storm that delays them. */
    private static List<Node> nodesToCheck(ClusterState state, Changes changed) {
        List<Node> nodes = changed.sessionNodesIn(state);
        Stream<Node> managers = nodes.isEmpty() ? Stream.empty() : awaited(state).filter(Node::hasManager);
        return Stream.concat(nodes.stream(), managers).distinct().toList();
    }

    private static void markDownAfterStorm(ClusterState state, List<Node> overdue, long nowMillis, Plan.Builder plan) {
        long stormEnd = ReconnectStorm.endMillis(state, awaited(state).toList(),
                node -> deadlineMillis(state, node.getSession()));
        for (Node node : overdue) {
            long downAt =
                    Math.min(stormEnd, deadlineMillis(state, node.getSession()) + ReconnectStorm.maxDelayMillis(state));
            if (nowMillis < downAt) {
                plan.wakeAt(TimerKey.session(node.getId()), downAt);
            } else {
                plan.setNodeState(down(state, node));
            }
        }
    }

    private static Stream<Node> awaited(ClusterState state) {
        return state.nodes().stream().filter(LivenessPlanner::isAwaited);
    }

    /** True if the node has lost its session, but is not marked down yet. A held node's agent is still calling. */
    private static boolean isAwaited(Node node) {
        return node.getSession().getLostClockMillis() != 0 && node.getState() != NodeState.NODE_STATE_DOWN
                && !HeldNodes.isHeld(node);
    }

    private static long deadlineMillis(ClusterState state, Session session) {
        // Agents that found no leader have backed off for up to a window.
        long start = Math.max(graceStartMillis(state, session),
                leaderSinceMillis(state) + ReconnectStorm.window(state).toMillis());
        return Math.max(start + graceMillis(state, session), returnDeadlineMillis(state, session));
    }

    /**
     * Returns the start of the grace period. A silent agent is detected only after several missed heartbeats, and the
     * last heartbeat period counts toward the grace period.
     */
    private static long graceStartMillis(ClusterState state, Session session) {
        long period = state.cluster().map(cluster -> StateTime.millis(cluster.getHeartbeatPeriod())).orElse(0L);
        return session.getLostClockMillis() - (session.getEndedByAgent() ? 0 : period);
    }

    /** Records the wall time of the outage once, because it would differ each time it was computed from the clocks. */
    private static SetNodeState.Builder down(ClusterState state, Node node) {
        long since = StateTime.wallTime(state, node.getSession().getLostClockMillis()).getSeconds();
        // The node is down before an extended grace period is over.
        String grace = NodeGrace.isExtended(state)
                ? ""
                : ", longer than the grace period of " + GoDuration.formatMillis(graceMillis(state, node.getSession()));
        return SetNodeState.newBuilder().setNodeId(node.getId()).setState(NodeState.NODE_STATE_DOWN)
                .setDownSince(Timestamps.fromSeconds(since))
                .setMessage("agent not heard from since " + Instant.ofEpochSecond(since) + grace);
    }

    private static long leaderSinceMillis(ClusterState state) {
        return state.cluster().map(Cluster::getLeaderSinceClockMillis).orElse(0L);
    }

    /**
     * Returns the extended deadline after a restore or a cold start. An agent of a former manager must first find one
     * of the new managers, which depends on its operator.
     */
    private static long returnDeadlineMillis(ClusterState state, Session session) {
        Cluster cluster = state.cluster().orElseGet(Cluster::getDefaultInstance);
        if (state.node(session.getManagerId()).filter(Node::hasManager).isEmpty()) {
            return cluster.getAgentsAwaitedUntilClockMillis();
        }
        if (session.getOpenedClockMillis() < cluster.getColdStartClockMillis()) {
            return cluster.getColdStartClockMillis() + COLD_START_GRACE_FACTOR * graceMillis(state);
        }
        return 0;
    }

    private static long graceMillis(ClusterState state, Session session) {
        return session.getEndedByAgent() ? RESTART_GRACE_FACTOR * graceMillis(state) : graceMillis(state);
    }

    private static long graceMillis(ClusterState state) {
        return state.cluster()
                .filter(Cluster::hasNodeGrace)
                .map(cluster -> StateTime.millis(cluster.getNodeGrace()))
                .orElse(NodeGrace.DEFAULT.toMillis());
    }
}
