package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.storage.DataLocator;
import dev.mure.manager.planning.storage.NodeRemoval;
import dev.mure.manager.planning.storage.SlotRelease;
import dev.mure.manager.planning.storage.VolumeMoves;
import dev.mure.manager.planning.storage.VolumeRecords;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.SlotKey;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeMove;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/**
 * Gives services volumes in three of eight histories, and bind mounts in two others. Checks I19: a slot that has
 * started with a volume never starts on another node, unless a user requests it. The locations are tracked
 * independently, from the agents' reports. Uses its own random source, so that other histories do not depend on it.
 */
final class SimulatedVolumes {

    private record SlotVolume(SlotKey slot, String volume) {}

    /** Nested paths, and one that only shares a prefix. */
    private static final List<String> PATHS = List.of("/srv", "/srv/db", "/srv/db", "/srv/db2");

    private final Random random;
    private final boolean volumesEnabled;
    private final boolean bindMountsEnabled;
    private final Map<SlotVolume, String> dataNodes = new HashMap<>();
    /** Data that may be on several nodes, until a task is observed running with it. */
    private final Set<SlotVolume> scattered = new HashSet<>();
    /**
     * Data that a user released, which permits one move each: a task may already have been prepared elsewhere while the
     * slot kept running on its node.
     */
    private final Set<SlotVolume> released = new HashSet<>();
    private final Set<String> switchedMoves = new HashSet<>();

    SimulatedVolumes(long seed, boolean withMoves) {
        volumesEnabled = withMoves || seed % 4 == 3 || seed % 8 == 6;
        bindMountsEnabled = !withMoves && seed % 4 == 1;
        random = new Random(seed * 17);
    }

    /** Randomly adds a mount for a new service: a volume, which other services may share, or a bind mount. */
    void randomize(TaskSpec.Builder spec) {
        if (volumesEnabled && random.nextInt(4) > 0) {
            addVolume(spec);
        } else if (bindMountsEnabled && random.nextInt(4) > 0) {
            spec.getContainerBuilder()
                    .addMounts(Mount.newBuilder()
                            .setType(Mount.Type.BIND)
                            .setSource(PATHS.get(random.nextInt(PATHS.size())))
                            .setTarget("/data"));
        }
    }

    /** Randomly replaces or removes the mount in an update. */
    void mutate(TaskSpec.Builder spec) {
        if ((volumesEnabled || bindMountsEnabled) && random.nextInt(8) == 0) {
            spec.getContainerBuilder().clearMounts();
            spec.getPlacementBuilder().clearVolumesElsewhere();
            randomize(spec);
        }
    }

    private void addVolume(TaskSpec.Builder spec) {
        spec.getContainerBuilder()
                .addMounts(Mount.newBuilder()
                        .setType(Mount.Type.VOLUME)
                        .setSource("volume" + random.nextInt(3))
                        .setTarget("/data"));
        if (random.nextInt(8) == 0) {
            spec.getPlacementBuilder().setVolumesElsewhere(true);
        }
    }

    /** Occasionally releases a volume, as a user who does not want to wait for a node would. */
    Optional<List<Mutation>> randomRelease(ClusterState state) {
        List<NamedObject> volumes = volumesEnabled ? state.objects(NamedObject.KindCase.VOLUME) : List.of();
        if (volumes.isEmpty() || random.nextInt(20) > 0) {
            return Optional.empty();
        }
        NamedObject volume = volumes.get(random.nextInt(volumes.size()));
        if (VolumeMoves.active(state, volume.getName()).isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                List.of(Mutation.newBuilder().setPutObject(SlotRelease.of(state, volume)).build()));
    }

    /** Randomly removes the node that stays down, and occasionally releases its data too. */
    void removeNode(Simulation simulation, String nodeId) {
        boolean release = random.nextInt(4) == 0;
        if (random.nextInt(3) > 0) {
            simulation.withLeader(leader -> leader.decideForUser((state, now) -> state.node(nodeId)
                    .filter(node -> node.getState() == NodeState.NODE_STATE_DOWN)
                    .map(node -> NodeRemoval.of(state, node, release))
                    .orElseGet(List::of)));
        }
    }

