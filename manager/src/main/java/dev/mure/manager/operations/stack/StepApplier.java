package dev.mure.manager.operations.stack;

import dev.mure.manager.operations.access.DeployPolicy;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.planning.service.ServiceLogins;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.planning.stack.ManualChanges;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.HostAccessPolicy;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.DeployedSettings;
import dev.mure.v1.Domain;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import java.util.List;
import java.util.Optional;

/**
 * Starts the steps of a stack's rollout. A step changes one service: a deployment to the step's {@code next} version, a
 * rollback to its {@code before} version. The step also records:
 *
 * <ul>
 * <li>{@code touched} and {@code before}, at its first change: there is something to roll back, and to what;
 * <li>{@code deployed}: the settings that it applied, by which the next deployment detects changes made by hand.
 * </ul>
 */
record StepApplier(TransactionBuilder transaction, IdSource ids, StackRollout.Builder rollout) {

    /** Starts one of the rollout's steps. Its service keeps the domains that other steps take over until they serve. */
    void start(StackStep.Builder step, FileConsumers consumers) throws RejectedException {
        if (step.getFilesOnly()) {
            updateSecretsAndConfigs(step, consumers);
            return;
        }
        boolean rollingBack = StackStates.isRollback(rollout);
        StackDomains domains = new StackDomains(transaction, rollingBack);
        List<Domain> released = domains.released(step.build());
        List<Domain> passing = released.isEmpty()
                ? List.of()
                : rollout.getStepsList().stream().flatMap(other -> domains.passing(released, other).stream()).distinct()
                        .toList();
        apply(step);
        domains.retain(step.getServiceName(), passing);
        List<String> previousOwners = rollingBack ? List.of() : domains.previousOwners(step.getServiceName());
        if (!previousOwners.isEmpty()) {
            rollout.getStepsBuilderList().stream().filter(other -> previousOwners.contains(other.getServiceName()))
                    .forEach(this::recordBefore);
        }
    }

    /** Removes, creates, restores or updates the step's service. */
    private void apply(StackStep.Builder step) throws RejectedException {
        boolean rollingBack = StackStates.isRollback(rollout);
        if (rollingBack && step.hasBefore()) {
            step.setBefore(Rotations.keep(transaction.state(), step.getBefore()));
        } else if (rollout.hasDeployScope() && step.hasNext()) {
            // A secret may have been rotated while the step waited.
            serviceOf(step).ifPresent(service -> step.getNextBuilder().setSpec(
                    RestrictedDeployment.withCurrentFiles(transaction.state(), service, step.getNext().getSpec())));
        }
        if (rollout.hasDeployScope()) {
            // An admin may have changed the service since the request was checked.
            new DeployPolicy(transaction.state(), rollout.getDeployScope()).checkStep(step.build(), rollout);
        }
        boolean removesService = step.getGoes();
        Optional<Service> service = serviceOf(step);
        if (rollingBack && removesService && service.filter(Service::hasJob).isPresent()) {
            // A job's work cannot be undone, so one that has run may stay, with its logs.
            boolean kept = new JobRollback(transaction).tryKeep(service.get(), step, rollout.hasDeployScope());
            if (kept) {
                markDone(step.clearGoes());
                return;
            }
        }

        Optional<ServiceVersion> current = service.map(found -> currentVersion(transaction.state(), found, step));
        boolean wasUnfinished = service.filter(job -> job.hasJob() && !job.hasScheduleStatus()
                && !JobRuns.isFinished(transaction.state(), job)).isPresent();
        ServiceVersion target = rollingBack ? step.getBefore() : step.getNext();
        ServiceChanges changes = new ServiceChanges(transaction);
        if (removesService) {
            if (service.isPresent()) {
                transaction.add(new RemoveService(service.get().getId(), rollingBack));
            }
        } else if (service.isEmpty()) {
            changes.create(ids.next(), target);
            if (step.hasBefore()) {
                step.getBeforeBuilder().clearRevision(); // The new service counts its revisions from 1 again.
            }
        } else if (rollingBack) {
            changes.restore(service.get(), withCurrentReplicas(target, service.get()), rollbackReason());
        } else {
            changes.update(service.get(), withCurrentReplicas(target, service.get()), needsRerun(service.get(), step));
        }

        recordRollbackTarget(step, wasUnfinished ? current.map(job -> asAbandoned(job, step)) : current, target);
        step.clearDeployed();
        if (!removesService && target.hasDeployed()) {
            // The result may differ from the plan's, for example in the number that a published port gets.
            step.setDeployed(rollingBack
                    ? restoredSettings(target)
                    : ManualChanges.record(new ServiceViews(transaction.state()).spec(serviceOf(step).orElseThrow()),
                            target.getDeployed().getNamesReplicas()));
        }
        markStarted(step);
    }

    /** Marks the version of an unfinished job if the step has replaced its run, which may have been started by hand. */
    private ServiceVersion asAbandoned(ServiceVersion job, StackStep.Builder step) {
        if (!job.hasDeployed() || serviceOf(step).filter(now -> now.getRevision() != job.getRevision()).isEmpty()) {
            return job;
        }
        return job.toBuilder().setDeployed(job.getDeployed().toBuilder().setUnfinishedRevision(job.getRevision()))
                .build();
    }

