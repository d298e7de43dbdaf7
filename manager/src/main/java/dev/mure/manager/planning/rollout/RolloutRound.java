package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.DisruptionBudget;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.NewTask;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.RolloutStates;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.StateTime;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.storage.RemovalFence;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateConfig.FailureAction;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Performs one step of a rollout: records the outcomes of slots, pauses or rolls back after too many failures, advances
 * the slots in progress, assigns free lanes, prepares the next slots, and completes the rollout.
 *
 * <p>A slot's new task is prepared while the old task serves. The old task is asked to stop only when the new one is
 * ready (or, with start-first, healthy), so a task that cannot be prepared causes no downtime.
 */
final class RolloutRound {

    private final ClusterState state;
    private final Service service;
    private final List<SlotTransition> moves;
    private final List<Slot> slots;
    private final UpdatePolicy policy;
    private final SlotOrder order;
    private final RemovalFence fence;
    private final IdSource ids;
    private final long nowMillis;

    RolloutRound(ClusterState state, Service service, UpdateConfig config, List<Slot> slots, List<SlotTransition> moves,
            IdSource ids, long nowMillis) {
        this.state = state;
        this.service = service;
        this.moves = moves;
        this.slots = slots;
        this.policy = UpdatePolicy.of(service, config, slots.size());
        this.order = new SlotOrder(state, service, config.getOrder());
        this.fence = new RemovalFence(state);
        this.ids = ids;
        this.nowMillis = nowMillis;
    }

    /** Returns the rollout after this step, and adds the task mutations to the plan. */
    Rollout next(Rollout known, Plan.Draft plan) {
        if (!RolloutStates.underWay(known) && !RolloutStates.paused(known)) {
            return known;
        }
        RolloutDraft progress = new RolloutDraft(known);
        progress.retain(slots.stream().map(Slot::number).collect(Collectors.toSet()), nowMillis);
        progress.suspend(
                moves.stream().filter(move -> !move.waitsForRegistry() && waitsForData(move).isEmpty())
                        .map(SlotTransition::number)
                        .collect(Collectors.toSet()),
                nowMillis + policy.startDeadlineMillis() + policy.minHealthyMillis());
        takeOver(progress);
        Optional<Task> blamed = new SlotOutcomes(state, service, policy, nowMillis).note(moves, progress, plan);
        if (blamed.isPresent() && failuresMatter(progress)
                && policy.tooMany(progress.failures(), progress.rollout().getSlotsTotal())) {
            String why = RolloutTransitions.dueToFailureOf(blamed.get().getId());
            Optional<Rollout> rollback = giveUp(PauseCause.PAUSE_CAUSE_FAILURE, why, progress);
            if (rollback.isPresent()) {
                return rollback.get();
            }
        }
        if (underWay(progress) && outOfTime(progress, plan)) {
            String why = RolloutTransitions.withoutProgress(policy.progressDeadlineMillis(), whatIsMissing(progress));
            Optional<Rollout> rollback = giveUp(PauseCause.PAUSE_CAUSE_NO_PROGRESS, why, progress);
            if (rollback.isPresent()) {
                return rollback.get();
            }
        }
        moveOn(progress, plan);
        SlotTransition.waitingOf(state, service, slots).forEach(move -> takeBackUnbegun(move, progress, plan));
        if (underWay(progress)) {
            new Stages(policy, nowMillis).pauseOrPass(state, moves, progress).ifPresent(at -> wake(at, plan));
        }
        if (underWay(progress)) {
            handOut(progress, plan);
            moves.stream()
                    .filter(move -> move.serving().isEmpty())
                    .forEach(move -> takeBackUnbegun(move, progress, plan));
            prepareAhead(progress, plan);
            completeIfDone(progress, plan);
        } else {
            takeBack(progress, plan);
        }
        return progress.build();
    }

    /**
     * Adopts slots whose new task already runs alongside the old one, because of an earlier rollout or from before a
     * node was lost. Such a slot counts as in progress even out of order, and is finished first, even while this
     * rollout is paused.
     */
    private void takeOver(RolloutDraft progress) {
        moves.stream()
                .filter(move -> move.runsBeside() && !progress.begun(move.number()))
                .forEach(move -> progress.begin(move.number(), nowMillis, deadline(move))
                        .setOrder(UpdateConfig.Order.START_FIRST));
    }

    private static boolean underWay(RolloutDraft progress) {
        return RolloutStates.underWay(progress.rollout().buildPartial());
    }

    // ---- failure handling

