package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.OutageMessage;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.StateTime;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Session;
import java.time.Instant;

/**
 * Marks a node ready while its agent holds a session, and down once the session has been lost for the cluster's grace
 * period.
 *
 * <p>The loss and its state time are recorded in the state, so a leader change alone never marks a node down. A new
 * leader grants the full grace period to sessions that were lost before its term, because agents cannot reconnect
 * without a leader. After a restore from a backup, previously connected agents get much longer. If the agent's host
 * closed the session instead of just going silent, the grace period is tripled.
 */
final class LivenessPlanner implements Planner {

    private static final long DEFAULT_GRACE_MILLIS = 5_000;
    /**
     * Multiplies the grace period for an agent that is restarting. Its containers keep running, and moving them would
     * cause the very disruption that this avoids.
     */
    private static final long RESTART_GRACE_FACTOR = 3;

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        for (Node node : changed.nodesIn(state)) {
            if (node.hasSession()) {
                reconcile(state, node, nowMillis, plan);
            }
        }
        return plan.build();
    }

    private static void reconcile(ClusterState state, Node node, long nowMillis, Plan.Builder plan) {
        Session session = node.getSession();
        if (session.getLostClockMillis() == 0) {
            if (node.getState() != NodeState.NODE_STATE_READY) {
                plan.setNodeState(node.getId(), NodeState.NODE_STATE_READY, "");
            }
            return;
        }
        long grace = session.getEndedByAgent() ? RESTART_GRACE_FACTOR * graceMillis(state) : graceMillis(state);
        long deadline = Math.max(Math.max(graceStartMillis(state, session), leaderSinceMillis(state)) + grace,
                restoreDeadlineMillis(state, session));
        if (nowMillis < deadline) {
            plan.wakeAt(TimerKey.node(node.getId()), deadline);
        } else if (node.getState() != NodeState.NODE_STATE_DOWN) {
            plan.setNodeState(node.getId(), NodeState.NODE_STATE_DOWN, message(state, session, grace));
        }
    }

    /**
     * Returns the start of the grace period. A silent agent is detected only after several missed heartbeats, and the
     * last heartbeat period counts toward the grace period.
     */
    private static long graceStartMillis(ClusterState state, Session session) {
        long period = state.cluster().map(cluster -> StateTime.millis(cluster.getHeartbeatPeriod())).orElse(0L);
        return session.getLostClockMillis() - (session.getEndedByAgent() ? 0 : period);
    }

    private static String message(ClusterState state, Session session, long graceMillis) {
        Instant since = Instant.ofEpochSecond(StateTime.wallTime(state, session.getLostClockMillis()).getSeconds());
        return OutageMessage.format(since, graceMillis);
    }

    private static long leaderSinceMillis(ClusterState state) {
        return state.cluster().map(Cluster::getLeaderSinceClockMillis).orElse(0L);
    }

    /**
     * Returns the extended deadline after a restore. An agent of a former manager must first find one of the new
     * managers, which depends on its operator.
     */
    private static long restoreDeadlineMillis(ClusterState state, Session session) {
        boolean ofFormerManager = state.node(session.getManagerId()).filter(Node::hasManager).isEmpty();
        return ofFormerManager ? state.cluster().map(Cluster::getAgentsAwaitedUntilClockMillis).orElse(0L) : 0;
    }

    private static long graceMillis(ClusterState state) {
        return state.cluster()
                .filter(Cluster::hasNodeGrace)
                .map(cluster -> StateTime.millis(cluster.getNodeGrace()))
                .orElse(DEFAULT_GRACE_MILLIS);
    }
}
