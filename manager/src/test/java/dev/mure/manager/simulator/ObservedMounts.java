package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.Revision;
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
        List<Mount> mounts = ObservedTasks.spec(state, task).getContainer().getMountsList();
        return mounts.stream().anyMatch(mount -> mount.getTarget().equals("/data"))
                && service.getEndpoint().getDomainsCount() == 0 && !hasOtherWriter(state, service, mounts)
                && state.revisionsOf(service.getId()).stream().noneMatch(Revision::getReplicasShareData);
    }

    private static boolean hasOtherWriter(ClusterState state, Service service, List<Mount> mounts) {
        List<Label> stack = stackLabel(service);
        return !stack.isEmpty() && state.services().stream()
                .filter(other -> !other.equals(service) && !other.hasJob() && !other.getRemoved()
                        && stackLabel(other).equals(stack))
                .flatMap(other -> state.currentRevision(other).stream())
                .anyMatch(revision -> revision.getTask().getContainer().getMountsList().equals(mounts));
    }

    private static List<Label> stackLabel(Service service) {
        return service.getLabelsList().stream().filter(label -> label.getKey().equals("com.docker.stack.namespace"))
                .toList();
    }
}
