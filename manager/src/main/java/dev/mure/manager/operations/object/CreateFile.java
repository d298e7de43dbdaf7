package dev.mure.manager.operations.object;

import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.CreateFileRequest;
import dev.mure.v1.CreateFileResponse;
import dev.mure.v1.FileVersion;
import dev.mure.v1.Label;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Stores the first version of a secret or config. Not a record, because a record's {@code toString} would expose the
 * content.
 */
public final class CreateFile implements Decision<CreateFileResponse> {

    private final String id;
    private final CreateFileRequest request;

    public CreateFile(String id, CreateFileRequest request) {
        this.id = id;
        this.request = request;
    }

    @Override
    public DecisionResult<CreateFileResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        KindCase kind = FileKinds.of(request.getKind());
        FileValidation.checkName(kind, request.getName());
        FileVersion version = FileVersion.newBuilder()
                .setData(request.getData())
                .setTemplateDriver(request.getTemplateDriver())
                .build();
        FileValidation.check(kind, request.getName(), version);
        RequestChecks.requireValid(() -> SpecValidation.checkLabels("labels", request.getLabelsList()));
        if (pending.cluster().isEmpty()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "this cluster is not initialised yet");
        }
        if (pending.objectNamed(kind, request.getName()).isPresent()) {
            throw new RejectedException(RejectedException.Kind.ALREADY_EXISTS,
                    FileReference.kindName(kind) + " " + request.getName()
                            + " already exists: use another name, or update it");
        }
        NamedObject.Builder object = NamedObject.newBuilder()
                .setId(id)
                .setName(request.getName())
                .addAllLabels(request.getLabelsList().stream().sorted(Comparator.comparing(Label::getKey)).toList());
        return new DecisionResult<>(
                List.of(put(object, kind, version)),
                Optional.empty(),
                CreateFileResponse.newBuilder().setId(id).setIndex(pending.index() + 1).build());
    }

    static Mutation put(NamedObject.Builder object, KindCase kind, FileVersion version) {
        return Mutation.newBuilder()
                .setPutObject(kind == KindCase.SECRET ? object.setSecret(version) : object.setConfig(version))
                .build();
    }
}
