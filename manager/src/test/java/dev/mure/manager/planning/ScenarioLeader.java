package dev.mure.manager.planning;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Timestamp;
import dev.mure.manager.planning.Scenario.Failover;
import dev.mure.manager.planning.orchestrator.Planners;
import dev.mure.manager.state.events.TransactionWithEvents;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Event;
import dev.mure.v1.LeaderElected;
import dev.mure.v1.Mutation;
import dev.mure.v1.Transaction;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The leader of a {@link Scenario}: runs the planners to a fixed point after each event and whenever a timer is due.
 */
final class ScenarioLeader {

    private final List<Transaction> history = new ArrayList<>();
    private final List<Transaction> decisions = new ArrayList<>();
    private final TreeMap<TimerKey, Long> timers = new TreeMap<>();
    private PlanningRound round;
    private ClusterState state = ClusterState.empty();
    private long now = 1_000;
    private long wallSecondsAtZero = 1_700_000_000L;
    private int lastId;
    private int planCount;
    private boolean batching;
    private Failover failover = new Failover(-1, 0, 0);

    ScenarioLeader() {
        round = CheckedPlanners.round(this::nextId, Planners::inOrder);
    }

    /** Schedules a failover; plans are counted from this call. */
    void scheduleFailover(Failover scheduled) {
        planCount = 0;
        failover = scheduled;
        // Such a scenario is repeated for each of its mutations, which takes too long with every plan made twice.
        round = new PlanningRound(Planners.inOrder(this::nextId));
    }

    private String nextId() {
        return "t" + ++lastId;
    }

    void commit(List<Mutation> mutations) {
        Changes changes = apply(mutations);
        if (!batching) {
            plan(changes);
        }
    }

    void batch(Runnable events) {
        batching = true;
        events.run();
        batching = false;
        plan(Changes.everything(state));
    }

    private void plan(Changes changes) {
        Plan plan = round.run(state.withClocks(now, wallTime()), changes, now);
        plan.wakeups().times().forEach((key, at) -> timers.merge(key, at, Math::min));
        if (!plan.mutations().isEmpty()) {
            if (planCount++ == failover.planIndex()) {
                commitPlan(
                        plan.mutations().subList(0, Math.min(failover.committedMutations(), plan.mutations().size())));
                now += failover.outageMillis();
                startNewTerm();
                return;
            }
            commitPlan(plan.mutations());
        }
        assertThat(round.run(state.withClocks(now, wallTime()), Changes.everything(state), now).mutations())
                .as("planning again").isEmpty();
    }

    private void commitPlan(List<Mutation> mutations) {
        if (!mutations.isEmpty()) {
            apply(mutations);
            decisions.add(history.getLast());
        }
    }

    private Changes apply(List<Mutation> mutations) {
        Transaction transaction = Transaction.newBuilder()
                .setClockMillis(now)
                .setWallTime(wallTime())
                .addAllMutations(mutations)
                .build();
        history.add(transaction);
        ApplyResult applied = Applier.applyAhead(state, transaction);
        Changes changes = Changes.between(state, applied.delta(), applied.state());
        state = applied.state();
        return changes;
    }

    void advance(long millis) {
        long end = now + millis;
        while (!timers.isEmpty() && timers.values().stream().mapToLong(Long::longValue).min().orElseThrow() <= end) {
            now = Math.max(now, timers.values().stream().mapToLong(Long::longValue).min().orElseThrow());
            List<TimerKey> due =
                    timers.entrySet().stream().filter(timer -> timer.getValue() <= now).map(Map.Entry::getKey).toList();
            due.forEach(timers::remove);
            plan(Changes.due(due));
        }
        now = end;
    }

    void advanceWithoutPlanning(long millis) {
        now += millis;
    }

    /** Starts a new term: clears the timers and treats everything as changed. */
    void startNewTerm() {
        timers.clear();
        Changes _ = apply(
                List.of(Mutation.newBuilder().setLeaderElected(LeaderElected.getDefaultInstance()).build()));
        plan(Changes.everything(state));
    }

    /** Steps the wall clock, which nothing reports to the planners. */
    void setWallTime(Instant time) {
        wallSecondsAtZero = time.getEpochSecond() - now / 1_000;
    }

    private Timestamp wallTime() {
        return Timestamp.newBuilder().setSeconds(wallSecondsAtZero + now / 1_000).build();
    }

    long now() {
        return now;
    }

    ClusterState state() {
        return state;
    }

    List<Transaction> history() {
        return List.copyOf(history);
    }

    List<Event> events() {
        List<Event> events = new ArrayList<>();
        ClusterState replayed = ClusterState.empty();
        for (Transaction transaction : history) {
            TransactionWithEvents written = TransactionWithEvents.of(replayed, transaction, "");
            events.addAll(written.transaction().getEventsList());
            replayed = written.applied().state();
        }
        return events;
    }

    List<Transaction> decisions() {
        return List.copyOf(decisions);
    }
}
