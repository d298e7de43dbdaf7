package dev.mure.manager.operations.stack;

import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.access.DeployPolicy;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.TaskPolicies;
import dev.mure.manager.planning.rollout.ReleaseHistory;
import dev.mure.manager.planning.rollout.StackHistory;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.ManualChanges;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.TargetPorts;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.DeployScope;
import dev.mure.v1.DeployedService;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.StackDeployment;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStepOrBuilder;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;

/**
 * Chooses what a rollback of a stack restores. Every result is a rollout whose steps have the target in {@code before},
 * so returning to any deployment runs just like undoing the last one.
 */
public record RollbackTargets(ClusterState state, NamedObject object) {

    /** For this long, a rollback without a target is taken to be meant for the deployment that has just failed. */
    private static final Duration ALREADY_ROLLED_BACK = Duration.ofHours(1);

    public StackHistory history() {
        return new StackHistory(state, object.getStack());
    }

    /** True if an automatic rollback has completed recently, and nothing was deployed since. */
    public boolean isAlreadyRolledBack(long nowMillis) {
        StackRollout last = object.getStack().getRollout();
        return last.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED && !last.getFailedService().isEmpty()
                && nowMillis < last.getEndedClockMillis() + ALREADY_ROLLED_BACK.toMillis();
    }

    /**
     * Returns the rollback of a deployment: the deployment itself, unless undoing it would restore a bad release. It
     * then returns to the last good deployment or, if that is impossible, to each such service's last good release.
     *
     * @param scope the scope within which the steps must stay, even if they then restore a bad release with a warning;
     *     empty for an admin
     */
    public StackRollout undoing(StackRollout deployment, Optional<DeployScope> scope) {
        if (StackStates.isRollback(deployment) || deployment.getReturnsTo() > 0) {
            return deployment;
        }
        StackRollout direct = withGoodReleases(deployment, this::isFailedManualUpdate);
        StackRollout perService = withGoodReleases(direct, ReleaseHistory::isBad);
        StackRollout best = perService;
        if (direct.getStepsList().stream().anyMatch(step -> restored(step, ReleaseHistory::isBad).isPresent())) {
            best = history().lastGoodBefore(deployment).map(earlier -> retarget(deployment, earlier)).orElse(best);
        }
        if (scope.isEmpty() || best.equals(deployment) || isAllowed(best, scope.get())) {
            return best;
        }
        if (!perService.equals(deployment) && isAllowed(perService, scope.get())) {
            return perService;
        }
        return withBadReleaseWarnings(deployment);
    }

    /** Aims each step that would restore an unwanted release at the last good release before that. */
    private StackRollout withGoodReleases(StackRollout deployment, BiPredicate<ReleaseHistory, Revision> unwanted) {
        StackRollout.Builder rollback = deployment.toBuilder();
        for (StackStep.Builder step : rollback.getStepsBuilderList()) {
            ServiceSpec spec = step.getBefore().getSpec();
            if (spec.hasGlobal() || spec.getReplicated().getReplicas() > 0) {
                restored(step, unwanted).flatMap(revision -> releasesOf(revision).lastGoodBefore(revision)).ifPresent(
                        good -> setRevision(step.getBeforeBuilder(), TargetPorts.of(good).applyTo(spec), good));
            }
        }
        return rollback.build();
    }

    private StackRollout withBadReleaseWarnings(StackRollout deployment) {
        StackRollout.Builder rollback = deployment.toBuilder();
        for (StackStep.Builder step : rollback.getStepsBuilderList()) {
            if (restored(step, ReleaseHistory::isBad).isPresent()) {
                StackStates.addRollbackWarning(step, "service " + step.getServiceName()
                        + " returns to a bad release, because only an admin may restore the last good one: ask an"
                        + " admin to run 'mure explain " + object.getName() + "'");
            }
        }
        return rollback.build();
    }

    /** Returns the revision that undoing the step restores, if it meets the condition. */
    private Optional<Revision> restored(StackStepOrBuilder step, BiPredicate<ReleaseHistory, Revision> condition) {
        return state.serviceByName(step.getServiceName()).filter(_ -> step.getTouched() && !step.getFilesOnly())
                .flatMap(service -> state.revision(service.getId(), step.getBefore().getRevision()))
                .filter(revision -> condition.test(releasesOf(revision), revision));
    }

    private boolean isFailedManualUpdate(ReleaseHistory releases, Revision revision) {
        return !releases.hasWorked(revision) && history().withRelease(releases.service(), revision).isEmpty();
    }

    private ReleaseHistory releasesOf(Revision revision) {
        return new ReleaseHistory(state, state.service(revision.getServiceId()).orElseThrow());
    }

    private boolean isAllowed(StackRollout rollback, DeployScope scope) {
        // This undoes more than the deployer's own change, so the checks that the deployment has passed do not count.
        StackRollout.Builder protecting = rollback.toBuilder().clearDeployScope();
        KeptProtections.addTo(protecting, state);
        try {
            new DeployPolicy(state, scope).checkRollback(protecting.build());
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
        Set<String> fileIds = new LinkedHashSet<>();
        for (DeployedService deployed : target.getServicesList()) {
            String name = deployed.getSettings().getName();
            StackStep.Builder step = Objects.requireNonNullElse(remaining.remove(name), StackStep.getDefaultInstance())
                    .toBuilder().setServiceName(name).clearDependsOn().addAllDependsOn(deployed.getDependsOnList());
            Optional<Service> service = history().service(deployed);
            Optional<Revision> revision = history().revision(deployed);
            if (service.isPresent() && revision.isPresent()) {
                setTarget(step, service.get(), version(deployed, revision.get()));
                fileIds.addAll(replacedOwnFiles(revision.get()));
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
        // These include the secrets that no task mounts, such as a domain's. The first version of each name prevails.
        for (StackRollout later : List.of(object.getStack().getPrevious(), object.getStack().getRollout())) {
            if (later.getIndex() > target.getRolloutIndex() && !StackStates.isRollback(later)) {
                fileIds.addAll(later.getReplacedFileIdsList());
            }
        }
        fileIds.addAll(deployment.getReplacedFileIdsList());
        return rollback.addAllReplacedFileIds(fileIds).build();
    }

    private static ServiceVersion version(DeployedService deployed, Revision revision) {
        ServiceVersion.Builder version = ServiceVersion.newBuilder().setKeepsReplicas(!deployed.getNamesReplicas());
        setRevision(version, deployed.getSettings(), revision);
        return version.setDeployed(ManualChanges.record(version.getSpec(), deployed.getNamesReplicas())).build();
    }

    private static void setRevision(ServiceVersion.Builder version, ServiceSpec settings, Revision revision) {
        version.setSpec(settings.toBuilder().setTask(TaskPolicies.withPolicies(revision.getTask(), settings.getTask())))
                .setRevision(revision.getNumber()).setImageDigest(revision.getImageDigest())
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
                .filter(rollout -> RolloutStates.isInProgress(rollout) || RolloutStates.isPaused(rollout))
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

    /** Returns the ids of the versions that the revision has, and that a deployment of this stack has replaced. */
    private List<String> replacedOwnFiles(Revision revision) {
        return Rotations.outdated(state, revision.getTask()).stream().flatMap(file -> file.in(state).stream())
                .filter(file -> StackLabel.belongsTo(file.getLabelsList(), object.getName())
                        && !FileConsumers.wasRotated(state, file))
                .map(NamedObject::getId).toList();
    }
}
