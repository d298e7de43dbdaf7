package dev.mure.manager.operations.stack;

import dev.mure.client.outcome.CurrentRollout;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.rollout.Rollback;
import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.spec.TargetPorts;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.Revision;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import java.util.List;
import java.util.Optional;

/**
 * Brings a service of a stack to a {@link ServiceVersion}, with the same decisions as a request for that service alone.
 * A rejected change adds nothing to the transaction.
 */
record ServiceChanges(TransactionBuilder transaction) {

    CreateServiceResponse create(String id, ServiceVersion version) throws RejectedException {
        return transaction.add(new CreateService(id, version.getSpec(), login(version), image(version),
                Optional.empty(), takesOverDomains(version.getSpec()), version.getMessage())).response();
    }

    /** Updates the service. If {@code force} is true, its tasks are replaced even if nothing else changes. */
    DecisionResult<UpdateServiceResponse> update(Service service, ServiceVersion version, boolean force)
            throws RejectedException {
        return transaction.add(new UpdateService(
                request(service, version, force).setTakeOverDomains(takesOverDomains(version.getSpec())).build(),
                image(version)));
    }

    /** Updates a job without starting a run. */
    void updateWithoutRun(Service job, ServiceVersion version) throws RejectedException {
        transaction.add(new UpdateService(request(job, version, false).build(), image(version), true, false));
    }

    /** Gives a service that is not in the stack's files other content, as {@code secret update} does. Runs no job. */
    void rotate(Service service, ServiceVersion version) throws RejectedException {
        transaction.add(new UpdateService(
                request(service, version, false).setTakeOverDomains(takesOverDomains(version.getSpec())).build(),
                image(version), service.hasJob(), true));
    }

    /**
     * Returns the service to an earlier version. Its tasks are replaced by a rollback, even if that needs a new
     * revision. The user sees the reason in the rollback's status.
     */
    void restore(Service service, ServiceVersion earlier, String reason) throws RejectedException {
        if (service.hasScheduleStatus()) {
            updateWithoutRun(service, earlier);
            return;
        }
        Optional<List<Mutation>> rollback = planRollback(service, earlier, reason);
        if (rollback.isPresent()) {
            transaction.add(rollback.get());
            return;
        }
        update(service, earlier, false);
        ClusterState state = transaction.state();
        Service updated = state.service(service.getId()).orElseThrow();
        if (updated.getRevision() != service.getRevision() && !updated.hasJob()) {
            // The planner would start an update, which waits for its first batch and its canary.
            transaction.add(Rollback.to(state, updated.toBuilder().setRevision(service.getRevision()).build(),
                    state.currentRevision(updated).orElseThrow(), reason, transaction.nowMillis()));
        }
    }

    /** Returns empty if the version's revision is already current, is not retained, or cannot be rolled back to. */
    private Optional<List<Mutation>> planRollback(Service service, ServiceVersion earlier, String reason) {
        ServiceSpec spec = earlier.getSpec();
        Optional<Revision> target = transaction.state().revision(service.getId(), earlier.getRevision())
                .flatMap(revision -> withVersionsOf(spec.getTask(), revision));
        if (target.isEmpty() || target.get().getNumber() == service.getRevision()) {
            return Optional.empty();
        }
        // The earlier replicas, labels and policies, but the current tasks and the ports on which they listen.
        ServiceSpec settings = TargetPorts.of(service.getEndpoint())
                .applyTo(spec.toBuilder().setTask(TaskPolicies.withPolicies(task(service), spec.getTask())).build());
        TransactionBuilder attempt = transaction.branch();
        try {
            attempt.add(Rollback.store(attempt.state(), target.get()));
            // 1. Restore the settings, which a rollback leaves alone.
            attempt.add(new UpdateService(request(service, settings).setKeepPaused(true)
                    .setTakeOverDomains(takesOverDomains(settings)).build(), ResolvedImage.NONE));
            // 2. Roll the tasks back.
            attempt.add(new RollbackService(RollbackServiceRequest.newBuilder().setService(service.getId())
                    .setToRevision(target.get().getNumber()).build(), Optional.of(reason)));
            // 3. Correct what still differs: target ports that the revision did not record, or a label's spelling.
            Service rolledBack = attempt.state().service(service.getId()).orElseThrow();
            if (!rolledBack.getEndpoint().equals(spec.getEndpoint())
                    || !rolledBack.getLabelsList().equals(spec.getLabelsList())) {
                attempt.add(
                        new UpdateService(request(rolledBack, spec).setKeepPaused(true).build(), ResolvedImage.NONE));
            }
            return Optional.of(attempt.mutations());
        } catch (RejectedException rejection) {
            return Optional.empty(); // For example, the earlier ports do not fit the current tasks.
        }
    }

    /** Returns the revision with the task's versions of secrets and configs; empty if they differ in anything else. */
    private Optional<Revision> withVersionsOf(TaskSpec task, Revision revision) {
        TaskSpec changed = revision.getTask();
        for (FileReference file : FileReference.in(task).toList()) {
            changed = file.applyTo(changed);
        }
        return TaskPolicies.equalIgnoringPolicies(changed, task)
                ? Optional.of(RollbackTargets.withTask(transaction.state(), revision, changed))
                : Optional.empty();
    }

    /** Continues the service's {@code --force} counter: no file specifies it, so it must not count as a difference. */
    private UpdateServiceRequest.Builder request(Service service, ServiceVersion version, boolean force) {
        ServiceSpec.Builder spec = version.getSpec().toBuilder();
        spec.getTaskBuilder().setForceUpdate(task(service).getForceUpdate() + (force ? 1 : 0));
        // A repeated deployment retries a failed update, but approves no canary.
        boolean waitsForUser = transaction.state().rollout(service.getId())
                .filter(rollout -> CurrentRollout.isIntentional(rollout.getPauseCause())).isPresent();
        return request(service, spec.build()).setMessage(version.getMessage()).setKeepPaused(waitsForUser);
    }

    static UpdateServiceRequest.Builder request(Service service, ServiceSpec spec) {
        return UpdateServiceRequest.newBuilder().setService(service.getId()).setSpecVersion(service.getSpecVersion())
                .setSpec(spec);
    }

    static RequestLogin login(ServiceVersion version) {
        return new RequestLogin(
                version.hasRegistryLogin() ? Optional.of(version.getRegistryLogin()) : Optional.empty());
    }

    private static ResolvedImage image(ServiceVersion version) {
        return new ResolvedImage(Optional.of(version.getImageDigest()).filter(digest -> !digest.isEmpty()), List.of(),
                version.hasImageDetails() ? Optional.of(version.getImageDetails()) : Optional.empty());
    }

    private boolean takesOverDomains(ServiceSpec spec) {
        return StackDomains.takesOver(transaction.state(), spec);
    }

    private TaskSpec task(Service service) {
        return new ServiceViews(transaction.state()).spec(service).getTask();
    }
}
