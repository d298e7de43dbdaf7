package dev.mure.manager.operations.object;

import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.FileKind;
import dev.mure.v1.NamedObject.KindCase;

/** Maps the Control API's kinds of files (secret, config) to the state's object kinds. */
public final class FileKinds {

    private FileKinds() {}

    public static KindCase of(FileKind kind) throws RejectedException {
        RequestChecks.require(kind == FileKind.FILE_KIND_SECRET || kind == FileKind.FILE_KIND_CONFIG,
                "kind: specify secret or config");
        return kind == FileKind.FILE_KIND_SECRET ? KindCase.SECRET : KindCase.CONFIG;
    }
}
