package dev.mure.compose;

import dev.mure.compose.yaml.ErrorCollector;
import dev.mure.compose.yaml.Scalars;
import dev.mure.compose.yaml.WarningCollector;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.node.template.TaskTemplate;
import dev.mure.spec.ContainerPaths;
import dev.mure.v1.BindOptions;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.TmpfsOptions;
import dev.mure.v1.VolumeOptions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Reads a service's {@code volumes}, {@code tmpfs} and {@code shm_size} keys, and the top-level {@code volumes}. */
final class MountKeys {
    static final KeyTable DECLARATION = StackNamespace.declarationKeys(VolumeOptions.getDescriptor())
            .field("driver", "driver_config.name")
            .field("driver_opts", "driver_config.options")
            .withExtension();
    static final KeyTable KEYS = new KeyTable(Mount.getDescriptor())
            .fields("type", "source", "target", "read_only")
            .field("bind", "bind_options", new KeyTable(BindOptions.getDescriptor())
                    .fields("propagation")
                    .field("create_host_path", "create_mountpoint")
                    .key("recursive", CommonSyntaxes.oneOf("enabled", "disabled", "writable", "readonly"))
                    .fields("selinux"))
            .field("volume", "volume_options", new KeyTable(VolumeOptions.getDescriptor())
                    .field("nocopy", "no_copy")
                    .fields("subpath")
                    .ignore("set them where the volume is declared", "labels"))
            .field("tmpfs", "tmpfs_options", new KeyTable(TmpfsOptions.getDescriptor())
                    .field("size", "size_bytes", CommonSyntaxes.scalar(size -> size.withUnquoted(Scalars.size(size))))
                    .fields("mode"))
            .key("consistency", CommonSyntaxes.STRING)
            .withExtension();
    private static final ValueSyntax LIST =
            CommonSyntaxes.list(KEYS.withPreprocessor(MountKeys::toLongForm), mount -> List.of(mountPoint(mount)));
    static final ValueSyntax SYNTAX = ((ValueSyntax) MountKeys::readList).withMerge(LIST::merge);

    private static final String EXPECTED = "VOLUME:/target, ./directory:/target or /target, optionally followed by :ro";

    private MountKeys() {}

    /**
     * Sorts mounts by target, as Docker does for a service defined in two files. A different order would be a different
     * task spec.
     */
    static YamlValue sortByTarget(YamlValue mounts) {
        return mounts.withContent(mounts.items().stream().sorted(Comparator.comparing(MountKeys::target)).toList());
    }

    private static String target(YamlValue mount) {
        return mount.toMapping("target").get("target").text();
    }

    /** Returns the target in a form in which {@code /data/} equals {@code /data}. */
    private static String mountPoint(YamlValue mount) {
        String target = target(mount);
        return target.startsWith("/") ? ContainerPaths.normalize(target) : target;
    }

    /** Reads the mounts of one file. As in Compose, the last one for a target replaces the others. */
    private static YamlValue readList(YamlValue value, ReadContext context) {
        YamlValue mounts = LIST.read(value, context);
        Set<String> mountPoints = new HashSet<>();
        List<YamlValue> retained = new ArrayList<>();
        for (YamlValue mount : mounts.items().reversed()) {
            // An invalid target stays, so that validation reports it.
            if (!target(mount).startsWith("/") || mountPoints.add(mountPoint(mount))) {
                retained.add(mount);
            } else {
                context.warnings().addNoEffect(mount, "a later mount has the same target");
            }
        }
        return mounts.withContent(retained.reversed());
    }

    private static YamlValue toLongForm(YamlValue raw, ReadContext context) {
        YamlValue mount = raw.isMapping() ? raw : fromShortForm(raw, context.warnings());
        if (!mount.has("type")) {
            mount = mount.with("type", mount.get("source").text().matches("(?s)[./~].*") ? "bind" : "volume");
        }
        return mount.get("type").text().equalsIgnoreCase("bind")
                ? mount.with("source", resolveSource(mount.getRequired("source"), context))
                : withoutRelabelling(mount, context.warnings());
    }

    private static YamlValue resolveSource(YamlValue source, ReadContext context) {
        YamlValue resolved = CommonSyntaxes.PATH.read(source, context);
        if (!resolved.text().equals(source.text())) {
            context.fileSystem().relativeSources().add(resolved.text());
        }
        return resolved;
    }

    /** Engines label every volume for all containers, which is what {@code :z} requests. */
    private static YamlValue withoutRelabelling(YamlValue mount, WarningCollector warnings) {
        YamlValue label = mount.get("bind").get("selinux");
        if (label.text().equals("Z")) {
            warnings.addNoEffect(label, "a volume is labelled for all containers");
        }
        return mount.withUnlessEmpty("bind", mount.get("bind").without("selinux"));
    }

    /**
     * Resolves the {@code device} of a volume that binds a directory, because the engine needs an absolute path.
     *
     * @param volume the merged declaration, whose options may come from several files
     */
    static YamlValue resolveDevice(YamlValue volume, ReadContext context) {
        YamlValue options = volume.get("driver_opts");
        if (!options.isMapping()) {
            return volume;
        }
        YamlValue device = options.get("device");
        boolean binds = volume.get("driver").textOr("local").equals("local")
                && Stream.of(options.get("o").text().split(",", -1)).anyMatch(Set.of("bind", "rbind")::contains);
        return binds && device.isPresent() && !TaskTemplate.isTemplated(device.text())
                ? volume.with("driver_opts", options.with("device", resolveSource(device, context)))
                : volume;
    }