    /**
     * True if failures trigger the failure action. They do not while the rollout is paused by a user or already paused
     * by a failure, but they do during a canary or stage pause, when the rollout is still monitored.
     */
    private boolean failuresMatter(RolloutDraft progress) {
        return policy.failureAction() != FailureAction.CONTINUE && (underWay(progress)
                || switch (progress.rollout().getPauseCause()) {
                    case PAUSE_CAUSE_CANARY, PAUSE_CAUSE_STAGE -> true;
                    default -> false;
                });
    }

    /**
     * Returns the rollback if the policy requires one and a target revision exists. Otherwise pauses the rollout and
     * returns empty.
     */
    private Optional<Rollout> giveUp(PauseCause cause, String why, RolloutDraft progress) {
        Rollout.Builder rollout = progress.rollout();
        boolean back = policy.failureAction() == FailureAction.ROLLBACK
                && !RolloutStates.rollback(rollout.buildPartial());
        Optional<Revision> target = back ? Rollback.target(state, service) : Optional.empty();
        if (target.isEmpty()) {
            RolloutTransitions.pause(rollout, cause, back ? why + "; there is no stable revision to go back to" : why,
                    StateTime.wallTime(state, nowMillis));
            return Optional.empty();
        }
        Service then = service.toBuilder().setRevision(target.get().getNumber()).build();
        return Optional.of(RolloutStart.backTo(state, service, then, Optional.of(progress.build()),
                "update rolled back " + why, nowMillis)
                .toBuilder()
                .setStartedAt(rollout.getStartedAt())
                .setFailure(rollout.getFailure())
                .build());
    }

    private boolean outOfTime(RolloutDraft progress, Plan.Draft plan) {
        long deadline = progress.rollout().getProgressDeadlineClockMillis();
        if (moved(progress) || deadline == 0 || progress.rollout().getCanaryUntilClockMillis() > 0) {
            return false;
        }
        wake(deadline, plan);
        return nowMillis >= deadline;
    }

    /** Describes what the first in-progress or failed slot is waiting for, using its task's status message. */
    private String whatIsMissing(RolloutDraft progress) {
        return moves.stream()
                .filter(move -> move.dirty() || progress.inWork(move.number()))
                .filter(move -> progress.of(move.number()).isPresent())
                .findFirst()
                .flatMap(move -> waitsForData(move)
                        .or(() -> move.successor()
                                .map(task -> task.getStatus().getError().isEmpty()
                                        ? task.getStatus().getMessage()
                                        : task.getStatus().getError()))
                        .or(() -> Optional.of(progress.rollout().getFailure().getError()))
                        .filter(text -> !text.isEmpty())
                        .map(text -> "slot " + move.number() + ": " + text))
                .orElse("");
    }

    /**
     * Returns the reason why the new task cannot start, if a task of a removed service still uses its data. The old
     * task keeps serving meanwhile.
     */
    private Optional<String> waitsForData(SlotTransition move) {
        return move.successor().flatMap(fence::blockerOf).map(fence::describe);
    }

    // ---- slots in progress

    /**
     * Advances the started slots. While the rollout is paused, no further serving task is stopped to make way for a new
     * one.
     */
    private void moveOn(RolloutDraft progress, Plan.Draft plan) {
        boolean goesOn = underWay(progress);
        DisruptionBudget budget =
                new DisruptionBudget(state, service, moves.stream().map(SlotTransition::slot).toList(), nowMillis);
        int mayStop = budget.left();
        long mayDouble = policy.lanes() - moves.stream().filter(SlotTransition::runsBeside).count();
        for (SlotTransition move : moves) {
            Optional<SlotProgress.Builder> slot =
                    progress.of(move.number()).filter(known -> progress.begun(move.number()));
            if (slot.isEmpty()) {
                continue;
            }
            if (move.successor().isEmpty()) {
                beginAgainIfDue(move, slot.get(), progress, plan);
            } else if (startsBeside(move, slot.get())) {
                mayDouble -= startBeside(move, slot.get(), goesOn && mayDouble > 0, progress, plan) ? 1 : 0;
            } else if (move.dirty()) {
                if (mayStop <= 0 && move.running() && move.readyToSwap()) {
                    budget.growsAtMillis().ifPresent(at -> wake(at, plan));
                }
                mayStop -= swap(move, goesOn, mayStop > 0, slot.get(), plan) ? 1 : 0;
            }
        }
    }

    /**
     * True if the slot is updated start-first. An old task that is not running does not justify an extra task, and is
     * stopped as soon as the new one is prepared.
     */
    private static boolean startsBeside(SlotTransition move, SlotProgress.Builder slot) {
        return move.dirty() && slot.getOrder() == UpdateConfig.Order.START_FIRST
                && (move.running() || move.runsBeside());
    }

