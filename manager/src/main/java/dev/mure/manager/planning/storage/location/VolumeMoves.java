package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.node.NodeUnavailability;
import dev.mure.manager.planning.task.Eviction;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.RestoreAlternative;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeMoveOrBuilder;
import dev.mure.v1.VolumeRestore;
import dev.mure.v1.VolumeSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Looks up moves and restores in the state, and interprets their phases. */
public final class VolumeMoves {

    /** The time that a phase behind the fence may take, beyond what its work is known to need. */
    public static final long PHASE_TIMEOUT_MILLIS = 10 * 60_000;

    private static final String ID_PREFIX = "volume-move/";

    private VolumeMoves() {}

    /** Returns the id of the object of the move with this name. */
    public static String objectId(String name) {
        return ID_PREFIX + name;
    }

    /** Returns all retained moves, oldest first. */
    public static List<NamedObject> all(ClusterState state) {
        if (!state.hasNamedObjects(NamedObject.KindCase.VOLUME_MOVE)) {
            return List.of();
        }
        return state.objects(NamedObject.KindCase.VOLUME_MOVE).stream()
                .sorted(Comparator.comparingLong(object -> object.getMeta().getCreatedVersion())).toList();
    }

    /** Returns the moves that have not ended, oldest first. */
    public static List<NamedObject> active(ClusterState state) {
        return all(state).stream().filter(object -> isActive(object.getVolumeMove())).toList();
    }

    /** Returns the move or restore of the volume that is under way. One that replaces a stuck move takes precedence. */
    public static Optional<NamedObject> active(ClusterState state, String volume) {
        return active(state).stream().filter(object -> object.getVolumeMove().getVolumesList().contains(volume))
                .reduce((older, newer) -> newer);
    }

    /** Returns the newest retained move or restore of the volume. */
    public static Optional<NamedObject> latest(ClusterState state, String volume) {
        return all(state).stream().filter(object -> object.getVolumeMove().getVolumesList().contains(volume))
                .reduce((older, newer) -> newer);
    }

    /** Returns the move's volumes, without those for which a later move has switched to another copy. */
    public static List<String> remainingVolumes(ClusterState state, NamedObject object) {
        List<String> volumes = new ArrayList<>(object.getVolumeMove().getVolumesList());
        for (NamedObject other : all(state)) {
            VolumeMove.Phase phase = other.getVolumeMove().getPhase();
            if (other.getMeta().getCreatedVersion() > object.getMeta().getCreatedVersion()
                    && (phase == VolumeMove.Phase.SWITCHED || phase == VolumeMove.Phase.COMPLETED)) {
                volumes.removeAll(other.getVolumeMove().getVolumesList());
            }
        }
        return volumes;
    }

    /** Returns the reason why the node can neither send nor receive a volume at present. */
    public static Optional<String> findTransferProblem(ClusterState state, String nodeId) {
        Node node = state.node(nodeId).orElseGet(Node::getDefaultInstance);
        String name = nodeName(state, nodeId);
        if (!HeldNodes.isReadyAndNotHeld(node)) {
            return NodeUnavailability.of(node).map(reason -> reason.of(name));
        }
        return findTransferProblem(node);
    }

    /** Returns a reason if containers on the target would see other owners: a copy keeps the host's numeric ids. */
    public static Optional<String> findOwnerProblem(ClusterState state, String sourceId, String targetId) {
        long mappings = Stream.of(sourceId, targetId).flatMap(id -> state.node(id).stream())
                .map(node -> node.getDescription().getVolumeSupport().getContainerRoot())
                .filter(root -> !root.isEmpty()).distinct().count();
        return mappings < 2
                ? Optional.empty()
                : Optional.of("the engines of " + nodeName(state, sourceId) + " and " + nodeName(state, targetId)
                        + " differ in userns-remap, so the files would change owners: choose a node with the same mapping");
    }

    /** True if the node can transfer volumes now, and none of these has driver options, which prevent a move. */
    public static boolean canSend(ClusterState state, String nodeId, Set<String> volumes) {
        return findTransferProblem(state, nodeId).isEmpty() && volumes.stream()
                .flatMap(volume -> state.objectNamed(NamedObject.KindCase.VOLUME, volume).stream())
                .allMatch(record -> record.getVolume().getOptionsCount() == 0);
    }

