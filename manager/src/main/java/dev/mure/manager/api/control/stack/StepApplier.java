package dev.mure.manager.api.control.stack;

import dev.mure.manager.api.control.service.CreateService;
import dev.mure.manager.api.control.service.RequestLogin;
import dev.mure.manager.api.control.service.ResolvedImage;
import dev.mure.manager.api.control.service.RemoveService;
import dev.mure.manager.api.control.service.RollbackService;
import dev.mure.manager.api.control.service.ServiceViews;
import dev.mure.manager.api.control.service.TaskPolicies;
import dev.mure.manager.api.control.service.UpdateService;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.ServiceLogins;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.Revision;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import dev.mure.v1.StackStepOrBuilder;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import java.util.List;
import java.util.Optional;

/** Applies the step of one service of a stack, with the same decisions as a request for that service alone. */
record StepApplier(TransactionBuilder series, IdSource ids) {

    /** Brings the service to the step's target version, and records its previous version in the step. */
    void take(StackStep.Builder step, boolean back) throws RejectedException {
        Optional<Service> service = series.state().serviceByName(step.getServiceName());
        if (back && step.getGoes() && service.filter(Service::hasJob).isPresent()
                && new JobRollback(series, service.get()).keep(step)) {
            step.clearGoes().setProgress(Progress.DONE).setClockMillis(series.nowMillis());
            return;
        }
        Optional<ServiceVersion> present = service.map(found -> version(found, step));
        ServiceVersion wanted = back ? step.getBefore() : step.getNext();
        if (step.getGoes()) {
            if (service.isPresent()) {
                series.add(new RemoveService(service.get().getId()));
            }
        } else if (service.isEmpty()) {
            create(wanted);
            if (step.hasBefore()) {
                // Revisions restart at 1, so an equal number would not prove that nothing was started.
                step.getBeforeBuilder().clearRevision();
            }
        } else if (!back) {
            Service found = service.get();
            boolean rerun = JobRuns.isAbandoned(series.state(), found, step.getDeployed())
                    && !JobRuns.isRunning(series.state(), found);
            update(found, scaled(wanted, found), rerun);
        } else {
            restore(service.get(), scaled(wanted, service.get()));
        }
        if (!step.getTouched()) {
            present.ifPresent(step::setBefore);
        } else if (step.hasBefore() && !wanted.getKeepsReplicas()) {
            step.getBeforeBuilder().clearKeepsReplicas();
        }
        step.clearDeployed();
        if (!step.getGoes() && wanted.hasDeployed()) {
            step.setDeployed(wanted.getDeployed());
        }
        begun(step);
    }

    /**
     * Updates a service that is not in the stack's files to the current versions of the replaced secrets and configs.
     * Its other settings belong to its owner, who may change them at any time, so the rollback uses this method too.
     */
    void updateFiles(StackStep.Builder step, FileConsumers files, boolean back) throws RejectedException {
        Optional<Service> user = series.state().serviceByName(step.getServiceName())
                .filter(service -> !service.hasJob() && !files.outdatedFiles(service).isEmpty());
        if (user.isEmpty()) {
            step.setProgress(Progress.DONE).setClockMillis(series.nowMillis());
            return;
        }
        Service service = user.get();
        if (!step.getTouched()) {
            step.setBefore(ServiceVersion.newBuilder().setRevision(service.getRevision()));
        }
        ServiceVersion wanted = version(service, step).toBuilder()
                .setSpec(files.updated(spec(service)))
                .setRevision(step.getBefore().getRevision())
                .build();
        if (back && service.getRevision() == step.getRevision()) {
            restore(service, wanted);
        } else {
            update(service, wanted);
        }
        begun(step);
    }

    private void begun(StackStep.Builder step) {
        step.setTouched(true)
                .clearNext()
                .setProgress(Progress.UNDER_WAY)
                .setClockMillis(series.nowMillis())
                .setRevision(series.state().serviceByName(step.getServiceName()).map(Service::getRevision).orElse(0L));
    }

    /**
     * Keeps the current replica count if the version does not set it: an autoscaler may have changed it since the
     * deployment started.
     */
    private static ServiceVersion scaled(ServiceVersion version, Service service) {
        return version.getKeepsReplicas() && service.hasReplicated() && !service.hasJob()
                ? version.toBuilder().setSpec(version.getSpec().toBuilder().setReplicated(service.getReplicated()))
                        .build()
                : version;
    }

