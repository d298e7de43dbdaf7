package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Service;
import dev.mure.v1.SlotKey;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.VolumeData;
import dev.mure.v1.VolumeGeneration;
import dev.mure.v1.VolumeHolder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Reads and updates a volume's record: the nodes that hold its data, and the slots that use it there. */
public final class VolumeRecords {

    private static final Comparator<SlotKey> BY_SLOT =
            Comparator.comparing(SlotKey::getServiceId).thenComparingInt(SlotKey::getSlot);

    /**
     * Stands in for the user of data that no slot has used yet. Like the slot of a removed service, it makes the first
     * service that mounts the volume run on the node with the data.
     */
    public static final SlotKey FUTURE_USER = SlotKey.getDefaultInstance();

    /**
     * Stands in for the user of data that was found on a node, until a slot that follows its data has run there.
     */
    static final SlotKey FOUND_DATA = SlotKey.newBuilder().setSlot(1).build();

    private VolumeRecords() {}

    /** Creates the record of a volume that a node had before any task used it. */
    public static NamedObject found(Mount mount, String nodeId) {
        return with(create(mount), List.of(VolumeHolder.newBuilder().setNodeId(nodeId).addSlots(FOUND_DATA).build()));
    }

    /** Returns the node on which the volume's data was found, as long as no slot has taken it over. */
    public static Optional<String> foundNodeId(NamedObject volume) {
        return volume.getVolume().getHoldersList().stream()
                .filter(holder -> holder.getSlotsList().contains(FOUND_DATA)).map(VolumeHolder::getNodeId).findFirst();
    }

    /** Creates a record without holders. */
    public static NamedObject empty(String name) {
        return NamedObject.newBuilder().setId("volume/" + name).setName(name).setVolume(VolumeData.getDefaultInstance())
                .build();
    }

    /** Creates the record of a volume that has data on a node, but no user yet. */
    public static NamedObject unused(String name, String nodeId) {
        return with(empty(name), List.of(VolumeHolder.newBuilder().setNodeId(nodeId).addSlots(FUTURE_USER).build()));
    }

    /**
     * Creates the record of a volume that has none yet, with the labels and options with which engines create the
     * volume.
     */
    static NamedObject create(String name, TaskSpec spec) {
        return create(LocalVolumes.namedMounts(spec).filter(mount -> mount.getSource().equals(name)).findFirst()
                .orElseThrow());
    }

    private static NamedObject create(Mount mount) {
        return empty(mount.getSource()).toBuilder()
                .addAllLabels(mount.getVolumeOptions().getLabelsList())
                .setVolume(VolumeData.newBuilder()
                        .addAllOptions(mount.getVolumeOptions().getDriverConfig().getOptionsList()))
                .build();
    }

    /**
     * Records that a slot ran with the volume on a node. Data that the slot left on other nodes stays there, without an
     * owner.
     *
     * @param isServiceGone tests whether a service id no longer exists; the slots of such a service are dropped from
     *     the node
     */
    static NamedObject with(NamedObject volume, String nodeId, SlotKey slot, Predicate<String> isServiceGone) {
        boolean alreadyRecorded = volume.getVolume()
                .getHoldersList()
                .stream()
                .anyMatch(holder -> holder.getNodeId().equals(nodeId) && holder.getSlotsList().contains(slot));
        if (alreadyRecorded) {
            return volume;
        }
        List<VolumeHolder> holders = new ArrayList<>();
        VolumeHolder.Builder nodeHolder = VolumeHolder.newBuilder().setNodeId(nodeId);
        for (VolumeHolder holder : volume.getVolume().getHoldersList()) {
            if (holder.getNodeId().equals(nodeId)) {
                nodeHolder = retainSlots(holder, other -> !isServiceGone.test(other.getServiceId())).toBuilder();
            } else {
                holders.add(withoutRelease(retainSlots(holder, other -> !other.equals(slot)), slot));
            }
        }
        List<SlotKey> slots = plus(nodeHolder.getSlotsList(), slot);
        List<SlotKey> starting =
                nodeHolder.getStartingSlotsList().stream().filter(other -> !other.equals(slot)).toList();
        holders.add(withoutRelease(nodeHolder.clearSlots()
                .addAllSlots(slots)
                .clearStartingSlots()
                .addAllStartingSlots(starting)
                .build(), slot));
        return with(volume, holders);
    }

