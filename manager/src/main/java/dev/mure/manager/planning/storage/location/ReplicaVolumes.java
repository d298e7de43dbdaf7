package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Placement;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Finds the local volumes that a service's replicas write together, as under Compose, and the nodes on which its tasks
 * mount them. An instance serves one snapshot of the state.
 */
public final class ReplicaVolumes {

    private record RevisionId(String serviceId, long number) {}

    private record ServiceVolume(String serviceId, String volume) {}

    private final ClusterState state;
    private final Map<RevisionId, List<String>> sharedByRevision = new HashMap<>();
    /** The slots that have a task with the volume, by node. Built on first use, because that visits all tasks. */
    private final Map<ServiceVolume, Map<String, Set<Integer>>> slotsByNode = new HashMap<>();

    ReplicaVolumes(ClusterState state) {
        this.state = state;
    }

    /** Returns the expanded names of the volumes of which all replicas must get the same copy. */
    public static List<String> shared(ClusterState state, Service service, Revision revision) {
        TaskSpec spec = revision.getTask();
        if (asksForSeparateCopies(service, spec)) {
            return List.of();
        }
        List<String> written = LocalVolumes.writtenByAllSlots(spec);
        Task first = Task.newBuilder().setServiceId(service.getId()).setSlot(1).build();
        return LocalVolumes.namedMounts(spec)
                .filter(mount -> !mount.getReadOnly() && written.contains(mount.getSource())
                        && !MountClasses.isScratch(state, service, revision, mount)
                        && !MountClasses.isExclusive(state, service, revision, mount))
                .map(mount -> ExpandedSpec.expand(state, service, first, mount.getSource())).distinct().toList();
    }

    /** A fixed port on the host is a limit of one replica per node. */
    static boolean asksForSeparateCopies(Service service, TaskSpec spec) {
        Placement placement = spec.getPlacement();
        return service.hasGlobal() || service.hasOneOff() || placement.getVolumesElsewhere()
                || placement.getMaxReplicas() > 0 || placement.getPreferencesCount() > 0
                || spec.getPortsList().stream().mapToInt(PortConfig::getPublishedPort).anyMatch(port -> port != 0);
    }

    boolean isShared(Task task, String volume) {
        return sharedByRevision.computeIfAbsent(new RevisionId(task.getServiceId(), task.getRevision()),
                id -> state.service(id.serviceId).flatMap(service -> state.revision(id.serviceId, id.number)
                        .map(revision -> shared(state, service, revision))).orElse(List.of()))
                .contains(volume);
    }

    /** Returns the nodes on which tasks of the service's other slots mount the volume, or are about to. */
    SortedSet<String> nodesOfOtherSlots(Task task, String volume) {
        SortedSet<String> nodes = new TreeSet<>();
        slotsByNode.computeIfAbsent(new ServiceVolume(task.getServiceId(), volume), this::findSlots)
                .forEach((node, slots) -> {
                    if (slots.size() > 1 || !slots.contains(task.getSlot())) {
                        nodes.add(node);
                    }
                });
        return nodes;
    }

    void recordPlacement(Task task, String nodeId) {
        for (String volume : LocalVolumes.of(state, task)) {
            if (isShared(task, volume)) {
                slotsByNode.computeIfAbsent(new ServiceVolume(task.getServiceId(), volume), this::findSlots)
                        .computeIfAbsent(nodeId, _ -> new HashSet<>()).add(task.getSlot());
            }
        }
    }

    private Map<String, Set<Integer>> findSlots(ServiceVolume key) {
        Map<String, Set<Integer>> slots = new HashMap<>();
        for (Task task : state.tasksOfService(key.serviceId)) {
            if (TaskStates.occupiesNode(task) && !EffectiveTaskState.isLost(state, task)
                    && LocalVolumes.of(state, task).contains(key.volume)) {
                slots.computeIfAbsent(task.getNodeId(), _ -> new HashSet<>()).add(task.getSlot());
            }
        }
        return slots;
    }
}
