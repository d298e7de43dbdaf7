package dev.mure.manager.api.control.object;

import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decision;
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
 * Makes a secret or config what a stack's file says. Other content is a new version, and moves no service: its stack does that in its order. Not a
 * record, whose text would have what is in it.
 */
public final class PutFile implements Decision<PutFile.Outcome> {

    private final String id;
    private final FileKind kind;
    private final StackFile file;

    /**
     * A file of a stack.
     *
     * @param id of the next version, if there is to be one
     */
    public PutFile(String id, FileKind kind, StackFile file) {
        this.id = id;
        this.kind = kind;
        this.file = file;
    }

    /**
     * What became of it.
     *
     * @param id of its present version
     * @param replaced id of the version before, if there was one with other content
     */
    public record Outcome(String id, boolean created, Optional<String> replaced) {}

    @Override
    public DecisionResult<Outcome> decide(ClusterState pending, long nowMillis) throws RejectedException {
        KindCase word = FileKinds.of(kind);
        Optional<NamedObject> known = pending.objectNamed(word, file.getName());
        if (known.isEmpty()) {
            CreateFileRequest creation = CreateFileRequest.newBuilder()
                    .setKind(kind)
                    .setName(file.getName())
                    .addAllLabels(file.getLabelsList())
                    .setData(file.getData())
                    .setTemplateDriver(file.getTemplateDriver())
                    .build();
            return new DecisionResult<>(new CreateFile(id, creation).decide(pending, nowMillis).mutations(), Optional.empty(),
                    new Outcome(id, true, Optional.empty()));
        }
        NamedObject before = known.get();
        FileVersion present = UpdateFile.version(before);
        FileVersion wanted = present.toBuilder()
                .setData(file.getData())
                .setTemplateDriver(file.getTemplateDriver())
                .build();
        List<Label> labels = file.getLabelsList().stream().sorted(Comparator.comparing(Label::getKey)).toList();
        FileValidation.check(word, file.getName(), wanted);
        NamedObject.Builder next = before.toBuilder().clearMeta().clearLabels().addAllLabels(labels);
        if (!present.equals(wanted)) {
            FileVersion version = wanted.toBuilder().setFirstCreatedAt(UpdateFile.firstCreatedAt(before)).build();
            return new DecisionResult<>(List.of(CreateFile.put(next.setId(id), word, version)), Optional.empty(),
                    new Outcome(id, false, Optional.of(before.getId())));
        }
        Outcome same = new Outcome(before.getId(), false, Optional.empty());
        return labels.equals(before.getLabelsList())
                ? DecisionResult.unchanged(same)
                : new DecisionResult<>(List.of(CreateFile.put(next, word, present)), Optional.empty(), same);
    }
}
