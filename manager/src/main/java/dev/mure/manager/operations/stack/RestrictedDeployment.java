package dev.mure.manager.operations.stack;

import com.google.protobuf.ByteString;
import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.access.AllowedFields;
import dev.mure.manager.operations.access.DeployPolicy;
import dev.mure.manager.operations.object.DeployedContent;
import dev.mure.manager.operations.service.PinnedFiles;
import dev.mure.manager.operations.service.PinnedImage;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.planning.access.StackIsolation;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.spec.BackupPolicies;
import dev.mure.spec.ServiceMessage;
import dev.mure.v1.BackupPolicy;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.FileVersion;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Stack;
import dev.mure.v1.StackChange;
import dev.mure.v1.StackFile;
import dev.mure.v1.StackNetwork;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.StackVolume;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A deployment by the holder of a deploy certificate. It changes only services, within the {@link DeployPolicy}. Not a
 * record, because a record's {@code toString} would expose the request.
 */
public final class RestrictedDeployment {

    private final DeployStackRequest request;
    private final ByteString keyDigest;
    private final IdSource ids;
    private final String author;

    /**
     * @param keyDigest identifies the record of the certificate
     */
    public RestrictedDeployment(DeployStackRequest request, ByteString keyDigest, IdSource ids, String author) {
        this.request = request;
        this.keyDigest = keyDigest;
        this.ids = ids;
        this.author = author;
    }

    /** Checks the request early. The decision checks it again, against the state in which it commits. */
    public void check(ClusterState state) throws RejectedException {
        DeployPolicy policy = DeployPolicy.ofCertificate(state, keyDigest);
        DeployStackRequest _ = allowedRequest(policy, StackIsolation.of(state, policy.scope().getStack()));
    }

    /**
     * Returns the decision.
     *
     * @param images the resolved images, by service name
     */
    public Decision<DeployStackResponse> with(Map<String, ResolvedImage> images) {
        return (pending, nowMillis) -> decide(images, pending, nowMillis);
    }

    /** The caller gets the messages of a dry run without the other stacks, so that none can mention them. */
    private DecisionResult<DeployStackResponse> decide(Map<String, ResolvedImage> images, ClusterState pending,
            long nowMillis) throws RejectedException {
        DeployPolicy policy = DeployPolicy.ofCertificate(pending, keyDigest);
        ClusterState visible = StackIsolation.of(pending, policy.scope().getStack());
        DeployStack deployment =
                new DeployStack(allowedRequest(policy, visible), images, ids, author, Optional.of(policy.scope()));
        DeployStackResponse shown = deployment.decide(visible, nowMillis).response();
        for (StackChange change : shown.getChangesList()) {
            if (change.getEffect() == StackChange.Effect.REMOVED) {
                throw DeployPolicy.needsAdmin(ServiceMessage.about(change.getName(), "its removal"));
            }
        }
        DecisionResult<DeployStackResponse> result;
        try {
            result = deployment.decide(pending, nowMillis);
        } catch (RejectedException rejection) {
            throw DeployPolicy.denied("stack " + policy.scope().getStack() + ": conflicts with something outside the"
                    + " stack, or needs a manager that is older or down: an admin must deploy this once");
        }
        requireNoOtherObjects(result.mutations());
        return new DecisionResult<>(result.mutations(), Optional.empty(), DeployStackResponse.newBuilder()
                .setRolloutIndex(result.response().getRolloutIndex())
                .setIndex(result.response().getIndex())
                .addAllChanges(shown.getChangesList())
                .addAllFailedRequests(shown.getFailedRequestsList())
                .addAllWarnings(withoutDigests(shown.getWarningsList(), pending))
                .build());
    }

    /** Catches an effect that no field of the request asks for, such as the end of a setting that the files omit. */
    private static void requireNoOtherObjects(List<Mutation> mutations) throws RejectedException {
        for (Mutation mutation : mutations) {
            NamedObject object = mutation.getPutObject();
            if (mutation.hasRemoveObject()) {
                throw DeployPolicy.needsAdmin("the removal of an object");
            }
            // A step that fails at once starts the rollback, which restores the names of images.
            if (mutation.hasPutObject() && !object.hasStack() && !object.hasImage()) {
                throw DeployPolicy.needsAdmin(StackObjects.kindName(object.getKindCase()));
            }
        }
    }

    /** Drops the hints at pushed images that shadow a registry's: whoever knows a digest can push that content. */
    private List<String> withoutDigests(List<String> warnings, ClusterState state) {
        List<String> hints = request.getStack().getServicesList().stream()
                .flatMap(service -> PinnedImage.shadowWarning(state, service.getSpec().getTask()).stream()).toList();
        return warnings.stream().filter(warning -> hints.stream().noneMatch(warning::endsWith)).toList();
    }

