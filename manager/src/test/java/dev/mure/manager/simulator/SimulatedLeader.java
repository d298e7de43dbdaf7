package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.features.NewFields;
import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.CheckedPlanners;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.PlanningRound;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.judging.Judges;
import dev.mure.manager.planning.judging.Ruling;
import dev.mure.manager.planning.orchestrator.Planners;
import dev.mure.manager.planning.traffic.DeferredStops;
import dev.mure.manager.planning.traffic.RouteConvergence;
import dev.mure.manager.replication.leader.ContainedPlanning;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.FeatureLevelGate;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.replication.leader.RouteAcks;
import dev.mure.manager.state.events.TransactionWithEvents;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.v1.LeaderElected;
import dev.mure.v1.Mutation;
import dev.mure.v1.Service;
import dev.mure.v1.Transaction;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Simulates one term of a leader that decides ahead of the log, using the same planning round as a real leader. */
final class SimulatedLeader {

    /** A proposed transaction and its resulting state. */
    private record InFlightEntry(Transaction transaction, ClusterState result) {}

    private final Simulation simulation;
    private final long term;
    private final ContainedPlanning planning;
    private final long clockOffset;
    private final TreeMap<TimerKey, Long> timers = new TreeMap<>();
    private final Deque<InFlightEntry> inFlight = new ArrayDeque<>();
    private final RouteAcks routeAcks = new RouteAcks();
    private final RouteConvergence convergence = new RouteConvergence();
    private final Judges judges = new Judges(500);
    private ClusterState pending;
    private boolean deposed;
    private boolean pollingStops;
    private boolean pollingStacks;
    private boolean pollingRequests;
    private boolean retryScheduled;

    SimulatedLeader(Simulation simulation, long term, IdSource ids) {
        this.simulation = simulation;
        this.term = term;
        Function<IdSource, List<Planner>> planners =
                source -> simulation.plannerOutage().injectInto(Planners.inOrder(source, simulation.maxSlotsPerPlan()));
        this.planning = new ContainedPlanning(simulation.checksIndexes()
                ? CheckedPlanners.round(ids, planners)
                : new PlanningRound(planners.apply(ids)));
        this.pending = simulation.log().state();
        this.clockOffset = simulation.log().clock() - simulation.timeline().now();
    }

    void startTerm() {
        simulation.trace().log(() -> "--- leader of term " + term);
        if (pending.cluster().isPresent()) {
            StateDelta _ =
                    propose(List.of(Mutation.newBuilder().setLeaderElected(LeaderElected.getDefaultInstance()).build()),
                            false);
        }
        plan(Changes.everything(pending));
    }

    long clock() {
        return Math.max(pending.clockMillis(), simulation.timeline().now() + clockOffset);
    }

    ClusterState pending() {
        return pending;
    }

    boolean isIdle() {
        return inFlight.isEmpty();
    }

    /** Decides a request of an agent, or of the manager that holds its session, on the pending state. */
    void decide(BiFunction<ClusterState, Long, List<Mutation>> decision) {
        decide(decision, false);
    }