    /**
     * Restarts a slot that has a lane but no new task. That happens if the new task was lost with its node before the
     * swap, failed and must be retried before the slot serves, or was removed by a resume.
     */
    private void beginAgainIfDue(SlotTransition move, SlotProgress.Builder slot, RolloutDraft progress, Plan.Draft plan) {
        boolean missing = move.dirty() || (slot.getRetryClockMillis() > 0 && move.endedForGood());
        if (!missing || slot.getSettledClockMillis() > 0 || !underWay(progress)) {
            return;
        }
        if (slot.getRetryClockMillis() > nowMillis) {
            wake(slot.getRetryClockMillis(), plan);
        } else {
            begin(move, progress, plan);
        }
    }

    /** Performs a stop-first swap if possible. Returns true if a running task is asked to stop. */
    private boolean swap(SlotTransition move, boolean goesOn, boolean mayStop, SlotProgress.Builder slot,
            Plan.Draft plan) {
        // An old task whose node was lost may reappear alongside a new task that has taken over meanwhile.
        boolean swap = slot.getGood() || (goesOn && move.readyToSwap() && waitsForData(move).isEmpty()
                && (mayStop || !move.running()));
        boolean stops = false;
        if (swap && !move.serving().isEmpty()) {
            slot.setDeadlineClockMillis(deadline(move));
        }
        for (Task old : move.old()) {
            if (!TaskStates.ended(old) && (swap || !EffectiveTaskState.serves(state, old))) {
                plan.desire(old, TaskState.TASK_STATE_SHUTDOWN);
                stops |= TaskStates.running(old);
            }
        }
        return stops;
    }

    /**
     * Advances a start-first slot: the new task runs alongside the old one and takes over once it is healthy. Returns
     * true if this call starts the new task.
     */
    private boolean startBeside(SlotTransition move, SlotProgress.Builder slot, boolean mayDouble, RolloutDraft progress,
            Plan.Draft plan) {
        Task successor = move.successor().orElseThrow();
        if (slot.getGood()) {
            move.old().forEach(old -> plan.desire(old, TaskState.TASK_STATE_SHUTDOWN));
        } else if (order.mustStopFirst(successor)) {
            slot.setOrder(UpdateConfig.Order.STOP_FIRST).setOrderReason(successor.getStatus().getError());
            plan.desire(successor, TaskState.TASK_STATE_REMOVE);
            if (underWay(progress)) {
                create(move, plan);
            }
        } else if (successor.getDesired().getState() == TaskState.TASK_STATE_READY && mayDouble
                && move.readyToRunBeside() && !fence.holdsBack(successor)) {
            if (ClusterCapacity.hasRoomBeside(state, successor)) {
                plan.desire(successor, TaskState.TASK_STATE_RUNNING);
                return true;
            }
            // An earlier rollout placed the successor to take over the old task's resources, so both cannot run
            // together.
            plan.takeBack(successor);
            create(move, plan);
        }
        return false;
    }

    /**
     * Cancels tasks that were only prepared, because the rollout is paused. Slots in the middle of a swap are left
     * alone.
     */
    private void takeBack(RolloutDraft progress, Plan.Draft plan) {
        for (SlotTransition move : moves) {
            if (move.dirty() && move.preparedAhead().isPresent()) {
                plan.desire(move.preparedAhead().get(), TaskState.TASK_STATE_REMOVE);
            } else {
                takeBackUnbegun(move, progress, plan);
            }
            boolean untouched = move.dirty() && !move.serving().isEmpty()
                    && (move.successor().isEmpty() || move.preparedAhead().isPresent());
            if (untouched && progress.inWork(move.number())) {
                progress.giveBack(move.number());
            }
        }
    }

    /**
     * Removes a task that was prepared ahead for a slot that has not started. Otherwise the task would start when its
     * predecessor terminates on its own, bypassing lanes, stages and monitoring. The restart policy handles the old
     * task instead. A task that the restart policy created to replace a lost task stays, even if it happens to match
     * the current revision.
     */
    private static void takeBackUnbegun(SlotTransition move, RolloutDraft progress, Plan.Draft plan) {
        if (move.dirty() && !progress.begun(move.number()) && !move.lost()) {
            move.successor()
                    .filter(task -> task.getDesired().getState() == TaskState.TASK_STATE_READY)
                    .ifPresent(task -> plan.desire(task, TaskState.TASK_STATE_REMOVE));
        }
    }

    // ---- lanes

