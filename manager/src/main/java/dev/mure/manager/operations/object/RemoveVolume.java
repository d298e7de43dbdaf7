package dev.mure.manager.operations.object;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.planning.storage.location.VolumeDeletions;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.RemoveVolumeResponse;
import dev.mure.v1.Service;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeHolder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Requests that the nodes holding a volume delete it. Old tasks that used the volume are removed first, because their
 * containers would keep it in use; they are retained only as history.
 */
public record RemoveVolume(String name, boolean outdatedOnly) implements Decision<RemoveVolumeResponse> {

    public RemoveVolume(String name) {
        this(name, false);
    }

    @Override
    public DecisionResult<RemoveVolumeResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        NamedObject volume = VolumeViews.find(pending, name);
        MoveStart.requireNoMove(pending, name);
        List<VolumeHolder> holders = volume.getVolume().getHoldersList().stream()
                .filter(holder -> !outdatedOnly || holder.getOutdated()).toList();
        if (outdatedOnly && holders.isEmpty()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "volume " + name + " has no outdated copy");
        }
        List<VolumeHolder> current = BackupRecords.currentHolders(pending, volume.getName());
        if (outdatedOnly && !current.isEmpty()
                && current.stream().allMatch(holder -> pending.node(holder.getNodeId()).isEmpty())) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "the current data of volume " + name
                    + " was lost, and only outdated copies are left: return to one with 'mure volume move"
                    + " --use-outdated " + name + ' ' + VolumeMoves.nodeName(pending, holders.getFirst().getNodeId())
                    + "', or give up the data with 'mure volume release " + name + "' first");
        }
        for (Service service : pending.services()) {
            if (!outdatedOnly && !service.getRemoved() && uses(pending, service, volume.getName())) {
                throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "volume " + volume.getName()
                        + " is in use by service " + service.getName() + ": remove the service, or its mount, first");
            }
        }
        List<Mutation> mutations = new ArrayList<>();
        mutations.add(
                Mutation.newBuilder().setPutObject(VolumeDeletions.markForDeletion(volume, holders::contains)).build());
        for (VolumeHolder holder : holders) {
            pending.tasksOnNode(holder.getNodeId())
                    .stream()
                    .filter(task -> LocalVolumes.uses(ExpandedSpec.of(pending, task), volume.getName()))
                    .filter(task -> isHistory(pending, task))
                    .forEach(task -> mutations.add(remove(task)));
        }
        return new DecisionResult<>(mutations, Optional.empty(), RemoveVolumeResponse.newBuilder()
                .addAllAwaitedNodes(holders
                        .stream()
                        .flatMap(holder -> pending.node(holder.getNodeId()).stream())
                        .filter(node -> node.getState() == NodeState.NODE_STATE_DOWN)
                        .map(Node::getName)
                        .toList())
                .setIndex(NextState.index(pending, mutations))
                .build());
    }

    /**
     * True if the service's spec or one of its tasks uses the volume. A task may have its own volume, or may not be
     * updated yet.
     */
    private static boolean uses(ClusterState state, Service service, String volume) {
        return state.revision(service.getId(), service.getRevision())
                .filter(revision -> LocalVolumes.uses(revision.getTask(), volume))
                .isPresent()
                || state.tasksOfService(service.getId())
                        .stream()
                        .filter(TaskStates::isDesired)
                        .anyMatch(task -> LocalVolumes.uses(ExpandedSpec.of(state, task), volume));
    }

    /**
     * True if the task is retained only as history. Excludes the last task of a permanently finished slot, which
     * records that the slot must not be filled again.
     */
    private static boolean isHistory(ClusterState state, Task task) {
        Slot slot = Slot.of(state, new SlotId(task.getServiceId(), task.getSlot()));
        return !TaskStates.isDesired(task) && task.getDesired().getState() != TaskState.TASK_STATE_REMOVE
                && !(slot.desiredTasks().isEmpty() && slot.lastDesired().equals(Optional.of(task)));
    }

    private static Mutation remove(Task task) {
        return StopGate.atOnce(StopCause.STOP_CAUSE_REMOVAL, task, TaskState.TASK_STATE_REMOVE).toMutation();
    }
}
