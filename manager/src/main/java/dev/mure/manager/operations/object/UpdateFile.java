package dev.mure.manager.operations.object;

import com.google.protobuf.Timestamp;
import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.LabelChange;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.domain.DomainSecrets;
import dev.mure.manager.operations.service.PinnedFiles;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.planning.rollback.RevisionMarks;
import dev.mure.manager.planning.service.Rotations;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.replication.leader.TransactionParts;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.FileVersion;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.Label;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.UpdateFileRequest;
import dev.mure.v1.UpdateFileResponse;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Updates the content of a secret or config: creates a new version under the same name, and updates each service whose
 * spec refers to an older version. Identical content creates no new version, but services that were rolled back to an
 * older one are still updated. A change of labels alone modifies the current version and affects no service. Not a
 * record, because a record's {@code toString} would expose the content.
 */
public final class UpdateFile implements Decision<UpdateFileResponse> {

    private final String id;
    private final UpdateFileRequest request;

    public UpdateFile(String id, UpdateFileRequest request) {
        this.id = id;
        this.request = request;
    }

    @Override
    public DecisionResult<UpdateFileResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        KindCase kind = FileKinds.of(request.getKind());
        NamedObject previous = ObjectLookup.newest(pending, kind, request.getFile());
        requireExpectedVersion(kind, previous);
        boolean keepsContent =
                request.getData().isEmpty() && request.getAddLabelsCount() + request.getRemoveLabelsCount() > 0;
        FileVersion current = version(previous);
        FileVersion content = keepsContent
                ? current
                : current.toBuilder().setData(request.getData()).setFirstCreatedAt(firstCreatedAt(previous))
                        .setUpdateCount(current.getUpdateCount() + 1)
                        .setDeployedDigest(DeployedContent.digestToKeep(previous)).build();
        FileValidation.check(kind, previous.getName(), content);
        List<Label> labels = new LabelChange(request.getRemoveLabelsList(), request.getAddLabelsList())
                .applyTo(FileReference.kindName(kind) + ' ' + previous.getName(), previous.getLabelsList());
        boolean sameContent = current.getData().equals(content.getData());
        boolean sameLabels = labels.equals(previous.getLabelsList());
        List<Mutation> mutations = new ArrayList<>();
        NamedObject.Builder next = previous.toBuilder().clearMeta().clearLabels().addAllLabels(labels);
        if (!sameContent) {
            mutations.add(CreateFile.put(next.setId(id), kind, content));
        } else if (!sameLabels) {
            mutations.add(CreateFile.put(next, kind, current));
        }
        UpdateFileResponse.Builder response = UpdateFileResponse.newBuilder()
                .setId(sameContent ? previous.getId() : id)
                .setUnchanged(sameContent && sameLabels);
        ClusterState withVersion = NextState.of(pending, mutations, nowMillis);
        if (kind == KindCase.SECRET && !sameContent) {
            DomainSecrets.checkUsers(withVersion, previous.getName());
        }
        ServiceViews views = new ServiceViews(withVersion);
        List<Service> users = keepsContent
                ? List.of()
                : pending.services().stream().sorted(Comparator.comparing(Service::getName)).toList();
        for (Service service : users) {
            ServiceSpec spec = views.spec(service);
            ServiceSpec updatedSpec = PinnedFiles.withVersion(spec, kind, previous.getName(), response.getId());
            if (!service.getRemoved() && !service.hasOneOff() && !updatedSpec.equals(spec)) {
                // Only a deployment runs a stack's job, which is typically a migration.
                boolean keepsRun = service.hasJob() && !service.hasSchedule()
                        && StackLabel.stackOf(service.getLabelsList()).isPresent();
                DecisionResult<UpdateServiceResponse> update = new UpdateService(UpdateServiceRequest.newBuilder()
                        .setService(service.getId())
                        .setSpecVersion(service.getSpecVersion())
                        .setSpec(updatedSpec)
                        .setImageChoice(ImageChoice.IMAGE_CHOICE_KEEP)
                        .setMessage(pending.currentRevision(service).map(Revision::getMessage).orElse(""))
                        .build(), ResolvedImage.NONE, keepsRun, true).decide(withVersion, nowMillis);
                mutations.addAll(update.mutations());
                mutations.addAll(RevisionMarks.toMutations(Rotations.confirm(withVersion, service, response.getId())));
                (keepsRun ? response.addJobsBuilder() : response.addServicesBuilder())
                        .setId(service.getId())
                        .setName(service.getName())
                        .setRevision(update.response().getRevision());
            }
        }
        if (sameContent && response.getServicesCount() > 0 && StackLabel.stackOf(labels).isPresent()) {
            // The version may stem from a deployment. Counting this update makes rollbacks keep it.
            mutations.add(CreateFile.put(next, kind, content));
        }
        DecisionResult<UpdateFileResponse> result = new DecisionResult<>(mutations, Optional.empty(),
                response.setIndex(NextState.index(pending, mutations)).build());
        requireOneEntry(pending, result, FileReference.kindName(kind), previous.getName());
        return result;
    }

    /** The leader would reject the result too, but could not tell the way out. */
    private static void requireOneEntry(ClusterState pending, DecisionResult<UpdateFileResponse> result, String kind,
            String name) throws RejectedException {
        try {
            TransactionParts _ = TransactionParts.ofDecision(pending, result);
        } catch (RejectedException tooLarge) {
            int users = result.response().getServicesCount() + result.response().getJobsCount();
            throw new RejectedException(tooLarge.kind(), kind + ' ' + name + ": its " + users
                    + " services are too large to be updated at once: create it under a new name, and switch each"
                    + " service with 'mure service update --" + kind + "-rm " + name + " --" + kind
                    + "-add source=NEW_NAME,target=PATH SERVICE'");
        }
    }

    private void requireExpectedVersion(KindCase kind, NamedObject current) throws RejectedException {
        if (request.getVersion() != 0 && request.getVersion() != current.getMeta().getVersion()) {
            throw new RejectedException(RejectedException.Kind.CONFLICT,
                    "update out of sequence: " + FileReference.kindName(kind) + ' '
                            + current.getName() + " is at version " + current.getMeta().getVersion() + ", not "
                            + Long.toUnsignedString(request.getVersion()) + ": read it again and retry the change");
        }
    }

    public static FileVersion version(NamedObject object) {
        return object.hasSecret() ? object.getSecret() : object.getConfig();
    }

    /** Returns the creation time of the first version with this name. */
    public static Timestamp firstCreatedAt(NamedObject object) {
        FileVersion version = version(object);
        return version.hasFirstCreatedAt() ? version.getFirstCreatedAt() : object.getMeta().getCreatedAt();
    }
}