    /** Assigns free lanes to the next slots. A stage that has not been passed limits how many slots start. */
    private void handOut(RolloutDraft progress, Plan.Draft plan) {
        long occupied = moves.stream().filter(move -> occupiesLane(move, progress)).count();
        long free = Math.min(policy.lanes() - occupied, new Stages(policy, nowMillis).left(progress));
        List<SlotTransition> due = due(progress, plan);
        if (free > 0) {
            inOrder(due, progress).limit(free).forEach(move -> begin(move, progress, plan));
        }
        if (due.size() > free) {
            moves.stream()
                    .filter(move -> occupiesLane(move, progress))
                    .mapToLong(move -> progress.of(move.number())
                            .map(slot -> RolloutDraft.laneFreeAt(slot, policy))
                            .orElse(0L))
                    .min()
                    .ifPresent(at -> wake(at, plan));
        }
    }

    private List<SlotTransition> due(RolloutDraft progress, Plan.Draft plan) {
        return moves.stream().filter(move -> move.dirty() && isDue(move, progress, plan)).toList();
    }

    private Stream<SlotTransition> inOrder(List<SlotTransition> due, RolloutDraft progress) {
        return due.stream().sorted(SlotPriority.of(state, progress));
    }

    private boolean occupiesLane(SlotTransition move, RolloutDraft progress) {
        return progress.of(move.number()).filter(slot -> nowMillis < RolloutDraft.laneFreeAt(slot, policy)).isPresent();
    }

    private boolean isDue(SlotTransition move, RolloutDraft progress, Plan.Draft plan) {
        Optional<SlotProgress.Builder> slot = progress.of(move.number());
        if (slot.isEmpty()) {
            return true;
        }
        if (slot.get().getRetryClockMillis() > nowMillis) {
            wake(slot.get().getRetryClockMillis(), plan);
            return false;
        }
        return !progress.begun(move.number())
                || (slot.get().getSettledClockMillis() > 0 && move.successor().isEmpty());
    }

    /**
     * Starts the slot and creates its new task, unless one exists. Old tasks that are not serving are shut down
     * immediately.
     */
    private void begin(SlotTransition move, RolloutDraft progress, Plan.Draft plan) {
        SlotProgress.Builder slot = progress.begin(move.number(), nowMillis, deadline(move));
        order.decide(move, slot);
        if (move.successor().isEmpty()) {
            create(move, plan);
        }
        for (Task old : move.old()) {
            if (!EffectiveTaskState.serves(state, old)) {
                plan.desire(old, TaskState.TASK_STATE_SHUTDOWN);
            }
        }
    }

    /** Prepares the tasks of the slots that are updated next, so that each update can begin with the swap. */
    private void prepareAhead(RolloutDraft progress, Plan.Draft plan) {
        if (!policy.preparesAhead()) {
            return;
        }
        long begun = progress.begun();
        long most = Math.min(policy.lanes(), new Stages(policy, nowMillis).left(progress));
        long prepared = moves.stream()
                .filter(move -> !progress.begun(move.number()) && move.preparedAhead().isPresent())
                .count();
        if (begun == 0 || prepared >= most) {
            return;
        }
        inOrder(due(progress, plan), progress)
                .filter(move -> !progress.begun(move.number()) && move.running() && move.successor().isEmpty())
                .limit(most - prepared)
                .forEach(move -> create(move, plan));
    }

    private void create(SlotTransition move, Plan.Draft plan) {
        Slot slot = move.slot();
        Task predecessor = move.serving().stream().findFirst().orElseGet(() -> slot.tasks().getLast());
        plan.create(NewTask.heldBack(ids, slot.id(), service.getRevision(), Optional.of(predecessor)).build());
    }

    private long deadline(SlotTransition move) {
        return nowMillis + move.graceMillis() + policy.startDeadlineMillis() + policy.minHealthyMillis();
    }

    // ---- completion

    /** True if every slot is on the new revision and none is in progress. */
    private boolean moved(RolloutDraft progress) {
        return moves.stream().noneMatch(move -> move.dirty() || progress.inWork(move.number()));
    }

    private void completeIfDone(RolloutDraft progress, Plan.Draft plan) {
        if (!moved(progress)) {
            return;
        }
        Rollout.Builder rollout = progress.rollout();
        if (nowMillis < rollout.getWatchUntilClockMillis()) {
            wake(rollout.getWatchUntilClockMillis(), plan);
        } else {
            RolloutTransitions.complete(rollout, state, nowMillis);
        }
    }

    private void wake(long atMillis, Plan.Draft plan) {
        if (atMillis != Long.MAX_VALUE) {
            plan.wake(TimerKey.service(service.getId()), atMillis);
        }
    }
}
