package dev.mure.manager.operations.object;

import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.CreateFileRequest;
import dev.mure.v1.FileKind;
import dev.mure.v1.FileVersion;
import dev.mure.v1.Label;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.StackFile;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Creates or updates a secret or config to match a stack's definition. Changed content becomes a new version but
 * updates no service, because the stack deployment does that in its own order. Not a record, because a record's
 * {@code toString} would expose the content.
 */
public final class PutFile implements Decision<PutFile.Outcome> {

    private final String id;
    private final FileKind kind;
    private final StackFile file;

    /**
     * Creates the decision for one file of a stack.
     *
     * @param id the id of the next version, if one is created
     */
    public PutFile(String id, FileKind kind, StackFile file) {
        this.id = id;
        this.kind = kind;
        this.file = file;
    }

    /**
     * The result of the decision.
     *
     * @param id the id of the current version
     * @param replaced the id of the previous version, if the content changed
     */
    public record Outcome(String id, boolean created, Optional<String> replaced) {}

    @Override
    public DecisionResult<Outcome> decide(ClusterState pending, long nowMillis) throws RejectedException {
        KindCase objectKind = FileKinds.of(kind);
        Optional<NamedObject> existing = pending.objectNamed(objectKind, file.getName());
        if (existing.isEmpty()) {
            CreateFileRequest creation = CreateFileRequest.newBuilder()
                    .setKind(kind)
                    .setName(file.getName())
                    .addAllLabels(file.getLabelsList())
                    .setData(file.getData())
                    .setTemplateDriver(file.getTemplateDriver())
                    .build();
            return new DecisionResult<>(new CreateFile(id, creation).decide(pending, nowMillis).mutations(),
                    Optional.empty(),
                    new Outcome(id, true, Optional.empty()));
        }
        NamedObject previous = existing.get();
        FileVersion stored = UpdateFile.version(previous);
        FileVersion current = stored.toBuilder().clearDeployedDigest().build();
        FileVersion desired = current.toBuilder()
                .setData(file.getData())
                .setTemplateDriver(file.getTemplateDriver())
                .build();
        List<Label> labels = file.getLabelsList().stream().sorted(Comparator.comparing(Label::getKey)).toList();
        FileValidation.check(objectKind, file.getName(), desired);
        NamedObject.Builder next = previous.toBuilder().clearMeta().clearLabels().addAllLabels(labels);
        if (!current.equals(desired)) {
            FileVersion version = desired.toBuilder().setFirstCreatedAt(UpdateFile.firstCreatedAt(previous)).build();
            return new DecisionResult<>(List.of(CreateFile.put(next.setId(id), objectKind, version)), Optional.empty(),
                    new Outcome(id, false, Optional.of(previous.getId())));
        }
        Outcome unchanged = new Outcome(previous.getId(), false, Optional.empty());
        return labels.equals(previous.getLabelsList()) && current.equals(stored)
                ? DecisionResult.unchanged(unchanged)
                : new DecisionResult<>(List.of(CreateFile.put(next, objectKind, current)), Optional.empty(), unchanged);
    }
}
