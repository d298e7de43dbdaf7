package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.MinHealthy;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Service;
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

    private final ClusterState state;
    private final Service service;
    private final UpdatePolicy policy;
    private final FailureRule failures;
    private final long nowMillis;

    SlotOutcomes(ClusterState state, Service service, UpdatePolicy policy, long nowMillis) {
        this.state = state;
        this.service = service;
        this.policy = policy;
        this.failures = new FailureRule(state);
        this.nowMillis = nowMillis;
    }

    /** Records the outcomes of all slots. Returns the first task whose failure is newly counted. */
    Optional<Task> note(List<SlotTransition> moves, RolloutDraft progress, Plan.Draft plan) {
        Optional<Task> blamed = Optional.empty();
        for (SlotTransition move : moves) {
            Optional<Task> counted = note(move, progress, plan);
            blamed = blamed.or(() -> counted);
        }
        return blamed;
    }

    private Optional<Task> note(SlotTransition move, RolloutDraft progress, Plan.Draft plan) {
        Optional<Task> blamed = Optional.empty();
        for (Task ended : move.endedSuccessors()) {
            if (!concerned(move, ended, progress)) {
                continue;
            }
            SlotProgress.Builder slot = progress.ahead(move.number());
            boolean excused = failures.isFailure(ended) && FailureRule.excused(ended, slot, !move.serving().isEmpty());
            if (failures.isFailure(ended) && !excused && count(ended, ended.getStatus().getError(), slot, progress)) {
                blamed = blamed.or(() -> Optional.of(ended));
            }
            if (!move.serving().isEmpty()) {
                slot.setRetryClockMillis(
                        excused ? FailureRule.retryElsewhereAt(ended, slot) : failures.retryAt(ended));
            }
        }
        Optional<SlotProgress.Builder> slot = progress.of(move.number());
        if (slot.isPresent() && progress.inWork(move.number())) {
            settleIfDone(move, slot.get(), progress, plan);
            if (slot.get().getSettledClockMillis() == 0 && late(move, slot.get(), plan)) {
                blamed = blamed.or(() -> giveUp(move, slot.get(), progress));
            }
        }
        slot.ifPresent(known -> takeBackIfGivenUp(move, known, plan));
        return blamed;
    }

    /**
     * Cancels the new task of a slot that was given up on while its old task still serves. The retry creates another
     * task.
     */
    private static void takeBackIfGivenUp(SlotTransition move, SlotProgress.Builder slot, Plan.Draft plan) {
        boolean givenUp = slot.getSettledClockMillis() > 0 && !slot.getGood();
        if (givenUp && move.dirty() && !move.serving().isEmpty()) {
            move.successor().ifPresent(plan::takeBack);
        }
    }

    /**
     * True if the terminated task is relevant to the rollout. That covers every slot being updated, and every task of
     * the target revision that was due to start since the rollout began, for example in a slot added meanwhile. Tasks
     * that ran earlier and were never touched are ignored.
     */
    private static boolean concerned(SlotTransition move, Task ended, RolloutDraft progress) {
        long ran = ended.getStatus().getRunningClockMillis();
        return move.dirty() || progress.of(move.number()).isPresent() || ran == 0
                || ran >= progress.rollout().getStartedClockMillis();
    }

    /** Counts a failure, at most once per slot. Returns true if this call counted it. */
    private boolean count(Task failed, String error, SlotProgress.Builder slot, RolloutDraft progress) {
        slot.setGood(false);
        if (!slot.getFailedTaskId().isEmpty()) {
            return false;
        }
        slot.setFailedTaskId(failed.getId());
        progress.rollout().setFailure(failures.report(failed, error));
        return true;
    }

    /**
     * Settles a slot whose new task is healthy or has failed. If the new task failed while the old one was supposed to
     * serve, the slot settles only once a task is actually running, because an earlier swap may have left it without
     * one. A tolerated failure does not settle the slot.
     */
    private void settleIfDone(SlotTransition move, SlotProgress.Builder slot, RolloutDraft progress, Plan.Draft plan) {
        boolean retries = slot.getRetryClockMillis() > 0 && move.dirty();
        boolean excused = slot.getFailedTaskId().isEmpty() && slot.getInfrastructureFailures() > 0;
        if (retries) {
            if (move.running() && !excused) {
                progress.settle(slot, nowMillis, policy);
            }
        } else if (!move.endedSuccessors().isEmpty()) {
            Task ended = move.endedSuccessors().getFirst();
            if (!ended.getId().equals(slot.getLastInfrastructureTaskId())) {
                long ran = ended.getStatus().getRunningClockMillis();
                progress.settle(slot, ran > 0 ? ran : ended.getStatus().getClockMillis(), policy);
            }
        } else if (!move.dirty() && move.endedForGood() && slot.getRetryClockMillis() == 0) {
            progress.settle(slot, nowMillis, policy);
            slot.setGood(move.slot().last().filter(SlotOutcomes::completed).isPresent());
            progress.gotOn(nowMillis, policy);
        } else {
            move.successor().filter(TaskStates::running).ifPresent(task -> settleWhenGood(task, slot, progress, plan));
        }
    }

    private static boolean completed(Task task) {
        return task.getStatus().getState() == TaskState.TASK_STATE_COMPLETE;
    }

    /** Settles the slot once its task has been running and healthy for the policy's min-healthy time. */
    private void settleWhenGood(Task task, SlotProgress.Builder slot, RolloutDraft progress, Plan.Draft plan) {
        long goodAt = Math.max(slot.getStartedClockMillis(), task.getStatus().getRunningClockMillis())
                + MinHealthy.millis(state, policy.config(), task);
        if (nowMillis < goodAt) {
            plan.wake(TimerKey.service(service.getId()), goodAt);
            return;
        }
        progress.settle(slot, goodAt, policy);
        slot.setGood(true);
        progress.gotOn(goodAt, policy);
    }

    /**
     * True if the slot's deadline has passed. A slot that only waits for the disruption budget to stop its old task is
     * not overdue.
     */
    private boolean late(SlotTransition move, SlotProgress.Builder slot, Plan.Draft plan) {
        boolean waitsForTheBudget =
                slot.getOrder() != UpdateConfig.Order.START_FIRST && move.readyToSwap() && move.running();
        if (waitsForTheBudget || slot.getDeadlineClockMillis() == 0) {
            return false;
        }
        plan.wake(TimerKey.service(service.getId()), slot.getDeadlineClockMillis());
        return nowMillis >= slot.getDeadlineClockMillis();
    }

    /** Counts an overdue slot as failed. If the old task still serves, the slot is retried later with a new task. */
    private Optional<Task> giveUp(SlotTransition move, SlotProgress.Builder slot, RolloutDraft progress) {
        Task late = move.successor().orElseGet(() -> move.slot().tasks().getLast());
        String error = late.getStatus().getError().isEmpty()
                ? late.getStatus().getMessage()
                : late.getStatus().getError();
        boolean counted = count(late, "not running within " + RolloutTransitions.duration(policy.startDeadlineMillis())
                + (error.isEmpty() ? "" : ": " + error), slot, progress);
        if (!move.serving().isEmpty()) {
            slot.setRetryClockMillis(Math.max(nowMillis + 1, failures.retryAt(late)));
        }
        progress.settle(slot, nowMillis, policy);
        return counted ? Optional.of(late) : Optional.empty();
    }
}
