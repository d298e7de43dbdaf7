package dev.mure.manager.operations.stack;

import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.access.DeployPolicy;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.planning.rollback.KeptUpgrades;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.rollback.StackHistory;
import dev.mure.manager.planning.rollback.StackRollbackPlan;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.planning.stack.ManualChanges;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.spec.TargetPorts;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.DeployScope;
import dev.mure.v1.DeployedService;
import dev.mure.v1.NamedObject;
import dev.mure.v1.PlannedStackRollback;
import dev.mure.v1.Revision;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.StackDeployment;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Builds the rollbacks of a stack for the targets that {@link RollbackTargets} chooses. Every result is a rollout whose
 * steps have the target in {@code before}, so returning to any deployment runs just like undoing the last one.
 */
public record StackRollbacks(ClusterState state, NamedObject object) {

    /** For this long, a rollback without a target is taken to be meant for the deployment that has just failed. */
    private static final Duration ALREADY_ROLLED_BACK = Duration.ofHours(1);

    public StackHistory history() {
        return new StackHistory(state, object.getStack());
    }

    /** True if the rollback after a failure or an abort has completed recently, and nothing was deployed since. */
    public boolean isAlreadyRolledBack(long nowMillis) {
        StackRollout last = object.getStack().getRollout();
        return last.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED && !last.getFailedService().isEmpty()
                && nowMillis < last.getEndedClockMillis() + ALREADY_ROLLED_BACK.toMillis();
    }

    /**
     * Returns the rollback of a deployment, or the retry of a paused rollback.
     *
     * @param scope empty for an admin. A step whose target is beyond the scope stays as it is, and {@link DeployPolicy}
     *     then refuses it.
     */
    public StackRollout undoing(StackRollout deployment, Optional<DeployScope> scope) {
        if (deployment.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED) {
            return deployment;
        }
        return RollbackTargets.forStack(history(), deployment).map(earlier -> retarget(deployment, earlier))
                .filter(rollback -> isAllowed(rollback, scope)).orElseGet(() -> stepByStep(deployment, scope));
    }

    /** Returns the automatic rollback of a deployment in which a service has failed. */
    StackRollout afterFailure(StackRollout deployment) {
        StackRollout target =
                undoing(deployment, Optional.of(deployment.getDeployScope()).filter(_ -> deployment.hasDeployScope()));
        StackRollout.Builder rollback = new KeptUpgrades(state, target).apply().toBuilder();
        KeptProtections.addTo(rollback, state);
        return rollback.build();
    }

    /** Returns the automatic rollback that follows if the service fails in the deployment under way. */
    public StackRollout afterFailureOf(Service failed) {
        return afterFailure(object.getStack().getRollout().toBuilder().setFailedService(failed.getName()).build());
    }

    /** Describes the automatic rollback that follows if the service fails in the deployment under way. */
    public PlannedStackRollback planAfterFailure(Service failed) {
        StackRollout rollback = afterFailureOf(failed);
        return PlannedStackRollback.newBuilder().setStack(object.getName())
                .addAllTargets(StackRollbackPlan.describeTargets(state, rollback))
                .addAllSteps(StackDryRun.ofFailure(state, object, failed, rollback))
                .addAllWarnings(StackStates.rollbackWarnings(rollback)).build();
    }

    private StackRollout stepByStep(StackRollout deployment, Optional<DeployScope> scope) {
        StackRollout.Builder rollback = deployment.toBuilder().clearSteps();
        for (StackStep step : deployment.getStepsList()) {
            Optional<StackStep> furtherBack = RollbackTargets.replacedAbandonedRun(state, step)
                    ? withEarlierJob(step, deployment)
                    : RollbackTargets.forStep(history(), deployment, step).map(good -> withTarget(step, good));
            rollback.addSteps(furtherBack
                    .filter(changed -> isAllowed(StackRollout.newBuilder().addSteps(changed).build(), scope))
                    .orElse(step));
        }
        return rollback.build();
    }

