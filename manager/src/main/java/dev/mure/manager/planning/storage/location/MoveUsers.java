package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Service;
import dev.mure.v1.SlotKey;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeMoveOrBuilder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Finds the tasks and slots that use a move's volumes, and the reasons why they cannot follow it. A slot moves with all
 * of its local volumes, so volumes that share a slot move together. One-off and global tasks never change nodes.
 */
public final class MoveUsers {

    private MoveUsers() {}

    static boolean mounts(ClusterState state, Task task, VolumeMoveOrBuilder move) {
        return !Collections.disjoint(LocalVolumes.of(state, task), move.getVolumesList());
    }

    /** Returns the tasks on the node that mount one of the volumes and have not terminated, oldest first. */
    public static List<Task> tasksOn(ClusterState state, String nodeId, VolumeMoveOrBuilder move) {
        return nodeId.isEmpty()
                ? List.of()
                : state.tasksOnNode(nodeId).stream()
                        .filter(task -> TaskStates.occupiesNode(task) && mounts(state, task, move))
                        .sorted(Comparator.comparingLong(task -> task.getMeta().getCreatedVersion())).toList();
    }

    /** Returns the volume and all others on the node that share a slot with it, directly or through further volumes. */
    public static SortedSet<String> tiedVolumes(ClusterState state, String volume, String nodeId) {
        Map<SlotKey, Set<String>> volumesBySlot = new HashMap<>();
        for (NamedObject record : VolumeRecords.onNode(state, nodeId)) {
            VolumeRecords.holder(record, nodeId).stream().flatMap(VolumeRecords::users)
                    .filter(slot -> !slot.getServiceId().isEmpty())
                    .forEach(slot -> volumesBySlot.computeIfAbsent(slot, _ -> new HashSet<>()).add(record.getName()));
        }
        SortedSet<String> tied = new TreeSet<>(Set.of(volume));
        boolean grown = true;
        while (grown) {
            grown = false;
            for (Set<String> volumes : volumesBySlot.values()) {
                grown |= !Collections.disjoint(tied, volumes) && tied.addAll(volumes);
            }
        }
        return tied;
    }

    /**
     * Returns the reason why the tasks on the source cannot move to the target, whatever the target offers.
     *
     * @param underWay true if the move has started; it then waits for a one-off task as for any other job
     */
    public static Optional<String> findProblem(ClusterState state, VolumeMoveOrBuilder move, boolean underWay) {
        if (move.getSourceNodeId().equals(move.getTargetNodeId())) {
            return Optional.empty();
        }
        String source = VolumeMoves.nodeName(state, move.getSourceNodeId());
        for (Task task : tasksOn(state, move.getSourceNodeId(), move)) {
            if (!TaskStates.isDesired(task)) {
                continue;
            }
            Optional<Service> run = state.service(task.getServiceId()).filter(Service::hasOneOff);
            if (run.isPresent()) {
                // One that has not started before the fence closed is pinned to the source, and could never run.
                if (underWay && (!VolumeMoves.isFenced(move)
                        || task.getDesired().getState() == TaskState.TASK_STATE_RUNNING)) {
                    continue;
                }
                return Optional.of(run.get().getName() + ", started by 'mure run', uses it: wait until it exits");
            }
            if (!task.getOnlyNodeId().isEmpty()) {
                return Optional
                        .of("global service " + state.service(task.getServiceId()).map(Service::getName).orElse("")
                                + " uses it on " + source + ", and the tasks of a global service do not change nodes");
            }
            for (String volume : LocalVolumes.of(state, task)) {
                // The volumes of a lost node are restored one by one.
                if (!move.getSourceLost() && !move.getVolumesList().contains(volume)
                        && task.getDesired().getState() == TaskState.TASK_STATE_RUNNING) {
                    return Optional.of(
                            slotName(state, task) + " also uses volume " + volume + ", which would stay on " + source);
                }
            }
        }
        return underWay || move.getSourceLost() ? Optional.empty() : findDirectoryLeftBehind(state, move);
    }

    private static Optional<String> findDirectoryLeftBehind(ClusterState state, VolumeMoveOrBuilder move) {
        DataLocator data = new DataLocator(state);
        String source = VolumeMoves.nodeName(state, move.getSourceNodeId());
        for (Task task : followers(state, move)) {
            for (Map.Entry<String, SortedSet<String>> path : data.bindingDirectories(task).entrySet()) {
                if (path.getValue().contains(move.getSourceNodeId())
                        && !path.getValue().contains(move.getTargetNodeId())) {
                    return Optional.of(slotName(state, task) + " also uses " + path.getKey() + ", which would stay on "
                            + source + ": copy that, and run 'mure service update -d --constraint-add "
                            + ShellQuoting.quote("node.hostname!=" + source) + ' '
                            + state.service(task.getServiceId()).map(Service::getName).orElse("SERVICE") + "' first");
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Returns, for each slot that follows the volumes, a task with the revision that the slot will run on the target.
     * A slot that has finished, or was scaled away, has none.
     */
    public static List<Task> followers(ClusterState state, VolumeMoveOrBuilder move) {
        Stream<SlotKey> recorded = move.getVolumesList().stream()
                .flatMap(volume -> VolumeRecords.holder(state, volume, move.getSourceNodeId()).stream())
                .flatMap(VolumeRecords::users);
        Stream<SlotKey> placed = tasksOn(state, move.getSourceNodeId(), move).stream().map(VolumeRecords::slotOf);
        List<Task> followers = new ArrayList<>();
        for (SlotKey key : VolumeRecords.sorted(Stream.concat(recorded, placed))) {
            Slot slot = Slot.of(state, new SlotId(key.getServiceId(), key.getSlot()));
            boolean scheduled = state.service(key.getServiceId()).filter(Service::hasSchedule).isPresent();
            slot.desiredTasks().stream().reduce((older, newer) -> newer)
                    .or(() -> slot.lastDesired().filter(_ -> scheduled))
                    .filter(task -> mounts(state, task, move))
                    .ifPresent(task -> followers
                            .add(task.toBuilder().setRevision(successorRevision(state, task)).build()));
        }
        return followers;
    }

    /** A move never changes a task's spec. A task that matches the current spec gets the current placement. */
    public static long successorRevision(ClusterState state, Task task) {
        return state.service(task.getServiceId()).filter(service -> new CurrentSpec(state, service).isUpToDate(task))
                .map(Service::getRevision).orElse(task.getRevision());
    }

    /** Returns, for example, {@code db.1}. */
    public static String slotName(ClusterState state, Task task) {
        return state.service(task.getServiceId()).map(Service::getName).orElse(task.getServiceId()) + '.'
                + task.getSlot();
    }
}