    /** True if the task can be prepared only on the node with the old task's data, and that node is drained. */
    static boolean isWaitingForDataNode(ClusterState state, Task task, Task old) {
        return task.getNodeId().isEmpty() && new DataLocator(state).allowedNodes(task).isOnly(old.getNodeId())
                && state.node(old.getNodeId())
                        .filter(node -> node.getAvailability() == Node.Availability.DRAIN)
                        .isPresent();
    }

    /** Handles a user's release, which covers the slots that the volume no longer lists. */
    void onReleased(NamedObject volume) {
        for (SlotVolume slotVolume : List.copyOf(dataNodes.keySet())) {
            if (slotVolume.volume.equals(volume.getName()) && volume.getVolume().getHoldersList().stream()
                    .noneMatch(holder -> holder.getNodeId().equals(dataNodes.get(slotVolume))
                            && VolumeRecords.users(holder).anyMatch(slotVolume.slot::equals)
                            && !holder.getReleasedSlotsList().contains(slotVolume.slot))) {
                dataNodes.remove(slotVolume);
                released.add(slotVolume);
            }
        }
    }

    /** Handles a move that has switched: the slots' data is now on its target. */
    void onSwitched(String moveId, VolumeMove move) {
        if (!switchedMoves.add(moveId) || move.getSourceNodeId().equals(move.getTargetNodeId())) {
            return;
        }
        // The data that idle slots had on the target is set aside.
        dataNodes.entrySet().removeIf(entry -> move.getVolumesList().contains(entry.getKey().volume)
                && entry.getValue().equals(move.getTargetNodeId()));
        dataNodes.replaceAll((slotVolume, node) -> move.getVolumesList().contains(slotVolume.volume)
                && node.equals(move.getSourceNodeId()) ? move.getTargetNodeId() : node);
    }

    private static boolean mayHaveWritten(Task task) {
        return task.getStatus().getState() == TaskState.TASK_STATE_STARTING
                || task.getStatus().getContainer().getStarted();
    }

    /**
     * Checks the node of a task that is observed starting. Ignores a task that was abandoned with its node and reports
     * when the node returns.
     */
    void onTaskChanged(ClusterState after, Task previous, Task task) {
        boolean starting = mayHaveWritten(task) && !mayHaveWritten(previous) && TaskStates.isDesired(task);
        TaskSpec spec = CapacityInvariant.spec(after, task);
        if (!starting || spec.getContainer().getMountsCount() == 0) {
            return;
        }
        SlotKey slot = SlotKey.newBuilder().setServiceId(task.getServiceId()).setSlot(task.getSlot()).build();
        // If a user allows a slot to start anywhere, or releases it while its task runs, the slot may run on two nodes
        // until only one task is left. Its data is then on the node where it ran last.
        boolean unpinned = after.tasksOfSlot(task.getServiceId(), task.getSlot())
                .stream()
                .filter(other -> other.equals(task) || !TaskStates.isTerminal(other))
                .anyMatch(other -> !other.getOnlyNodeId().isEmpty()
                        || (TaskStates.isDesired(other) && TaskStates.isRunning(other)
                                && !other.getNodeId().equals(task.getNodeId()))
                        || CapacityInvariant.spec(after, other).getPlacement().getVolumesElsewhere());
        for (Mount mount : spec.getContainer().getMountsList()) {
            if (mount.getType() != Mount.Type.VOLUME) {
                continue;
            }
            SlotVolume slotVolume = new SlotVolume(slot, mount.getSource());
            if (unpinned) {
                dataNodes.remove(slotVolume);
                scattered.add(slotVolume);
                continue;
            }
            if (scattered.contains(slotVolume) && !TaskStates.isRunning(task)) {
                continue;
            }
            scattered.remove(slotVolume);
            String previousNode = dataNodes.put(slotVolume, task.getNodeId());
            if (previousNode != null && !previousNode.equals(task.getNodeId()) && released.remove(slotVolume)) {
                continue;
            }
            assertThat(task.getNodeId()).as("where " + Trace.task(task) + " starts with " + mount.getSource())
                    .isIn(previousNode == null ? task.getNodeId() : previousNode);
        }
    }
}
