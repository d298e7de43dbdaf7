package dev.mure.manager.operations.stack;

import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.planning.rollback.StackRollbackPlan;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.steps.ReadySteps;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import dev.mure.v1.TaskSpec;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Turns a stack's deployment into its rollback, or retries a paused rollback. Backup policies, domains, secrets,
 * configs and the names of images are restored at once; the services follow in the rollback's steps.
 */
final class StackRollbackStart {

    private final TransactionBuilder transaction;
    private final StackRollout.Builder rollback;

    private StackRollbackStart(TransactionBuilder transaction, StackRollout target) {
        this.transaction = transaction;
        this.rollback = target.toBuilder();
    }

    /**
     * Returns the rollback, with none of its steps started.
     *
     * @param reason the message for the user
     */
    static StackRollout of(TransactionBuilder transaction, NamedObject stack, StackRollout deployment, String reason) {
        return new StackRollbackStart(transaction, withTargets(transaction.state(), stack, deployment)).start(reason);
    }

    private static StackRollout withTargets(ClusterState state, NamedObject stack, StackRollout deployment) {
        if (StackStates.isRollback(deployment)) {
            return deployment;
        }
        if (!deployment.getFailedService().isEmpty()) {
            return new StackRollbacks(state, stack).afterFailure(deployment);
        }
        StackRollout.Builder requested = deployment.toBuilder(); // A request has chosen its targets already.
        KeptProtections.addTo(requested, state);
        return requested.build();
    }

    private StackRollout start(String reason) {
        if (!StackStates.isRollback(rollback)) {
            rollback.getStepsList().forEach(this::restoreImageName);
            new StackBackups(transaction).rollBack(rollback);
        }
        StackDomains.cancelHandovers(transaction, rollback.getStepsList());
        Set<String> withdrawn = restoreFiles();
        List<StackStep> steps =
                withConsumersOf(withdrawn, StackRollbackPlan.of(transaction.state(), rollback.getStepsList()));
        return rollback.clearSteps().addAllSteps(steps)
                .setState(RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED)
                .setMessage(reason)
                .clearEndedAt()
                .clearEndedClockMillis()
                .build();
    }

    /**
     * Makes the name of a pushed image mean the version from before the deployment, unless it was pushed again since.
     * Otherwise a later deployment would bring the rejected build back.
     *
     * @param step a step of the deployment, whether or not its turn has come
     */
    private void restoreImageName(StackStep step) {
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

    /** Makes the replaced secrets and configs current again. Returns the ids of the versions that this may withdraw. */
    private Set<String> restoreFiles() {
        ClusterState before = transaction.state();
        List<String> restored = rollback.getReplacedFileIdsList().stream()
                .filter(id -> before.object(id).filter(file -> FileConsumers.wasRotated(before, file)).isEmpty())
                .toList();
        rollback.clearReplacedFileIds().addAllReplacedFileIds(restored);
        Set<String> withdrawn = new HashSet<>(restored);
        withdrawn.addAll(new FileConsumers(before, restored).currentIds());
        for (String id : restored.reversed()) {
            transaction.state().object(id).filter(NamedObject::getSuperseded)
                    .ifPresent(file -> transaction.put(file.toBuilder().setSuperseded(false).build()));
        }
        return withdrawn;
    }

    /**
     * Adds and corrects steps so that no service keeps a withdrawn version of a secret or config, including services
     * that were created since the deployment.
     */
    private List<StackStep> withConsumersOf(Set<String> withdrawn, List<StackStep> steps) {
        Map<String, StackStep> byName = new LinkedHashMap<>();
        FileConsumers consumers = new FileConsumers(transaction.state(), rollback.getReplacedFileIdsList());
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
                new JobRollback(transaction).restoreFiles(consumer, consumers);
            }
        }
        return List.copyOf(byName.values());
    }
}
