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
 * One step of a rollout: notes what became of the slots, pauses or turns back if too much failed, moves on the
 * slots in work, hands out free lanes, prepares what comes next, completes.
 *
 * <p>A slot is moved by preparing its new task while the old one serves; only when the new one is ready is the old one told to stop
 * (or, start-first, when the new one is good). So a new task that can't be prepared costs no service.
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

    /** The rollout after this step; what it does to tasks goes into the plan. */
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
     * A slot in which the new task runs beside the old one already, by another rollout or before its node was lost, is in work, be it
     * out of turn: it is finished first, also while this rollout is paused.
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

    // ---- when it goes wrong

    /** Not while somebody has it paused, or while it is paused for this reason already; where it pauses by plan it is watched. */
    private boolean failuresMatter(RolloutDraft progress) {
        return policy.failureAction() != FailureAction.CONTINUE && (underWay(progress)
                || switch (progress.rollout().getPauseCause()) {
                    case PAUSE_CAUSE_CANARY, PAUSE_CAUSE_STAGE -> true;
                    default -> false;
                });
    }

    /** Turns back if the policy says so and there is something to go back to, and that is the answer; else it is paused. */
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

    /** Of the first slot that is in work or has failed what it waits for, in the words that its task has for it. */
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

    /** Why the new task can't start, if a task of a removed service still uses its data. The old task serves meanwhile. */
    private Optional<String> waitsForData(SlotTransition move) {
        return move.successor().flatMap(fence::blockerOf).map(fence::describe);
    }

    // ---- slots in work

    /** Moves on the slots that were begun. While it is paused nothing that serves is stopped any more. */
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

    /** An old task that does not run is not worth an extra one beside it: it goes when the new one is prepared. */
    private static boolean startsBeside(SlotTransition move, SlotProgress.Builder slot) {
        return move.dirty() && slot.getOrder() == UpdateConfig.Order.START_FIRST
                && (move.running() || move.runsBeside());
    }

    /**
     * The slot has its lane but no new task on its way: that one was lost with its node before the swap, or failed and a try is due
     * before the slot serves, or a resume took it away.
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

    /** Returns whether a task that runs is told to stop to make way. */
    private boolean swap(SlotTransition move, boolean goesOn, boolean mayStop, SlotProgress.Builder slot,
            Plan.Draft plan) {
        // An old task whose node was lost may be back beside a new one that has taken over meanwhile.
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

    /** The new task runs beside the old one, and takes over when it is good. Returns whether it is told to. */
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
            // An earlier rollout placed it to take over from the old one.
            plan.takeBack(successor);
            create(move, plan);
        }
        return false;
    }

    /** A pause leaves alone what is between two tasks, and takes back what only was prepared. */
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
     * A task that was prepared ahead of the slot's turn must not start when its predecessor ends by itself, past lanes and stages and
     * with nobody who watches it: it goes, and the restart policy deals with the old one. What that made in place of a lost task stays, also where it
     * happens to be what the current revision wants.
     */
    private static void takeBackUnbegun(SlotTransition move, RolloutDraft progress, Plan.Draft plan) {
        if (move.dirty() && !progress.begun(move.number()) && !move.lost()) {
            move.successor()
                    .filter(task -> task.getDesired().getState() == TaskState.TASK_STATE_READY)
                    .ifPresent(task -> plan.desire(task, TaskState.TASK_STATE_REMOVE));
        }
    }

    // ---- lanes

    /** Gives free lanes to the slots whose turn it is. A stage that is not passed limits how many are begun. */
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

    /** Makes the new task, unless there is one already. An old task that does not serve is not waited for. */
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

    /** Prepares the tasks of the slots whose turn comes next, so that each turn begins with the swap. */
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

    // ---- the end

    /** Every slot is on the new revision and done. */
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
