package dev.mure.manager.operations.object;

import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.spec.ObjectValidation;
import dev.mure.spec.SpecProblem;
import dev.mure.v1.FileVersion;
import dev.mure.v1.NamedObject.KindCase;

/** Validates the name and content of secrets and configs, independently of the cluster state. */
final class FileValidation {

    private FileValidation() {}

    static void checkName(KindCase kind, String name) throws RejectedException {
        RequestChecks.requireValid(() -> ObjectValidation.checkFileName(kindOf(kind), name));
    }

    static void check(KindCase kind, String name, FileVersion version) throws RejectedException {
        RequestChecks.requireValid(() -> ObjectValidation.checkFileContent(kindOf(kind), name, version.getData(),
                version.getTemplateDriver()));
    }

    private static SpecProblem.Kind kindOf(KindCase kind) {
        return kind == KindCase.SECRET ? SpecProblem.Kind.SECRET : SpecProblem.Kind.CONFIG;
    }
}