    /**
     * Decides a user's request on the pending state; the invariants require no further reason for its changes. The
     * request is rejected if a manager does not support it.
     */
    void decideForUser(BiFunction<ClusterState, Long, List<Mutation>> decision) {
        List<Mutation> mutations = decision.apply(pending, clock());
        if (!simulation.versions()
                .isSupportedByLeader(NewFields.of(Transaction.newBuilder().addAllMutations(mutations).build()))) {
            return;
        }
        try {
            boolean _ = new FeatureLevelGate(new SynchronousDecisions(), simulation.versions()::queryLevels)
                    .commit((state, now) -> new DecisionResult<>(mutations, Optional.empty(), true), Duration.ZERO);
        } catch (RejectedException rejection) {
            simulation.trace().log(() -> "refused: " + rejection.getMessage());
        } catch (NotLeadingException | OutcomeUnknownException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Commits decisions synchronously. */
    private final class SynchronousDecisions implements Decisions {

        @Override
        public boolean isLeader() {
            return true;
        }

        @Override
        public <R> R commit(Decision<R> decision, Duration timeout) throws RejectedException {
            DecisionResult<R> result = decision.decide(pending, clock());
            decide((state, now) -> result.mutations(), true);
            return result.response();
        }
    }

    private void decide(BiFunction<ClusterState, Long, List<Mutation>> decision, boolean byUser) {
        List<Mutation> mutations = decision.apply(pending, clock());
        if (!mutations.isEmpty()) {
            ClusterState before = pending;
            StateDelta delta = propose(mutations, byUser);
            plan(Changes.between(before, delta, pending));
        }
    }

    RouteAcks routeAcks() {
        return routeAcks;
    }

    /** Polls while stops are held until the nodes acknowledge the routes. */
    void releaseStops() {
        if (!pollingStops && !deposed && DeferredStops.needsRelease(simulation.log().state())) {
            pollingStops = true;
            convergence.check(simulation.log().state(), routeAcks::ackedIndex, simulation.log().clock())
                    .ifPresent(settled -> decide(
                            (state, now) -> List.of(RouteConvergence.mutation(state, settled, now))));
            simulation.timeline().after(50, () -> {
                pollingStops = false;
                releaseStops();
            });
        }
    }

    /** Polls while a stack deployment is in progress. */
    void advanceStacks() {
        if (!pollingStacks && !deposed && simulation.stacks().isDeploying(simulation.log().state())) {
            pollingStacks = true;
            decideForUser(simulation.stacks()::advance);
            simulation.timeline().after(300, () -> {
                pollingStacks = false;
                advanceStacks();
            });
        }
    }

    /** Polls while a rollout is judged. The state may change between the query and the decision. */
    void judgeRollouts() {
        ClusterState applied = simulation.log().state();
        if (!pollingRequests && !deposed && simulation.shares().isEnabled() && !Judges.serviceIds(applied).isEmpty()) {
            pollingRequests = true;
            List<Ruling> rulings =
                    judges.observe(applied, simulation.shares().count(applied), simulation.log().clock());
            // Shorter than the real interval while faults occur, which they do only for seconds.
            simulation.timeline().after(simulation.faults().isStopped() ? 5_000 : 500, () -> {
                pollingRequests = false;
                if (!deposed) {
                    rulings.forEach(ruling -> decide((state, _) -> ruling.mutations(state)));
                }
                judgeRollouts();
            });
        }
    }

    /**
     * Ends the term. The first {@code survivors} in-flight entries still commit and the rest are lost, without any
     * notification.
     */
    void depose(int survivors) {
        simulation.trace()
                .log(() -> "--- leader of term " + term + " gone, " + survivors + " of " + inFlight.size()
                        + " in-flight entries survive");
        deposed = true;
        for (int i = 0; i < survivors && !inFlight.isEmpty(); i++) {
            commit(inFlight.remove());
        }
    }

    private void commit(InFlightEntry entry) {
        simulation.log().append(term, entry.transaction(), entry.result());
    }

    int inFlightCount() {
        return inFlight.size();
    }

    /** Checks that a full reconcile finds nothing that incremental planning has missed. */
    void checkNothingMissed() {
        while (fireDueTimers()) {
            // Finishes work that is spread over several rounds.
        }
        Plan plan = planning.run(withClocks(), Changes.everything(pending), clock());
        Invariant.NOTHING_MISSED
                .verify(() -> assertThat(plan.mutations()).as("mutations that the planners missed").isEmpty());
        scheduleRetry();
    }

    /** Fires the timers of scheduled jobs early, so that a step of the clock is noticed within a short history. */
    void checkWallClock() {
        plan(Changes.due(pending.services().stream().filter(Service::hasSchedule)
                .map(job -> TimerKey.service(job.getId())).toList()));
    }

    private ClusterState withClocks() {
        return pending.withClocks(clock(), simulation.schedules().wallTime(term));
    }

    private void plan(Changes changes) {
        submit(planning.run(withClocks(), changes, clock()));
    }

    List<String> skippedPlanners() {
        return planning.failures().names();
    }

    private void scheduleRetry() {
        simulation.plannerOutage().checkOnlyInjected(skippedPlanners());
        if (!retryScheduled && !skippedPlanners().isEmpty()) {
            retryScheduled = true;
            simulation.timeline().after(planning.failures().millisUntilRetry(clock()), () -> {
                retryScheduled = false;
                if (!deposed) {
                    submit(planning.retry(withClocks(), clock()));
                }
            });
        }
    }

    private void submit(Plan plan) {
        scheduleRetry();
        plan.wakeups().times().forEach(this::scheduleTimer);
        List<Mutation> remaining = plan.mutations();
        while (!remaining.isEmpty()) {
            int size = simulation.faults().splitsPlan()
                    ? 1 + simulation.random().nextInt(remaining.size())
                    : remaining.size();
            propose(remaining.subList(0, size), false);
            remaining = remaining.subList(size, remaining.size());
        }
    }

    private StateDelta propose(List<Mutation> mutations, boolean byUser) {
        Transaction transaction = Transaction.newBuilder()
                .setClockMillis(clock())
                .setWallTime(simulation.schedules().wallTime(term))
                .addAllMutations(mutations)
                .build();
        TransactionWithEvents withEvents = TransactionWithEvents.of(pending, transaction, byUser ? "a user" : "");
        if (byUser) {
            simulation.invariants().markUserRequested(withEvents.transaction());
        }
        pending = withEvents.applied().state();
        inFlight.add(new InFlightEntry(withEvents.transaction(), pending));
        simulation.timeline().after(simulation.faults().commitDelay(), this::commitNext);
        return withEvents.applied().delta();
    }

    private void commitNext() {
        if (!deposed) {
            commit(inFlight.remove());
        }
    }

    private void scheduleTimer(TimerKey key, long atMillis) {
        timers.merge(key, atMillis, Math::min);
        simulation.timeline().after(atMillis - clock(), this::fireDueTimers);
    }

    /** Plans for all expired timers, and returns true if there were any. */
    private boolean fireDueTimers() {
        if (deposed) {
            return false;
        }
        List<TimerKey> due = timers.entrySet()
                .stream()
                .filter(timer -> timer.getValue() <= clock())
                .map(Map.Entry::getKey)
                .toList();
        due.forEach(timers::remove);
        if (!due.isEmpty()) {
            plan(Changes.due(due));
        }
        return !due.isEmpty();
    }
}
