package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Timestamp;
import dev.mure.features.NewFields;
import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.PlanningRound;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.orchestrator.Planners;
import dev.mure.manager.planning.traffic.HeldStops;
import dev.mure.manager.planning.traffic.RouteConvergence;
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
import dev.mure.manager.state.store.StateDelta;
import dev.mure.v1.LeaderBegan;
import dev.mure.v1.Mutation;
import dev.mure.v1.Transaction;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;

/** Simulates one term of a leader that decides ahead of the log, using the same planning round as a real leader. */
final class SimulatedLeader {

    /** A proposed transaction and its resulting state. */
    private record Proposed(Transaction transaction, ClusterState result) {}

    private final Simulation world;
    private final long term;
    private final PlanningRound round;
    private final long clockOffset;
    private final TreeMap<TimerKey, Long> timers = new TreeMap<>();
    private final Deque<Proposed> inFlight = new ArrayDeque<>();
    private final RouteAcks taken = new RouteAcks();
    private final RouteConvergence settlement = new RouteConvergence();
    private ClusterState pending;
    private boolean deposed;
    private boolean lookingAtStops;
    private boolean lookingAtStacks;

    SimulatedLeader(Simulation world, long term, IdSource ids) {
        this.world = world;
        this.term = term;
        this.round = new PlanningRound(Planners.inOrder(ids, world.mostAtOnce()));
        this.pending = world.log().state();
        this.clockOffset = world.log().clock() - world.timeline().now();
    }

    void takeOffice() {
        world.trace().say(() -> "--- leader of term " + term);
        if (pending.cluster().isPresent()) {
            StateDelta _ =
                    propose(List.of(Mutation.newBuilder().setLeaderBegan(LeaderBegan.getDefaultInstance()).build()),
                            false);
        }
        plan(Changes.everything(pending));
    }

    long clock() {
        return Math.max(pending.clockMillis(), world.timeline().now() + clockOffset);
    }

    ClusterState pending() {
        return pending;
    }

    boolean idle() {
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
        List<Mutation> wanted = decision.apply(pending, clock());
        if (!world.builds().reachesTheLeader(NewFields.of(Transaction.newBuilder().addAllMutations(wanted).build()))) {
            return;
        }
        try {
            boolean _ = new FeatureLevelGate(new AtOnce(), world.builds()::survey)
                    .commit((state, now) -> new DecisionResult<>(wanted, Optional.empty(), true), Duration.ZERO);
        } catch (RejectedException refusal) {
            world.trace().say(() -> "refused: " + refusal.getMessage());
        } catch (NotLeadingException | OutcomeUnknownException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Commits decisions synchronously. */
    private final class AtOnce implements Decisions {

        @Override
        public boolean isLeader() {
            return true;
        }

        @Override
        public <R> R commit(Decision<R> decision, Duration timeout) throws RejectedException {
            DecisionResult<R> decided = decision.decide(pending, clock());
            decide((state, now) -> decided.mutations(), true);
            return decided.response();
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

    RouteAcks takenRoutes() {
        return taken;
    }

    /** Polls while stops are held until the nodes acknowledge the routes. */
    void letStopsGoOn() {
        if (!lookingAtStops && !deposed && HeldStops.needsRelease(world.log().state())) {
            lookingAtStops = true;
            settlement.check(world.log().state(), taken::ackedIndex, world.log().clock())
                    .ifPresent(settled -> decide(
                            (state, now) -> List.of(RouteConvergence.mutation(state, settled, now))));
            world.timeline().after(50, () -> {
                lookingAtStops = false;
                letStopsGoOn();
            });
        }
    }

    /** Polls while a stack deployment is in progress. */
    void letStacksGoOn() {
        if (!lookingAtStacks && !deposed && world.stacks().areUnderWay(world.log().state())) {
            lookingAtStacks = true;
            decideForUser(world.stacks()::progress);
            world.timeline().after(300, () -> {
                lookingAtStacks = false;
                letStacksGoOn();
            });
        }
    }

    /**
     * Ends the term. The first {@code survivors} in-flight entries still commit and the rest are lost, without any
     * notification.
     */
    void depose(int survivors) {
        world.trace()
                .say(() -> "--- leader of term " + term + " gone, " + survivors + " of " + inFlight.size()
                        + " entries on their way survive");
        deposed = true;
        for (int i = 0; i < survivors && !inFlight.isEmpty(); i++) {
            commit(inFlight.remove());
        }
    }

    private void commit(Proposed proposed) {
        world.log().append(term, proposed.transaction(), proposed.result());
    }

    int inFlight() {
        return inFlight.size();
    }

    /** Checks that a full reconcile finds nothing that incremental planning has missed. */
    void checkNothingMissed() {
        while (lookAtWhatIsDue()) {
            // Finishes work that is spread over several rounds.
        }
        Plan plan = round.run(pending, Changes.everything(pending), clock());
        assertThat(plan.mutations()).as("what the planners missed").isEmpty();
    }

    private void plan(Changes changes) {
        Plan plan = round.run(pending, changes, clock());
        plan.wakeups().times().forEach(this::wake);
        List<Mutation> rest = plan.mutations();
        while (!rest.isEmpty()) {
            int size = world.faults().splitsPlan() ? 1 + world.random().nextInt(rest.size()) : rest.size();
            propose(rest.subList(0, size), false);
            rest = rest.subList(size, rest.size());
        }
    }

    private StateDelta propose(List<Mutation> mutations, boolean byUser) {
        Transaction transaction = Transaction.newBuilder()
                .setClockMillis(clock())
                .setWallTime(Timestamp.newBuilder().setSeconds(1_700_000_000L + clock() / 1000))
                .addAllMutations(mutations)
                .build();
        TransactionWithEvents whole = TransactionWithEvents.of(pending, transaction, byUser ? "a user" : "");
        if (byUser) {
            world.invariants().askedFor(whole.transaction());
        }
        pending = whole.applied().state();
        inFlight.add(new Proposed(whole.transaction(), pending));
        world.timeline().after(world.faults().commitDelay(), this::commitNext);
        return whole.applied().delta();
    }

    private void commitNext() {
        if (!deposed) {
            commit(inFlight.remove());
        }
    }

    private void wake(TimerKey subject, long atMillis) {
        timers.merge(subject, atMillis, Math::min);
        world.timeline().after(atMillis - clock(), this::lookAtWhatIsDue);
    }

    /** Plans for all expired timers, and returns true if there were any. */
    private boolean lookAtWhatIsDue() {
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
