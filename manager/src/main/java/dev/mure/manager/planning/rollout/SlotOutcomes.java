package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.stop.Members;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.traffic.TaskStop;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.Optional;

/**
 * Records the outcomes of a rollout's slots: whether each new task is healthy, has failed, is overdue or must be
 * retried.
 */
final class SlotOutcomes {

    /** A stop that takes less is not worth writing the rollout again. */
    private static final long QUICK_STOP_MILLIS = 1_000;
    private static final long EXTENSION_MILLIS = 30_000;

    private final RoundContext round;
    private final FailureRule failureRule;
    private final Plan.Builder plan;

    SlotOutcomes(RoundContext round, Plan.Builder plan) {
        this.round = round;
        this.failureRule = new FailureRule(round.state());
        this.plan = plan;
    }

    /** Records the outcomes of all slots. Returns the first task whose failure is newly counted. */
    Optional<Task> record() {
        Optional<Task> firstFailed = Optional.empty();
        for (SlotTransition transition : round.transitions()) {
            Optional<Task> counted = record(transition);
            firstFailed = firstFailed.or(() -> counted);
        }
        round.givenUp().stream().filter(slot -> round.progress().isInProgress(slot.getSlot()))
                .forEach(this::settleOnceStopped);
        return firstFailed;
    }

    /** A slot that was given up keeps its lane until its task has exited. */
    private void settleOnceStopped(SlotProgress.Builder slot) {
        List<Task> stopping = round.state().tasksOfSlot(round.service().getId(), slot.getSlot()).stream()
                .filter(task -> !EffectiveTaskState.isReleased(round.state(), task)).toList();
        if (stopping.isEmpty()) {
            round.progress().settle(slot.setGood(true), round.nowMillis(), round.policy());
            round.progress().recordProgress(round.nowMillis(), round.policy());
        }
        stopping.stream().flatMap(task -> TaskStop.of(round.state(), task).stream())
                .filter(stop -> round.nowMillis() < stop.killAtMillis())
                .forEach(stop -> extendDeadlines(stop, slot.getSlot()));
    }

    private Optional<Task> record(SlotTransition transition) {
        Optional<Task> firstFailed = Optional.empty();
        for (Task terminated : transition.terminatedSuccessors()) {
            if (!isRelevant(transition, terminated)) {
                continue;
            }
            SlotProgress.Builder slot = round.progress().getOrCreate(transition.number());
            boolean tolerated = false;
            if (failureRule.isFailure(terminated) && !failureRule.excuse(terminated, round.service(), slot)) {
                tolerated = FailureRule.tolerate(terminated, slot, !transition.serving().isEmpty());
                if (!tolerated) {
                    Optional<Task> counted =
                            countFailure(terminated, terminated.getStatus().getError(), slot);
                    firstFailed = firstFailed.or(() -> counted);
                }
            }
            if (!transition.serving().isEmpty()) {
                slot.setRetryClockMillis(
                        tolerated ? FailureRule.retryElsewhereAt(terminated, slot) : failureRule.retryAt(terminated));
            }
        }
        Optional<Task> unhealthy = failIfKeptUnhealthy(transition);
        firstFailed = firstFailed.or(() -> unhealthy);
        Optional<SlotProgress.Builder> slot = round.progress().find(transition.number());
        round.timelineOf(transition).awaitedStop().or(() -> leavingMember(transition))
                .ifPresent(stop -> extendDeadlines(stop, transition.number()));
        if (slot.isPresent() && round.progress().isInProgress(transition.number())) {
            settleIfDone(transition, slot.get());
            if (isDeadlineRunning(transition, slot.get())) {
                long deadline = slot.get().getDeadlineClockMillis();
                wakeAt(deadline);
                if (round.nowMillis() >= deadline && firstFailed.isEmpty()) {
                    firstFailed = failOverdue(transition, slot.get());
                }
            }
        } else if (firstFailed.isEmpty()) {
            firstFailed = failIfCheckKeepsFailing(transition);
        }
        if (slot.isPresent() && slot.get().getOnProbation()) {
            endProbationIfDue(transition, slot.get());
        }
        slot.ifPresent(entry -> cancelIfGivenUp(transition, entry));
        return firstFailed;
    }

    /** Returns the stop of a member that uses the budget for which the slot may be waiting, unless it is overdue. */
    private Optional<TaskStop> leavingMember(SlotTransition transition) {
        return transition.isDirty() && transition.isReadyToSwap() && round.progress().isInProgress(transition.number())
                ? new Members(round.state(), round.service()).lastStop()
                        .filter(stop -> round.nowMillis() < stop.killAtMillis())
                : Optional.empty();
    }

