package dev.mure.manager.planning.storage.location;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mount;
import dev.mure.v1.MountClass;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.List;

/**
 * Reads the classes of a service's mounts, which the {@link MountClassPlanner} stores in its revisions. A revision that
 * has none, because it is not stored yet or an older leader has created it, is classified on the spot.
 */
public final class MountClasses {

    private MountClasses() {}

    /** Returns the class of each writable named volume, directory and file. */
    public static List<MountClass> of(ClusterState state, Service service, Revision revision) {
        return revision.getMountClassesCount() > 0 || revision.getTask().getContainer().getMountsCount() == 0
                ? revision.getMountClassesList()
                : new MountClassifier(state, service).classify(revision);
    }

    public static List<MountClass> of(ClusterState state, Service service) {
        return state.currentRevision(service).map(revision -> of(state, service, revision)).orElse(List.of());
    }

    /** Returns the exclusive mounts of the service's current revision. */
    public static List<Mount> exclusive(ClusterState state, Service service) {
        return state.currentRevision(service).map(revision -> exclusive(state, service, revision)).orElse(List.of());
    }

    /** Returns the exclusive mounts of the task's revision, with unexpanded sources. */
    public static List<Mount> exclusive(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision())
                .filter(revision -> revision.getTask().getContainer().getMountsCount() > 0)
                .flatMap(revision -> state.service(task.getServiceId())
                        .map(service -> exclusive(state, service, revision)))
                .orElse(List.of());
    }

    public static List<Mount> exclusive(ClusterState state, Service service, Revision revision) {
        List<String> targets = exclusiveTargets(of(state, service, revision));
        return revision.getTask().getContainer().getMountsList().stream()
                .filter(mount -> targets.contains(mount.getTarget())).toList();
    }

    public static List<String> exclusiveTargets(List<MountClass> classes) {
        return classes.stream().filter(found -> found.getKind() == MountClass.Kind.EXCLUSIVE)
                .map(MountClass::getTarget).toList();
    }

    /** Leaves out the mounts that are exclusive only until the revision's first task is prepared. */
    public static List<String> surelyExclusiveTargets(List<MountClass> classes) {
        return exclusiveTargets(
                classes.stream().filter(found -> found.getReason() != MountClass.Reason.UNKNOWN_IMAGE).toList());
    }

    public static boolean isExclusive(ClusterState state, Service service, Revision revision, Mount mount) {
        return kindOf(state, service, revision, mount) == MountClass.Kind.EXCLUSIVE;
    }

    /** True if a task may start without the mount's data. Unlike the other classes, this one also fits a reader. */
    public static boolean isScratch(ClusterState state, Service service, Revision revision, Mount mount) {
        return kindOf(state, service, revision, mount) == MountClass.Kind.SCRATCH;
    }

    private static MountClass.Kind kindOf(ClusterState state, Service service, Revision revision, Mount mount) {
        return revision.getMountClassesList().stream().filter(found -> found.getTarget().equals(mount.getTarget()))
                .findFirst().orElseGet(() -> new MountClassifier(state, service).classify(revision, mount)).getKind();
    }
}
