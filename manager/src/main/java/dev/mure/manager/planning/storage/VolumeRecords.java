package dev.mure.manager.planning.storage;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject;
import dev.mure.v1.SlotKey;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.VolumeData;
import dev.mure.v1.VolumeHolder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** What is known of one volume, and how that changes. */
public final class VolumeRecords {

    private static final Comparator<SlotKey> BY_SLOT =
            Comparator.comparing(SlotKey::getServiceId).thenComparingInt(SlotKey::getSlot);

    private VolumeRecords() {}

    /** A volume that nobody has noted yet; its labels and options are those with which engines make it. */
    static NamedObject begin(String name, TaskSpec spec) {
        Mount mount =
                LocalVolumes.named(spec).filter(other -> other.getSource().equals(name)).findFirst().orElseThrow();
        return NamedObject.newBuilder()
                .setId("volume/" + name)
                .setName(name)
                .addAllLabels(mount.getVolumeOptions().getLabelsList())
                .setVolume(VolumeData.newBuilder()
                        .addAllOptions(mount.getVolumeOptions().getDriverConfig().getOptionsList()))
                .build();
    }

    /**
     * A slot ran with it on a node. What it left elsewhere stays there, and nobody's.
     *
     * @param gone whether a service is; its slots make way where others take over
     */
    static NamedObject with(NamedObject volume, String nodeId, SlotKey slot, Predicate<String> gone) {
        boolean known = volume.getVolume()
                .getHoldersList()
                .stream()
                .anyMatch(holder -> holder.getNodeId().equals(nodeId) && holder.getSlotsList().contains(slot));
        if (known) {
            return volume;
        }
        List<VolumeHolder> holders = new ArrayList<>();
        VolumeHolder.Builder here = VolumeHolder.newBuilder().setNodeId(nodeId);
        for (VolumeHolder holder : volume.getVolume().getHoldersList()) {
            if (holder.getNodeId().equals(nodeId)) {
                here = withSlots(holder, other -> !gone.test(other.getServiceId())).toBuilder();
            } else {
                holders.add(bound(withSlots(holder, other -> !other.equals(slot)), slot));
            }
        }
        List<SlotKey> slots = plus(here.getSlotsList(), slot);
        List<SlotKey> starting = here.getStartingSlotsList().stream().filter(other -> !other.equals(slot)).toList();
        holders.add(bound(here.clearSlots()
                .addAllSlots(slots)
                .clearStartingSlots()
                .addAllStartingSlots(starting)
                .build(), slot));
        return with(volume, holders);
    }

    /** A user lets a slot go although there is data for it: it may start elsewhere. */
    static VolumeHolder released(VolumeHolder holder, SlotKey slot) {
        return holder.getReleasedSlotsList().contains(slot)
                ? holder
                : holder.toBuilder()
                        .clearReleasedSlots()
                        .addAllReleasedSlots(plus(holder.getReleasedSlotsList(), slot))
                        .build();
    }

    /** The slot has settled: from now on it is bound again to where its data is. */
    static NamedObject settled(NamedObject volume, SlotKey slot) {
        return with(volume, volume.getVolume().getHoldersList().stream().map(holder -> bound(holder, slot)).toList());
    }

    private static VolumeHolder bound(VolumeHolder holder, SlotKey slot) {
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

    /** A slot is about to start with it on a node. What it ran with elsewhere stays its data until it runs here. */
    static NamedObject starting(NamedObject volume, String nodeId, SlotKey slot) {
        List<VolumeHolder> holders = new ArrayList<>();
        VolumeHolder here = VolumeHolder.newBuilder().setNodeId(nodeId).build();
        for (VolumeHolder holder : volume.getVolume().getHoldersList()) {
            if (holder.getNodeId().equals(nodeId)) {
                here = holder;
            } else {
                holders.add(withoutStart(holder, slot));
            }
        }
        if (users(here).anyMatch(slot::equals)) {
            return volume;
        }
        List<SlotKey> starting = plus(here.getStartingSlotsList(), slot);
        holders.add(here.toBuilder().clearStartingSlots().addAllStartingSlots(starting).build());
        return with(volume, holders);
    }

    private static VolumeHolder withoutStart(VolumeHolder holder, SlotKey slot) {
        List<SlotKey> others = holder.getStartingSlotsList().stream().filter(other -> !other.equals(slot)).toList();
        return holder.toBuilder().clearStartingSlots().addAllStartingSlots(others).build();
    }

    /** It could not: there is an empty volume at most. */
    static NamedObject notStarted(NamedObject volume, String nodeId, SlotKey slot) {
        return with(volume, volume.getVolume().getHoldersList().stream()
                .map(holder -> holder.getNodeId().equals(nodeId) ? withoutStart(holder, slot) : holder)
                .toList());
    }

    private static List<SlotKey> plus(List<SlotKey> slots, SlotKey slot) {
        return sorted(Stream.concat(slots.stream(), Stream.of(slot)));
    }

    /** As a holder has them. */
    static List<SlotKey> sorted(Stream<SlotKey> slots) {
        return slots.distinct().sorted(BY_SLOT).toList();
    }

    /** The volumes of which a node has data, or had when it was removed. */
    public static List<NamedObject> on(ClusterState state, String nodeId) {
        return state.objects(NamedObject.KindCase.VOLUME)
                .stream()
                .filter(volume -> holder(volume, nodeId).isPresent())
                .toList();
    }

    /** What a node has of the volume. */
    public static Optional<VolumeHolder> holder(NamedObject volume, String nodeId) {
        return volume.getVolume()
                .getHoldersList()
                .stream()
                .filter(holder -> holder.getNodeId().equals(nodeId))
                .findFirst();
    }

    /** Whose data is there, or may be. */
    public static Stream<SlotKey> users(VolumeHolder holder) {
        return Stream.concat(holder.getSlotsList().stream(), holder.getStartingSlotsList().stream());
    }

    /** Only what these holders have. */
    static NamedObject keeping(NamedObject volume, Predicate<VolumeHolder> holders) {
        return with(volume, volume.getVolume().getHoldersList().stream().filter(holders).toList());
    }

    /** With other holders, in their order. */
    public static NamedObject with(NamedObject volume, List<VolumeHolder> holders) {
        List<VolumeHolder> sorted = holders.stream().sorted(Comparator.comparing(VolumeHolder::getNodeId)).toList();
        return volume.toBuilder()
                .setVolume(volume.getVolume().toBuilder().clearHolders().addAllHolders(sorted))
                .build();
    }

    /** A holder with those of its slots, and of those that may have started. */
    public static VolumeHolder withSlots(VolumeHolder holder, Predicate<SlotKey> kept) {
        return holder.toBuilder()
                .clearSlots()
                .addAllSlots(holder.getSlotsList().stream().filter(kept).toList())
                .clearStartingSlots()
                .addAllStartingSlots(holder.getStartingSlotsList().stream().filter(kept).toList())
                .build();
    }
}
