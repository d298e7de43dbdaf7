package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Stops the old tasks of an update's slots, once the new task is prepared or, with start-first, healthy. The first rule
 * that refuses keeps an old task, and the views print it. An instance serves one step of a rollout.
 */
public final class StopGate {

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

    /** Stops the old tasks that do not serve, which no rule protects. */
    static void stopIdleTasks(SlotTransition transition, Plan.Builder plan) {
        transition.oldTasks().stream().filter(old -> !transition.serving().contains(old))
                .forEach(old -> plan.setDesiredState(old, TaskState.TASK_STATE_SHUTDOWN));
    }

    /** Stops the old tasks of a start-first slot whose new task has taken over, unless a rule refuses. */
    void stopAfterSurge(SlotTransition transition, Plan.Builder plan) {
        if (refusal(transition).isEmpty()) {
            transition.oldTasks().forEach(old -> plan.setDesiredState(old, TaskState.TASK_STATE_SHUTDOWN));
        }
    }

    /** Stops the old tasks of a stop-first slot. Returns false if a rule refuses, and then stops only the idle ones. */
    boolean stopForSwap(SlotTransition transition, Plan.Builder plan) {
        boolean allowed = refusal(transition).isEmpty();
        List<Task> stopped = transition.oldTasks().stream()
                .filter(old -> !TaskStates.isTerminal(old) && (allowed || !transition.serving().contains(old)))
                .toList();
        stopped.forEach(old -> plan.setDesiredState(old, TaskState.TASK_STATE_SHUTDOWN));
        if (stopped.stream().anyMatch(TaskStates::isAvailable)) {
            stops++;
        }
        return allowed;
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
            case PREPARATION -> disrupts && !transition.isPrepared();
            case EXTRA_TASK -> disrupts && !transition.hasNoLeftoverTasks();
            case HEALTH_CHECK -> (disrupts || startFirst) && round.timing().isFrozen();
            case SHARE_STAGE -> startFirst && shares.retainsOldTask(transition.number());
            case PROBATION -> disrupts && probation.forbidsSwaps();
            case DATA -> disrupts && !transition.successor().map(startGate::conflictsOf).orElse(List.of()).isEmpty();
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

    /** Returns the time at which a limit on stops may relent without any change of the state, or {@link SlotTimeline#UNKNOWN}. */
    long reopensAt(SlotTransition transition) {
        boolean limited = transition.isReadyToSwap() && transition.isRunning()
                && stops >= Math.min(firstBatch.free(), budgetLeft);
        return limited
                ? Math.min(firstBatch.nextFreeAt(), budget.growsAtMillis().orElse(SlotTimeline.UNKNOWN))
                : SlotTimeline.UNKNOWN;
    }
}
