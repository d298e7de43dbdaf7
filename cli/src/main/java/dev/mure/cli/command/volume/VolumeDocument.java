package dev.mure.cli.command.volume;

import dev.mure.docker.DockerText;
import dev.mure.node.template.TemplateObject;
import dev.mure.v1.Label;
import dev.mure.v1.NamedObject;
import dev.mure.v1.VolumeNode;
import dev.mure.v1.VolumeView;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Builds the {@code inspect} output of a volume: Docker's JSON, with the nodes that hold the volume instead of a mount
 * point.
 */
final class VolumeDocument {
    /** The driver of all volumes that the cluster tracks. */
    static final String DRIVER = "local";

    private VolumeDocument() {}

    static TemplateObject of(VolumeView view) {
        NamedObject volume = view.getVolume();
        TemplateObject document = new TemplateObject();
        document.put("CreatedAt", DockerText.of(volume.getMeta().getCreatedAt()));
        document.put("Driver", DRIVER);
        document.put("Labels", toMap(volume.getLabelsList()));
        document.put("Name", volume.getName());
        document.put("Options", toMap(volume.getVolume().getOptionsList()));
        document.put("Scope", DRIVER);
        List<Object> nodes = new ArrayList<>();
        for (VolumeNode node : view.getNodesList()) {
            nodes.add(node(view, node));
        }
        document.put("Nodes", nodes);
        if (view.hasBackups()) {
            document.put("Backups", BackupText.document(view.getBackups()));
        } else {
            document.putOmittedObject("Backups", BackupText.document(view.getBackups()));
        }
        return document;
    }

    private static TemplateObject node(VolumeView view, VolumeNode node) {
        TemplateObject document = new TemplateObject();
        document.put("ID", node.getId());
        document.put("Hostname", node.getName());
        document.put("State", DockerText.of(node.getState()));
        document.put("UsedBy", new ArrayList<Object>(node.getUsersList()));
        String status = VolumeList.status(view, node);
        if (status.isEmpty()) {
            document.putOmitted("Status", "");
        } else {
            document.put("Status", status);
        }
        return document;
    }

    private static Map<String, Object> toMap(List<Label> labels) {
        Map<String, Object> map = new LinkedHashMap<>();
        for (Label label : labels) {
            map.put(label.getKey(), label.getValue());
        }
        return map;
    }
}
