package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides whether an update may stop the old task of a slot whose new task is prepared or, with start-first, healthy.
 * The planner acts on the first rule that says no, and the views print it. An instance serves one step of a rollout.
 */
public final class StopGate {

    /** The rules that can keep an old task, in the order in which they are asked. */
    public enum Rule {
        /** The slot has no lane, or the rollout is paused. */
        LANE,
        /** A new task fails its health check after an early pass. */
        HEALTH_CHECK,
        /** The old task serves its share of a stage. */
        SHARE_STAGE,
        /** A slot that failed before a resume has yet to prove itself. */
        PROBATION,
        /** The new task could not start, because its data is in use or being moved. */
        DATA,
        /** The old task is a primary, and other slots are unfinished. */
        PRIMARY,
        /** The first batch is full, and has yet to prove itself. */
        FIRST_BATCH,
        /** Too many slots are out of service. */
        BUDGET,
        /** The old task's agent has yet to tell whether it is a primary now. */
        ROLE_QUERY
    }

    private final RoundContext round;
    private final ShareStages shares;
    private final Probation probation;
    private final StartGate startGate;
    private final PrimaryOrder primaries;
    private final DisruptionBudget budget;
    private final int budgetLeft;
    private final FirstBatch.Places firstBatch;
    private int stops;

    StopGate(RoundContext round, ShareStages shares, Probation probation, StartGate startGate) {
        this.round = round;
        this.shares = shares;
        this.probation = probation;
        this.startGate = startGate;
        this.primaries = new PrimaryOrder(round);
        this.budget = new DisruptionBudget(round.state(), round.service(),
                round.transitions().stream().map(SlotTransition::slot).toList(), round.active().omitted(),
                round.nowMillis());
        this.budgetLeft = budget.remaining();
        // A slot can get its lane past a full first batch, if its old task did not run or another slot's node was away.
        this.firstBatch = FirstBatch.places(round, transition -> !transition.isDirty());
    }

    /** Returns the gate as the planner would see it now. */
    public static StopGate of(ClusterState state, Service service, Rollout rollout, long nowMillis) {
        ActiveSlots active = ActiveSlots.of(state, service, nowMillis);
        RoundContext round = RoundContext.of(state, service, rollout, active,
                SlotTransition.allOf(state, service, active.slots()), nowMillis);
        return new StopGate(round, new ShareStages(round), round.timing().probation(), new StartGate(state));
    }

    /** Returns the first rule that keeps the old task of the slot with this number; empty if none does. */
    public Optional<Rule> refusal(int slot) {
        return round.transitions().stream().filter(transition -> transition.number() == slot).findFirst()
                .flatMap(this::refusal);
    }

    Optional<Rule> refusal(SlotTransition transition) {
        return round.progress().find(transition.number()).filter(_ -> round.progress().started(transition.number()))
                .map(slot -> Stream.of(Rule.values()).filter(rule -> refuses(rule, transition, slot)).findFirst())
                .orElse(Optional.of(Rule.LANE));
    }

    private boolean refuses(Rule rule, SlotTransition transition, SlotProgress.Builder slot) {
        // Once the new task has taken over, the stop costs nothing.
        boolean disrupts = !slot.getGood();
        boolean startFirst = transition.isStartFirst(slot);
        return switch (rule) {
            case LANE -> disrupts && !round.progress().isAdvancing();
            case HEALTH_CHECK -> (disrupts || startFirst) && round.timing().isFrozen();
            case SHARE_STAGE -> startFirst && shares.retainsOldTask(transition.number());
            case PROBATION -> disrupts && probation.forbidsSwaps();
            case DATA -> disrupts && transition.successor().flatMap(startGate::waitReason).isPresent();
            case PRIMARY -> (disrupts || startFirst) && primaries.holds(transition);
            case FIRST_BATCH -> disrupts && transition.isRunning() && stops >= firstBatch.free();
            case BUDGET -> disrupts && transition.isRunning() && stops >= budgetLeft;
            case ROLE_QUERY -> (disrupts || startFirst) && awaitsRole(transition, slot);
        };
    }

    private boolean awaitsRole(SlotTransition transition, SlotProgress.Builder slot) {
        return TaskPolicies.hasPrimaryCommand(round.state(), round.service())
                && transition.serving().stream().anyMatch(old -> RoleQueries.isUnanswered(round.state(), old, slot));
    }

    /** Counts a stop that takes a slot out of service. */
    void countStop() {
        stops++;
    }

    /** Returns the time at which a limit on stops may relent without any change of the state, or {@link SlotTimeline#UNKNOWN}. */
    long reopensAt(SlotTransition transition) {
        boolean limited = transition.isRunning() && stops >= Math.min(firstBatch.free(), budgetLeft);
        return limited
                ? Math.min(firstBatch.nextFreeAt(), budget.growsAtMillis().orElse(SlotTimeline.UNKNOWN))
                : SlotTimeline.UNKNOWN;
    }
}