    private void restore(Service service, ServiceVersion before) throws RejectedException {
        if (!rollsBack(service, before)) {
            update(service, before);
        }
    }

    CreateServiceResponse create(ServiceVersion version) throws RejectedException {
        return series.add(new CreateService(ids.next(), version.getSpec(), login(version), image(version))).answer();
    }

    /** Keeps the {@code --force} counter: no file specifies it, so it does not count as a difference. */
    DecisionResult<UpdateServiceResponse> update(Service service, ServiceVersion version) throws RejectedException {
        return update(service, version, false);
    }

    private DecisionResult<UpdateServiceResponse> update(Service service, ServiceVersion version, boolean force)
            throws RejectedException {
        ServiceSpec.Builder spec = version.getSpec().toBuilder();
        spec.getTaskBuilder().setForceUpdate(spec(service).getTask().getForceUpdate() + (force ? 1 : 0));
        return series.add(new UpdateService(request(service, spec.build()).build(), image(version)));
    }

    /**
     * Restores the revision as a rollback, which uses the rollback policy and skips canaries. Replicas, labels and
     * similar settings are restored first, because a rollback leaves them alone. Returns false if that is impossible:
     * the revision may have been pruned, or the old ports may not fit the current tasks.
     */
    private boolean rollsBack(Service service, ServiceVersion before) {
        TaskSpec task = before.getSpec().getTask();
        if (service.getRevision() == before.getRevision()
                || series.state().revision(service.getId(), before.getRevision())
                        .filter(kept -> TaskPolicies.onlyDiffer(kept.getTask(), task)).isEmpty()) {
            return false;
        }
        ServiceSpec rest =
                before.getSpec().toBuilder().setTask(TaskPolicies.with(spec(service).getTask(), task)).build();
        TransactionBuilder both = series.branch();
        try {
            both.add(new UpdateService(request(service, rest).setKeepPaused(true).build(), ResolvedImage.NONE));
            both.add(new RollbackService(RollbackServiceRequest.newBuilder()
                    .setService(service.getId())
                    .setToRevision(before.getRevision())
                    .build()));
        } catch (RejectedException refusal) {
            return false;
        }
        series.add(both.mutations());
        return true;
    }

    /**
     * Captures the service's version before its step. Includes the registry credentials if the step removes the
     * service, because they are deleted with it.
     */
    private ServiceVersion version(Service service, StackStepOrBuilder step) {
        ServiceVersion.Builder version = ServiceVersion.newBuilder().setSpec(spec(service))
                .setRevision(service.getRevision())
                .setKeepsReplicas(step.getNext().getKeepsReplicas())
                .setImageDigest(series.state().currentRevision(service).map(Revision::getImageDigest).orElse(""));
        series.state().currentRevision(service).filter(Revision::hasImageDetails)
                .ifPresent(revision -> version.setImageDetails(revision.getImageDetails()));
        if (step.hasDeployed()) {
            version.setDeployed(step.getDeployed());
        }
        if (step.getGoes()) {
            ServiceLogins.find(series.state(), service.getId(), version.getSpec().getTask().getContainer().getImage())
                    .ifPresent(version::setRegistryLogin);
        }
        return version.build();
    }

    private ServiceSpec spec(Service service) {
        return new ServiceViews(series.state()).spec(service);
    }

    static UpdateServiceRequest.Builder request(Service service, ServiceSpec spec) {
        return UpdateServiceRequest.newBuilder()
                .setService(service.getId())
                .setSpecVersion(service.getSpecVersion())
                .setSpec(spec);
    }

    static RequestLogin login(ServiceVersion version) {
        return new RequestLogin(version.hasRegistryLogin() ? Optional.of(version.getRegistryLogin()) : Optional.empty());
    }

    private static ResolvedImage image(ServiceVersion version) {
        return new ResolvedImage(Optional.of(version.getImageDigest()).filter(text -> !text.isEmpty()), List.of(),
                version.hasImageDetails() ? Optional.of(version.getImageDetails()) : Optional.empty());
    }
}
