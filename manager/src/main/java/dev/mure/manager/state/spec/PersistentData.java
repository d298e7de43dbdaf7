package dev.mure.manager.state.spec;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mount;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;

/**
 * Finds the tasks that may write to storage that outlives them: a named volume or a directory on their node. Such a
 * task should not run alongside its successor.
 */
public final class PersistentData {

    private PersistentData() {}

    public static boolean isUsedBy(TaskSpec spec) {
        for (Mount mount : spec.getContainer().getMountsList()) {
            if ((mount.getType() == Mount.Type.VOLUME && !mount.getSource().isEmpty())
                    || (mount.getType() == Mount.Type.BIND && !mount.getReadOnly())) {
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
