package dev.mure.manager.planning.traffic;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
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
 * Determines which held stops can be released. Every check uses the whole state and the nodes' current
 * acknowledgements, so a new leader only needs those to be reported again; the only memory is the time at which each
 * index was acknowledged. Not thread-safe.
 */
public final class RouteConvergence {

    /** Time for a task to accept the connections that had just reached it when the last node acknowledged. */
    static final long PAUSE_MILLIS = 100;
    /** Nodes that take longer than this to acknowledge are listed as awaited. */
    static final long NOTICEABLE_MILLIS = 1_000;
    private static final int MOST_NAMED = 10;

    private record Confirmed(long index, long sinceMillis) {}

    /** Indexes acknowledged by all nodes, strictly increasing. Only the first one's grace time can have elapsed. */
    private final Deque<Confirmed> confirmed = new ArrayDeque<>();

    /**
     * Checks which held stops can be released.
     *
     * @param ackedIndex returns the state index of the routes that a node has acknowledged in its current session; 0 if
     *     none
     * @return the value to write to the state; empty if nothing has changed
     */
    public Optional<SettledRoutes> look(ClusterState state, ToLongFunction<Node> taken, long nowMillis) {
        SettledRoutes settled = new DelayedStops(state).applyTo(settle(state, taken, nowMillis), nowMillis);
        return Optional.of(settled).filter(next -> !next.equals(HeldStops.settled(state)));
    }

    /**
     * Returns the mutation that records the result of a check. Shutdown delays are re-evaluated on the pending state,
     * in which an earlier check may already have released stops.
     */
    public static Mutation mutation(ClusterState pending, SettledRoutes settled, long nowMillis) {
        return Mutation.newBuilder().setSettleRoutes(new DelayedStops(pending).applyTo(settled, nowMillis)).build();
    }

    private SettledRoutes settle(ClusterState state, ToLongFunction<Node> taken, long nowMillis) {
        List<Task> held = HeldStops.in(state);
        if (held.isEmpty()) {
            confirmed.clear();
            return HeldStops.settled(state);
        }
        List<Node> nodes = state.nodes().stream().filter(TaskStates::passesOn).toList();
        long confirmedByAll = nodes.stream().mapToLong(taken).min().orElse(state.index());
        long reliable = Math.min(confirmedByAll, confirmedForLong(confirmedByAll, nowMillis));
        long index = HeldStops.settled(state).getIndex();
        long oldestLeft = Long.MAX_VALUE;
        long leftSince = nowMillis;
        for (Task task : held) {
            long version = task.getLeaving().getVersion();
            long since = task.getLeaving().getClockMillis();
            if (version <= reliable || nowMillis - since >= HeldStops.LONGEST_MILLIS) {
                index = Math.max(index, version);
            } else if (version < oldestLeft) {
                oldestLeft = version;
                leftSince = since;
            }
        }
        SettledRoutes.Builder settled = SettledRoutes.newBuilder().setIndex(index);
        if (nowMillis - leftSince >= NOTICEABLE_MILLIS) {
            long awaited = oldestLeft;
            nodes.stream().filter(node -> taken.applyAsLong(node) < awaited).map(Node::getId).limit(MOST_NAMED)
                    .forEach(settled::addAwaitedNodeIds);
        }
        return settled.build();
    }

    /**
     * Records the index that all nodes have acknowledged, and returns the highest such index that is at least
     * {@link #GRACE_MILLIS} old; 0 if there is none.
     */
    private long confirmedForLong(long now, long nowMillis) {
        if (confirmed.isEmpty() || confirmed.getLast().index < now) {
            confirmed.add(new Confirmed(now, nowMillis));
        }
        long reliable = 0;
        while (!confirmed.isEmpty() && nowMillis - confirmed.getFirst().sinceMillis >= PAUSE_MILLIS) {
            reliable = confirmed.removeFirst().index;
        }
        if (reliable > 0) {
            confirmed.addFirst(new Confirmed(reliable, nowMillis - PAUSE_MILLIS));
        }
        return reliable;
    }
}
