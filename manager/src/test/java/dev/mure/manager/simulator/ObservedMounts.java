package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mount;
import dev.mure.v1.MountClass;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import java.util.List;

/** Applies the manual's rules for placement to the mounts that simulated services have, for the oracles. */
final class ObservedMounts {
    private ObservedMounts() {}

    /** True if the task's service has replicas that write one copy of its volume. */
    static boolean sharesVolume(ClusterState state, Task task) {
        TaskSpec spec = ObservedTasks.spec(state, task);
        return !ObservedVolumes.namesIn(spec).isEmpty() && followsData(spec, task) && !isExclusive(state, task)
                && spec.getPlacement().getMaxReplicas() == 0 && spec.getPlacement().getPreferencesCount() == 0
                && spec.getPortsList().stream().allMatch(port -> port.getPublishedPort() == 0);
    }

    /** True if the task does not leave its directory for a node that is not known to have content there. */
    static boolean staysWithDirectory(ClusterState state, Task task) {
        TaskSpec spec = ObservedTasks.spec(state, task);
        Service service = state.service(task.getServiceId()).orElseThrow();
        return followsData(spec, task) && !service.hasJob()
                && spec.getContainer().getMountsList().stream()
                        .anyMatch(mount -> mount.getType() == Mount.Type.BIND && !mount.getTarget().equals("/cache"))
                && (isExclusive(state, task) || service.getReplicated().getReplicas() <= 1);
    }

    private static boolean followsData(TaskSpec spec, Task task) {
        return task.getOnlyNodeId().isEmpty() && !spec.getPlacement().getVolumesElsewhere();
    }

    static boolean isExclusive(ClusterState state, Task task) {
        Service service = state.service(task.getServiceId()).orElseThrow();
        if (service.hasJob() || service.hasShareVolumes()) {
            return !service.hasJob() && !service.getShareVolumes();
        }
        // Only the class that commands show tells of an image that is unknown, and of tasks that have shared before.
        List<MountClass.Reason> shown = state.revision(service.getId(), task.getRevision()).orElseThrow()
                .getMountClassesList().stream().map(MountClass::getReason).toList();
        boolean several = service.hasCreatedWithSeveralReplicas()
                ? service.getCreatedWithSeveralReplicas()
                : service.hasGlobal() || service.getReplicated().getReplicas() > 1;
        return shown.contains(MountClass.Reason.UNKNOWN_IMAGE) || (ObservedTasks.spec(state, task).getContainer()
                .getMountsList().stream().anyMatch(mount -> mount.getTarget().equals("/data"))
                && !(several && service.getEndpoint().getDomainsCount() > 0)
                && !shown.contains(MountClass.Reason.REPLICAS_SHARE));
    }
}
