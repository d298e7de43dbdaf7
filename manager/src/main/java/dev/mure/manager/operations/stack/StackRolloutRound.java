package dev.mure.manager.operations.stack;

import dev.mure.manager.planning.rollback.StackRollbackPlan;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.planning.stack.steps.JobWaits;
import dev.mure.manager.planning.stack.steps.ReadySteps;
import dev.mure.manager.planning.stack.steps.ReadySteps.StepWait;
import dev.mure.manager.planning.stack.steps.StepEvaluator;
import dev.mure.manager.planning.stack.steps.StepStatus;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.Domain;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RolloutState;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackServiceView.WaitReason;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Advances a stack's deployment or rollback as far as currently possible: marks the steps whose services have become
 * healthy as done, starts the steps that were waiting for them, and ends the rollout after its last step. A step that
 * is done stays done, like a completed update.
 *
 * <p>The changes of services go into the transaction. The caller stores the resulting rollout in the same one.
 */
final class StackRolloutRound {

    /**
     * Steps beyond this size are left for the next round, so that the log entry has space for the stack object itself.
     */
    private static final int MAX_BYTES_PER_ROUND = 128 << 10;

    private record Failure(StackStep.Builder step, StepStatus status) {

        static Failure rejected(StackStep.Builder step, RejectedException rejection) {
            return new Failure(step, StepStatus.failed(step.getServiceName() + ": " + rejection.getMessage()));
        }
    }

    private final TransactionBuilder transaction;
    private final IdSource ids;
    private final NamedObject stack;
    private StackRollout.Builder rollout;

    private StackRolloutRound(TransactionBuilder transaction, IdSource ids, NamedObject stack) {
        this.transaction = transaction;
        this.ids = ids;
        this.stack = stack;
        this.rollout = stack.getStack().getRollout().toBuilder();
    }

    /** Returns the stack's rollout after one round. If a step of a deployment fails, that is its rollback. */
    static StackRollout advance(TransactionBuilder transaction, IdSource ids, NamedObject stack) {
        return new StackRolloutRound(transaction, ids, stack).advance();
    }

    /**
     * For a dry run: applies the waiting steps without waiting for any service. The rollback of a running job is left
     * out, because it depends on the job's result.
     */
    static void applyRemainingSteps(TransactionBuilder transaction, IdSource ids, NamedObject stack) {
        new StackRolloutRound(transaction, ids, stack).applyRemainingSteps();
    }

    /** A phase stops at its first failure and returns it, because a rollback has other steps than its deployment. */
    private StackRollout advance() {
        completeHealthySteps().ifPresent(this::handle);
        if (isRollback()) {
            KeptProtections.addTo(rollout, transaction.state());
        }
        startReadySteps().ifPresent(this::handle);
        if (rollout.getStepsList().stream().noneMatch(ReadySteps::isUnfinished)) {
            finish();
        }
        return rollout.build();
    }

    private Optional<Failure> completeHealthySteps() {
        Map<String, StepStatus> statuses =
                StepEvaluator.evaluate(transaction.state(), rollout.build(), transaction.nowMillis());
        for (StackStep.Builder step : stepsIn(Progress.UNDER_WAY)) {
            StepStatus status = Objects.requireNonNull(statuses.get(step.getServiceName()));
            if (status.kind() == StepStatus.Kind.FAILED) {
                return Optional.of(new Failure(step, status));
            }
            if (status.kind() == StepStatus.Kind.HEALTHY) {
                step.setProgress(Progress.DONE).setClockMillis(transaction.nowMillis());
            }
        }
        return Optional.empty();
    }

    private Optional<Failure> startReadySteps() {
        ReadySteps ready = new ReadySteps(transaction.state(), rollout, transaction.nowMillis());
        for (StackStep.Builder step : rollout.getStepsBuilderList()) {
            Optional<StepStatus> failure = ready.failureOf(step.build());
            if (failure.isPresent()) {
                return Optional.of(new Failure(step, failure.get()));
            }
        }
        List<StackStep.Builder> due = new ArrayList<>();
        Set<String> awaitedJobs = new HashSet<>();
        for (StackStep.Builder step : stepsIn(Progress.WAITING)) {
            Optional<StepWait> wait = ready.waitOf(step.build());
            if (wait.isEmpty()) {
                due.add(step);
            } else if (wait.get().reason() == WaitReason.RUNNING_JOB) {
                awaitedJobs.addAll(wait.get().services());
            }
        }
        return updateJobDeadlines(ready.jobWaits(), awaitedJobs).or(() -> startAll(due, ready));
    }

    /**
     * Maintains a deadline for each job that a step waits for, and fails the first job whose deadline has passed. That
     * deadline stays in the step, so that the rollback does not wait a second time.
     */
    private Optional<Failure> updateJobDeadlines(JobWaits jobs, Set<String> awaitedJobs) {
        for (StackStep.Builder step : rollout.getStepsBuilderList()) {
            String name = step.getServiceName();
            boolean overdue = JobWaits.isOverdue(step, transaction.nowMillis());
            if (!awaitedJobs.contains(name) || jobs.awaitsMove(name)) {
                if (!(isRollback() && overdue)) {
                    step.clearWaitDeadlineClockMillis();
                }
            } else if (overdue) {
                return Optional.of(new Failure(step, StepStatus.failed(JobWarnings.overdueMessage(name))));
            } else if (step.getWaitDeadlineClockMillis() == 0) {
                step.setWaitDeadlineClockMillis(jobs.deadline(step.build(), transaction.nowMillis()));
            }
        }
        return Optional.empty();
    }

