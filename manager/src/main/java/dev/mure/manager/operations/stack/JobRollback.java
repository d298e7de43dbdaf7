package dev.mure.manager.operations.stack;

import dev.mure.manager.operations.access.DeployPolicy;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.planning.stack.ManualChanges;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Mutation;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.StackRolloutOrBuilder;
import dev.mure.v1.StackStep;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rolls back a job, whose work cannot be undone, without running it. An unfinished job is kept with its tasks and their
 * logs, but starts no more tasks, because a retry would run against the previous release. A finished job gets its
 * earlier image and content back, so that its next run does not bring the rejected ones back.
 */
record JobRollback(TransactionBuilder transaction) {

    private static final Logger log = LoggerFactory.getLogger(JobRollback.class);

    /**
     * Keeps the job if possible. Returns false if it is to be removed instead: it never ran, or the deployment added it
     * and it finished or has a schedule.
     *
     * @param evenIfUnstarted keeps a job that never ran, because a deployer could not create it again
     */
    boolean tryKeep(Service job, StackStep.Builder step, boolean evenIfUnstarted) throws RejectedException {
        if (job.hasScheduleStatus() || JobRuns.isFinished(transaction.state(), job)) {
            return step.hasBefore();
        }
        List<Slot> slots = Slot.existingOf(transaction.state(), job.getId());
        int attempted = (int) slots.stream().filter(slot -> wasAttempted(job, slot)).count();
        if (attempted == 0 && !evenIfUnstarted) {
            return false;
        }
        ServiceSpec.Builder spec = new ServiceViews(transaction.state()).spec(job).toBuilder();
        // A job without completions has no task to restart.
        if (attempted > 0 || !spec.hasReplicatedJob()) {
            spec.getTaskBuilder().getRestartBuilder().setCondition(RestartPolicy.Condition.NONE);
        }
        if (spec.hasReplicatedJob()) {
            spec.getReplicatedJobBuilder().setTotalCompletions(attempted);
        }
        transaction.add(new UpdateService(ServiceChanges.request(job, spec.build()).build(), ResolvedImage.NONE));
        transaction.add(slots.stream().flatMap(slot -> cancel(job, slot).stream()).toList());
        step.setDeployed(ManualChanges.record(spec.build(), false).toBuilder()
                .setUnfinishedRevision(job.getRevision()));
        return true;
    }

    private boolean wasAttempted(Service job, Slot slot) {
        CurrentSpec current = new CurrentSpec(transaction.state(), job);
        return slot.tasks().stream().anyMatch(task -> current.isInCurrentRun(task)
                && (TaskStates.isTerminal(task) || JobRuns.isStarted(transaction.state(), task)));
    }

    /**
     * Cancels the tasks that have not started. A global job keeps the slot, because a removed slot would be recreated.
     */
    private List<Mutation> cancel(Service job, Slot slot) {
        boolean attempted = wasAttempted(job, slot);
        TaskState desired = attempted || !job.hasGlobal() ? TaskState.TASK_STATE_REMOVE : TaskState.TASK_STATE_SHUTDOWN;
        List<Mutation> mutations = new ArrayList<>();
        for (Task task : slot.tasks()) {
            boolean pending =
                    TaskStates.isDesired(task) && !TaskStates.isTerminal(task)
                            && !JobRuns.isStarted(transaction.state(), task);
            if ((pending || !attempted) && TaskStates.isBefore(task.getDesired().getState(), desired)) {
                mutations.add(StopGate.atOnce(StopCause.STOP_CAUSE_JOB_END, task, desired).toMutation());
            }
        }
        return mutations;
    }

    /**
     * Gives a finished job its earlier image back, with the container settings and labels that belong to it, and does
     * not run it. A job that failed keeps its image, for its log and a manual retry.
     */
    void restoreImage(StackStep.Builder step, StackRolloutOrBuilder rollout) throws RejectedException {
        ClusterState state = transaction.state();
        ServiceVersion before = step.getBefore();
        Optional<Service> job = state.serviceByName(step.getServiceName())
                .filter(service -> service.hasJob() && !service.hasScheduleStatus());
        if (job.isEmpty() || !step.getTouched() || !before.hasSpec() || !JobRuns.isFinished(state, job.get())
                || hasImage(state.currentRevision(job.get()).orElseThrow(), before)) {
            return;
        }
        if (RollbackTargets.replacedAbandonedRun(state, step.build())) {
            return; // The job has no earlier version that is usable, and within a deployer's scope.
        }
        if (rollout.hasDeployScope()) {
            new DeployPolicy(state, rollout.getDeployScope()).checkStep(step.build(), rollout);
        }
        continueRunWith(job.get(), Rotations.keep(state, before));
        Service restored = transaction.state().service(job.get().getId()).orElseThrow();
        if (restored.getRevision() != job.get().getRevision()) {
            // The mark tells a job that the rollback left without completions from one that an admin scaled to 0.
            boolean neverStarted = step.getDeployed().getUnfinishedRevision() > 0 && restored.hasReplicated()
                    && restored.getReplicated().getReplicas() == 0;
            step.setDeployed(ManualChanges.record(new ServiceViews(transaction.state()).spec(restored), false)
                    .toBuilder().setUnfinishedRevision(neverStarted ? restored.getRevision() : 0));
        }
    }

    private static boolean hasImage(Revision revision, ServiceVersion version) {
        ContainerSpec current = revision.getTask().getContainer();
        ContainerSpec other = version.getSpec().getTask().getContainer();
        return ImageName.isSameImage(current.getImage(), other.getImage())
                && current.getPushedImage().equals(other.getPushedImage())
                && (version.getImageDigest().isEmpty() || version.getImageDigest().equals(revision.getImageDigest()));
    }

    private void continueRunWith(Service job, ServiceVersion before) throws RejectedException {
        ServiceSpec.Builder spec = new ServiceViews(transaction.state()).spec(job).toBuilder();
        spec.clearLabels().addAllLabels(before.getSpec().getLabelsList());
        spec.getTaskBuilder().setContainer(before.getSpec().getTask().getContainer());
        new ServiceChanges(transaction).updateWithoutRun(job, before.toBuilder().setSpec(spec).build());
    }

    /** Gives a job the versions of its secrets and configs that the rollback has made current again. */
    void restoreFiles(Service job, FileConsumers consumers) {
        try {
            consumers.updateJob(transaction, job);
        } catch (RejectedException rejection) {
            // Nothing runs with the withdrawn content, so this must not block the rollback.
            log.warn("Cannot restore the secrets and configs of job {}: {}", job.getName(), rejection.getMessage());
        }
    }
}
