package dev.mure.manager.planning;

import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.Mutation;
import dev.mure.v1.Transaction;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Runs planners in a fixed order until none has anything to add. Each planner sees the state that results from the
 * preceding plans. The leader may commit their mutations in several entries, so every prefix must be safe to apply.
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
     * Runs the planners to a fixed point. The mutations are in the order in which they were decided, every prefix of
     * them is safe to apply, and each fits into a log entry.
     *
     * @throws PlanningException if a planner throws, or no fixed point is reached
     */
    public Plan run(ClusterState state, Changes changed, long nowMillis) {
        return run(state, _ -> changed, nowMillis);
    }

    /** Like {@link #run(ClusterState, Changes, long)}, but each planner starts with its own changes. */
    public Plan run(ClusterState state, Function<Planner, Changes> changed, long nowMillis) {
        List<Mutation> mutations = new ArrayList<>();
        TreeMap<TimerKey, Long> wakeups = new TreeMap<>();
        Changes[] pending = new Changes[planners.size()];
        Arrays.setAll(pending, i -> changed.apply(planners.get(i)));
        List<Set<TimerKey>> deferred = planners.stream().<Set<TimerKey>>map(_ -> new HashSet<>()).toList();
        boolean[] yielded = new boolean[planners.size()];
        List<Planner> involved = new ArrayList<>();
        Stalls stalls = new Stalls();
        ClusterState current = state;
        for (int pass = 0; anyPending(pending); pass++) {
            if (pass == MAX_PASSES) {
                throw noFixedPoint(involved);
            }
            for (int i = 0; i < pending.length; i++) {
                Changes toReconcile = pending[i].without(deferred.get(i));
                pending[i] = Changes.NONE;
                if (yielded[i] || toReconcile.isEmpty()) {
                    continue;
                }
                Planner planner = planners.get(i);
                Plan plan;
                try {
                    plan = planner.plan(current, toReconcile, nowMillis);
                    List<Mutation> committable = stalls.committable(current, plan);
                    if (!committable.isEmpty()) {
                        current = apply(current, committable, nowMillis, pending);
                        mutations.addAll(committable);
                        involved.add(planner);
                    }
                } catch (RuntimeException | StackOverflowError e) {
                    involved.add(planner);
                    throw new PlanningException(planner.name() + " failed", involved, e);
                }
                for (Map.Entry<TimerKey, Long> wakeup : plan.wakeups().times().entrySet()) {
                    yielded[i] |= wakeup.getValue() == Wakeups.YIELD_ROUND;
                    boolean nextRound = wakeup.getValue() <= Wakeups.YIELD_ROUND;
                    if (nextRound) {
                        deferred.get(i).add(wakeup.getKey());
                    }
                    wakeups.merge(wakeup.getKey(), nextRound ? nowMillis : wakeup.getValue(), Math::min);
                }
            }
        }
        return new Plan(mutations, new Wakeups(wakeups), stalls.ids());
    }

    /** Returns a round without the planners that have the given names. */
    public PlanningRound without(Set<String> names) {
        return names.isEmpty()
                ? this
                : new PlanningRound(planners.stream().filter(planner -> !names.contains(planner.name())).toList());
    }

    /** Names the planners rather than their mutations, which may hold passwords. */
    private static PlanningException noFixedPoint(List<Planner> involved) {
        List<String> last = involved.reversed().stream().limit(MAX_PASSES / 2).map(Planner::name).distinct().toList();
        return new PlanningException("planners found no fixed point; the last plans came from " + last, involved, null);
    }

    /** Returns the state after the mutations, and adds their changes to those pending. */
    private static ClusterState apply(ClusterState state, List<Mutation> mutations, long nowMillis, Changes[] pending) {
        ApplyResult applied = Applier.applyAhead(state, transaction(state, mutations, nowMillis));
        addToEach(pending, Changes.between(state, applied.delta(), applied.state()));
        return applied.state();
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
