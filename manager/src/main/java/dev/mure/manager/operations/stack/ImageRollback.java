package dev.mure.manager.operations.stack;

import dev.mure.features.Feature;
import dev.mure.manager.operations.access.DeployPolicy;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.planning.stack.ManualChanges;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Placement;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.StackRolloutOrBuilder;
import dev.mure.v1.StackStep;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Restores the images of a stack that the rollbacks of its services leave alone, so that neither a later deployment nor
 * a job's next run brings the rejected build back.
 */
record ImageRollback(TransactionBuilder transaction) {

    /**
     * Makes the name of a pushed image mean the version from before the deployment, unless it was pushed again since.
     *
     * @param step a step of the deployment, whether or not its turn has come
     */
    void restoreName(StackStep step) {
        ClusterState state = transaction.state();
        Optional<Service> service = state.serviceByName(step.getServiceName());
        if (service.isEmpty()) {
            return;
        }
        Optional<TaskSpec> deployedTask = step.hasNext()
                ? Optional.of(step.getNext().getSpec().getTask())
                : state.revision(service.get().getId(), step.getRevision()).map(Revision::getTask);
        Optional<TaskSpec> earlierTask = step.getTouched()
                ? Optional.of(step.getBefore().getSpec().getTask()).filter(TaskSpec::hasContainer)
                : state.currentRevision(service.get()).map(Revision::getTask);
        // The name in a reference by digest may be another stack's.
        if (Stream.concat(deployedTask.stream(), earlierTask.stream()).anyMatch(PushedImages::isNamedByDigest)) {
            return;
        }
        Optional<NamedObject> deployed = deployedTask.flatMap(task -> PushedImages.pinnedBy(state, task));
        Optional<NamedObject> earlier = earlierTask.flatMap(task -> PushedImages.pinnedBy(state, task));
        if (deployed.isPresent() && !deployed.get().getSuperseded() && earlier.isPresent()
                && earlier.get().getSuperseded() && earlier.get().getName().equals(deployed.get().getName())) {
            transaction.put(earlier.get().toBuilder().clearSuperseded().build());
        }
    }

    /**
     * Gives a finished job its earlier image back, with the container settings and labels that belong to it, and does
     * not run it. A job that failed keeps its image, for its log and a manual retry.
     */
    void restoreJob(StackStep.Builder step, StackRolloutOrBuilder rollout) throws RejectedException {
        ClusterState state = transaction.state();
        ServiceVersion before = step.getBefore();
        Optional<Service> job = state.serviceByName(step.getServiceName())
                .filter(service -> service.hasJob() && !service.hasScheduleStatus());
        if (job.isEmpty() || !step.getTouched() || !before.hasSpec() || !JobRuns.isFinished(state, job.get())
                || hasImage(state.currentRevision(job.get()).orElseThrow(), before)) {
            return;
        }
        if (rollout.hasDeployScope()) {
            new DeployPolicy(state, rollout.getDeployScope()).checkStep(step.build(), rollout);
        }
        // A rollback does not raise the feature level for this, which would prevent a downgrade.
        if (state.featureLevel() >= Feature.CONTINUED_RUNS.level()) {
            continueRunWith(job.get(), Rotations.keep(state, before));
        } else {
            returnToEarlierRun(job.get(), before);
        }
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

    /** Makes the earlier revision current if that starts nothing: its completed tasks must still be retained. */
    private void returnToEarlierRun(Service job, ServiceVersion before) {
        ClusterState state = transaction.state();
        Placement placement = state.currentRevision(job).orElseThrow().getTask().getPlacement();
        Service earlier = job.toBuilder().setRevision(before.getRevision()).clearLabels()
                .addAllLabels(before.getSpec().getLabelsList()).build();
        boolean usable = state.currentRevision(earlier).filter(revision -> hasImage(revision, before)
                && revision.getTask().getPlacement().equals(placement) && RollbackTargets.isRunnable(state, revision))
                .isPresent();
        if (usable && JobRuns.isFinished(state, earlier)) {
            transaction.add(List.of(Mutation.newBuilder().setPutService(earlier).build()));
        }
    }
}