    public static boolean isActive(VolumeMoveOrBuilder move) {
        return move.getPhase() != VolumeMove.Phase.COMPLETED && move.getPhase() != VolumeMove.Phase.CANCELLED;
    }

    /** True if the move has issued orders for a step whose results are still missing, or that has failed. */
    public static boolean awaitsResults(VolumeMoveOrBuilder move) {
        return switch (move.getPhase()) {
            case EXTRACTING, COPYING, CATCHING_UP, FINISHING, SWITCHED ->
                    move.getDoneVolumesCount() < move.getVolumesCount();
            case PREPARING, STOPPING, COMPLETED, CANCELLED, PHASE_UNSPECIFIED, UNRECOGNIZED -> false;
        };
    }

    /** True if no task may start on the move's volumes, neither on its source nor on its target. */
    public static boolean isFenced(VolumeMoveOrBuilder move) {
        return isActive(move) && (move.getSourceLost() || !isFirstCopy(move));
    }

    /** True until the target has a complete mirror. */
    public static boolean isFirstCopy(VolumeMoveOrBuilder move) {
        return move.getPhase() == VolumeMove.Phase.EXTRACTING || move.getPhase() == VolumeMove.Phase.COPYING;
    }

    /** Returns, for example, {@code volume dbdata is being moved to n3}. */
    public static String describe(ClusterState state, VolumeMove move) {
        return (move.getVolumesCount() == 1 ? "volume " : "volumes ") + String.join(", ", move.getVolumesList())
                + (move.getVolumesCount() == 1 ? " is" : " are")
                + (move.hasRestore() ? " being restored on " : " being moved to ")
                + nodeName(state, move.getTargetNodeId());
    }

    /** Returns the current phase in words, for example {@code copying to n3, pass 1}. */
    public static String activity(ClusterState state, VolumeMove move) {
        String target = nodeName(state, move.getTargetNodeId());
        String activity = switch (move.getPhase()) {
            case EXTRACTING -> "extracting the snapshot on " + nodeName(state, executingNodeId(move));
            case COPYING, CATCHING_UP ->
                    "copying to " + target + (move.hasRestore() ? "" : ", pass " + (move.getPasses() + 1));
            case PREPARING -> MoveUsers.tasksOn(state, move.getSourceNodeId(), move).stream()
                    .filter(task -> Eviction.isStartedJob(state, task)).findFirst()
                    .map(job -> "waiting for job " + MoveUsers.slotName(state, job) + " to finish")
                    .orElse("preparing the tasks on " + target);
            case STOPPING -> "stopping the tasks";
            case FINISHING -> move.getUseOutdated()
                    ? "marking the copy on " + target + " as current"
                    : "copying the last changes to " + target;
            case SWITCHED -> "switching to the data on " + target;
            case COMPLETED -> "completed";
            case CANCELLED -> "cancelled";
            case PHASE_UNSPECIFIED, UNRECOGNIZED -> "in an unknown phase";
        };
        return isActive(move) && !move.getMessage().isEmpty()
                ? activity + " (will retry: " + move.getMessage() + ")"
                : activity;
    }

    /** Returns the node that executes the current step for the first volume that is not done. */
    public static String executingNodeId(VolumeMoveOrBuilder move) {
        return executingNodeId(move, move.getVolumesList().stream()
                .filter(volume -> !move.getDoneVolumesList().contains(volume)).findFirst().orElse(""));
    }

    public static String executingNodeId(VolumeMoveOrBuilder move, String volume) {
        return move.getPhase() == VolumeMove.Phase.EXTRACTING
                ? restore(move, volume).getNodeId()
                : move.getTargetNodeId();
    }

    /** Returns the node from which the target copies a volume; empty if it copies nothing. */
    public static Optional<String> servingNodeId(VolumeMoveOrBuilder move, String volume) {
        String nodeId = move.hasRestore() ? restore(move, volume).getNodeId() : move.getSourceNodeId();
        return move.getUseOutdated() || nodeId.equals(move.getTargetNodeId()) ? Optional.empty() : Optional.of(nodeId);
    }

