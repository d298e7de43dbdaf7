package dev.mure.manager.planning.storage;

import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import dev.mure.v1.SlotKey;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeHolder;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToIntFunction;

/**
 * Locates the data of tasks in one snapshot of the state. A slot returns to the node on which it last ran with the
 * volume. A slot that never ran with the volume takes over data that no slot of its service uses, such as that of an
 * earlier or another service. Only if there is no such data does it start with an empty volume.
 *
 * <p>Lookups are cached per volume and revision, because thousands of tasks may be pending.
 */
public final class DataLocator {

    private record RevisionId(String serviceId, long number) {}

    /** A spec's node-local volumes, and whether its tasks may start away from their data. */
    private record Wishes(List<String> volumes, boolean elsewhere) {
        private static final Wishes NONE = new Wishes(List.of(), true);
    }

    /** Indexes the slots that ran with one volume, and their nodes. */
    private static final class Whereabouts {
        private final Map<SlotKey, String> homes = new HashMap<>();
        private final Map<String, Set<String>> servicesByNode = new HashMap<>();
        private final Map<SlotKey, Set<String>> releasedFrom = new HashMap<>();
        private final SortedSet<String> deleting = new TreeSet<>();

        Whereabouts(List<VolumeHolder> holders) {
            for (VolumeHolder holder : holders) {
                if (holder.getDeleting()) {
                    deleting.add(holder.getNodeId());
                }
                holder.getReleasedSlotsList()
                        .forEach(slot -> releasedFrom.computeIfAbsent(slot, none -> new HashSet<>())
                                .add(holder.getNodeId()));
                holder.getSlotsList()
                        .stream()
                        .filter(slot -> binds(holder.getNodeId(), slot))
                        .forEach(slot -> homes.put(slot, holder.getNodeId()));
                VolumeRecords.users(holder)
                        .forEach(slot -> servicesByNode.computeIfAbsent(holder.getNodeId(), none -> new HashSet<>())
                                .add(slot.getServiceId()));
            }
            // A node on which the slot ran takes precedence over one on which it may have run.
            holders.forEach(holder -> holder.getStartingSlotsList()
                    .stream()
                    .filter(slot -> binds(holder.getNodeId(), slot))
                    .forEach(slot -> homes.putIfAbsent(slot, holder.getNodeId())));
        }

        /** True unless a user has released the slot from the node. */
        boolean binds(String node, SlotKey slot) {
            return !releasedFrom.getOrDefault(slot, Set.of()).contains(node);
        }
    }

    private final ClusterState state;
    private final Map<RevisionId, Wishes> wishes = new HashMap<>();
    private final Map<String, Whereabouts> volumes = new HashMap<>();

    public DataLocator(ClusterState state) {
        this.state = state;
    }

    /** Returns the nodes on which the task's data allows it to run. */
    public DataNodes of(Task task) {
        return of(task, node -> state.liveTasksByNode(task.getServiceId()).getOrDefault(node, 0));
    }

    /**
     * Like {@link #of(Task)}, for use while other tasks are being placed.
     *
     * @param liveTasks returns the number of the service's live tasks on a node
     */
    public DataNodes of(Task task, ToIntFunction<String> liveTasks) {
        Wishes wanted = wishesOf(task);
        DataNodes all = DataNodes.ANY;
        for (String volume : volumesOf(task)) {
            Whereabouts known = volumes.computeIfAbsent(volume, this::whereabouts);
            // A pinned task has its data on its own node or nowhere.
            boolean anywhere = wanted.elsewhere || !task.getOnlyNodeId().isEmpty();
            all = all.and(new DataNodes(anywhere ? Optional.empty() : only(volume, task, liveTasks), known.deleting));
        }
        return all;
    }

    /** True if the task is on the only node that has its data, so a replacement could not run elsewhere. */
    public boolean isAtHome(Task task) {
        return !task.getNodeId().isEmpty() && of(task).isOnly(task.getNodeId());
    }

    /** Returns the volumes that tie the task to nodes, each with the ids of the nodes that have it. */
    public SortedMap<String, SortedSet<String>> binding(Task task) {
        SortedMap<String, SortedSet<String>> binding = new TreeMap<>();
        for (String volume : volumesOf(task)) {
            only(volume, task,
                    node -> state.liveTasksByNode(task.getServiceId()).getOrDefault(node, 0))
                    .ifPresent(nodes -> binding.put(volume, nodes));
        }
        return binding;
    }

    private Optional<SortedSet<String>> only(String volume, Task task, ToIntFunction<String> liveTasks) {
        Whereabouts known = volumes.computeIfAbsent(volume, this::whereabouts);
        String home = known.homes.get(slotOf(task));
        if (home != null) {
            return Optional.of(new TreeSet<>(Set.of(home)));
        }
        Optional<String> beside = nodeOfWorking(volume, task).filter(node -> known.binds(node, slotOf(task)));
        if (beside.isPresent()) {
            return Optional.of(new TreeSet<>(Set.of(beside.get())));
        }
        SortedSet<String> unused = new TreeSet<>();
        known.servicesByNode.forEach((node, services) -> {
            if (!services.contains(task.getServiceId()) && known.binds(node, slotOf(task))
                    && liveTasks.applyAsInt(node) <= liveOfSlot(task, node)) {
                unused.add(node);
            }
        });
        return unused.isEmpty() ? Optional.empty() : Optional.of(unused);
    }

    /**
     * Returns the node on which another task of the slot may be writing to the volume for the first time, without that
     * having been recorded yet.
     */
    private Optional<String> nodeOfWorking(String volume, Task task) {
        return state.tasksOfSlot(task.getServiceId(), task.getSlot())
                .stream()
                .filter(other -> TaskStates.occupies(other) && !EffectiveTaskState.lost(state, other) && mayHaveStarted(other)
                        && volumesOf(other).contains(volume))
                .map(Task::getNodeId)
                .reduce((older, newer) -> newer);
    }

    /** A task that was only prepared and then cancelled was never allowed to start. */
    private static boolean mayHaveStarted(Task task) {
        return switch (task.getDesired().getState()) {
            case TASK_STATE_READY -> false;
            case TASK_STATE_REMOVE ->
                    !TaskStates.before(task.getStatus().getState(), TaskState.TASK_STATE_STARTING);
            default -> true;
        };
    }

    private int liveOfSlot(Task task, String node) {
        return (int) state.tasksOfSlot(task.getServiceId(), task.getSlot())
                .stream()
                .filter(other -> TaskStates.live(other) && other.getNodeId().equals(node))
                .count();
    }

    private List<String> volumesOf(Task task) {
        return LocalVolumes.filledIn(wishesOf(task).volumes, state, task);
    }

    private Wishes wishesOf(Task task) {
        return wishes.computeIfAbsent(new RevisionId(task.getServiceId(), task.getRevision()),
                id -> state.revision(id.serviceId, id.number).map(Revision::getTask).map(DataLocator::wishesIn)
                        .orElse(Wishes.NONE));
    }

    private static Wishes wishesIn(TaskSpec spec) {
        List<String> local = LocalVolumes.in(spec);
        return local.isEmpty() ? Wishes.NONE : new Wishes(local, spec.getPlacement().getVolumesElsewhere());
    }

    private Whereabouts whereabouts(String volume) {
        return new Whereabouts(state.objectNamed(NamedObject.KindCase.VOLUME, volume)
                .map(object -> object.getVolume().getHoldersList())
                .orElse(Collections.emptyList()));
    }

    static SlotKey slotOf(Task task) {
        return SlotKey.newBuilder().setServiceId(task.getServiceId()).setSlot(task.getSlot()).build();
    }
}