    /** Records that a user released a slot, so that it may start elsewhere although there is data for it. */
    static VolumeHolder withReleased(VolumeHolder holder, SlotKey slot) {
        return holder.getReleasedSlotsList().contains(slot)
                ? holder
                : holder.toBuilder()
                        .clearReleasedSlots()
                        .addAllReleasedSlots(plus(holder.getReleasedSlotsList(), slot))
                        .build();
    }

    /** Clears the release of a slot that has settled, which ties the slot to its data again. */
    static NamedObject clearRelease(NamedObject volume, SlotKey slot) {
        return with(volume,
                volume.getVolume().getHoldersList().stream().map(holder -> withoutRelease(holder, slot)).toList());
    }

    private static VolumeHolder withoutRelease(VolumeHolder holder, SlotKey slot) {
        return holder.getReleasedSlotsList().contains(slot)
                ? holder.toBuilder()
                        .clearReleasedSlots()
                        .addAllReleasedSlots(holder.getReleasedSlotsList()
                                .stream()
                                .filter(other -> !other.equals(slot))
                                .toList())
                        .build()
                : holder;
    }

    /**
     * Records that a slot is about to start with the volume on a node. The slot's data on another node remains its data
     * until it runs on this node.
     */
    static NamedObject withStarting(NamedObject volume, String nodeId, SlotKey slot) {
        List<VolumeHolder> holders = new ArrayList<>();
        VolumeHolder nodeHolder = VolumeHolder.newBuilder().setNodeId(nodeId).build();
        for (VolumeHolder holder : volume.getVolume().getHoldersList()) {
            if (holder.getNodeId().equals(nodeId)) {
                nodeHolder = holder;
            } else {
                holders.add(withoutStart(holder, slot));
            }
        }
        if (users(nodeHolder).anyMatch(slot::equals)) {
            return volume;
        }
        List<SlotKey> starting = plus(nodeHolder.getStartingSlotsList(), slot);
        holders.add(nodeHolder.toBuilder().clearStartingSlots().addAllStartingSlots(starting).build());
        return with(volume, holders);
    }

    private static VolumeHolder withoutStart(VolumeHolder holder, SlotKey slot) {
        List<SlotKey> others = holder.getStartingSlotsList().stream().filter(other -> !other.equals(slot)).toList();
        return holder.toBuilder().clearStartingSlots().addAllStartingSlots(others).build();
    }

    /** Records that the slot failed to start on the node, which leaves at most an empty volume there. */
    static NamedObject withFailedStart(NamedObject volume, String nodeId, SlotKey slot) {
        return with(volume, volume.getVolume().getHoldersList().stream()
                .map(holder -> holder.getNodeId().equals(nodeId) ? withoutStart(holder, slot) : holder)
                .toList());
    }

    private static List<SlotKey> plus(List<SlotKey> slots, SlotKey slot) {
        return sorted(Stream.concat(slots.stream(), Stream.of(slot)));
    }

    /** Returns the distinct slots in the order in which a holder stores them. */
    public static List<SlotKey> sorted(Stream<SlotKey> slots) {
        return slots.distinct().sorted(BY_SLOT).toList();
    }

    /** Returns the volumes of which the node has data, or had data when it was removed. */
    public static List<NamedObject> onNode(ClusterState state, String nodeId) {
        return state.objects(NamedObject.KindCase.VOLUME)
                .stream()
                .filter(volume -> holder(volume, nodeId).isPresent())
                .toList();
    }

    /** Returns the node's entry in the volume's record, if any. */
    public static Optional<VolumeHolder> holder(NamedObject volume, String nodeId) {
        return volume.getVolume()
                .getHoldersList()
                .stream()
                .filter(holder -> holder.getNodeId().equals(nodeId))
                .findFirst();
    }

    /** Returns the node's entry in the record of the volume with this name, if any. */
    public static Optional<VolumeHolder> holder(ClusterState state, String volume, String nodeId) {
        return state.objectNamed(NamedObject.KindCase.VOLUME, volume).flatMap(record -> holder(record, nodeId));
    }