    /** Returns the request with nothing but its services, so that it can create or change no other object. */
    private DeployStackRequest allowedRequest(DeployPolicy policy, ClusterState visible) throws RejectedException {
        StackSpec spec = request.getStack();
        Stack stack = policy.requireAvailable(spec.getName());
        AllowedFields.requireOnly("", request, "request", "stack", "image_choice", "inactive_services", "message",
                "env_file_lines", "show_values", "plan_token");
        AllowedFields.requireOnly("", spec, "name", "networks", "secrets", "configs", "services", "volumes");
        DeployStack.checkStructure(spec);
        for (StackNetwork network : spec.getNetworksList()) {
            String subject = subject(KindCase.NETWORK, network.getName());
            AllowedFields.requireOnly(subject, network, "name", "labels", "network");
            NamedObject existing = requireExisting(visible, KindCase.NETWORK, network.getName());
            if (StackObjects.differs(existing.getNetwork(), network.getNetwork())) {
                throw DeployPolicy.needsAdmin(subject + "its settings");
            }
        }
        checkFiles(visible, KindCase.SECRET, spec.getSecretsList());
        checkFiles(visible, KindCase.CONFIG, spec.getConfigsList());
        for (StackVolume volume : spec.getVolumesList()) {
            checkBackupPolicy(policy.state(), volume);
        }
        StackSpec.Builder allowed = StackSpec.newBuilder().setName(spec.getName());
        Map<String, List<String>> dependencies = StackStates.dependencies(stack);
        for (StackService service : spec.getServicesList()) {
            try {
                allowed.addServices(allowedService(policy, service, dependencies));
            } catch (RejectedException rejection) {
                throw rejection
                        .withPrefix(ServiceMessage.subject(ObjectLookup.formatReference(service.getSpec().getName())));
            }
        }
        return request.toBuilder().setStack(allowed).build();
    }

    /** A policy that the files omit stays as it is. */
    private void checkBackupPolicy(ClusterState state, StackVolume volume) throws RejectedException {
        String subject = subject(KindCase.VOLUME, volume.getName());
        AllowedFields.requireOnly(subject, volume, "name", "backup_policy");
        Optional<BackupPolicy> current = BackupRecords.find(state, volume.getName())
                .filter(record -> BackupRecords.stack(record).equals(request.getStack().getName()))
                .flatMap(BackupRecords::policy);
        if (!current.equals(Optional.of(BackupPolicies.complete(volume.getBackupPolicy())))) {
            throw DeployPolicy.needsAdmin(subject, List.of("backup_policy"));
        }
    }

    /**
     * A config's content, if the deployer has it, is only compared. A secret's is denied even if it is the current one,
     * because the answer would confirm a guess.
     */
    private void checkFiles(ClusterState visible, KindCase kind, List<StackFile> files) throws RejectedException {
        String stack = request.getStack().getName();
        for (StackFile file : files) {
            String subject = subject(kind, file.getName());
            AllowedFields.requireOnly(subject, kind == KindCase.CONFIG ? file.toBuilder().clearData().build() : file,
                    "name", "labels", "template_driver");
            NamedObject existing = requireExisting(visible, kind, file.getName());
            FileVersion version = existing.hasSecret() ? existing.getSecret() : existing.getConfig();
            if (!file.getData().isEmpty() && !DeployedContent.matches(version, file.getData())) {
                throw DeployPolicy.needsAdmin(subject + "its content differs from the one last deployed");
            }
            if (!version.getTemplateDriver().equals(file.getTemplateDriver())) {
                throw DeployPolicy.needsAdmin(subject + "template_driver");
            }
            if (StackLabel.belongsTo(existing.getLabelsList(), stack)
                    && !existing.getLabelsList().containsAll(StackLabel.withStack(file.getLabelsList(), stack))) {
                throw DeployPolicy.needsAdmin(subject + "labels");
            }
        }
    }

    private static NamedObject requireExisting(ClusterState visible, KindCase kind, String name)
            throws RejectedException {
        return visible.objectNamed(kind, name).orElseThrow(() -> DeployPolicy
                .denied(subject(kind, name) + "is not part of the stack: an admin must deploy this once"));
    }

    private static String subject(KindCase kind, String name) {
        return StackObjects.kindName(kind) + " " + ObjectLookup.formatReference(name) + ": ";
    }

    private static StackService allowedService(DeployPolicy policy, StackService requested,
            Map<String, List<String>> dependencies) throws RejectedException {
        AllowedFields.requireOnly("", requested, "spec", "depends_on");
        Service service = policy.requireMember(requested.getSpec().getName());
        if (!Set.copyOf(requested.getDependsOnList())
                .equals(Set.copyOf(dependencies.getOrDefault(service.getName(), List.of())))) {
            throw DeployPolicy.needsAdmin("", List.of("depends_on"));
        }
        ServiceSpec spec = withCurrentFiles(policy.state(), service, requested.getSpec());
        ServiceSpec labelled = spec.toBuilder().clearLabels()
                .addAllLabels(StackLabel.withStack(spec.getLabelsList(), policy.scope().getStack())).build();
        policy.checkUpdate(service, StackPlanBuilder.unsupportedNetwork(policy.state(), labelled).removeFrom(labelled));
        return requested.toBuilder().setSpec(spec).build();
    }

    /** Keeps the versions of the secrets and configs, also where an admin has rolled the service back to older ones. */
    static ServiceSpec withCurrentFiles(ClusterState state, Service service, ServiceSpec spec) {
        ServiceSpec pinned = spec;
        for (FileReference file : FileReference.in(new ServiceViews(state).spec(service).getTask()).toList()) {
            pinned = PinnedFiles.withVersion(pinned, file.kind(), file.name(), file.id());
        }
        return pinned;
    }
}