    /** Host access that was disabled since is not restored, and that is no change made by hand. */
    private DeployedSettings restoredSettings(ServiceVersion target) {
        ServiceVersion.Builder restored = target.toBuilder();
        ManualChanges.replaceSpec(restored, HostAccessPolicy.restrict(transaction.state(), target.getSpec()));
        return restored.getDeployed();
    }

    /**
     * A deployment that supersedes an unfinished one inherits its touched steps, so that a rollback undoes both. Such a
     * step keeps its {@code before}.
     */
    private static void recordRollbackTarget(StackStep.Builder step, Optional<ServiceVersion> current,
            ServiceVersion target) {
        if (!step.getTouched()) {
            current.ifPresent(step::setBefore);
        } else if (step.hasBefore() && !target.getKeepsReplicas()) {
            step.getBeforeBuilder().clearKeepsReplicas(); // This change sets the replicas, so its rollback must too.
        }
    }

    /**
     * Gives a service outside the stack the current versions of the replaced secrets and configs. Its other settings
     * belong to its owner, so a rollback also changes only those versions.
     */
    void updateSecretsAndConfigs(StackStep.Builder step, FileConsumers consumers) throws RejectedException {
        Optional<Service> outdated =
                serviceOf(step).filter(service -> !service.hasJob() && !consumers.outdatedFiles(service).isEmpty());
        if (outdated.isEmpty()) {
            markDone(step);
            return;
        }
        Service service = outdated.get();
        if (!step.getTouched()) {
            step.setBefore(ServiceVersion.newBuilder().setRevision(service.getRevision()));
        }

        ServiceVersion current = currentVersion(transaction.state(), service, step);
        ServiceVersion.Builder target =
                current.toBuilder().setSpec(consumers.withCurrentVersions(current.getSpec())).clearMessage()
                        .setRevision(step.getBefore().getRevision()); // The revision that `restore` returns to.
        // If the owner has updated the service since, returning to that revision would undo the update.
        boolean hasRevisionFromThisStep = service.getRevision() == step.getRevision();
        if (StackStates.isRollback(rollout) && hasRevisionFromThisStep) {
            new ServiceChanges(transaction).restore(service, target.build(), rollbackReason());
        } else {
            new ServiceChanges(transaction).rotate(service, target.build());
        }
        markStarted(step);
    }

    /** Records {@code before} in a step that is still waiting, because another step takes a domain from its service. */
    private void recordBefore(StackStep.Builder step) {
        if (!step.getTouched()) {
            serviceOf(step).ifPresent(
                    service -> step.setBefore(currentVersion(transaction.state(), service, step)).setTouched(true));
        }
    }

    /** Returns all that a rollback needs to bring the service back as it is now. */
    static ServiceVersion currentVersion(ClusterState state, Service service, StackStep.Builder step) {
        Revision revision = state.currentRevision(service).orElse(Revision.getDefaultInstance());
        ServiceVersion.Builder version = ServiceVersion.newBuilder().setSpec(new ServiceViews(state).spec(service))
                .setRevision(service.getRevision()).setImageDigest(revision.getImageDigest())
                .setMessage(revision.getMessage());
        // A rollback resets the replicas only if the deployment sets them.
        version.setKeepsReplicas(step.getNext().getKeepsReplicas());
        if (revision.hasImageDetails()) {
            version.setImageDetails(revision.getImageDetails());
        }
        if (step.hasDeployed()) {
            version.setDeployed(step.getDeployed());
        }
        if (step.getGoes()) { // The step removes the service, and with it the registry credentials.
            ServiceLogins.find(state, service.getId(), revision.getTask().getContainer().getImage())
                    .ifPresent(version::setRegistryLogin);
        }
        return version.build();
    }

    /** A version that does not set the replicas keeps the current count, which an autoscaler may just have changed. */
    private static ServiceVersion withCurrentReplicas(ServiceVersion version, Service service) {
        if (!version.getKeepsReplicas() || !service.hasReplicated() || service.hasJob()) {
            return version;
        }
        return version.toBuilder().setSpec(version.getSpec().toBuilder().setReplicated(service.getReplicated()))
                .build();
    }

    /** True for a job whose last run did not complete: it runs again even if its spec is unchanged. */
    private boolean needsRerun(Service service, StackStep.Builder step) {
        return JobRuns.isAbandoned(transaction.state(), service, step.getDeployed())
                && !JobRuns.isRunning(transaction.state(), service) && !step.getNext().getSpec().hasSchedule();
    }

    private String rollbackReason() {
        return StackStates.hasFailed(rollout)
                ? "stack rolled back due to failure of service " + rollout.getFailedService()
                : "manually requested rollback of the stack";
    }

    private void markStarted(StackStep.Builder step) {
        step.setProgress(Progress.UNDER_WAY).setClockMillis(transaction.nowMillis()).setTouched(true).clearNext()
                .setRevision(serviceOf(step).map(Service::getRevision).orElse(0L));
    }

    private void markDone(StackStep.Builder step) {
        step.setProgress(Progress.DONE).setClockMillis(transaction.nowMillis());
    }

    private Optional<Service> serviceOf(StackStep.Builder step) {
        return transaction.state().serviceByName(step.getServiceName());
    }
}
