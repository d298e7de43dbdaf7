package dev.mure.spec;

import dev.mure.v1.Mount;
import dev.mure.v1.VolumeOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Formats a mount on one line, in the syntax of {@code --mount}: {@code type=volume,source=data,target=/data}. */
public final class MountText {

    private MountText() {}

    public static String of(Mount mount) {
        List<String> fields = new ArrayList<>();
        fields.add("type=" + mount.getType().name().toLowerCase(Locale.ROOT));
        if (!mount.getSource().isEmpty()) {
            fields.add("source=" + mount.getSource());
        }
        fields.add("target=" + mount.getTarget());
        if (mount.getReadOnly()) {
            fields.add("readonly");
        }
        addBindOptions(mount, fields);
        addVolumeOptions(mount.getVolumeOptions(), fields);
        if (mount.getTmpfsOptions().getSizeBytes() > 0) {
            fields.add("tmpfs-size=" + mount.getTmpfsOptions().getSizeBytes());
        }
        if (mount.getTmpfsOptions().getMode() > 0) {
            fields.add("tmpfs-mode=" + Integer.toOctalString(mount.getTmpfsOptions().getMode()));
        }
        return fields.stream().map(CsvFields::quote).collect(Collectors.joining(","));
    }

    private static void addBindOptions(Mount mount, List<String> fields) {
        if (mount.getBindOptions().getPropagationValue() > 0) {
            fields.add("bind-propagation="
                    + mount.getBindOptions().getPropagation().name().toLowerCase(Locale.ROOT));
        }
        if (!mount.getBindOptions().getSelinux().isEmpty()) {
            fields.add("bind-selinux=" + mount.getBindOptions().getSelinux());
        }
        if (mount.getBindOptions().getCreateMountpoint()) {
            fields.add("bind-create-src");
        }
        if (mount.getBindOptions().getNonRecursive()) {
            fields.add("bind-recursive=disabled");
        }
        if (mount.getBindOptions().getReadOnlyNonRecursive()) {
            fields.add("bind-recursive=writable");
        }
        if (mount.getBindOptions().getReadOnlyForceRecursive()) {
            fields.add("bind-recursive=readonly");
        }
    }

    private static void addVolumeOptions(VolumeOptions options, List<String> fields) {
        if (options.getNoCopy()) {
            fields.add("volume-nocopy");
        }
        if (!options.getSubpath().isEmpty()) {
            fields.add("volume-subpath=" + options.getSubpath());
        }
        options.getLabelsList().forEach(label -> fields.add("volume-label=" + label.getKey() + '=' + label.getValue()));
        if (!options.getDriverConfig().getName().isEmpty()) {
            fields.add("volume-driver=" + options.getDriverConfig().getName());
        }
        options.getDriverConfig()
                .getOptionsList()
                .forEach(option -> fields.add("volume-opt=" + option.getKey() + '=' + option.getValue()));
    }
}
