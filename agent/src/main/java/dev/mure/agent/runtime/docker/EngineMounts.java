package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.model.BindPropagation;
import com.github.dockerjava.api.model.Driver;
import com.github.dockerjava.api.model.MountType;
import dev.mure.agent.runtime.docker.engine.ApiVersion;
import dev.mure.features.RuntimeOptions;
import dev.mure.v1.BindOptions;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.MountOrBuilder;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TmpfsOptions;
import dev.mure.v1.VolumeDriver;
import dev.mure.v1.VolumeOptions;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Translates mounts to the engine's {@code Mounts} API. The legacy {@code Binds} creates an empty directory for a
 * missing source, so it is used only for SELinux relabelling, which {@code Mounts} lacks.
 */
final class EngineMounts {

    /**
     * The minimum API version of options that older engines silently ignore. For example, they mount the whole volume
     * instead of a subpath.
     */
    private static final Map<String, ApiVersion> MIN_API_VERSIONS = new TreeMap<>(Map.of(
            "container.mounts.bind_options.create_mountpoint", new ApiVersion(1, 42),
            "container.mounts.bind_options.read_only_non_recursive", new ApiVersion(1, 44),
            "container.mounts.bind_options.read_only_force_recursive", new ApiVersion(1, 44),
            "container.mounts.volume_options.subpath", new ApiVersion(1, 45)));

    private EngineMounts() {}

