package dev.mure.manager.operations.stack;

import dev.mure.features.Feature;
import dev.mure.manager.planning.rollback.StackRollbackPlan;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.planning.stack.steps.JobWaits;
import dev.mure.manager.planning.stack.steps.ReadySteps;
import dev.mure.manager.planning.stack.steps.StepEvaluator;
import dev.mure.manager.planning.stack.steps.StepStatus;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.Domain;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Advances a stack's rollout as far as currently possible: marks services that became healthy as done, starts the steps
 * that were waiting for them, and starts a rollback on failure. A step that is done stays done, like a completed
 * update.
 *
 * @param stack the stack as it was before the round
 */
record StackRolloutRound(TransactionBuilder transaction, IdSource ids, NamedObject stack,
        StackRollout.Builder rollout) {

    private static final Logger log = LoggerFactory.getLogger(StackRolloutRound.class);

    /**
     * Steps beyond this size are left for the next round, so that the log entry has space for the stack object itself.
     */
    private static final int MAX_BYTES_PER_ROUND = 128 << 10;

    void advance() {
        evaluateSteps();
        if (StackStates.isRollback(rollout)) {
            KeptProtections.addTo(rollout, transaction.state());
        }
        startReadySteps();
        if (rollout.getStepsList().stream().noneMatch(ReadySteps::isUnfinished)) {
            finish();
        }
    }

    /**
     * @param reason the message for the user
     */
    void startRollback(String reason) {
        if (!StackStates.isRollback(rollout)) {
            if (rollout.getFailedService().isEmpty()) { // A request has chosen its targets already.
                KeptProtections.addTo(rollout, transaction.state());
            } else {
                StackRollout target = new StackRollbacks(transaction.state(), stack).afterFailure(rollout.build());
                rollout.clear().mergeFrom(target);
            }
            rollout.getStepsList().forEach(new ImageRollback(transaction)::restoreName);
            new StackBackups(transaction).rollBack(rollout);
        }
        List<String> restoredFiles = rollout.getReplacedFileIdsList().stream().filter(id -> transaction.state()
                .object(id).filter(file -> FileConsumers.wasRotated(transaction.state(), file)).isEmpty()).toList();
        rollout.clearReplacedFileIds().addAllReplacedFileIds(restoredFiles);
        StackDomains.cancelHandovers(transaction, rollout.getStepsList());
        Set<String> withdrawn = new HashSet<>(rollout.getReplacedFileIdsList());
        withdrawn.addAll(new FileConsumers(transaction.state(), rollout.getReplacedFileIdsList()).currentIds());
        for (String id : rollout.getReplacedFileIdsList().reversed()) {
            transaction.state().object(id).filter(NamedObject::getSuperseded)
                    .ifPresent(file -> transaction.put(file.toBuilder().setSuperseded(false).build()));
        }
        List<StackStep> steps =
                withConsumersOf(withdrawn, StackRollbackPlan.of(transaction.state(), rollout.getStepsList()));
        rollout.clearSteps().addAllSteps(steps)
                .setState(RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED)
                .setMessage(reason)
                .clearEndedAt()
                .clearEndedClockMillis();
    }

    /**
     * Adds and corrects steps so that no service keeps a withdrawn version of a secret or config, including services
     * that were created since the deployment.
     */
    private List<StackStep> withConsumersOf(Set<String> withdrawn, List<StackStep> steps) {
        Map<String, StackStep> byName = new LinkedHashMap<>();
        FileConsumers consumers = new FileConsumers(transaction.state(), rollout.getReplacedFileIdsList());
        for (StackStep step : steps) {
            StackStep.Builder corrected = step.toBuilder();
            ServiceSpec before = step.getBefore().getSpec();
            if (!step.getKept()
                    && FileReference.in(before.getTask()).map(FileReference::id).anyMatch(withdrawn::contains)) {
                corrected.getBeforeBuilder().setSpec(consumers.withCurrentVersions(before));
            }
            byName.put(step.getServiceName(), corrected.build());
        }
        for (Service consumer : consumers.outdatedServices()) {
            StackStep step = byName.getOrDefault(consumer.getName(),
                    StackStep.newBuilder().setServiceName(consumer.getName()).build());
            if (step.getKept() || ReadySteps.isUnfinished(step)
                    || consumers.outdatedFiles(consumer).stream().map(FileReference::id)
                            .noneMatch(withdrawn::contains)) {
                continue;
            }
            if (!consumer.hasJob()) {
                byName.put(consumer.getName(),
                        step.toBuilder().setFilesOnly(true).setProgress(Progress.WAITING).build());
            } else if (!step.getTouched()) {
                restoreFiles(consumers, consumer);
            }
        }
        return List.copyOf(byName.values());
    }

    private void restoreFiles(FileConsumers consumers, Service job) {
        try {
            boolean _ = consumers.updateJob(transaction, job);
        } catch (RejectedException rejection) {
            // Nothing runs with the withdrawn content, so this must not block the rollback.
            log.warn("Cannot restore the secrets and configs of job {}: {}", job.getName(), rejection.getMessage());
        }
    }

    /**
     * For a dry run: applies the waiting steps without waiting for any service. The rollback of a running job is left
     * out, because it depends on the job's result.
     */
    void applyRemainingSteps() {
        boolean rollingBack = StackStates.isRollback(rollout);
        FileConsumers consumers = new FileConsumers(transaction.state(), rollout.getReplacedFileIdsList());
        // A step may need a later one first, for example for a port.
        for (boolean advanced = true; advanced;) {
            advanced = false;
            for (StackStep.Builder step : rollout.getStepsBuilderList()) {
                if (step.getProgress() == Progress.WAITING && !(rollingBack && isRunningJob(step))) {
                    advanced |= tryStart(step, consumers).isEmpty();
                }
            }
        }
        if (rollingBack) {
            restoreJobs();
        }
    }

    private boolean isRunningJob(StackStep.Builder step) {
        return transaction.state().serviceByName(step.getServiceName())
                .filter(job -> !job.hasScheduleStatus() && JobRuns.isRunning(transaction.state(), job)).isPresent();
    }

    /** Starts the step, or returns why it is rejected. */
    private Optional<String> tryStart(StackStep.Builder step, FileConsumers consumers) {
        try {
            if (step.getFilesOnly()) {
                new StepApplier(transaction, ids, rollout).updateSecretsAndConfigs(step, consumers);
            } else {
                apply(step);
            }
            return Optional.empty();
        } catch (RejectedException rejection) {
            return Optional.of(step.getServiceName() + ": " + rejection.getMessage());
        }
    }

    private void evaluateSteps() {
        Map<String, StepStatus> statuses =
                StepEvaluator.evaluate(transaction.state(), rollout.build(), transaction.nowMillis());
        for (StackStep.Builder step : rollout.getStepsBuilderList()) {
            StepStatus status = statuses.get(step.getServiceName());
            if (status != null && status.kind() == StepStatus.Kind.HEALTHY) {
                step.setProgress(Progress.DONE).setClockMillis(transaction.nowMillis());
            } else if (status != null && status.kind() == StepStatus.Kind.FAILED) {
                fail(step, status);
                return;
            }
        }
    }

    private void startReadySteps() {
        List<StackStep> steps = List.copyOf(rollout.getStepsList());
        JobWaits jobs = new JobWaits(transaction.state(), rollout, transaction.nowMillis());
        ReadySteps readySteps = new ReadySteps(transaction.state(), rollout, jobs, transaction.nowMillis());
        for (int i = 0; i < steps.size(); i++) {
            Optional<StepStatus> failure = readySteps.failureOf(steps.get(i));
            if (failure.isPresent()) {
                fail(rollout.getStepsBuilder(i), failure.get());
                return;
            }
        }
        List<Integer> due = IntStream.range(0, steps.size())
                .filter(i -> steps.get(i).getProgress() == Progress.WAITING
                        && readySteps.awaitedServices(steps.get(i)).isEmpty())
                .boxed()
                .toList();
        Optional<StackStep.Builder> overdue = updateJobDeadlines(jobs,
                due.stream().flatMap(i -> jobs.blockingJob(steps.get(i)).stream()).collect(Collectors.toSet()));
        if (overdue.isPresent()) {
            fail(overdue.get(),
                    new StepStatus(StepStatus.Kind.FAILED, JobWarnings.overdueMessage(overdue.get().getServiceName())));
            return;
        }
        FileConsumers consumers = new FileConsumers(transaction.state(), rollout.getReplacedFileIdsList());
        for (int i : due) {
            StackStep.Builder step = rollout.getStepsBuilder(i);
            if (transaction.bytes() >= MAX_BYTES_PER_ROUND || jobs.blockingJob(steps.get(i)).isPresent()) {
                continue;
            }
            List<StackStep.Builder> starting = new ArrayList<>(List.of(step));
            starting.addAll(domainHeirs(step, readySteps, jobs));
            for (StackStep.Builder next : starting) {
                Optional<String> rejection = tryStart(next, consumers);
                if (rejection.isPresent()) {
                    fail(next, new StepStatus(StepStatus.Kind.FAILED, rejection.get()));
                    return;
                }
            }
        }
    }

    /**
     * Returns the steps that take a domain over from a service that must be removed first, because they also need its
     * port or volume. They start together with the removal, so that requests wait instead of finding no domain. Their
     * tasks still wait for the volume.
     */
    private List<StackStep.Builder> domainHeirs(StackStep.Builder step, ReadySteps readySteps, JobWaits jobs) {
        StackDomains domains = new StackDomains(transaction, StackStates.isRollback(rollout));
        return rollout.getStepsBuilderList().stream()
                .filter(heir -> step.getGoes() && heir.getProgress() == Progress.WAITING
                        && !domains.passing(step.build(), heir.build()).isEmpty()
                        && readySteps.awaitedServices(heir.build()).equals(List.of(step.getServiceName()))
                        && jobs.blockingJob(heir.build()).isEmpty())
                .toList();
    }

    private void apply(StackStep.Builder step) throws RejectedException {
        boolean rollingBack = StackStates.isRollback(rollout);
        StackDomains domains = new StackDomains(transaction, rollingBack);
        StepApplier applier = new StepApplier(transaction, ids, rollout);
        StackStep waiting = step.build();
        List<Domain> passing = rollout.getStepsList().stream()
                .flatMap(other -> domains.passing(waiting, other).stream()).distinct().toList();
        applier.apply(step);
        domains.retain(step.getServiceName(), passing);
        List<String> previousOwners = domains.previousOwners(step.getServiceName());
        for (StackStep.Builder other : rollout.getStepsBuilderList()) {
            if (!rollingBack && previousOwners.contains(other.getServiceName())) {
                applier.recordBefore(other);
            }
        }
    }

    /**
     * Maintains a deadline for each job that blocks a step. Returns the first job whose deadline has passed.
     * That deadline stays in the step, so that the rollback does not wait a second time.
     */
    private Optional<StackStep.Builder> updateJobDeadlines(JobWaits jobs, Set<String> awaited) {
        boolean rollingBack = StackStates.isRollback(rollout);
        for (StackStep.Builder step : rollout.getStepsBuilderList()) {
            boolean overdue = JobWaits.isOverdue(step, transaction.nowMillis());
            if (!awaited.contains(step.getServiceName()) || jobs.awaitsMove(step.getServiceName())) {
                if (!(rollingBack && overdue)) {
                    step.clearWaitDeadlineClockMillis();
                }
            } else if (overdue) {
                return Optional.of(step);
            } else if (step.getWaitDeadlineClockMillis() == 0) {
                step.setWaitDeadlineClockMillis(jobs.deadline(step.build(), transaction.nowMillis()));
            }
        }
        return Optional.empty();
    }

    /** Starts the rollback. During a rollback, only this step fails and the others continue. */
    private void fail(StackStep.Builder step, StepStatus status) {
        if (!StackStates.isRollback(rollout)) {
            rollout.setFailedService(step.getServiceName()).setAborted(status.aborted());
            status.failure().ifPresent(rollout::setFailure);
            startRollback(status.message() + StackRollbackPlan.describeContent(transaction.state(), step.build()));
            return;
        }
        if (!hasFailedStep()) {
            rollout.setMessage(rollout.getMessage() + "; during rollback: " + status.message());
        }
        step.setProgress(Progress.FAILED);
    }

    private boolean hasFailedStep() {
        return rollout.getStepsList().stream().anyMatch(step -> step.getProgress() == Progress.FAILED);
    }

    /** Runs last, when the rollback no longer waits for any job. */
    private void restoreJobs() {
        for (StackStep.Builder step : rollout.getStepsBuilderList()) {
            try {
                new ImageRollback(transaction).restoreJob(step, rollout);
            } catch (RejectedException rejection) {
                fail(step,
                        new StepStatus(StepStatus.Kind.FAILED, step.getServiceName() + ": " + rejection.getMessage()));
            }
        }
        if (transaction.state().featureLevel() < Feature.CONTINUED_RUNS.level()) {
            return; // Raising the level would prevent a downgrade, and such a cluster has no deployers.
        }
        // A job that keeps its image must not keep withdrawn content: a deployer's next run of it would get that.
        FileConsumers consumers = new FileConsumers(transaction.state(), rollout.getReplacedFileIdsList());
        for (StackStep step : rollout.getStepsList()) {
            transaction.state().serviceByName(step.getServiceName())
                    .filter(job -> step.getTouched() && job.hasJob() && consumers.hasWithdrawnFile(job))
                    .ifPresent(job -> restoreFiles(consumers, job));
        }
    }

    private void finish() {
        if (StackStates.isRollback(rollout)) {
            restoreJobs();
        }
        rollout.setEndedClockMillis(transaction.nowMillis())
                .setEndedAt(StateTime.wallTime(transaction.state(), transaction.nowMillis()));
        if (!StackStates.isRollback(rollout)) {
            rollout.setState(RolloutState.ROLLOUT_STATE_COMPLETED);
        } else if (hasFailedStep()) {
            rollout.setState(RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED);
        } else {
            for (String id : rollout.getNewObjectIdsList()) {
                transaction.state().object(id).ifPresent(object -> StackObjects.removeIfUnused(transaction, object));
            }
            rollout.setState(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        }
    }
}
