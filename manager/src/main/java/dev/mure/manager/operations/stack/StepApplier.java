package dev.mure.manager.operations.stack;

import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.TaskPolicies;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.ServiceLogins;
import dev.mure.manager.planning.StackStates;
import dev.mure.manager.planning.rollout.RevisionMarks;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.TargetPorts;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.Revision;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.StackRolloutOrBuilder;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import dev.mure.v1.StackStepOrBuilder;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import java.util.List;
import java.util.Optional;

/** Applies the step of one service of a stack, with the same decisions as a request for that service alone. */
record StepApplier(TransactionBuilder transaction, IdSource ids) {

    /** Brings the service to the step's target version, and records its previous version in the step. */
    void apply(StackStep.Builder step, StackRolloutOrBuilder rollout) throws RejectedException {
        boolean rollingBack = StackStates.isRollback(rollout);
        Optional<Service> service = transaction.state().serviceByName(step.getServiceName());
        if (rollingBack && step.getGoes() && service.filter(Service::hasJob).isPresent()
                && new JobRollback(transaction, service.get()).tryKeep(step)) {
            step.clearGoes().setProgress(Progress.DONE).setClockMillis(transaction.nowMillis());
            return;
        }
        Optional<ServiceVersion> current = service.map(found -> captureVersion(found, step));
        ServiceVersion target = rollingBack ? step.getBefore() : step.getNext();
        if (step.getGoes()) {
            if (service.isPresent()) {
                transaction.add(new RemoveService(service.get().getId()));
            }
        } else if (service.isEmpty()) {
            create(target);
            if (step.hasBefore()) {
                // Revisions restart at 1, so an equal number would not prove that nothing was started.
                step.getBeforeBuilder().clearRevision();
            }
        } else if (!rollingBack) {
            Service found = service.get();
            boolean rerun = JobRuns.isAbandoned(transaction.state(), found, step.getDeployed())
                    && !JobRuns.isRunning(transaction.state(), found) && !target.getSpec().hasSchedule();
            update(found, withCurrentReplicas(target, found), rerun);
        } else {
            restore(service.get(), withCurrentReplicas(target, service.get()), rollout);
        }
        if (!step.getTouched()) {
            current.ifPresent(step::setBefore);
        } else if (step.hasBefore() && !target.getKeepsReplicas()) {
            step.getBeforeBuilder().clearKeepsReplicas();
        }
        step.clearDeployed();
        if (!step.getGoes() && target.hasDeployed()) {
            step.setDeployed(target.getDeployed());
        }
        markStarted(step);
    }

    /**
     * Updates a service that is not in the stack's files to the current versions of the replaced secrets and configs.
     * Its other settings belong to its owner, who may change them at any time, so the rollback uses this method too.
     */
    void updateFiles(StackStep.Builder step, FileConsumers consumers, StackRolloutOrBuilder rollout)
            throws RejectedException {
        Optional<Service> consumer = transaction.state().serviceByName(step.getServiceName())
                .filter(service -> !service.hasJob() && !consumers.outdatedFiles(service).isEmpty());
        if (consumer.isEmpty()) {
            step.setProgress(Progress.DONE).setClockMillis(transaction.nowMillis());
            return;
        }
        Service service = consumer.get();
        if (!step.getTouched()) {
            step.setBefore(ServiceVersion.newBuilder().setRevision(service.getRevision()));
        }
        ServiceVersion target = captureVersion(service, step).toBuilder()
                .clearMessage()
                .setSpec(consumers.withCurrentVersions(spec(service)))
                .setRevision(step.getBefore().getRevision())
                .build();
        if (StackStates.isRollback(rollout) && service.getRevision() == step.getRevision()) {
            restore(service, target, rollout);
        } else {
            update(service, target);
        }
        markStarted(step);
    }

    /** Records the service's previous version in a step that has not started, because a handover is changing it. */
    void recordBefore(StackStep.Builder step) {
        transaction.state().serviceByName(step.getServiceName()).filter(_ -> !step.getTouched())
                .ifPresent(service -> step.setBefore(captureVersion(service, step)).setTouched(true));
    }

    private void markStarted(StackStep.Builder step) {
        step.setTouched(true)
                .clearNext()
                .setProgress(Progress.UNDER_WAY)
                .setClockMillis(transaction.nowMillis())
                .setRevision(
                        transaction.state().serviceByName(step.getServiceName()).map(Service::getRevision).orElse(0L));
    }

    /**
     * Keeps the current replica count if the version does not set it: an autoscaler may have changed it since the
     * deployment started.
     */
    private static ServiceVersion withCurrentReplicas(ServiceVersion version, Service service) {
        return version.getKeepsReplicas() && service.hasReplicated() && !service.hasJob()
                ? version.toBuilder().setSpec(version.getSpec().toBuilder().setReplicated(service.getReplicated()))
                        .build()
                : version;
    }

    private void restore(Service service, ServiceVersion before, StackRolloutOrBuilder rollout)
            throws RejectedException {
        if (service.hasScheduleStatus()) {
            restoreScheduledJob(service, before);
        } else if (!tryRollback(service, before, rollbackReason(rollout))) {
            update(service, before);
            Revision restored = transaction.state().service(service.getId())
                    .flatMap(transaction.state()::currentRevision).orElseThrow();
            transaction.add(RevisionMarks
                    .toMutations(RevisionMarks.rolledBack(transaction.state(), service.getRevision(), restored)));
        }
    }

    private static String rollbackReason(StackRolloutOrBuilder rollout) {
        return rollout.getFailedService().isEmpty()
                ? "manually requested rollback of the stack"
                : "stack rolled back due to failure of service " + rollout.getFailedService();
    }