    /** Returns the mount options that an engine does not support. */
    static List<String> unsupported(Optional<ApiVersion> apiVersion) {
        return MIN_API_VERSIONS.entrySet()
                .stream()
                .filter(field -> apiVersion.filter(version -> version.isAtLeast(field.getValue())).isEmpty())
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns the first unsupported mount option that a container uses. */
    static Optional<String> firstUnsupported(Optional<ApiVersion> apiVersion, ContainerSpec spec) {
        Set<String> used = RuntimeOptions.usedBy(TaskSpec.newBuilder().setContainer(spec).build());
        return unsupported(apiVersion).stream().filter(used::contains).findFirst();
    }

    static List<com.github.dockerjava.api.model.Mount> of(ContainerSpec spec) {
        return spec.getMountsList().stream().filter(mount -> !relabels(mount)).map(EngineMounts::of).toList();
    }

    /** Returns the mounts that {@link #of} omits, as entries of {@code Binds}. */
    static List<String> relabelledBinds(ContainerSpec spec) {
        return spec.getMountsList().stream().filter(EngineMounts::relabels).map(EngineMounts::legacyBind).toList();
    }

    static ContainerSpec withoutRelabelling(ContainerSpec spec) {
        ContainerSpec.Builder plain = spec.toBuilder();
        plain.getMountsBuilderList().stream().filter(EngineMounts::relabels)
                .forEach(mount -> mount.getBindOptionsBuilder().clearSelinux());
        return plain.build();
    }

    private static boolean relabels(MountOrBuilder mount) {
        return !mount.getBindOptions().getSelinux().isEmpty();
    }

    private static String legacyBind(Mount mount) {
        BindOptions options = mount.getBindOptions();
        return mount.getSource() + ':' + mount.getTarget() + ':' + (mount.getReadOnly() ? "ro," : "rw,")
                + options.getSelinux()
                + propagation(options.getPropagation()).map(mode -> "," + mode.name().replace("_", "")
                        .toLowerCase(Locale.ROOT)).orElse("");
    }

    private static com.github.dockerjava.api.model.Mount of(Mount mount) {
        var result = new com.github.dockerjava.api.model.Mount().withTarget(mount.getTarget())
                .withReadOnly(mount.getReadOnly());
        if (!mount.getSource().isEmpty()) {
            result.withSource(mount.getSource());
        }
        return switch (mount.getType()) {
            case BIND -> result.withType(MountType.BIND).withBindOptions(bind(mount.getBindOptions()));
            case TMPFS -> result.withType(MountType.TMPFS).withTmpfsOptions(tmpfs(mount.getTmpfsOptions()));
            case VOLUME, TYPE_UNSPECIFIED, UNRECOGNIZED -> result.withType(MountType.VOLUME)
                    .withVolumeOptions(volume(mount.getVolumeOptions()));
        };
    }

    /**
     * Adds bind options that the Docker library lacks. The library's own raw values are read-only and come only from
     * engine responses.
     */
    private static final class ExtendedBindOptions extends com.github.dockerjava.api.model.BindOptions {

        private static final long serialVersionUID = 1L;

        private final transient Map<String, Object> extraFields = new LinkedHashMap<>();

        @Override
        public Map<String, Object> getRawValues() {
            return extraFields;
        }
    }

    /** Adds volume options that the Docker library lacks. */
    private static final class ExtendedVolumeOptions extends com.github.dockerjava.api.model.VolumeOptions {

        private static final long serialVersionUID = 1L;

        private final transient Map<String, Object> extraFields = new LinkedHashMap<>();

        @Override
        public Map<String, Object> getRawValues() {
            return extraFields;
        }
    }

    private static com.github.dockerjava.api.model.BindOptions bind(BindOptions options) {
        ExtendedBindOptions result = new ExtendedBindOptions();
        propagation(options.getPropagation()).ifPresent(result::withPropagation);
        putIfSet(options.getNonRecursive(), "NonRecursive", result.extraFields);
        putIfSet(options.getCreateMountpoint(), "CreateMountpoint", result.extraFields);
        putIfSet(options.getReadOnlyNonRecursive(), "ReadOnlyNonRecursive", result.extraFields);
        putIfSet(options.getReadOnlyForceRecursive(), "ReadOnlyForceRecursive", result.extraFields);
        return result;
    }

    private static Optional<BindPropagation> propagation(BindOptions.Propagation propagation) {
        return switch (propagation) {
            case RPRIVATE -> Optional.of(BindPropagation.R_PRIVATE);
            case PRIVATE -> Optional.of(BindPropagation.PRIVATE);
            case RSHARED -> Optional.of(BindPropagation.R_SHARED);
            case SHARED -> Optional.of(BindPropagation.SHARED);
            case RSLAVE -> Optional.of(BindPropagation.R_SLAVE);
            case SLAVE -> Optional.of(BindPropagation.SLAVE);
            case PROPAGATION_UNSPECIFIED, UNRECOGNIZED -> Optional.empty();
        };
    }

    private static com.github.dockerjava.api.model.VolumeOptions volume(VolumeOptions options) {
        ExtendedVolumeOptions result = new ExtendedVolumeOptions();
        result.withNoCopy(options.getNoCopy()).withLabels(toMap(options.getLabelsList()));
        if (!options.getSubpath().isEmpty()) {
            result.extraFields.put("Subpath", options.getSubpath());
        }
        VolumeDriver driver = options.getDriverConfig();
        return driver.equals(VolumeDriver.getDefaultInstance())
                ? result
                : result.withDriverConfig(
                        new Driver().withName(driver.getName()).withOptions(toMap(driver.getOptionsList())));
    }

    private static com.github.dockerjava.api.model.TmpfsOptions tmpfs(TmpfsOptions options) {
        var result = new com.github.dockerjava.api.model.TmpfsOptions();
        if (options.getSizeBytes() > 0) {
            result.withSizeBytes(options.getSizeBytes());
        }
        return options.getMode() == 0 ? result : result.withMode(options.getMode());
    }

    private static void putIfSet(boolean result, String name, Map<String, Object> raw) {
        if (result) {
            raw.put(name, true);
        }
    }

    private static Map<String, String> toMap(List<Label> labels) {
        Map<String, String> map = new LinkedHashMap<>();
        labels.forEach(label -> map.put(label.getKey(), label.getValue()));
        return map;
    }
}
