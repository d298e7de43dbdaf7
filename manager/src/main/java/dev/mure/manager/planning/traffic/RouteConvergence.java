package dev.mure.manager.planning.traffic;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.v1.Leaving;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.SettledRoutes;
import dev.mure.v1.Task;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Determines which deferred stops can be released. Every check uses the whole state and the nodes' current
 * acknowledgements, so a new leader only needs those to be reported again; the only memory is the time at which each
 * index was acknowledged. Not thread-safe.
 */
public final class RouteConvergence {

    /** Time for a task to accept the connections that had just reached it when the last node acknowledged. */
    static final long GRACE_MILLIS = 100;
    /** Nodes that take longer than this to acknowledge are listed as awaited. */
    static final long SLOW_ACK_MILLIS = 1_000;
    private static final int MAX_AWAITED_NODES = 10;

    private record Ack(long index, long sinceMillis) {}

    /** Indexes acknowledged by all nodes, strictly increasing. Only the first one's grace time can have elapsed. */
    private final Deque<Ack> acks = new ArrayDeque<>();

    /**
     * Checks which deferred stops can be released.
     *
     * @param ackedIndex returns the state index of the routes that a node has acknowledged in its current session; 0 if
     *     none
     * @return the value to write to the state; empty if nothing has changed
     */
    public Optional<SettledRoutes> check(ClusterState state, ToLongFunction<Node> ackedIndex, long nowMillis) {
        SettledRoutes settled = new DelayedStops(state).applyTo(settle(state, ackedIndex, nowMillis), nowMillis);
        return Optional.of(settled).filter(next -> !next.equals(DeferredStops.settledRoutes(state)));
    }

    /**
     * Returns the mutation that records the result of a check. Shutdown delays are re-evaluated on the pending state,
     * in which an earlier check may already have released stops.
     */
    public static Mutation mutation(ClusterState pending, SettledRoutes settled, long nowMillis) {
        return Mutation.newBuilder().setSettleRoutes(new DelayedStops(pending).applyTo(settled, nowMillis)).build();
    }

    private SettledRoutes settle(ClusterState state, ToLongFunction<Node> ackedIndex, long nowMillis) {
        List<Task> deferred = DeferredStops.awaitingRoutes(state);
        if (deferred.isEmpty()) {
            acks.clear();
            return DeferredStops.settledRoutes(state);
        }
        List<Node> nodes = state.nodes().stream().filter(NodeConditions::receivesRoutes).toList();
        long ackedByAll = nodes.stream().mapToLong(ackedIndex).min().orElse(state.index());
        long stableIndex = Math.min(ackedByAll, advanceStableIndex(ackedByAll, nowMillis));
        SettledRoutes previous = DeferredStops.settledRoutes(state);
        long index = previous.getIndex();
        long oldestDeferredVersion = Long.MAX_VALUE;
        long oldestDeferredSince = nowMillis;
        for (Task task : deferred) {
            long version = task.getLeaving().getVersion();
            long since = task.getLeaving().getClockMillis();
            if (version <= stableIndex || hasTimedOut(task.getLeaving(), nodes, ackedIndex, nowMillis)) {
                index = Math.max(index, version);
            } else if (version < oldestDeferredVersion) {
                oldestDeferredVersion = version;
                oldestDeferredSince = since;
            }
        }
        SettledRoutes.Builder settled = SettledRoutes.newBuilder().setIndex(index)
                .addAllTimedOutNodeIds(index == previous.getIndex()
                        ? previous.getTimedOutNodeIdsList()
                        : nodesBehind(index, nodes, ackedIndex));
        // In a large cluster, the routes may not even have been sent after a second.
        if (nowMillis - oldestDeferredSince >= Math.max(SLOW_ACK_MILLIS, 2 * RouteUrgency.maxDelayMillis(state))) {
            settled.addAllAwaitedNodeIds(nodesBehind(oldestDeferredVersion, nodes, ackedIndex));
        }
        return settled.build();
    }

    private static List<String> nodesBehind(long index, List<Node> nodes, ToLongFunction<Node> ackedIndex) {
        return nodes.stream().filter(node -> ackedIndex.applyAsLong(node) < index).map(Node::getId)
                .limit(MAX_AWAITED_NODES).toList();
    }

    private static boolean hasTimedOut(Leaving leaving, List<Node> nodes, ToLongFunction<Node> ackedIndex,
            long nowMillis) {
        long deferredMillis = nowMillis - leaving.getClockMillis();
        if (deferredMillis < DeferredStops.MAX_DEFERRAL_MILLIS) {
            return false;
        }
        for (Node node : nodes) {
            // An agent that has just returned has yet to apply the routes.
            boolean wasAway = node.getSession().getLostClockMillis() > 0
                    || node.getSession().getOpenedClockMillis() > leaving.getClockMillis();
            if (wasAway && ackedIndex.applyAsLong(node) < leaving.getVersion()) {
                return deferredMillis >= DeferredStops.MAX_RECONNECT_DEFERRAL_MILLIS;
            }
        }
        return true;
    }

    /**
     * Records the index that all nodes have acknowledged, and returns the highest such index that is at least
     * {@link #GRACE_MILLIS} old; 0 if there is none.
     */
    private long advanceStableIndex(long ackedByAll, long nowMillis) {
        if (acks.isEmpty() || acks.getLast().index < ackedByAll) {
            acks.add(new Ack(ackedByAll, nowMillis));
        }
        long stableIndex = 0;
        while (!acks.isEmpty() && nowMillis - acks.getFirst().sinceMillis >= GRACE_MILLIS) {
            stableIndex = acks.removeFirst().index;
        }
        if (stableIndex > 0) {
            acks.addFirst(new Ack(stableIndex, nowMillis - GRACE_MILLIS));
        }
        return stableIndex;
    }
}
