package dev.mure.manager.api.control.stack;

import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.StateTime;
import dev.mure.manager.planning.stack.JobWaits;
import dev.mure.manager.planning.stack.StackStates;
import dev.mure.manager.planning.stack.StepEvaluator;
import dev.mure.manager.planning.stack.StepStatus;
import dev.mure.manager.planning.stack.ReadySteps;
import dev.mure.manager.planning.stack.StackRollbackPlan;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Advances a stack's rollout as far as currently possible: marks services that became healthy as done, starts the steps
 * that were waiting for them, and starts a rollback on failure. A step that is done stays done, like a completed
 * update.
 */
record StackRolloutRound(TransactionBuilder series, IdSource ids, StackRollout.Builder rollout) {

    private static final Logger log = LoggerFactory.getLogger(StackRolloutRound.class);

    /**
     * Steps beyond this size are left for the next round, so that the log entry has space for the stack object itself.
     */
    private static final int BYTES_AT_ONCE = 128 << 10;

    void advance() {
        judge();
        takeTurns();
        if (rollout.getStepsList().stream().noneMatch(ReadySteps::isOpen)) {
            end();
        }
    }

    /**
     * @param reason the message for the user
     */
    void turnBack(String why) {
        Set<String> withdrawn = new HashSet<>(rollout.getReplacedFileIdsList());
        withdrawn.addAll(new FileConsumers(series.state(), rollout.getReplacedFileIdsList()).currentIds());
        for (String id : rollout.getReplacedFileIdsList().reversed()) {
            series.state().object(id).filter(NamedObject::getSuperseded)
                    .ifPresent(file -> series.put(file.toBuilder().setSuperseded(false).build()));
        }
        List<StackStep> steps = withUsersOf(withdrawn, StackRollbackPlan.of(series.state(), rollout.getStepsList()));
        rollout.clearSteps().addAllSteps(steps)
                .setState(RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED)
                .setMessage(why)
                .clearEndedAt()
                .clearEndedClockMillis();
    }

    /**
     * Adds and corrects steps so that no service keeps a withdrawn version of a secret or config, including services
     * that were created since the deployment.
     */
    private List<StackStep> withUsersOf(Set<String> withdrawn, List<StackStep> steps) {
        Map<String, StackStep> byName = new LinkedHashMap<>();
        FileConsumers files = new FileConsumers(series.state(), rollout.getReplacedFileIdsList());
        for (StackStep step : steps) {
            StackStep.Builder corrected = step.toBuilder();
            ServiceSpec before = step.getBefore().getSpec();
            if (FileReference.in(before.getTask()).map(FileReference::id).anyMatch(withdrawn::contains)) {
                corrected.getBeforeBuilder().setSpec(files.updated(before));
            }
            byName.put(step.getServiceName(), corrected.build());
        }
        for (Service user : files.outdated()) {
            StackStep step = byName.getOrDefault(user.getName(),
                    StackStep.newBuilder().setServiceName(user.getName()).build());
            if (ReadySteps.isOpen(step)
                    || files.outdatedFiles(user).stream().map(FileReference::id).noneMatch(withdrawn::contains)) {
                continue;
            }
            if (!user.hasJob()) {
                byName.put(user.getName(), step.toBuilder().setFilesOnly(true).setProgress(Progress.WAITING).build());
            } else if (!step.getTouched()) {
                restoreFiles(files, user);
            }
        }
        return List.copyOf(byName.values());
    }

    private void restoreFiles(FileConsumers files, Service job) {
        try {
            boolean _ = files.updateJob(series, job);
        } catch (RejectedException refusal) {
            // Nothing runs with the withdrawn content, so this must not block the rollback.
            log.warn("Cannot restore the secrets and configs of job {}: {}", job.getName(), refusal.getMessage());
        }
    }

    private void judge() {
        Map<String, StepStatus> statuses = StepEvaluator.judge(series.state(), rollout.build(), series.nowMillis());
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
        JobWaits jobs = new JobWaits(series.state(), rollout, series.nowMillis());
        ReadySteps turns = new ReadySteps(series.state(), rollout, jobs);
        List<Integer> due = IntStream.range(0, steps.size())
                .filter(i -> steps.get(i).getProgress() == Progress.WAITING && turns.awaited(steps.get(i)).isEmpty())
                .boxed()
                .toList();
        if (!waitForJobs(jobs,
                due.stream().flatMap(i -> jobs.holder(steps.get(i)).stream()).collect(Collectors.toSet()))) {
            return;
        }
        FileConsumers files = new FileConsumers(series.state(), rollout.getReplacedFileIdsList());
        for (int i : due) {
            StackStep.Builder step = rollout.getStepsBuilder(i);
            if (series.bytes() >= BYTES_AT_ONCE || jobs.holder(steps.get(i)).isPresent()) {
                continue;
            }
            try {
                if (step.getFilesOnly()) {
                    new StepApplier(series, ids).updateFiles(step, files, back);
                } else {
                    new StepApplier(series, ids).take(step, back);
                }
            } catch (RejectedException refusal) {
                fail(step, new StepStatus(StepStatus.Kind.FAILED, step.getServiceName() + ": " + refusal.getMessage()));
                return;
            }
        }
    }

    /**
     * Maintains a deadline for each job that blocks a step. Returns false if a deadline has passed and failed the
     * deployment. That deadline stays in the step, so that the rollback does not wait a second time.
     */
    private boolean waitForJobs(JobWaits jobs, Set<String> awaited) {
        boolean back = StackStates.rollback(rollout);
        for (StackStep.Builder step : rollout.getStepsBuilderList()) {
            boolean overdue = JobWaits.isOverdue(step, series.nowMillis());
            if (!awaited.contains(step.getServiceName())) {
                if (!(back && overdue)) {
                    step.clearWaitDeadlineClockMillis();
                }
            } else if (overdue) {
                fail(step, new StepStatus(StepStatus.Kind.FAILED, JobWarnings.overdue(step.getServiceName())));
                return false;
            } else if (step.getWaitDeadlineClockMillis() == 0) {
                step.setWaitDeadlineClockMillis(jobs.deadline(step.build(), series.nowMillis()));
            }
        }
        return true;
    }

    /** Starts the rollback. During a rollback, only this step fails and the others continue. */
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