    /**
     * Counts the wait for an old task as progress. The deadlines move in short steps rather than to the time of the
     * kill, so they run again soon after the wait, however it ends. All slots step at the same times, in one write.
     */
    private void extendDeadlines(TaskStop stop, int number) {
        long quickUntil = Math.min(stop.sinceMillis() + QUICK_STOP_MILLIS,
                round.progress().rollout().getProgressDeadlineClockMillis());
        if (round.nowMillis() < quickUntil) {
            wakeAt(quickUntil);
            return;
        }
        long until = Math.min(stop.killAtMillis(), (round.nowMillis() / EXTENSION_MILLIS + 1) * EXTENSION_MILLIS);
        wakeAt(until);
        round.progress().recordWaitUntil(until, round.policy());
        round.progress().extendDeadline(number, round.policy().startDeadline(until));
    }

    /** A new task that is kept fails its slot just as if it had been stopped for its health check. */
    private Optional<Task> failIfKeptUnhealthy(SlotTransition transition) {
        return transition.successor().filter(task -> TaskStates.isKeptUnhealthy(task) && isRelevant(transition, task))
                .flatMap(task -> giveUp(transition, task, "task: unhealthy container, and is kept",
                        round.progress().getOrCreate(transition.number())));
    }

    /** Applies the start deadline to a slot that is not in progress, and whose task's early pass has not lasted. */
    private Optional<Task> failIfCheckKeepsFailing(SlotTransition transition) {
        SlotTimeline timeline = round.timelineOf(transition);
        if (!timeline.failsCheck()) {
            return Optional.empty();
        }
        long deadline = timeline.checkDeadline(round.policy());
        if (round.nowMillis() < deadline) {
            wakeAt(deadline);
            return Optional.empty();
        }
        return failOverdue(transition, round.progress().getOrCreate(transition.number()));
    }

    private void endProbationIfDue(SlotTransition transition, SlotProgress.Builder slot) {
        long endsAt = round.timing().timelineOf(slot, transition.successor()).probationEndsAt();
        if (transition.hasSucceeded() || endsAt <= round.nowMillis()) {
            slot.clearOnProbation();
        } else if (endsAt != SlotTimeline.UNKNOWN) {
            wakeAt(endsAt);
            round.progress().recordWaitUntil(endsAt, round.policy());
        }
    }

    /**
     * Cancels the new task of a slot that was given up on while its old task still serves. The retry creates another
     * task.
     */
    private void cancelIfGivenUp(SlotTransition transition, SlotProgress.Builder slot) {
        boolean givenUp = slot.getSettledClockMillis() > 0 && !slot.getGood();
        if (givenUp && transition.isDirty() && !transition.serving().isEmpty()) {
            transition.successor().ifPresent(task -> StopGate.cancelRedundant(round.state(), task, plan));
        }
    }

    /**
     * True if the failed task is relevant to the rollout. That covers every slot being updated, and every task of
     * the target revision that was due to start since the rollout began, for example in a slot added meanwhile. Tasks
     * that ran earlier and were never touched are ignored.
     */
    private boolean isRelevant(SlotTransition transition, Task failed) {
        long runningSince = failed.getStatus().getRunningClockMillis();
        return transition.isDirty() || round.progress().find(transition.number()).isPresent() || runningSince == 0
                || runningSince >= round.progress().rollout().getStartedClockMillis();
    }

    /** Counts a failure, at most once per slot. Returns the task if this call counted it. */
    private Optional<Task> countFailure(Task failed, String error, SlotProgress.Builder slot) {
        slot.setGood(false).clearOnProbation();
        if (!slot.getFailedTaskId().isEmpty()) {
            return Optional.empty();
        }
        slot.setFailedTaskId(failed.getId());
        round.progress().rollout().setFailure(failureRule.report(failed, error));
        return Optional.of(failed);
    }