    private Optional<StackStep> withEarlierJob(StackStep step, StackRollout deployment) {
        return RollbackTargets.forJob(history(), deployment, step.getServiceName())
                .flatMap(deployed -> history().revision(deployed).map(revision -> version(deployed, revision)))
                .map(earlier -> step.toBuilder().setBefore(earlier).build());
    }

    private static StackStep withTarget(StackStep step, Revision target) {
        StackStep.Builder changed = step.toBuilder();
        setRevision(changed.getBeforeBuilder(), TargetPorts.of(target).applyTo(step.getBefore().getSpec()), target);
        return changed.build();
    }

    private boolean isAllowed(StackRollout rollback, Optional<DeployScope> scope) {
        if (scope.isEmpty()) {
            return true;
        }
        // This undoes more than the deployer's own change, so the checks that the deployment has passed do not count.
        StackRollout.Builder protecting = rollback.toBuilder().clearDeployScope();
        KeptProtections.addTo(protecting, state);
        try {
            new DeployPolicy(state, scope.get()).checkRollback(protecting.build());
            return true;
        } catch (RejectedException rejection) {
            return false;
        }
    }

    /** Returns the rollback to a deployment of the history. */
    StackRollout returningTo(long number) throws RejectedException {
        String name = ObjectLookup.formatReference(object.getName());
        StackDeployment target = history().find(number).orElseThrow(() -> new RejectedException(
                RejectedException.Kind.NOT_FOUND, "stack " + name + " has no deployment "
                        + Long.toUnsignedString(number) + ": 'mure stack history " + name + "' lists them"));
        Optional<String> unavailable = history().unavailable(target);
        if (unavailable.isPresent()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "stack " + name
                    + " cannot return to deployment " + number + ": " + unavailable.get() + ": deploy its files again");
        }
        StackRollout last = object.getStack().getRollout();
        if (last.getState() == RolloutState.ROLLOUT_STATE_UPDATING) {
            return retarget(last, target);
        }
        StackRollout.Builder finished = StackRollout.newBuilder().setIndex(last.getIndex())
                .setState(RolloutState.ROLLOUT_STATE_COMPLETED).setStartedAt(last.getStartedAt());
        StackStates.deployed(object.getStack())
                .forEach((service, record) -> finished.addStepsBuilder().setServiceName(service).setDeployed(record));
        return retarget(finished.build(), target);
    }

    private StackRollout retarget(StackRollout deployment, StackDeployment target) {
        Map<String, StackStep> remaining = new LinkedHashMap<>();
        deployment.getStepsList().forEach(step -> remaining.put(step.getServiceName(), step));
        StackRollout.Builder rollback =
                deployment.toBuilder().setReturnsTo(target.getNumber()).clearSteps().clearReplacedFileIds();
        for (DeployedService deployed : target.getServicesList()) {
            String name = deployed.getSettings().getName();
            StackStep.Builder step = Objects.requireNonNullElse(remaining.remove(name), StackStep.getDefaultInstance())
                    .toBuilder().setServiceName(name).clearDependsOn().addAllDependsOn(deployed.getDependsOnList());
            Optional<Service> service = history().service(deployed);
            Optional<Revision> revision = history().revision(deployed);
            if (service.isPresent() && revision.isPresent()) {
                setTarget(step, service.get(), version(deployed, revision.get()));
            }
            rollback.addSteps(step);
        }
        for (StackStep step : remaining.values()) {
            boolean addedSince = step.hasDeployed() && state.serviceByName(step.getServiceName())
                    .filter(service -> StackLabel.belongsTo(service.getLabelsList(), object.getName())).isPresent();
            if (addedSince) {
                rollback.addSteps(step.toBuilder().setTouched(true).clearBefore().clearFilesOnly().clearDependsOn());
            } else if (step.getFilesOnly()) {
                rollback.addSteps(step);
            }
        }
        return rollback.addAllReplacedFileIds(restoredFileIds(deployment, target.getNumber())).build();
    }

    /** Returns the versions of secrets and configs that become current again. The first of each name prevails. */
    private Set<String> restoredFileIds(StackRollout deployment, long targetNumber) {
        // As recorded: a service that stays on a later release does not choose the content for the others.
        StackDeployment target = history().find(targetNumber).orElseThrow();
        Set<String> fileIds = new LinkedHashSet<>(replacedOwnFiles(target));
        // These include the secrets that no task mounts, such as a domain's.
        for (StackRollout later : List.of(object.getStack().getPrevious(), object.getStack().getRollout())) {
            if (later.getIndex() > target.getRolloutIndex() && !StackStates.isRollback(later)) {
                fileIds.addAll(later.getReplacedFileIdsList());
            }
        }
        fileIds.addAll(deployment.getReplacedFileIdsList());
        return fileIds;
    }

    private static ServiceVersion version(DeployedService deployed, Revision revision) {
        ServiceVersion.Builder version = ServiceVersion.newBuilder().setKeepsReplicas(!deployed.getNamesReplicas());
        setRevision(version, deployed.getSettings(), revision);
        return version.setDeployed(ManualChanges.record(version.getSpec(), deployed.getNamesReplicas())).build();
    }

    private static void setRevision(ServiceVersion.Builder version, ServiceSpec settings, Revision revision) {
        ManualChanges.replaceSpec(version, settings.toBuilder()
                .setTask(TaskPolicies.withPolicies(revision.getTask(), settings.getTask())).build());
        version.setRevision(revision.getNumber()).setImageDigest(revision.getImageDigest())
                .setMessage(revision.getMessage()).clearImageDetails();
        if (revision.hasImageDetails()) {
            version.setImageDetails(revision.getImageDetails());
        }
    }

    private void setTarget(StackStep.Builder step, Service service, ServiceVersion version) {
        if (!step.getTouched() && runs(service, version)) {
            return;
        }
        if (!step.getTouched()) {
            step.setRevision(service.getRevision());
        }
        step.setTouched(true).setBefore(version).clearFilesOnly();
    }

    private boolean runs(Service service, ServiceVersion version) {
        if (state.rollout(service.getId())
                .filter(RolloutStates::isUnfinished)
                .isPresent()) {
            return false;
        }
        ServiceSpec current = new ServiceViews(state).spec(service);
        ServiceSpec.Builder target = Rotations.keep(state, version).getSpec().toBuilder();
        if (version.getKeepsReplicas() && current.hasReplicated()) {
            target.setReplicated(current.getReplicated());
        }
        target.getTaskBuilder().setForceUpdate(current.getTask().getForceUpdate());
        return current.equals(target.build())
                && state.currentRevision(service).orElseThrow().getImageDigest().equals(version.getImageDigest());
    }

    /**
     * Returns the ids of the versions that the target had, and that a deployment of this stack has replaced. Its
     * services can differ, because an upgrade that stays keeps a version that was withdrawn from the others. Then the
     * current version prevails, and otherwise the oldest.
     */
    private List<String> replacedOwnFiles(StackDeployment target) {
        List<NamedObject> versions = new ArrayList<>();
        for (DeployedService deployed : target.getServicesList()) {
            history().service(deployed).flatMap(_ -> history().revision(deployed)).stream()
                    .flatMap(revision -> FileReference.in(revision.getTask()))
                    .forEach(file -> file.in(state).ifPresent(versions::add));
        }
        versions.sort(Comparator.comparing(NamedObject::getSuperseded)
                .thenComparingLong(version -> version.getMeta().getCreatedVersion()));
        Map<String, NamedObject> byName = new LinkedHashMap<>();
        for (NamedObject version : versions) {
            if (StackLabel.belongsTo(version.getLabelsList(), object.getName())
                    && !FileConsumers.wasRotated(state, version)) {
                byName.putIfAbsent(version.getKindCase() + "/" + version.getName(), version);
            }
        }
        return byName.values().stream().filter(NamedObject::getSuperseded).map(NamedObject::getId).toList();
    }
}
