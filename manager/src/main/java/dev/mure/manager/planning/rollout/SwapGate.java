package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.planning.stop.Stop;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Stops the old tasks of a rollout's slots. It adds the rollout's own rules to those of the {@link StopGate}. The first rule
 * that refuses keeps an old task, and the views print it. An instance serves one step of a rollout.
 */
public final class SwapGate {

    /** The rules that can keep an old task, in the order in which they are asked. */
    public enum Rule implements SwapWait {
        /** The slot has no lane, or the rollout is paused. */
        LANE,
        /** The new task is not prepared. */
        PREPARATION,
        /** Another task of the slot is still stopping, so the new task could not start at once. */
        EXTRA_TASK,
        /** A new task fails its health check after an early pass. */
        HEALTH_CHECK,
        /** A stop hook has failed, or no task leads. */
        HOLD,
        /** The old task serves its share of a stage. */
        SHARE_STAGE,
        /** A slot that failed before a resume has yet to prove itself. */
        PROBATION,
        /** The new task could not start, because its data is in use or being moved. */
        DATA,
        /** The old task is a primary or on an excluded node, and other slots are unfinished. */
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
    private final UpdateHolds holds;
    private final LateSlots late;
    private final StopGate gate;
    private final FirstBatch.Places firstBatch;

    SwapGate(RoundContext round, ShareStages shares, Probation probation, UpdateHolds holds) {
        this.round = round;
        this.shares = shares;
        this.probation = probation;
        this.holds = holds;
        this.late = new LateSlots(round);
        this.gate = stopGateOf(round);
        // A slot can get its lane past a full first batch, if its old task did not run or another slot's node was away.
        this.firstBatch = FirstBatch.places(round, transition -> !transition.isDirty());
    }

    static StopGate stopGateOf(RoundContext round) {
        return new StopGate(round.state(), round.service(), round.active().slots(), round.active().omitted(),
                round.nowMillis());
    }

    /** Stops those of the old tasks that do not serve, which no rule protects. */
    static void stopIdleTasks(SlotTransition transition, Stream<Task> oldTasks, Plan.Builder plan) {
        oldTasks.filter(old -> !transition.serving().contains(old)).forEach(old -> plan.stop(StopGate.atOnce(
                TaskStates.isRunning(old) ? StopCause.STOP_CAUSE_NODE_GONE : StopCause.STOP_CAUSE_REDUNDANT, old,
                TaskState.TASK_STATE_SHUTDOWN)));
    }

    /** Stops the old tasks of a start-first slot whose new task has taken over, or removes an excluded slot, unless a rule refuses. */
    void finish(SlotTransition transition, Plan.Builder plan) {
        if (refusal(transition).isEmpty() && gate.stop(stopOf(transition), plan) && !transition.isExcluded()) {
            stopIdleTasks(transition, transition.oldTasks().stream(), plan);
        }
    }

    /** Stops the old tasks of a stop-first slot. Returns false if a rule refuses, and then stops only the idle ones. */
    boolean stopForSwap(SlotTransition transition, Plan.Builder plan) {
        stopIdleTasks(transition, transition.oldTasks().stream().filter(old -> !TaskStates.isTerminal(old)), plan);
        return refusal(transition).isEmpty() && gate.stop(stopOf(transition), plan);
    }

    private Stop stopOf(SlotTransition transition) {
        return transition.isExcluded()
                ? Stop.ofSlot(round.stopCause(), transition.slot())
                : Stop.ofTasks(round.stopCause(), transition.serving(), transition.successor());
    }

    /** Returns the first rule that keeps the slot's old task; empty if none does. */
    Optional<Rule> refusal(SlotTransition transition) {
        return round.progress().find(transition.number()).filter(_ -> round.progress().started(transition.number()))
                .map(slot -> Stream.of(Rule.values()).filter(rule -> refuses(rule, transition, slot)).findFirst())
                .orElse(Optional.of(Rule.LANE));
    }

    private boolean refuses(Rule rule, SlotTransition transition, SlotProgress.Builder slot) {
        // Once the new task has taken over, the stop costs nothing. A lost old task may reappear beside it.
        boolean disrupts = !slot.getGood();
        boolean startFirst = transition.isStartFirst(slot);
        return switch (rule) {
            case LANE -> disrupts && !round.progress().isAdvancing();
            case PREPARATION -> gate.refuses(StopGate.Rule.PREPARATION, stopOf(transition));
            case EXTRA_TASK -> (disrupts && !transition.superfluous().isEmpty())
                    || gate.refuses(StopGate.Rule.EXTRA_TASK, stopOf(transition));
            case HEALTH_CHECK -> (disrupts || startFirst) && round.timing().isFrozen();
            case HOLD -> (disrupts || startFirst) && holds.forbidStops()
                    && transition.serving().stream().anyMatch(TaskStates::isAvailable);
            case SHARE_STAGE -> startFirst && shares.retainsOldTask(transition.number());
            case PROBATION -> disrupts && probation.forbidsSwaps();
            case DATA -> gate.refuses(StopGate.Rule.DATA, stopOf(transition));
            case PRIMARY -> (disrupts || startFirst) && late.holds(transition);
            case FIRST_BATCH -> disrupts && transition.isRunning() && gate.disrupted() >= firstBatch.free();
            case BUDGET -> gate.refuses(StopGate.Rule.BUDGET, stopOf(transition));
            case ROLE_QUERY -> (disrupts || startFirst) && awaitsRole(transition, slot);
        };
    }

    private boolean awaitsRole(SlotTransition transition, SlotProgress.Builder slot) {
        return TaskPolicies.hasPrimaryCommand(round.state(), round.service())
                && transition.serving().stream().anyMatch(old -> RoleQueries.isUnanswered(round.state(), old, slot));
    }

    /** Returns the time at which a limit on stops may relent without any change of the state, or {@link SlotTimeline#UNKNOWN}. */
    long reopensAt(SlotTransition transition) {
        boolean limited = transition.isReadyToSwap() && transition.isRunning()
                && (gate.disrupted() >= firstBatch.free() || gate.isUsedUp(round.stopCause()));
        return limited
                ? Math.min(firstBatch.nextFreeAt(),
                        gate.budget(round.stopCause()).growsAtMillis().orElse(SlotTimeline.UNKNOWN))
                : SlotTimeline.UNKNOWN;
    }
}
