package dev.mure.manager.planning.storage.location;

import dev.mure.features.VolumeNames;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.template.TaskTemplate;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.VolumeDriver;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Determines which of a task's volumes have node-local data. A volume with a non-local driver is assumed to be
 * reachable from every node, and so is a volume of the local driver with an option such as {@code type=nfs}. A volume
 * whose name the local driver rejects belongs to a plugin, even if the mount names no driver.
 */
public final class LocalVolumes {

    private static final String LOCAL_DRIVER = "local";
    /** File system types that are served over the network or that persist nothing. */
    private static final Set<String> NON_LOCAL_FILE_SYSTEMS = Set.of("nfs", "nfs3", "nfs4", "cifs", "smb", "smb2",
            "smb3", "smbfs",
            "9p",
            "ceph", "glusterfs", "lustre", "beegfs", "gpfs", "ocfs2", "gfs2", "fuse.sshfs", "sshfs", "tmpfs", "ramfs");

    private static final Pattern PER_NODE_OR_TASK_TEMPLATE = Pattern.compile("\\.Node\\b|\\.Task\\.(?:ID|Name)\\b");

    private static final Pattern PER_TASK_TEMPLATE = Pattern.compile("\\{\\{.*\\.Task\\.(?:ID|Name)\\b");

    private static final Pattern PER_SLOT_TEMPLATE = Pattern.compile("\\{\\{.*\\.Task\\.Slot\\b");

    private LocalVolumes() {}

    /**
     * Returns the distinct, unexpanded names of a spec's local volumes. Names that are templated per node or per task
     * are excluded: such a volume belongs to no slot, and the user manages its data.
     */
    static List<String> in(TaskSpec spec) {
        return spec.getContainer().getMountsCount() == 0
                ? List.of()
                : namedMounts(spec).filter(LocalVolumes::isLocal)
                        .map(Mount::getSource)
                        .filter(name -> !isPerNodeOrTask(name))
                        .distinct()
                        .sorted()
                        .toList();
    }

    /** Returns the names of a task's local volumes, with templates expanded. */
    public static List<String> of(ClusterState state, Task task) {
        List<String> names = state.revision(task.getServiceId(), task.getRevision())
                .map(revision -> in(revision.getTask())).orElse(List.of());
        if (names.stream().noneMatch(TaskTemplate::isTemplated)) {
            return names;
        }
        return names.stream().map(name -> ExpandedSpec.expand(state, task, name))
                .filter(name -> !VolumeNames.requiresPlugin(name)).distinct().sorted().toList();
    }

    /**
     * Returns the local volumes that all slots write to under one name. A volume that is an alias of a device or
     * directory is left out, because the nodes may share that.
     */
    public static List<String> writtenByAllSlots(TaskSpec spec) {
        List<String> local = in(spec);
        return namedMounts(spec)
                .filter(mount -> !mount.getReadOnly() && mount.getVolumeOptions().getDriverConfig().getOptionsList()
                        .stream().noneMatch(option -> option.getKey().equals("device")))
                .map(Mount::getSource).filter(name -> local.contains(name) && !isPerSlot(name))
                .distinct().toList();
    }

    static boolean isPerNodeOrTask(String name) {
        return TaskTemplate.isTemplated(name) && PER_NODE_OR_TASK_TEMPLATE.matcher(name).find();
    }

    /** True if the name is a template that gives each slot its own volume. */
    public static boolean isPerSlot(String name) {
        return PER_SLOT_TEMPLATE.matcher(name).find();
    }

    /** True if the volume is named after the task's slot, so that no other slot of its service can use it. */
    static boolean isPerSlot(ClusterState state, Task task, String volume) {
        return state.revision(task.getServiceId(), task.getRevision()).stream()
                .flatMap(revision -> namedMounts(revision.getTask())).map(Mount::getSource)
                .anyMatch(name -> isPerSlot(name) && ExpandedSpec.expand(state, task, name).equals(volume));
    }

    /** True if the spec mounts a named volume, which outlives the task. */
    public static boolean hasNamedVolume(TaskSpec spec) {
        return namedMounts(spec).findAny().isPresent();
    }

    /** True if the spec mounts the given volume. */
    public static boolean uses(TaskSpec spec, String volume) {
        return namedMounts(spec).anyMatch(mount -> mount.getSource().equals(volume));
    }

    public static Stream<Mount> namedMounts(TaskSpec spec) {
        return spec.getContainer()
                .getMountsList()
                .stream()
                .filter(mount -> mount.getType() == Mount.Type.VOLUME && !mount.getSource().isEmpty());
    }

    public static boolean isLocal(Mount mount) {
        VolumeDriver driver = mount.getVolumeOptions().getDriverConfig();
        return (driver.getName().isEmpty() || driver.getName().equals(LOCAL_DRIVER))
                && !VolumeNames.requiresPlugin(mount.getSource())
                && driver.getOptionsList().stream().noneMatch(LocalVolumes::isNonLocalType);
    }

    /** True for a volume whose content ends with the last container that mounts it. */
    public static boolean isInMemory(Mount mount) {
        return mount.getVolumeOptions().getDriverConfig().getOptionsList().stream().anyMatch(
                option -> option.getKey().equals("type") && List.of("tmpfs", "ramfs").contains(option.getValue()));
    }

    /** True if no later task sees what a task writes to the mount. */
    public static boolean isTemporary(Mount mount) {
        return mount.getSource().isEmpty() || isInMemory(mount) || PER_TASK_TEMPLATE.matcher(mount.getSource()).find();
    }

    private static boolean isNonLocalType(Label option) {
        return option.getKey().equals("type")
                && NON_LOCAL_FILE_SYSTEMS.contains(option.getValue().toLowerCase(Locale.ROOT));
    }
}