    /**
     * Settles a slot whose new task is healthy or has failed. If the new task failed while the old one was supposed to
     * serve, the slot settles only once a task is actually running, because an earlier swap may have left it without
     * one. Neither a tolerated failure nor the removal of the new task's node settles the slot.
     */
    private void settleIfDone(SlotTransition transition, SlotProgress.Builder slot) {
        boolean retrying = slot.getRetryClockMillis() > 0 && transition.isDirty();
        boolean tolerated = slot.getFailedTaskId().isEmpty() && slot.getInfrastructureFailures() > 0;
        if (retrying) {
            if (transition.isRunning() && !tolerated) {
                round.progress().settle(slot, round.nowMillis(), round.policy());
            }
        } else if (!transition.terminatedSuccessors().isEmpty()) {
            Task terminated = transition.terminatedSuccessors().getFirst();
            if (!terminated.getId().equals(slot.getLastInfrastructureTaskId())
                    && terminated.getStatus().getState() != TaskState.TASK_STATE_ORPHANED) {
                long runningSince = terminated.getStatus().getRunningClockMillis();
                round.progress().settle(slot, runningSince > 0 ? runningSince : terminated.getStatus().getClockMillis(),
                        round.policy());
            }
        } else if (!transition.isDirty() && transition.isPermanentlyTerminated() && slot.getRetryClockMillis() == 0) {
            round.progress().settle(slot, round.nowMillis(), round.policy());
            slot.setGood(transition.slot().lastDesired().filter(SlotOutcomes::isComplete).isPresent());
            round.progress().recordProgress(round.nowMillis(), round.policy());
        } else {
            transition.successor().filter(TaskStates::isRunning)
                    .ifPresent(task -> settleWhenHealthy(task, slot));
        }
    }

    private static boolean isComplete(Task task) {
        return task.getStatus().getState() == TaskState.TASK_STATE_COMPLETE;
    }

    private void settleWhenHealthy(Task task, SlotProgress.Builder slot) {
        SlotTimeline timeline = round.timing().timelineOf(slot, Optional.of(task));
        if (timeline.phaseEndsAt() == SlotTimeline.UNKNOWN) {
            return;
        }
        if (timeline.phase() != SlotPhase.HEALTHY) {
            slot.setDeadlineClockMillis(timeline.startDeadline());
            wakeAt(timeline.phaseEndsAt());
            return;
        }
        round.progress().monitorUntil(timeline.takesOverAt() + round.policy().monitorMillis());
        round.progress().settle(slot, timeline.healthyAt(), round.policy());
        slot.setGood(true);
        round.progress().recordWaitUntil(round.timing().timelineOf(slot, Optional.of(task)).laneFreeAt(),
                round.policy());
        if (round.service().hasGlobal() && round.transitions().stream().anyMatch(SlotTransition::isExcluded)) {
            round.progress().recordWaitUntil(round.progress().rollout().getWatchUntilClockMillis(), round.policy());
        }
    }

    /**
     * A stop-first slot cannot become overdue while it only waits for the disruption budget to stop its old task, or for
     * the min-healthy time of a new task that passes its check.
     */
    private boolean isDeadlineRunning(SlotTransition transition, SlotProgress.Builder slot) {
        boolean onlyWaits = slot.getOrder() != UpdateConfig.Order.START_FIRST && transition.isReadyToSwap()
                && transition.isRunning() && !round.timing().timelineOf(slot, transition.successor()).failsCheck();
        return slot.getSettledClockMillis() == 0 && slot.getDeadlineClockMillis() != 0 && !onlyWaits;
    }

    private Optional<Task> failOverdue(SlotTransition transition, SlotProgress.Builder slot) {
        Task overdue = transition.successor().orElseGet(() -> transition.slot().tasks().getLast());
        return giveUp(transition, overdue, describeOverdue(overdue), slot);
    }

    /**
     * Counts a slot as failed although its new task has not terminated. If the old task still serves, the slot is
     * retried later with a new task.
     */
    private Optional<Task> giveUp(SlotTransition transition, Task failed, String error, SlotProgress.Builder slot) {
        Optional<Task> counted = countFailure(failed, error, slot);
        if (!transition.serving().isEmpty()) {
            slot.setRetryClockMillis(Math.max(round.nowMillis() + 1, failureRule.retryAt(failed)));
        }
        if (round.progress().isInProgress(transition.number())) {
            round.progress().settle(slot, round.nowMillis(), round.policy());
        }
        return counted;
    }

    private String describeOverdue(Task overdue) {
        String deadline = GoDuration.formatMillis(round.policy().startDeadlineMillis());
        if (TaskStates.failsAfterEarlyPass(overdue)) {
            return "not healthy within " + deadline + ": its health check passed at first, and then failed";
        }
        String error = overdue.getStatus().getError().isEmpty()
                ? overdue.getStatus().getMessage()
                : overdue.getStatus().getError();
        return "not running within " + deadline + (error.isEmpty() ? "" : ": " + error);
    }

    private void wakeAt(long atMillis) {
        plan.wakeAt(TimerKey.service(round.service().getId()), atMillis);
    }
}
