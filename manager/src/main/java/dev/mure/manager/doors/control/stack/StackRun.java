package dev.mure.manager.doors.control.stack;

import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.StateTime;
import dev.mure.manager.planning.stack.StackStates;
import dev.mure.manager.planning.stack.StepJudge;
import dev.mure.manager.planning.stack.StepStatus;
import dev.mure.manager.planning.stack.Turns;
import dev.mure.manager.planning.stack.WayBack;
import dev.mure.manager.replication.leader.Refusal;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RolloutState;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import java.util.List;
import java.util.Map;

/**
 * Takes the rollout of a stack as far as it can go now: notes who has got good, gives those their turn who waited for that, turns back at a
 * failure. What was good once stays so, as with an update that is completed.
 */
record StackRun(Series series, IdSource ids, StackRollout.Builder rollout) {

    /** Further turns are left for the next look, so that an entry of the log has room for the stack itself. */
    private static final int BYTES_AT_ONCE = 128 << 10;

    void advance() {
        judge();
        takeTurns();
        if (rollout.getStepsList().stream().noneMatch(Turns::isOpen)) {
            end();
        }
    }

    /** @param why for the user */
    void turnBack(String why) {
        for (String id : rollout.getReplacedFileIdsList().reversed()) {
            series.state().object(id).filter(NamedObject::getSuperseded)
                    .ifPresent(file -> series.put(file.toBuilder().setSuperseded(false).build()));
        }
        List<StackStep> steps = WayBack.of(series.state(), rollout.getStepsList());
        rollout.clearSteps().addAllSteps(steps)
                .setState(RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED)
                .setMessage(why)
                .clearEndedAt()
                .clearEndedClockMillis();
    }

    private void judge() {
        Map<String, StepStatus> statuses = StepJudge.judge(series.state(), rollout.build(), series.nowMillis());
        for (StackStep.Builder step : rollout.getStepsBuilderList()) {
            StepStatus status = statuses.get(step.getServiceName());
            if (status != null && status.kind() == StepStatus.Kind.GOOD) {
                step.setProgress(Progress.DONE).setClockMillis(series.nowMillis());
            } else if (status != null && status.kind() == StepStatus.Kind.FAILED) {
                fail(step, status);
                return;
            }
        }
    }

    private void takeTurns() {
        boolean back = StackStates.rollback(rollout);
        List<StackStep> steps = List.copyOf(rollout.getStepsList());
        Turns turns = new Turns(steps, back);
        for (int i = 0; i < steps.size() && series.bytes() < BYTES_AT_ONCE; i++) {
            StackStep step = steps.get(i);
            if (step.getProgress() == Progress.WAITING
                    && (turns.awaited(step).isEmpty() || (back && WayBack.isUnfinishedJob(series.state(), step)))) {
                try {
                    new ServiceTurn(series, ids).take(rollout.getStepsBuilder(i), back);
                } catch (Refusal refusal) {
                    fail(rollout.getStepsBuilder(i),
                            new StepStatus(StepStatus.Kind.FAILED,
                                    step.getServiceName() + ": " + refusal.getMessage()));
                    return;
                }
            }
        }
    }

    /** On the way back the others go on. */
    private void fail(StackStep.Builder step, StepStatus status) {
        if (!StackStates.rollback(rollout)) {
            rollout.setFailedService(step.getServiceName());
            status.failure().ifPresent(rollout::setFailure);
            turnBack(status.words());
            return;
        }
        if (!isAnyStuck()) {
            rollout.setMessage(rollout.getMessage() + "; on the way back: " + status.words());
        }
        step.setProgress(Progress.FAILED);
    }

    private boolean isAnyStuck() {
        return rollout.getStepsList().stream().anyMatch(step -> step.getProgress() == Progress.FAILED);
    }

    private void end() {
        rollout.setEndedClockMillis(series.nowMillis())
                .setEndedAt(StateTime.wallTime(series.state(), series.nowMillis()));
        if (!StackStates.rollback(rollout)) {
            rollout.setState(RolloutState.ROLLOUT_STATE_COMPLETED);
        } else if (isAnyStuck()) {
            rollout.setState(RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED);
        } else {
            for (String id : rollout.getNewObjectIdsList()) {
                series.state().object(id).ifPresent(object -> StackObjects.removeIfUnused(series, object));
            }
            rollout.setState(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        }
    }
}
