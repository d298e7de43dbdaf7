package dev.mure.manager.operations.access;

import com.google.protobuf.ByteString;
import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.operations.service.IngressPorts;
import dev.mure.manager.operations.service.PinnedFiles;
import dev.mure.manager.operations.service.PinnedNetworks;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.planning.access.DeployCertificates;
import dev.mure.manager.planning.rollback.ReleaseHistory;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.rollback.StackHistory;
import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.planning.stack.ManualChanges;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.HostAccessPolicy;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.SpecDefaults;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.Denial;
import dev.mure.v1.DeployScope;
import dev.mure.v1.DeployedSettings;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Revision;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.Stack;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackRolloutOrBuilder;
import dev.mure.v1.StackStep;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Decides whether the holder of a deploy certificate may change a service. A deployment and a rollback are checked when
 * they are requested, and each of their steps again in the transaction that starts it.
 */
public record DeployPolicy(ClusterState state, DeployScope scope) {

    private static final String NEEDS_ADMIN = "a deploy certificate cannot change this: an admin must deploy this once";

    /**
     * Returns the policy that the certificate's record grants.
     *
     * @throws RejectedException if there is no record, as after the restore of an older backup, or it is revoked
     */
    public static DeployPolicy ofCertificate(ClusterState state, ByteString keyDigest) throws RejectedException {
        for (ClientCertificate certificate : DeployCertificates.all(state)) {
            if (certificate.getKeyDigest().equals(keyDigest)) {
                return new DeployPolicy(state, certificate.getDeployScope());
            }
        }
        throw denied("this deploy certificate was revoked, or is not known to the cluster: request a new one");
    }

    public static RejectedException denied(String message) {
        return new RejectedException(RejectedException.Kind.DENIED, message);
    }

    /** @param subject the object whose fields are denied, with its separator; empty for the request */
    public static RejectedException denied(String subject, List<String> fields, String reason) {
        return new RejectedException(
                Denial.newBuilder().setSubject(subject).addAllFields(fields).setReason(": " + reason).build());
    }

    /** Returns the rejection for fields that are not on the allow-list. */
    public static RejectedException needsAdmin(String subject, List<String> fields) {
        return denied(subject, fields, NEEDS_ADMIN);
    }

    /** Returns the rejection for a change that is no single field. */
    public static RejectedException needsAdmin(String change) {
        return denied(change + ": " + NEEDS_ADMIN);
    }

    static void requireOwnStack(String own, String requested) throws RejectedException {
        if (!own.equals(requested)) {
            throw denied("stack " + ObjectLookup.formatReference(requested) + ": this certificate is only for stack "
                    + own);
        }
    }

    public DeployerImages images() {
        return new DeployerImages(state, scope.getStack());
    }

    /**
     * Returns the stack's record, if the deployer may start a deployment or a rollback now. Superseding an admin's
     * deployment would cancel its remaining steps, and inherit its rollback.
     */
    public Stack requireAvailable(String name) throws RejectedException {
        requireOwnStack(scope.getStack(), name);
        Stack stack = state.objectNamed(KindCase.STACK, name).filter(object -> object.getName().equals(name))
                .map(NamedObject::getStack).orElse(Stack.getDefaultInstance());
        if (StackStates.isInProgress(stack.getRollout()) && !stack.getRollout().hasDeployScope()) {
            throw denied("stack " + name + ": an admin's deployment is in progress: retry when it has ended");
        }
        return stack;
    }

    /** Returns a service of the stack. Its label decides, which only an admin can set; its name proves nothing. */
    public Service requireMember(String name) throws RejectedException {
        return state.serviceByName(name)
                .filter(service -> StackLabel.belongsTo(service.getLabelsList(), scope.getStack()))
                .orElseThrow(() -> denied((deployedSettings(name).getFingerprintsCount() > 0
                        ? "was removed by hand"
                        : "is not a service of stack " + scope.getStack()) + ": an admin must deploy this once"));
    }

    /** Checks all that the rollback of a deployment would restore. */
    public void checkRollback(StackRollout target) throws RejectedException {
        if (target.getReplacedFileIdsCount() > 0 || target.getNewObjectIdsCount() > 0) {
            throw needsAdmin("rollback: secrets, configs or networks");
        }
        AllowedFields.requireOnly("rollback: ", target, "index", "state", "message", "author", "started_at", "ended_at",
                "ended_clock_millis", "steps", "failure", "failed_service", "aborted", "deploy_scope", "returns_to");
        Map<String, List<String>> dependencies = state.objectNamed(KindCase.STACK, scope.getStack())
                .<Map<String, List<String>>>map(stack -> StackStates.dependencies(stack.getStack())).orElse(Map.of());
        StackRollout started = target.toBuilder().setState(RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED).build();
        for (StackStep step : target.getStepsList()) {
            try {
                if (target.getReturnsTo() > 0 && !Set.copyOf(step.getDependsOnList())
                        .equals(Set.copyOf(dependencies.getOrDefault(step.getServiceName(), List.of())))) {
                    throw needsAdmin("", List.of("depends_on"));
                }
                if (step.getTouched()) {
                    requireGoodTarget(step, started);
                    checkRestore(step, target.hasDeployScope() && target.getReturnsTo() == 0);
                }
            } catch (RejectedException rejection) {
                throw rejection.withPrefix("rollback of service " + step.getServiceName());
            }
        }
    }

