package dev.mure.manager.planning.storage;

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
 * Which volumes of a task have their data on one node. A driver of another name is taken to reach it from everywhere, and so is the engine's
 * own with an option such as {@code type=nfs}.
 */
public final class LocalVolumes {

    private static final String LOCAL = "local";
    /** File systems that other machines serve, or that keep nothing. */
    private static final Set<String> ANYWHERE = Set.of("nfs", "nfs3", "nfs4", "cifs", "smb", "smb2", "smb3", "smbfs",
            "9p",
            "ceph", "glusterfs", "lustre", "beegfs", "gpfs", "ocfs2", "gfs2", "fuse.sshfs", "sshfs", "tmpfs", "ramfs");

    private static final Pattern OF_ONE_TASK = Pattern.compile("\\.Node\\b|\\.Task\\.(?:ID|Name)\\b");

    private LocalVolumes() {}

    /** Their names as the spec has them, each once. One that tells nodes or tasks apart is no slot's: the user takes care of its data. */
    static List<String> in(TaskSpec spec) {
        return spec.getContainer().getMountsCount() == 0
                ? List.of()
                : named(spec).filter(LocalVolumes::isLocal)
                        .map(Mount::getSource)
                        .filter(name -> !(TaskTemplate.isValue(name) && OF_ONE_TASK.matcher(name).find()))
                        .distinct()
                        .sorted()
                        .toList();
    }

    /** Their names for a task. */
    static List<String> of(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision())
                .map(revision -> filledIn(in(revision.getTask()), state, task))
                .orElse(List.of());
    }

    /** @param names as a spec has them */
    static List<String> filledIn(List<String> names, ClusterState state, Task task) {
        return names.stream().noneMatch(TaskTemplate::isValue)
                ? names
                : names.stream().map(name -> ExpandedSpec.value(state, task, name)).distinct().sorted().toList();
    }

    /** Whether a task uses any volume that outlives it. */
    public static boolean hasNamed(TaskSpec spec) {
        return named(spec).findAny().isPresent();
    }

    /** Whether a task may write to what outlives it, a volume or a directory of its node: it should not run beside its successor. */
    public static boolean hasLastingData(TaskSpec spec) {
        return hasNamed(spec) || spec.getContainer()
                .getMountsList()
                .stream()
                .anyMatch(mount -> mount.getType() == Mount.Type.BIND && !mount.getReadOnly());
    }

    /** The same of a task that is there. */
    public static boolean hasLastingData(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision())
                .filter(revision -> hasLastingData(revision.getTask()))
                .isPresent();
    }

    /** Whether a task uses that volume. */
    public static boolean uses(TaskSpec spec, String volume) {
        return named(spec).anyMatch(mount -> mount.getSource().equals(volume));
    }

    static Stream<Mount> named(TaskSpec spec) {
        return spec.getContainer()
                .getMountsList()
                .stream()
                .filter(mount -> mount.getType() == Mount.Type.VOLUME && !mount.getSource().isEmpty());
    }

    private static boolean isLocal(Mount mount) {
        VolumeDriver driver = mount.getVolumeOptions().getDriverConfig();
        return (driver.getName().isEmpty() || driver.getName().equals(LOCAL))
                && driver.getOptionsList().stream().noneMatch(LocalVolumes::reachesFar);
    }

    private static boolean reachesFar(Label option) {
        return option.getKey().equals("type") && ANYWHERE.contains(option.getValue().toLowerCase(Locale.ROOT));
    }
}
