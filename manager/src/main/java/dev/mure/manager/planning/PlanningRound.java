package dev.mure.manager.planning;

import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.Transaction;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Runs planners in a fixed order until none has anything to add. Each planner sees the state that results from the
 * preceding plans. All their mutations form one decision and are committed together.
 */
public final class PlanningRound {

    /**
     * Chains of consequences take only a few passes. Reaching this limit indicates that planners undo each other's
     * work.
     */
    private static final int MAX_PASSES = 32;

    private final List<Planner> planners;

    /**
     * Creates a round.
     *
     * @param planners the planners, in execution order
     */
    public PlanningRound(List<Planner> planners) {
        this.planners = List.copyOf(planners);
    }

    /**
     * Runs the planners to a fixed point. The mutations are in the order in which they were decided, and every prefix
     * of them is safe to apply.
     *
     * @throws IllegalStateException if no fixed point is reached, which indicates a bug in a planner
     */
    public Plan run(ClusterState state, Changes changed, long nowMillis) {
        List<Mutation> mutations = new ArrayList<>();
        TreeMap<TimerKey, Long> wakeups = new TreeMap<>();
        Changes[] pending = new Changes[planners.size()];
        Arrays.fill(pending, changed);
        List<Set<TimerKey>> deferred = planners.stream().<Set<TimerKey>>map(_ -> new HashSet<>()).toList();
        boolean[] yielded = new boolean[planners.size()];
        ClusterState current = state;
        for (int pass = 0; anyPending(pending); pass++) {
            if (pass == MAX_PASSES) {
                throw new IllegalStateException("planners found no fixed point; the last decisions were "
                        + mutations.subList(Math.max(0, mutations.size() - 10), mutations.size()));
            }
            for (int i = 0; i < pending.length; i++) {
                Changes toReconcile = pending[i].without(deferred.get(i));
                pending[i] = Changes.NONE;
                if (yielded[i] || toReconcile.isEmpty()) {
                    continue;
                }
                Plan plan = planners.get(i).plan(current, toReconcile, nowMillis);
                for (Map.Entry<TimerKey, Long> wakeup : plan.wakeups().times().entrySet()) {
                    yielded[i] |= wakeup.getValue() == Wakeups.YIELD_ROUND;
                    boolean nextRound = wakeup.getValue() <= Wakeups.YIELD_ROUND;
                    if (nextRound) {
                        deferred.get(i).add(wakeup.getKey());
                    }
                    wakeups.merge(wakeup.getKey(), nextRound ? nowMillis : wakeup.getValue(), Math::min);
                }
                if (!plan.mutations().isEmpty()) {
                    mutations.addAll(plan.mutations());
                    ApplyResult applied =
                            Applier.applyAhead(current, transaction(current, plan.mutations(), nowMillis));
                    Changes newChanges = Changes.between(current, applied.delta(), applied.state());
                    current = applied.state();
                    addToEach(pending, newChanges);
                }
            }
        }
        return new Plan(mutations, new Wakeups(wakeups));
    }

    /**
     * Adds new changes to each planner's pending changes. Adjacent planners usually have equal pending changes, so they
     * share the merged result.
     */
    private static void addToEach(Changes[] pending, Changes newChanges) {
        Changes previous = Changes.NONE;
        Changes merged = newChanges;
        for (int i = 0; i < pending.length; i++) {
            if (!pending[i].equals(previous)) {
                previous = pending[i];
                merged = previous.plus(newChanges);
            }
            pending[i] = merged;
        }
    }

    private static boolean anyPending(Changes[] pending) {
        for (Changes changes : pending) {
            if (!changes.isEmpty()) {
                return true;
            }
        }
        return false;
    }

    private static Transaction transaction(ClusterState state, List<Mutation> mutations, long nowMillis) {
        return Transaction.newBuilder()
                .setClockMillis(nowMillis)
                .setWallTime(StateTime.wallTime(state, nowMillis))
                .addAllMutations(mutations)
                .build();
    }
}