    /** Checks a step that is about to start. */
    public void checkStep(StackStep step, StackRolloutOrBuilder rollout) throws RejectedException {
        if (StackStates.isRollback(rollout)) {
            requireGoodTarget(step, rollout);
            checkRestore(step, true);
        } else if (step.getGoes()) {
            throw needsAdmin("its removal");
        } else {
            Service service = requireMember(step.getServiceName());
            checkUpdate(service, targetSpec(step.getNext(), service));
        }
    }

    /** Checks the spec that a deployment gives a service. */
    public void checkUpdate(Service service, ServiceSpec requested) throws RejectedException {
        ServiceSpec before = currentSpec(service);
        ServiceSpec after = storedForm(service, before, requested);
        if (after.hasReplicated() && before.hasReplicated() && !requested.getReplicated().hasReplicas()
                && !deployedSettings(service.getName()).getNamesReplicas()) {
            // Files that never had a number of replicas keep the current one.
            after = after.toBuilder().setReplicated(before.getReplicated()).build();
        }
        ServiceSpec restricted = AllowedFields.withRestrictions(before, after);
        try {
            if (labelsItsImage(after)) {
                checkFields(withoutImageLabel(restricted), withoutImageLabel(after));
            } else {
                checkFields(restricted, after);
            }
            checkValues(withStoppedRun(service, before), after);
        } catch (RejectedException rejection) {
            throw withManualChanges(rejection, service, before, after);
        }
        checkFallback(service, before);
    }

    /** Says which of the denied fields were changed by hand, because the deployer may not have touched them. */
    private RejectedException withManualChanges(RejectedException rejection, Service service, ServiceSpec before,
            ServiceSpec after) {
        Denial denial = rejection.denial().orElseGet(Denial::getDefaultInstance);
        List<String> settings = ManualChanges.overwritten(deployedSettings(service.getName()), before, after).stream()
                .filter(path -> denial.getFieldsList().stream().anyMatch(field -> overlap(field, path)))
                .map(ManualChanges::describe).distinct().toList();
        return settings.isEmpty()
                ? rejection
                : new RejectedException(denial.toBuilder().setReason(denial.getReason()
                        + " (changed by hand since the last deployment: " + String.join(", ", settings) + ")").build());
    }

    private static boolean overlap(String path, String other) {
        return (path + '.').startsWith(other + '.') || other.startsWith(path + '.');
    }

    /** A step still aims at a bad release if the last good one is beyond the scope, unless the rollback returns to a whole deployment. */
    private void requireGoodTarget(StackStep step, StackRolloutOrBuilder rollback) throws RejectedException {
        if (rollback.getReturnsTo() == 0 && state.objectNamed(KindCase.STACK, scope.getStack())
                .flatMap(stack -> RollbackTargets.forStep(new StackHistory(state, stack.getStack()), rollback, step))
                .isPresent()) {
            throw denied("a deploy certificate could return only to an unproven or bad release: ask an admin to run"
                    + " 'mure stack rollback " + scope.getStack() + "'");
        }
    }

    /**
     * A deployer may always undo its own change, although the earlier image or replicas may be beyond its limits.
     *
     * @param wasChecked true if the deployment, or this rollback of it, has passed this policy before
     */
    private void checkRestore(StackStep step, boolean wasChecked) throws RejectedException {
        Service service = requireMember(step.getServiceName());
        if (!step.getBefore().hasSpec()) {
            throw needsAdmin("its removal");
        }
        ServiceSpec before = currentSpec(service);
        ServiceSpec after =
                storedForm(service, before, restoredSpec(Rotations.keep(state, step.getBefore()), service, before));
        // A deployer may lift its own restrictions, but none that an admin has added since.
        boolean ownChange = wasChecked && ManualChanges.overwritten(step.getDeployed(), before, after).isEmpty();
        boolean updatedSince =
                service.getRevision() != step.getRevision() && service.getRevision() != step.getBefore().getRevision();
        try {
            checkFields(withoutImageLabel(before),
                    withoutImageLabel(ownChange ? AllowedFields.withRestrictions(after, before) : after));
            if (!wasChecked || updatedSince) {
                checkValues(before, after);
            }
        } catch (RejectedException rejection) {
            throw withManualChanges(rejection, service, before, after);
        }
    }

    /** A rollback gives a job without a schedule only its container and labels back, so that it does not run again. */
    private static ServiceSpec restoredSpec(ServiceVersion earlier, Service service, ServiceSpec current) {
        ServiceSpec spec = targetSpec(earlier, service);
        if (!service.hasJob() || service.hasScheduleStatus() || spec.hasSchedule()
                || spec.getModeCase() != current.getModeCase()) {
            return spec;
        }
        ServiceSpec.Builder restored = current.toBuilder().clearLabels().addAllLabels(spec.getLabelsList());
        restored.getTaskBuilder().setContainer(spec.getTask().getContainer());
        return restored.build();
    }

