package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.VolumeTakeover;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Decides which anonymous volumes a single replica's next task takes over, as a container does under Compose. */
public final class VolumeTakeovers {

    private VolumeTakeovers() {}

    /** True if two tasks of the service never run on one node at once, so that both can have a volume. */
    public static boolean applyTo(Service service) {
        return !service.hasJob() && service.getReplicated().getReplicas() == 1
                && service.getUpdate().getSharesCount() == 0
                && stopsFirst(service.getUpdate()) && stopsFirst(service.getRollback());
    }

    private static boolean stopsFirst(UpdateConfig config) {
        return config.getOrder() != UpdateConfig.Order.START_FIRST && config.getOrder() != UpdateConfig.Order.AUTO;
    }

    /** Returns the slot's last task that has run with anonymous volumes of its image. */
    public static Optional<Task> donorOf(ClusterState state, String serviceId, int slot) {
        return state.service(serviceId).filter(VolumeTakeovers::applyTo)
                .flatMap(_ -> state.tasksOfSlot(serviceId, slot).reversed().stream().filter(TaskStates::hasStarted)
                        .findFirst())
                .filter(task -> task.getDesired().getState() != TaskState.TASK_STATE_REMOVE
                        && !unmounted(state, task, task).isEmpty());
    }

    /** Returns what a task that has yet to be prepared takes over on its node. */
    public static Optional<VolumeTakeover> of(ClusterState state, Task task) {
        return donorOf(state, task.getServiceId(), task.getSlot())
                .filter(donor -> donor.getNodeId().equals(task.getNodeId())).map(donor -> {
                    List<String> paths = new ArrayList<>(unmounted(state, donor, donor));
                    paths.retainAll(unmounted(state, donor, task));
                    state.revision(task.getServiceId(), task.getRevision())
                            .filter(revision -> revision.hasImageDetails() && ImageVolumes.areKnown(revision))
                            .ifPresent(revision -> paths.retainAll(
                                    new ImageVolumes(revision.getTask().getContainer(), revision.getImageDetails())
                                            .unmounted()));
                    // An older image may not read what a newer one has written, and a newer one brings its own code.
                    return VolumeTakeover.newBuilder().setTaskId(donor.getId()).addAllPaths(paths)
                            .addAllLastingPaths(isRollback(state, donor, task)
                                    ? List.of()
                                    : paths.stream().filter(VolumeTakeovers::holdsData).toList())
                            .build();
                });
    }

    /** Returns the volumes of the donor's image at which the spec of the given task mounts nothing. */
    private static List<String> unmounted(ClusterState state, Task donor, Task task) {
        List<String> declared = donor.getStatus().getContainer().getImageVolumesList();
        return state.revision(task.getServiceId(), task.getRevision()).filter(_ -> !declared.isEmpty())
                .map(revision -> new ImageVolumes(revision.getTask().getContainer(),
                        ImageDetails.newBuilder().addAllVolumes(declared).build()).unmounted())
                .orElse(List.of());
    }

    private static boolean holdsData(String path) {
        return MountTarget.of(path).isDatabaseDirectory() || MountTarget.of(path).isNamedForData();
    }

    private static boolean isRollback(ClusterState state, Task donor, Task task) {
        return task.getRevision() != donor.getRevision() && state.rollout(task.getServiceId())
                .filter(rollout -> rollout.getToRevision() == task.getRevision() && RolloutStates.isRollback(rollout))
                .isPresent();
    }
}