    /** Returns the node with the volume's newest outdated copy, if any. */
    public static Optional<String> newestOutdatedNodeId(ClusterState state, String volume) {
        return state.objectNamed(NamedObject.KindCase.VOLUME, volume).stream()
                .flatMap(record -> record.getVolume().getHoldersList().stream())
                .filter(holder -> holder.getOutdated() && !holder.getDeleting())
                .max(Comparator.comparingLong(VolumeHolder::getGeneration))
                .map(VolumeHolder::getNodeId);
    }

    /** Returns the recorded name of a removed node. */
    public static Optional<String> removedNodeName(ClusterState state, String nodeId) {
        return onNode(state, nodeId).stream().flatMap(volume -> holder(volume, nodeId).stream())
                .map(VolumeHolder::getRemovedNodeName).filter(name -> !name.isEmpty()).findFirst();
    }

    /** Records that the node's data has a marker, which its agent writes when it first serves the volume. */
    public static NamedObject withMarker(NamedObject volume, String nodeId) {
        return with(volume, volume.getVolume().getHoldersList().stream()
                .map(holder -> holder.getNodeId().equals(nodeId) && holder.getGeneration() == 0
                        ? holder.toBuilder().setGeneration(1).build()
                        : holder)
                .toList());
    }

    /** Returns the generations that the task's agent must find in the markers of its volumes. */
    public static List<VolumeGeneration> expectedGenerations(ClusterState state, Task task) {
        List<VolumeGeneration> generations = new ArrayList<>();
        for (String volume : LocalVolumes.of(state, task)) {
            // An outdated copy never suffices, even if its node has not marked it yet.
            long generation = holder(state, volume, task.getNodeId())
                    .map(holder -> holder.getGeneration() + (holder.getOutdated() ? 1 : 0)).orElse(0L);
            if (generation > 0) {
                generations.add(VolumeGeneration.newBuilder().setVolume(volume).setGeneration(generation).build());
            }
        }
        return generations;
    }

    public static SlotKey slotOf(Task task) {
        return SlotKey.newBuilder().setServiceId(task.getServiceId()).setSlot(task.getSlot()).build();
    }

    /** Returns those of the holder's slots that exist, and whose tasks still mount the volume. */
    public static List<SlotKey> currentUsers(ClusterState state, String volume, VolumeHolder holder) {
        return users(holder).filter(key -> {
            Slot slot = Slot.of(state, new SlotId(key.getServiceId(), key.getSlot()));
            List<Task> tasks =
                    slot.desiredTasks().isEmpty() ? slot.lastDesired().stream().toList() : slot.desiredTasks();
            return state.service(key.getServiceId()).filter(service -> !service.getRemoved()).isPresent()
                    && tasks.stream().anyMatch(task -> LocalVolumes.of(state, task).contains(volume));
        }).toList();
    }

    /** True if tasks would wait for the data if the holder's node were drained. */
    public static boolean bindsTasks(ClusterState state, VolumeHolder holder) {
        return users(holder).anyMatch(slot -> state.service(slot.getServiceId()).filter(Service::hasGlobal).isEmpty());
    }

    /** Returns the slots whose data is, or may be, on the holder's node. */
    public static Stream<SlotKey> users(VolumeHolder holder) {
        return Stream.concat(holder.getSlotsList().stream(), holder.getStartingSlotsList().stream());
    }

    /** Returns the volume with only the matching holders. */
    static NamedObject retainHolders(NamedObject volume, Predicate<VolumeHolder> holders) {
        return with(volume, volume.getVolume().getHoldersList().stream().filter(holders).toList());
    }

    /** Returns the volume with the given holders, sorted by node id. */
    public static NamedObject with(NamedObject volume, List<VolumeHolder> holders) {
        List<VolumeHolder> sorted = holders.stream().sorted(Comparator.comparing(VolumeHolder::getNodeId)).toList();
        return volume.toBuilder()
                .setVolume(volume.getVolume().toBuilder().clearHolders().addAllHolders(sorted))
                .build();
    }

    /** Returns the holder with only the matching slots and starting slots. */
    public static VolumeHolder retainSlots(VolumeHolder holder, Predicate<SlotKey> filter) {
        return holder.toBuilder()
                .clearSlots()
                .addAllSlots(holder.getSlotsList().stream().filter(filter).toList())
                .clearStartingSlots()
                .addAllStartingSlots(holder.getStartingSlotsList().stream().filter(filter).toList())
                .build();
    }
}