    /** A rollback leaves a job that never started without completions, which must not lower the deployer's limits. */
    private ServiceSpec withStoppedRun(Service service, ServiceSpec current) {
        if (!isAbandonedJob(service) || !current.hasReplicatedJob()
                || current.getReplicatedJob().getTotalCompletions() > 0) {
            return current;
        }
        return current.toBuilder().setReplicatedJob(current.getReplicatedJob().toBuilder().setTotalCompletions(1))
                .build();
    }

    private static void checkFields(ServiceSpec before, ServiceSpec after) throws RejectedException {
        List<String> denied = AllowedFields.deniedChanges(before, after);
        if (!denied.isEmpty()) {
            throw needsAdmin("", denied);
        }
    }

    private void checkValues(ServiceSpec before, ServiceSpec after) throws RejectedException {
        images().requireRunnable(before.getTask(), after.getTask());
        new TaskCounts(state, scope.getMaxReplicas(), before, after).check();
    }

    /** A failed update falls back to the last good release, which may have what an admin has just taken away. */
    private void checkFallback(Service service, ServiceSpec current) throws RejectedException {
        ReleaseHistory releases = new ReleaseHistory(state, service);
        if (service.hasJob() || state.currentRevision(service)
                .filter(revision -> revision.getStable() && !revision.getRejected() && !releases.isBad(revision))
                .isPresent()) {
            return;
        }
        Optional<Revision> fallback = new RollbackTargets(state, service).automaticTarget();
        List<String> denied = fallback.map(revision -> AllowedFields.deniedChanges(current, current.toBuilder()
                .setTask(revision.getTask().toBuilder().setForceUpdate(current.getTask().getForceUpdate())).build()))
                .orElse(List.of());
        if (!denied.isEmpty()) {
            throw denied("", denied, "an admin's change has not been rolled out completely, or has"
                    + " failed: retry when it works, or an admin must deploy this once");
        }
    }

    private ServiceSpec currentSpec(Service service) {
        return SpecDefaults.complete(new ServiceViews(state).spec(service));
    }

    private static ServiceSpec targetSpec(ServiceVersion version, Service service) {
        return version.getKeepsReplicas() && service.hasReplicated() && !service.hasJob()
                ? version.getSpec().toBuilder().setReplicated(service.getReplicated()).build()
                : version.getSpec();
    }

    /** Returns the spec as an update would store it, without the differences that are not the deployer's choice. */
    private ServiceSpec storedForm(Service service, ServiceSpec before, ServiceSpec requested)
            throws RejectedException {
        RequestChecks.requireValid(() -> SpecValidation.check(requested));
        ServiceSpec.Builder after = SpecDefaults.complete(resolve(service, requested), before).toBuilder();
        after.getTaskBuilder().setForceUpdate(before.getTask().getForceUpdate());
        if (isAbandonedJob(service)) {
            // A rollback has disabled the restarts of the failed job, and its next deployment restores them.
            after.getTaskBuilder().getRestartBuilder().setCondition(before.getTask().getRestart().getCondition());
        }
        return after.build();
    }

    /** True if the image label has no other content than the image: templates of mounts can read labels. */
    private static boolean labelsItsImage(ServiceSpec spec) {
        String image = ImageName.parse(spec.getTask().getContainer().getImage()).withoutDigest().reference();
        return spec.getLabelsList().stream().anyMatch(label -> label.getKey().equals(StackLabel.IMAGE_KEY)
                && ImageName.isSameImage(label.getValue().replaceFirst("@sha256:[0-9a-f]{64}$", ""), image));
    }

    private static ServiceSpec withoutImageLabel(ServiceSpec spec) {
        return spec.toBuilder().clearLabels().addAllLabels(
                spec.getLabelsList().stream().filter(label -> !label.getKey().equals(StackLabel.IMAGE_KEY)).toList())
                .build();
    }

    /** The rejections are replaced, because they name the owner of a port, or tell which secrets exist. */
    private ServiceSpec resolve(Service service, ServiceSpec requested) throws RejectedException {
        ServiceSpec spec = HostAccessPolicy.restrict(state, requested);
        List<String> fields = List.of("task.container.secrets", "task.container.configs");
        try {
            spec = PinnedFiles.pin(state, spec);
            fields = List.of("task.networks");
            spec = PinnedNetworks.pin(state, service.getId(), spec);
            fields = List.of("endpoint.ports", "task.ports");
            return IngressPorts.assign(state, service.getId(), spec);
        } catch (RejectedException rejection) {
            throw needsAdmin("", fields);
        }
    }

    private boolean isAbandonedJob(Service service) {
        return JobRuns.isInAbandonedRun(state, service, service.getRevision(), deployedSettings(service.getName()));
    }

    private DeployedSettings deployedSettings(String service) {
        return state.objectNamed(KindCase.STACK, scope.getStack())
                .map(stack -> StackStates.deployed(stack.getStack()).get(service))
                .orElse(DeployedSettings.getDefaultInstance());
    }
}