    private Optional<Failure> startAll(List<StackStep.Builder> due, ReadySteps ready) {
        FileConsumers consumers = fileConsumers();
        for (StackStep.Builder step : due) {
            if (transaction.bytes() >= MAX_BYTES_PER_ROUND) {
                break;
            }
            for (StackStep.Builder starting : withDomainSuccessors(step, ready)) {
                Optional<Failure> failure = start(starting, consumers);
                if (failure.isPresent()) {
                    return failure;
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the step and, if it removes its service, the steps that take a domain over from it and wait only for its
     * port or volume. They start together with the removal, so that requests wait instead of finding no domain. Their
     * tasks still wait for the volume.
     */
    private List<StackStep.Builder> withDomainSuccessors(StackStep.Builder step, ReadySteps ready) {
        List<StackStep.Builder> steps = new ArrayList<>(List.of(step));
        StackDomains domains = new StackDomains(transaction, isRollback());
        List<Domain> released = step.getGoes() ? domains.released(step.build()) : List.of();
        if (!released.isEmpty()) {
            for (StackStep.Builder other : stepsIn(Progress.WAITING)) {
                if (!domains.passing(released, other.build()).isEmpty()
                        && ready.waitsOnlyFor(other.build(), step.getServiceName())) {
                    steps.add(other);
                }
            }
        }
        return steps;
    }

    private Optional<Failure> start(StackStep.Builder step, FileConsumers consumers) {
        try {
            new StepApplier(transaction, ids, rollout).start(step, consumers);
            return Optional.empty();
        } catch (RejectedException rejection) {
            return Optional.of(Failure.rejected(step, rejection));
        }
    }

    /** A failure turns a deployment into its rollback. In a rollback, only that step fails and the others continue. */
    private void handle(Failure failure) {
        if (isRollback()) {
            markFailed(failure);
            return;
        }
        StepStatus status = failure.status();
        String reason =
                status.message() + StackRollbackPlan.describeContent(transaction.state(), failure.step().build());
        rollout.setFailedService(failure.step().getServiceName()).setAborted(status.aborted());
        status.failure().ifPresent(rollout::setFailure);
        rollout = StackRollbackStart.of(transaction, stack, rollout.build(), reason).toBuilder();
    }

    private void markFailed(Failure failure) {
        if (stepsIn(Progress.FAILED).isEmpty()) {
            rollout.setMessage(rollout.getMessage() + "; during rollback: " + failure.status().message());
        }
        failure.step().setProgress(Progress.FAILED);
    }

    private void finish() {
        rollout.setState(isRollback() ? finishRollback() : RolloutState.ROLLOUT_STATE_COMPLETED)
                .setEndedClockMillis(transaction.nowMillis())
                .setEndedAt(StateTime.wallTime(transaction.state(), transaction.nowMillis()));
    }

    /** Returns the state in which the rollback ends. */
    private RolloutState finishRollback() {
        restoreJobs();
        if (!stepsIn(Progress.FAILED).isEmpty()) {
            return RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED;
        }
        for (String id : rollout.getNewObjectIdsList()) {
            transaction.state().object(id).ifPresent(object -> StackObjects.removeIfUnused(transaction, object));
        }
        return RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
    }

    /** Runs last, when the rollback no longer waits for any job. */
    private void restoreJobs() {
        JobRollback jobs = new JobRollback(transaction);
        for (StackStep.Builder step : rollout.getStepsBuilderList()) {
            try {
                jobs.restoreImage(step, rollout);
            } catch (RejectedException rejection) {
                markFailed(Failure.rejected(step, rejection));
            }
        }
        // A job that keeps its image must not keep withdrawn content: a deployer's next run of it would get that.
        FileConsumers consumers = fileConsumers();
        for (StackStep step : rollout.getStepsList()) {
            transaction.state().serviceByName(step.getServiceName())
                    .filter(job -> step.getTouched() && job.hasJob() && consumers.hasWithdrawnFile(job))
                    .ifPresent(job -> jobs.restoreFiles(job, consumers));
        }
    }

    private void applyRemainingSteps() {
        FileConsumers consumers = fileConsumers();
        // A step may need a later one first, for example for a port.
        for (boolean advanced = true; advanced;) {
            advanced = false;
            for (StackStep.Builder step : stepsIn(Progress.WAITING)) {
                if (!(isRollback() && isRunningJob(step))) {
                    advanced |= start(step, consumers).isEmpty();
                }
            }
        }
        if (isRollback()) {
            restoreJobs();
        }
    }

    private boolean isRunningJob(StackStep.Builder step) {
        return transaction.state().serviceByName(step.getServiceName())
                .filter(job -> !job.hasScheduleStatus() && JobRuns.isRunning(transaction.state(), job)).isPresent();
    }

    private List<StackStep.Builder> stepsIn(Progress progress) {
        return rollout.getStepsBuilderList().stream().filter(step -> step.getProgress() == progress).toList();
    }

    private FileConsumers fileConsumers() {
        return new FileConsumers(transaction.state(), rollout.getReplacedFileIdsList());
    }

    private boolean isRollback() {
        return StackStates.isRollback(rollout);
    }
}
