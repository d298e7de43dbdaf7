package dev.mure.docker;

import dev.mure.node.template.TemplateObject;
import dev.mure.v1.FileKind;
import dev.mure.v1.FileView;
import java.util.Base64;

/** Builds the {@code inspect} output of a secret or config. */
public final class FileDocument {
    private FileDocument() {}

    public static TemplateObject of(FileView file, FileKind kind) {
        TemplateObject spec =
                new TemplateObject().put("Name", file.getName()).put("Labels", LabelJson.toMap(file.getLabelsList()));
        if (kind == FileKind.FILE_KIND_CONFIG) {
            spec.put("Data", Base64.getEncoder().encodeToString(file.getData().toByteArray()));
        }
        TemplateObject templating = new TemplateObject().put("Name", file.getTemplateDriver());
        if (file.getTemplateDriver().isEmpty()) {
            spec.putOmittedObject("Templating", templating);
        } else {
            spec.put("Templating", templating);
        }
        return new TemplateObject().put("ID", file.getId())
                .put("Version", new TemplateObject().put("Index", file.getVersion()))
                .put("CreatedAt", DockerText.of(file.getCreatedAt()))
                .put("UpdatedAt", DockerText.of(file.getUpdatedAt()))
                .put("Spec", spec);
    }
}
