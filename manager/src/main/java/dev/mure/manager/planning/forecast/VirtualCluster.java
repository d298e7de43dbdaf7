package dev.mure.manager.planning.forecast;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.PlanningRound;
import dev.mure.manager.planning.StateTime;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.orchestrator.Planners;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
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
    private final TreeMap<Long, List<TimerKey>> appointments = new TreeMap<>();
    private ClusterState state;
    private long nowMillis;
    private long tasksMade;

    VirtualCluster(ClusterState state, long nowMillis) {
        IdSource ids = () -> "forecast-" + ++tasksMade;
        this.planning = new PlanningRound(Planners.inOrder(ids));
        Map<String, Long> starts = new HashMap<>();
        this.agents = new OptimisticAgents(
                serviceId -> starts.computeIfAbsent(serviceId, id -> RecentStarts.medianMillis(state, id).orElse(0)));
        this.state = state;
        this.nowMillis = nowMillis;
    }

    ClusterState state() {
        return state;
    }

    long nowMillis() {
        return nowMillis;
    }

    boolean busyWith(String serviceId) {
        return agents.busyWith(serviceId);
    }

    boolean delayed(String serviceId) {
        return agents.delayed(serviceId);
    }

    /**
     * Starts the simulation for a service: all tasks continue from their current state, the mutations are applied, and
     * the service and its tasks are reconciled as a new leader would do.
     */
    void begin(String serviceId, List<Mutation> mutations) {
        agents.lookAtAll(state, nowMillis);
        List<TimerKey> subjects = new ArrayList<>(List.of(TimerKey.service(serviceId)));
        state.tasksOfService(serviceId).forEach(task -> subjects.add(TimerKey.task(task.getId())));
        plan(apply(mutations).plus(Changes.due(subjects)));
    }

    /** Like {@link #startForService}, but reconciles a node and its tasks. */
    void beginAt(String nodeId, List<Mutation> mutations) {
        agents.lookAtAll(state, nowMillis);
        plan(apply(mutations).plus(Changes.due(List.of(TimerKey.node(nodeId)))));
    }

    /** Applies a user's decision and runs the planners on the result. */
    void commit(List<Mutation> mutations) {
        plan(apply(mutations));
    }

    /** Advances virtual time to the next event. Returns false if no event is pending. */
    boolean step() {
        OptionalLong news = agents.nextMillis();
        if (news.isEmpty() && appointments.isEmpty()) {
            return false;
        }
        long next = Math.min(news.orElse(Long.MAX_VALUE),
                appointments.isEmpty() ? Long.MAX_VALUE : appointments.firstKey());
        nowMillis = Math.max(nowMillis, next);
        Changes changes = apply(agents.observations(state, nowMillis));
        plan(changes.plus(Changes.due(dueSubjects())));
        return true;
    }

    private List<TimerKey> dueSubjects() {
        List<TimerKey> due = new ArrayList<>();
        while (!appointments.isEmpty() && appointments.firstKey() <= nowMillis) {
            due.addAll(appointments.pollFirstEntry().getValue());
        }
        return due;
    }

    private void plan(Changes changes) {
        if (changes.isEmpty()) {
            return;
        }
        Plan plan = planning.run(state, changes, nowMillis);
        plan.wakeups()
                .at()
                .forEach((subject, at) -> appointments.computeIfAbsent(at, time -> new ArrayList<>()).add(subject));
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
        agents.look(state, applied.delta().tasks(), nowMillis);
        return changes;
    }
}
