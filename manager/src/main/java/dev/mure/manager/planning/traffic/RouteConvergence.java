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
 * Finds out which stops may go on. Every look sees the whole state and what nodes have confirmed by then, so a new leader only has to be told
 * that again; all that is remembered is since when it was confirmed. Used by one thread.
 */
public final class RouteConvergence {

    /** So long has a task to take up what had just reached it when the last node confirmed. */
    static final long PAUSE_MILLIS = 100;
    /** Whoever takes longer to confirm is named. */
    static final long NOTICEABLE_MILLIS = 1_000;
    private static final int MOST_NAMED = 10;

    private record Confirmed(long index, long sinceMillis) {}

    /** Each higher than the one before; the first one's pause is over. */
    private final Deque<Confirmed> confirmed = new ArrayDeque<>();

    /**
     * Looks at what waits.
     *
     * @param taken of which state index a node has taken the routes in its present session; 0 if it has not said
     * @return what to write into the state; empty if nothing has changed
     */
    public Optional<SettledRoutes> look(ClusterState state, ToLongFunction<Node> taken, long nowMillis) {
        SettledRoutes settled = new DelayedStops(state).applyTo(settle(state, taken, nowMillis), nowMillis);
        return Optional.of(settled).filter(next -> !next.equals(HeldStops.settled(state)));
    }

    /**
     * Returns the mutation that records the result of a look. The delays are decided again on the pending state, in which
     * an earlier look may have released stops already.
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

    /** Up to where all nodes had confirmed it a pause ago. */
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
