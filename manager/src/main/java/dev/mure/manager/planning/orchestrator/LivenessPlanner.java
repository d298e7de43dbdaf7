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
 * Declares a node down when its agent's session has been lost for the cluster's grace time, and ready while a session is held. The loss is
 * a fact in the state with its state time: a new leader declares nothing lost just because it is new. It gives the whole grace to those
 * that were lost before it led, for an agent can't come back while nobody leads. After a restore from a backup the agents that were
 * attached before are waited for much longer. An agent whose machine ended the session, and did not just fall silent, has three times the
 * grace.
 */
final class LivenessPlanner implements Planner {

    private static final long DEFAULT_GRACE_MILLIS = 5_000;
    /** So many times the grace has an agent that starts again: its containers run on, and moving them would do what it avoids. */
    private static final long RESTART = 3;

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Draft plan = new Plan.Draft();
        for (Node node : changed.nodesIn(state)) {
            if (node.hasSession()) {
                judge(state, node, nowMillis, plan);
            }
        }
        return plan.build();
    }

    private static void judge(ClusterState state, Node node, long nowMillis, Plan.Draft plan) {
        Session session = node.getSession();
        if (session.getLostClockMillis() == 0) {
            if (node.getState() != NodeState.NODE_STATE_READY) {
                plan.nodeState(node.getId(), NodeState.NODE_STATE_READY, "");
            }
            return;
        }
        long grace = session.getEndedByAgent() ? RESTART * graceMillis(state) : graceMillis(state);
        long deadline = Math.max(Math.max(missedSinceMillis(state, session), leaderSinceMillis(state)) + grace,
                awaitedUntilMillis(state, session));
        if (nowMillis < deadline) {
            plan.wake(TimerKey.node(node.getId()), deadline);
        } else if (node.getState() != NodeState.NODE_STATE_DOWN) {
            plan.nodeState(node.getId(), NodeState.NODE_STATE_DOWN, message(state, session, grace));
        }
    }

    /** A silence is noticed only after several heartbeats were missed. The last of those periods counts against the grace. */
    private static long missedSinceMillis(ClusterState state, Session session) {
        long period = state.cluster().map(cluster -> StateTime.millis(cluster.getHeartbeatPeriod())).orElse(0L);
        return session.getLostClockMillis() - (session.getEndedByAgent() ? 0 : period);
    }

    private static String message(ClusterState state, Session session, long graceMillis) {
        Instant since = Instant.ofEpochSecond(StateTime.wallTime(state, session.getLostClockMillis()).getSeconds());
        return OutageMessage.message(since, graceMillis);
    }

    private static long leaderSinceMillis(ClusterState state) {
        return state.cluster().map(Cluster::getLeaderSinceClockMillis).orElse(0L);
    }

    /** After a restore, an agent of a former manager has to find one of the new ones first; it takes as long as its operator does. */
    private static long awaitedUntilMillis(ClusterState state, Session session) {
        boolean attachedBefore = state.node(session.getManagerId()).filter(Node::hasManager).isEmpty();
        return attachedBefore ? state.cluster().map(Cluster::getAgentsAwaitedUntilClockMillis).orElse(0L) : 0;
    }

    private static long graceMillis(ClusterState state) {
        return state.cluster()
                .filter(Cluster::hasNodeGrace)
                .map(cluster -> StateTime.millis(cluster.getNodeGrace()))
                .orElse(DEFAULT_GRACE_MILLIS);
    }
}