    /** Starts no run, not even if the job had no schedule before. */
    private void restoreScheduledJob(Service job, ServiceVersion before) throws RejectedException {
        ServiceSpec.Builder spec = before.getSpec().toBuilder();
        spec.getTaskBuilder().setForceUpdate(spec(job).getTask().getForceUpdate());
        transaction.add(new UpdateService(request(job, spec.build()).setMessage(before.getMessage()).build(),
                image(before), true));
    }

    CreateServiceResponse create(ServiceVersion version) throws RejectedException {
        return transaction.add(new CreateService(ids.next(), version.getSpec(), login(version), image(version),
                Optional.empty(), StackDomains.takesOver(transaction.state(), version.getSpec()), version.getMessage()))
                .response();
    }

    /** Keeps the {@code --force} counter: no file specifies it, so it does not count as a difference. */
    DecisionResult<UpdateServiceResponse> update(Service service, ServiceVersion version) throws RejectedException {
        return update(service, version, false);
    }

    private DecisionResult<UpdateServiceResponse> update(Service service, ServiceVersion version, boolean force)
            throws RejectedException {
        ServiceSpec.Builder spec = version.getSpec().toBuilder();
        spec.getTaskBuilder().setForceUpdate(spec(service).getTask().getForceUpdate() + (force ? 1 : 0));
        return transaction.add(new UpdateService(
                request(service, spec.build()).setMessage(version.getMessage())
                        .setTakeOverDomains(StackDomains.takesOver(transaction.state(), version.getSpec())).build(),
                image(version)));
    }

    /**
     * Restores the revision as a rollback, which uses the rollback policy and skips canaries. Replicas, labels and
     * similar settings are restored first, because a rollback leaves them alone. Returns false if that is impossible:
     * the revision may have been pruned, or the old ports may not fit the current tasks.
     */
    private boolean tryRollback(Service service, ServiceVersion before, String reason) {
        TaskSpec task = before.getSpec().getTask();
        if (service.getRevision() == before.getRevision()
                || transaction.state().revision(service.getId(), before.getRevision())
                        .filter(retained -> TaskPolicies.equalIgnoringPolicies(retained.getTask(), task)).isEmpty()) {
            return false;
        }
        // The current tasks keep their target ports until they are replaced.
        ServiceSpec otherSettings = TargetPorts.of(service.getEndpoint()).applyTo(
                before.getSpec().toBuilder().setTask(TaskPolicies.withPolicies(spec(service).getTask(), task)).build());
        TransactionBuilder attempt = transaction.branch();
        try {
            attempt.add(
                    new UpdateService(request(service, otherSettings).setKeepPaused(true)
                            .setTakeOverDomains(StackDomains.takesOver(transaction.state(), otherSettings)).build(),
                            ResolvedImage.NONE));
            attempt.add(new RollbackService(RollbackServiceRequest.newBuilder()
                    .setService(service.getId())
                    .setToRevision(before.getRevision())
                    .build(), Optional.of(reason)));
            Service rolledBack = attempt.state().service(service.getId()).orElseThrow();
            // The revision may have no record of its targets, and a label may have been spelled differently.
            if (!rolledBack.getEndpoint().equals(before.getSpec().getEndpoint())
                    || !rolledBack.getLabelsList().equals(before.getSpec().getLabelsList())) {
                attempt.add(new UpdateService(request(rolledBack, before.getSpec()).setKeepPaused(true).build(),
                        ResolvedImage.NONE));
            }
        } catch (RejectedException rejection) {
            return false;
        }
        transaction.add(attempt.mutations());
        return true;
    }

    /**
     * Captures the service's version before its step. Includes the registry credentials if the step removes the
     * service, because they are deleted with it.
     */
    private ServiceVersion captureVersion(Service service, StackStepOrBuilder step) {
        ServiceVersion.Builder version = ServiceVersion.newBuilder().setSpec(spec(service))
                .setRevision(service.getRevision())
                .setKeepsReplicas(step.getNext().getKeepsReplicas())
                .setImageDigest(transaction.state().currentRevision(service).map(Revision::getImageDigest).orElse(""));
        transaction.state().currentRevision(service).filter(Revision::hasImageDetails)
                .ifPresent(revision -> version.setImageDetails(revision.getImageDetails()));
        transaction.state().currentRevision(service).map(Revision::getMessage).ifPresent(version::setMessage);
        if (step.hasDeployed()) {
            version.setDeployed(step.getDeployed());
        }
        if (step.getGoes()) {
            ServiceLogins
                    .find(transaction.state(), service.getId(), version.getSpec().getTask().getContainer().getImage())
                    .ifPresent(version::setRegistryLogin);
        }
        return version.build();
    }

    private ServiceSpec spec(Service service) {
        return new ServiceViews(transaction.state()).spec(service);
    }

    static UpdateServiceRequest.Builder request(Service service, ServiceSpec spec) {
        return UpdateServiceRequest.newBuilder()
                .setService(service.getId())
                .setSpecVersion(service.getSpecVersion())
                .setSpec(spec);
    }

    static RequestLogin login(ServiceVersion version) {
        return new RequestLogin(
                version.hasRegistryLogin() ? Optional.of(version.getRegistryLogin()) : Optional.empty());
    }

    static ResolvedImage image(ServiceVersion version) {
        return new ResolvedImage(Optional.of(version.getImageDigest()).filter(digest -> !digest.isEmpty()), List.of(),
                version.hasImageDetails() ? Optional.of(version.getImageDetails()) : Optional.empty());
    }
}
