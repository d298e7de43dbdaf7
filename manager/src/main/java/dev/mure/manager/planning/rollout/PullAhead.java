package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.ServiceLogins;
import dev.mure.manager.planning.stop.VictimRank;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.manager.state.store.SlotIndex;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ImagePull;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Selects the nodes that fetch a rollout's image before their slots' turn: those of the next slots, up to the next
 * stage. A replacement usually runs on the node of its old task. Nothing of this is stored.
 */
public final class PullAhead {

    /** Bounds the load on the registry, and the cost of a selection in a large service. */
    public static final int MAX_SLOTS = 32;

    private final ClusterState state;
    private final Rollout rollout;
    private final CurrentSpec target;

    private PullAhead(ClusterState state, Service service, Rollout rollout) {
        this.state = state;
        this.rollout = rollout;
        this.target = new CurrentSpec(state, service);
    }

    /** Returns the image to fetch, by the id of each old task whose node fetches it. */
    public static Map<String, ImagePull> byOldTask(ClusterState state, String serviceId) {
        Optional<Rollout> rollout = state.rollout(serviceId).filter(RolloutStates::isInProgress);
        if (rollout.isEmpty()) {
            return Map.of();
        }
        return state.service(serviceId)
                .filter(service -> !service.getRemoved() && service.getRevision() == rollout.get().getToRevision())
                .map(service -> new PullAhead(state, service, rollout.get()).select()).orElse(Map.of());
    }

    /** False if {@link #byOldTask} cannot select the task. Cheap, and false for most tasks that a rollout changes. */
    public static boolean maySelect(ClusterState state, Task task) {
        return state.rollout(task.getServiceId())
                .filter(rollout -> task.getRevision() != rollout.getToRevision()
                        && !hasStarted(rollout, task.getSlot()))
                .isPresent();
    }

    private Map<String, ImagePull> select() {
        Optional<ImagePull> image = imageOf(rollout.getToRevision()).filter(PullAhead::hasDigest);
        if (image.isEmpty()) {
            return Map.of();
        }
        ImagePull pull = withLogin(image.get());
        Map<String, ImagePull> pulls = new TreeMap<>();
        for (Task old : nextOldTasks()) {
            if (!imageOf(old.getRevision()).equals(image) && target.isOnEligibleNode(old)) {
                pulls.put(old.getId(), pull);
            }
        }
        return Collections.unmodifiableMap(pulls);
    }

    private Optional<ImagePull> imageOf(long revision) {
        return state.revision(rollout.getServiceId(), revision).map(PullAhead::imageOf);
    }

    private static ImagePull imageOf(Revision revision) {
        ContainerSpec container = revision.getTask().getContainer();
        return ImagePull.newBuilder().setImage(container.getImage()).setImageDigest(revision.getImageDigest())
                .setPushedImage(container.getPushedImage()).setPlatform(container.getPlatform()).build();
    }

    /** A tag alone may name a local build, or move before the slot's turn. */
    private static boolean hasDigest(ImagePull image) {
        return !image.getImageDigest().isEmpty() || !image.getPushedImage().isEmpty()
                || ImageName.parse(image.getImage()).digest().isPresent();
    }

    private ImagePull withLogin(ImagePull image) {
        return ServiceLogins.find(state, rollout.getServiceId(), image.getImage())
                .filter(_ -> image.getPushedImage().isEmpty())
                .map(login -> image.toBuilder().setRegistryLogin(login).build()).orElse(image);
    }

    /** Follows {@link SlotPriority} for the slots on active nodes, but visits only the front of the queue. */
    private List<Task> nextOldTasks() {
        SlotIndex index = state.slotIndex(rollout.getServiceId());
        BitSet steady = new BitSet();
        index.steadyByRevision().forEach((revision, slots) -> {
            if (revision != rollout.getToRevision()) {
                steady.or(slots);
            }
        });
        Stream<Task> front =
                Stream.concat(firstOldTasks(index.unsteady().stream()), firstOldTasks(steady.stream().boxed()))
                        .sorted(Comparator.comparingInt(Task::getSlot));
        return VictimRank.sorted(state, front, task -> Slot.of(state, new SlotId(task.getServiceId(), task.getSlot())))
                .stream()
                .limit(slotsAhead(index.steadyCount() + index.unsteady().size()))
                .toList();
    }

    private Stream<Task> firstOldTasks(Stream<Integer> slots) {
        return slots.filter(slot -> !hasStarted(rollout, slot)).limit(MAX_SLOTS)
                .flatMap(slot -> oldTask(slot).stream());
    }

    private Optional<Task> oldTask(int number) {
        Slot slot = Slot.of(state, new SlotId(rollout.getServiceId(), number));
        return slot.desiredTasks().stream().findFirst().or(slot::lastDesired)
                .filter(task -> !target.isUpToDate(task))
                .filter(task -> state.node(task.getNodeId()).filter(HeldNodes::isReadyAndNotHeld)
                        .filter(NodeConditions::isActive).isPresent());
    }

    private int slotsAhead(int total) {
        List<Stage> stages = Stage.upcoming(rollout, rollout.getPolicy(), total);
        if (stages.isEmpty()) {
            return MAX_SLOTS;
        }
        long started = rollout.getSlotsList().stream().filter(slot -> slot.getStartedClockMillis() > 0).count();
        return Math.clamp(stages.getFirst().slots() - started, 0, MAX_SLOTS);
    }

    private static boolean hasStarted(Rollout rollout, int slot) {
        return RolloutStates.progressOf(rollout, slot).filter(entry -> entry.getStartedClockMillis() > 0).isPresent();
    }
}
