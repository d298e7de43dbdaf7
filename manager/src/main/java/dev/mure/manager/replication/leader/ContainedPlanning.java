package dev.mure.manager.replication.leader;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.PlanningException;
import dev.mure.manager.planning.PlanningRound;
import dev.mure.manager.planning.SkippablePlanner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.Wakeups;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ContainedFailure;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Runs the planning rounds of one term, and goes on without a {@link SkippablePlanner} that fails, or an object whose
 * change fits into no log entry. Planners are deterministic, so stepping down would only hand the failure to the next
 * leader. Used only by the leader thread.
 */
public final class ContainedPlanning {

    private final PlanningRound round;
    private final ContainedFailures failures = new ContainedFailures(ContainedFailure.Kind.PLANNER);
    private final ContainedFailures stalls = new ContainedFailures(ContainedFailure.Kind.OBJECT);

    public ContainedPlanning(PlanningRound round) {
        this.round = round;
    }

    public ContainedFailures failures() {
        return failures;
    }

    /** Returns the stalled services and named objects, by id. */
    public ContainedFailures stalls() {
        return stalls;
    }

    /**
     * Runs a round without the planners that have failed.
     *
     * @throws PlanningException if skipping more planners does not help
     */
    public Plan run(ClusterState state, Changes changed, long nowMillis) {
        List<String> retried = stalls.names().stream()
                .filter(id -> changed.services().contains(id) || changed.objects().contains(id)).toList();
        // A stalled service has missed the changes of its tasks.
        Changes all = retried.isEmpty()
                ? changed
                : changed.plus(Changes.due(retried.stream().flatMap(id -> state.tasksOfService(id).stream())
                        .map(task -> TimerKey.task(task.getId())).toList()));
        Plan plan = runWithout(new HashSet<>(failures.names()), state, _ -> all, nowMillis);
        retried.stream().filter(id -> !plan.stalled().contains(id)).forEach(stalls::clear);
        return withRetriesOfStalls(plan, state, nowMillis);
    }

    /**
     * Retries one planner whose backoff has elapsed. It has missed changes and timers, so it reconciles everything. The
     * other planners must have seen all changes, or it could prune a task before they have seen it terminate.
     */
    public Plan retry(ClusterState state, long nowMillis) {
        Optional<String> due = failures.names().stream().filter(name -> failures.mayRun(name, nowMillis)).findFirst();
        if (due.isEmpty()) {
            return Plan.EMPTY;
        }
        String name = due.get();
        Set<String> skipped = new HashSet<>(failures.names());
        skipped.remove(name);
        Plan plan = runWithout(skipped, state,
                planner -> planner.name().equals(name) ? Changes.everything(state) : Changes.NONE, nowMillis);
        if (!skipped.contains(name)) {
            failures.clear(name);
        }
        return withRetriesOfStalls(plan, state, nowMillis);
    }

    /** Records the objects that have stalled, and replaces their timers, which may be due at once, by a backoff. */
    private Plan withRetriesOfStalls(Plan plan, ClusterState state, long nowMillis) {
        if (plan.stalled().isEmpty() && stalls.names().isEmpty()) {
            return plan;
        }
        for (String id : plan.stalled()) {
            if (stalls.mayRun(id, nowMillis)) {
                stalls.record(id, "its next change does not fit into a log entry", null, state, nowMillis);
            }
        }
        SortedMap<TimerKey, Long> timers = new TreeMap<>(plan.wakeups().times());
        stalls.retryTimes().forEach((id, atMillis) -> timers
                .put(state.service(id).isPresent() ? TimerKey.service(id) : TimerKey.object(id), atMillis));
        return new Plan(plan.mutations(), new Wakeups(timers), plan.stalled());
    }

    /** Discards each round that fails, and adds its suspect to {@code skipped}, until a round succeeds. */
    private Plan runWithout(Set<String> skipped, ClusterState state, Function<Planner, Changes> changed,
            long nowMillis) {
        try {
            return round.without(skipped).run(state, changed, nowMillis);
        } catch (PlanningException e) {
            SkippablePlanner suspect = e.suspect().orElseThrow(() -> e);
            skipped.add(suspect.name());
            Plan plan = runWithout(skipped, state, changed, nowMillis);
            // Not before: if the round fails without the suspect too, the log must not blame it.
            failures.record(suspect.name(), suspect.effect(), e, state, nowMillis);
            return plan;
        }
    }
}