    private static YamlValue fromShortForm(YamlValue text, WarningCollector warnings) {
        if (text.text().matches("[A-Za-z]:(\\\\|/[^:]*:/).*")) {
            throw text.invalidValue("a path on the nodes, which have no drive letters");
        }
        List<String> parts = List.of(text.text().split(":", 4));
        if (parts.size() > 3 || parts.contains("")) {
            throw text.invalidValue(EXPECTED);
        }
        if (parts.size() == 1) {
            return text.toMapping("target");
        }
        YamlValue mount =
                text.withContent(parts.getFirst()).toMapping("source").with("target", text.withContent(parts.get(1)));
        for (String option : parts.size() == 3 ? parts.getLast().split(",") : new String[0]) {
            mount = switch (option) {
                case "ro" -> mount.with("read_only", "true");
                case "rw" -> mount.without("read_only");
                case "nocopy" -> mount.with("volume", mount.get("volume").with("nocopy", "true"));
                case "z", "Z" -> mount.with("bind", mount.get("bind").with("selinux", option));
                case "private", "rprivate", "shared", "rshared", "slave", "rslave" ->
                        mount.with("bind", mount.get("bind").with("propagation", option));
                case "cached", "delegated", "consistent" -> mount;
                case "noexec", "nosuid", "nodev" -> throw text.error(option + " cannot be applied to this mount:"
                        + " delete the option, or mount the file system with it on the nodes");
                case "exec", "noatime" -> {
                    warnings.add(text.location(), "the option " + option + " has no effect");
                    yield mount;
                }
                default -> throw text
                        .invalidValue("ro, rw, nocopy or a propagation such as rslave after the second colon");
            };
        }
        return mount;
    }

    static List<Mount> of(YamlValue service, StackNamespace namespace) {
        if (!service.get("volumes_from").items().isEmpty()) {
            throw service.get("volumes_from").error("a task cannot use another container's mounts: delete the key,"
                    + " and list the volumes that both need under volumes");
        }
        List<YamlValue> mounts = new ArrayList<>(service.get("volumes").items());
        Map<String, YamlValue> tmpfsByTarget = new LinkedHashMap<>();
        YamlValue shmSize = service.get("shm_size");
        if (shmSize.isPresent()) {
            tmpfsByTarget.put("/dev/shm", shmSize.withContent("/dev/shm:size=" + shmSize.text()));
        }
        service.get("tmpfs").items().forEach(text -> tmpfsByTarget.put(text.text().split(":", 2)[0], text));
        // Files written for Docker often have both, because Docker honors only the mount.
        mounts.forEach(mount -> tmpfsByTarget.remove(target(mount)));
        tmpfsByTarget.values().forEach(text -> mounts.add(fromTmpfsEntry(text, namespace.warnings())));
        ErrorCollector errors = new ErrorCollector();
        List<Mount> result =
                mounts.stream().flatMap(mount -> errors.attempt(() -> read(mount, namespace)).stream()).toList();
        errors.throwIfAny();
        return result;
    }

    /** Converts a {@code tmpfs} entry such as {@code /run:size=64m,mode=1777} to a long-form mount. */
    private static YamlValue fromTmpfsEntry(YamlValue text, WarningCollector warnings) {
        String[] parts = text.text().split(":", 2);
        YamlValue mount = text.withContent(parts[0]).toMapping("target").with("type", "tmpfs");
        for (String option : parts.length == 2 ? parts[1].split(",") : new String[0]) {
            String[] pair = option.split("=", 2);
            if (pair.length == 2 && Set.of("size", "mode").contains(pair[0])) {
                mount = mount.with("tmpfs", mount.get("tmpfs").with(pair[0], text.withContent(pair[1])));
            } else if (option.equals("ro")) {
                mount = mount.with("read_only", "true");
            } else if (!Set.of("rw", "noexec", "nosuid", "nodev").contains(option)) {
                warnings.add(text.location(), "of its options only size, mode and ro have an effect");
            }
        }
        return mount;
    }

    static Mount read(YamlValue value, StackNamespace namespace) {
        Mount.Builder mount = KEYS.fill(value, Mount.newBuilder(), namespace.warnings());
        value.getRequired("target");
        switch (value.get("bind").get("recursive").text()) {
            case "disabled" -> mount.getBindOptionsBuilder().setNonRecursive(true);
            case "writable" -> mount.getBindOptionsBuilder().setReadOnlyNonRecursive(true);
            case "readonly" -> mount.getBindOptionsBuilder().setReadOnlyForceRecursive(true);
            default -> {
            }
        }
        if (mount.getBindOptions().equals(BindOptions.getDefaultInstance())) {
            mount.clearBindOptions();
        }
        if (mount.getType() == Mount.Type.VOLUME && !mount.getSource().isEmpty()) {
            if (mount.getSource().contains("/")) {
                throw value.get("source").invalidValue("the name of a volume, or a path that begins with ./ or /");
            }
            YamlValue volume = namespace.lookUp("volumes", value.get("source"));
            mount.setSource(namespace.fullName(mount.getSource(), volume));
            if (!StackNamespace.isExternal(volume)) {
                DECLARATION.fill(namespace.withStackLabel(volume), mount.getVolumeOptionsBuilder(),
                        namespace.warnings());
            }
        }
        return MureExtension.apply(value.get(MureExtension.KEY), mount).build();
    }

    /** Returns the path that a node must have for the mount; empty if there is none, or it differs between tasks. */
    static String requiredHostPath(Mount mount) {
        String device = mount.getVolumeOptions().getDriverConfig().getOptionsList().stream()
                .filter(option -> option.getKey().equals("device")).map(Label::getValue).findFirst().orElse("");
        String path = mount.getType() == Mount.Type.BIND ? mount.getSource() : device;
        return mount.getBindOptions().getCreateMountpoint() || TaskTemplate.isTemplated(path) ? "" : path;
    }
}
