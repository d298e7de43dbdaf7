package dev.mure.manager.api.control.object;

import dev.mure.manager.api.common.RequestChecks;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.FileKind;
import dev.mure.v1.NamedObject.KindCase;

/** What is kept as a file for tasks, as the Control API names it and as the state does. */
final class FileKinds {

    private FileKinds() {}

    static KindCase of(FileKind kind) throws RejectedException {
        RequestChecks.require(kind == FileKind.FILE_KIND_SECRET || kind == FileKind.FILE_KIND_CONFIG,
                "kind: say whether a secret or a config is meant");
        return kind == FileKind.FILE_KIND_SECRET ? KindCase.SECRET : KindCase.CONFIG;
    }
}