    public static List<String> servingNodeIds(VolumeMoveOrBuilder move) {
        return move.getVolumesList().stream().flatMap(volume -> servingNodeId(move, volume).stream()).distinct()
                .toList();
    }

    /** Returns the snapshots of a restore, one for each volume; none for a plain move. */
    public static List<VolumeRestore> restores(VolumeMoveOrBuilder move) {
        return move.hasRestore()
                ? Stream.concat(Stream.of(move.getRestore()), move.getFurtherRestoresList().stream()).toList()
                : List.of();
    }

    /** Only the first snapshot of a restore can be of a volume with another name. */
    public static VolumeRestore restore(VolumeMoveOrBuilder move, String volume) {
        return move.getFurtherRestoresList().stream().filter(restore -> restore.getVolume().equals(volume)).findFirst()
                .orElse(move.getRestore());
    }

    /** Continues a restore with the same backup in its next location. Returns false if there is none. */
    public static boolean fallBack(VolumeMove.Builder move, String volume, String reason) {
        VolumeRestore failed = restore(move, volume);
        if (failed.getAlternativesCount() == 0) {
            return false;
        }
        RestoreAlternative other = failed.getAlternatives(0);
        VolumeRestore.Builder next = failed.toBuilder().removeAlternatives(0).setDestination(other.getDestination())
                .setSnapshotId(other.getSnapshotId()).setNodeId(other.getNodeId())
                .setRepositoryNumber(other.getRepositoryNumber());
        int index = move.getFurtherRestoresList().indexOf(failed);
        if (index < 0) {
            move.setRestore(next);
        } else {
            move.setFurtherRestores(index, next);
        }
        move.setPhase(VolumeMove.Phase.EXTRACTING).setStep(move.getStep() + 1).clearDoneVolumes().clearFailures()
                .clearRetryClockMillis().clearDeadlineClockMillis().setMessage(reason);
        return true;
    }

    /** True if a restore, also one into a new volume, may still read the volume's snapshots. */
    public static boolean readsBackups(ClusterState state, String volume) {
        return active(state).stream().map(NamedObject::getVolumeMove).filter(VolumeMoves::isFirstCopy)
                .flatMap(move -> restores(move).stream()).anyMatch(restore -> restore.getVolume().equals(volume));
    }

    /** True if a backup would copy data that is being replaced, or could prune what a restore reads. */
    public static boolean suspendsBackups(ClusterState state, String volume) {
        return active(state, volume).isPresent() || readsBackups(state, volume);
    }

    /** Returns the node's name for messages, also if the node was removed. */
    public static String nodeName(ClusterState state, String nodeId) {
        return state.node(nodeId).map(node -> NodeReference.of(state, node))
                .or(() -> VolumeRecords.removedNodeName(state, nodeId)).orElse(nodeId);
    }

    /** Returns the address at which other agents read the node's volumes. */
    public static VolumeSource source(ClusterState state, String nodeId) {
        Node node = state.node(nodeId).orElseGet(Node::getDefaultInstance);
        return VolumeSource.newBuilder().setNodeId(nodeId).setNodeName(node.getName())
                .setTrafficAddress(node.getDescription().getTrafficAddress()).build();
    }

    /** Returns why a node cannot send or receive volumes now. */
    public static Optional<String> findTransferProblem(Node node) {
        if (node.getState() != NodeState.NODE_STATE_READY || HeldNodes.isHeld(node)) {
            return Optional.of(node.getName() + (HeldNodes.isHeld(node) ? " is held" : " is down"));
        }
        if (NodeConditions.isAgentTooOld(node) || !node.getDescription().hasVolumeSupport()) {
            return Optional.of(node.getName() + " runs an agent that cannot transfer volumes: upgrade it");
        }
        return Optional.of(node.getDescription().getVolumeSupport().getProblem()).filter(text -> !text.isEmpty())
                .map(text -> node.getName() + " cannot transfer volumes: " + text);
    }
}
