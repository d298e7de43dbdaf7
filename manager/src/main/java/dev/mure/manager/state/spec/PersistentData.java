package dev.mure.manager.state.spec;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mount;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;

/**
 * Finds the tasks with a {@linkplain MountKind#isPersistent persistent} mount. Such a task should not run alongside its
 * successor.
 */
public final class PersistentData {

    private PersistentData() {}

    public static boolean isUsedBy(TaskSpec spec) {
        for (Mount mount : spec.getContainer().getMountsList()) {
            if (MountKind.of(mount).isPersistent()) {
                return true;
            }
        }
        return false;
    }

    public static boolean isUsedBy(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision())
                .filter(revision -> isUsedBy(revision.getTask())).isPresent();
    }
}
