package dev.mure.manager.planning.forecast;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.PlanningRound;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.orchestrator.Planners;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.Mutation;
import dev.mure.v1.Transaction;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/** Simulates a copy of the cluster in virtual time, with the leader's real planners and {@link OptimisticAgents}. */
final class VirtualCluster {

    private final PlanningRound planning;
    private final OptimisticAgents agents;
    private final TreeMap<Long, List<TimerKey>> timers = new TreeMap<>();
    private ClusterState state;
    private long nowMillis;
    private long tasksCreated;

    VirtualCluster(ClusterState state, long nowMillis) {
        IdSource ids = () -> "forecast-" + ++tasksCreated;
        this.planning = new PlanningRound(Planners.forForecast(ids));
        Map<String, Long> startMillisByService = new HashMap<>();
        this.agents = new OptimisticAgents(
                serviceId -> startMillisByService.computeIfAbsent(serviceId,
                        id -> RecentStarts.medianMillis(state, id).orElse(0)));
        this.state = state;
        this.nowMillis = nowMillis;
    }

    ClusterState state() {
        return state;
    }

    long nowMillis() {
        return nowMillis;
    }

    boolean isBusyWith(String serviceId) {
        return agents.isBusyWith(serviceId);
    }

    boolean wasDelayed(String serviceId) {
        return agents.wasDelayed(serviceId);
    }

    /**
     * Starts the simulation for a service: all tasks continue from their current state, the mutations are applied, and
     * the service and its tasks are reconciled as a new leader would do.
     */
    void startForService(String serviceId, List<Mutation> mutations) {
        agents.scheduleAll(state, nowMillis);
        List<TimerKey> keys = new ArrayList<>(List.of(TimerKey.service(serviceId)));
        state.tasksOfService(serviceId).forEach(task -> keys.add(TimerKey.task(task.getId())));
        plan(apply(mutations).plus(Changes.due(keys)));
    }

    /** Like {@link #startForService}, but reconciles a node and its tasks. */
    void startForNode(String nodeId, List<Mutation> mutations) {
        agents.scheduleAll(state, nowMillis);
        plan(apply(mutations).plus(Changes.due(List.of(TimerKey.node(nodeId)))));
    }

    /** Applies a user's decision and runs the planners on the result. */
    void commit(List<Mutation> mutations) {
        plan(apply(mutations));
    }

    /** Advances virtual time to the next event. Returns false if no event is pending. */
    boolean step() {
        OptionalLong nextReport = agents.nextMillis();
        if (nextReport.isEmpty() && timers.isEmpty()) {
            return false;
        }
        long next = Math.min(nextReport.orElse(Long.MAX_VALUE),
                timers.isEmpty() ? Long.MAX_VALUE : timers.firstKey());
        nowMillis = Math.max(nowMillis, next);
        Changes changes = apply(agents.pollObservations(state, nowMillis));
        plan(changes.plus(Changes.due(pollDueTimers())));
        return true;
    }

    private List<TimerKey> pollDueTimers() {
        List<TimerKey> due = new ArrayList<>();
        while (!timers.isEmpty() && timers.firstKey() <= nowMillis) {
            due.addAll(timers.pollFirstEntry().getValue());
        }
        return due;
    }

    private void plan(Changes changes) {
        if (changes.isEmpty()) {
            return;
        }
        Plan plan = planning.run(state, changes, nowMillis);
        plan.wakeups()
                .times()
                .forEach((key, at) -> timers.computeIfAbsent(at, time -> new ArrayList<>()).add(key));
        // The planners have already seen the effects of their own plan, but the agents have not.
        var _ = apply(plan.mutations());
    }

    private Changes apply(List<Mutation> mutations) {
        if (mutations.isEmpty()) {
            return Changes.NONE;
        }
        ApplyResult applied = Applier.applyAhead(state, Transaction.newBuilder()
                .setClockMillis(nowMillis)
                .setWallTime(StateTime.wallTime(state, nowMillis))
                .addAllMutations(mutations)
                .build());
        Changes changes = Changes.between(state, applied.delta(), applied.state());
        state = applied.state();
        agents.onTasksChanged(state, applied.delta().tasks(), nowMillis);
        agents.onServicesChanged(state, applied.delta().services(), nowMillis);
        return changes;
    }
}
