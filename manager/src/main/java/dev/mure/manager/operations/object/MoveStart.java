package dev.mure.manager.operations.object;

import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.node.NodeUnavailability;
import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.storage.backups.BackupNodes;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.MoveUsers;
import dev.mure.manager.planning.storage.location.SplitVolumes;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.VolumeHolder;
import dev.mure.v1.VolumeMove;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Checks and starts a move or restore, on behalf of the request that describes it. */
public final class MoveStart {

    private MoveStart() {}

    /**
     * Returns the mutations that start a move.
     *
     * @param id the move's id, with which clients follow it
     * @param request has the volumes, the source, the author and, for a restore, {@code restore}. Without a target,
     *     the suitable node with the fewest tasks is chosen.
     * @throws RejectedException with the first reason that forbids the move
     */
    public static List<Mutation> mutations(ClusterState state, String id, VolumeMove request, long nowMillis)
            throws RejectedException {
        VolumeMove.Builder move = check(state, request).toBuilder().setStartedAt(StateTime.wallTime(state, nowMillis));
        if (move.getUseOutdated()) {
            move.setDeadlineClockMillis(nowMillis + VolumeMoves.PHASE_TIMEOUT_MILLIS);
        }
        return List.of(Mutation.newBuilder()
                .setPutObject(NamedObject.newBuilder().setId(VolumeMoves.objectId(id)).setName(id).setVolumeMove(move))
                .build());
    }

    /** Returns the move as it would start, with its target and its first phase. */
    public static VolumeMove check(ClusterState state, VolumeMove request) throws RejectedException {
        VolumeMove.Builder move = request.toBuilder();
        List<NamedObject> conflicts = conflicts(state, request);
        for (NamedObject conflict : conflicts) {
            boolean replacesItsData = (move.hasRestore() || move.getUseOutdated())
                    && move.getSourceNodeId().equals(conflict.getVolumeMove().getTargetNodeId());
            if (!replacesItsData || !isStuck(state, conflict.getVolumeMove())) {
                throw busy(state, conflict.getVolumeMove());
            }
        }
        if (move.hasRestore() && !conflicts.isEmpty()) {
            // The tasks on the stuck target were only prepared, so there is nothing to wait for if it is down.
            move.getRestoreBuilder().setForce(true);
        }
        Optional<Node> source = state.node(move.getSourceNodeId());
        move.setSourceLost(!conflicts.isEmpty() || source.filter(HeldNodes::isReadyAndNotHeld).isEmpty());
        move.setPhase(move.getUseOutdated()
                ? VolumeMove.Phase.PREPARING
                : move.hasRestore() ? VolumeMove.Phase.EXTRACTING : VolumeMove.Phase.COPYING);
        require(move, findSourceProblem(state, move, !conflicts.isEmpty()));
        if (move.getTargetNodeId().isEmpty()) {
            move.setTargetNodeId(chooseTarget(state, move));
        }
        require(move, findTargetProblem(state, move));
        return move.build();
    }

    /** Rejects a request that would change the record of a volume while it is being moved or restored. */
    public static void requireNoMove(ClusterState state, String volume) throws RejectedException {
        Optional<NamedObject> move = VolumeMoves.active(state, volume);
        if (move.isPresent()) {
            throw busy(state, move.get().getVolumeMove());
        }
    }

    private static RejectedException busy(ClusterState state, VolumeMove move) {
        return new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, VolumeMoves.describe(state, move)
                + (move.getPhase() == VolumeMove.Phase.SWITCHED
                        ? ": wait for that"
                        : ": wait for that, or run 'mure volume cancel " + move.getVolumes(0) + "'"));
    }

    private static List<NamedObject> conflicts(ClusterState state, VolumeMove move) {
        return VolumeMoves.active(state).stream()
                .filter(other -> !Collections.disjoint(other.getVolumeMove().getVolumesList(), move.getVolumesList()))
                .toList();
    }

    /**
     * True if the target does not adopt the data. No task has started on it, so another copy may take its place. The
     * stuck move stands until then, because its replacement may be cancelled.
     */
    private static boolean isStuck(ClusterState state, VolumeMove move) {
        return move.getPhase() == VolumeMove.Phase.SWITCHED
                && (move.getFailures() > 0
                        || state.node(move.getTargetNodeId()).filter(HeldNodes::isReadyAndNotHeld).isEmpty());
    }

    private static Optional<String> findSourceProblem(ClusterState state, VolumeMove.Builder move,
            boolean replacesStuckMove) {
        for (String volume : move.getVolumesList()) {
            if (state.objectNamed(NamedObject.KindCase.VOLUME, volume)
                    .filter(record -> record.getVolume().getOptionsCount() > 0).isPresent()) {
                return Optional.of("volume " + volume
                        + " has driver options, so its data may lie outside the engine's directory: copy it by hand");
            }
        }
        Optional<Node> source = state.node(move.getSourceNodeId());
        String name = VolumeMoves.nodeName(state, move.getSourceNodeId());
        boolean mayBeWriting = source.isPresent() && move.getSourceLost() && !replacesStuckMove;
        if (mayBeWriting && (move.getUseOutdated() || (move.hasRestore() && !move.getRestore().getForce()))) {
            return Optional.of(name + " is down, but its tasks may still be writing: run 'mure node rm " + name
                    + "' if it is gone for good"
                    + (move.hasRestore() ? ", or use --force" : ""));
        }
        if (move.getUseOutdated()) {
            return Optional.empty();
        }
        if (move.hasRestore()) {
            return VolumeMoves.restores(move).stream()
                    .flatMap(restore -> VolumeMoves.findTransferProblem(state, restore.getNodeId()).stream())
                    .findFirst();
        }
        return source.isEmpty()
                ? Optional.of("no node of the cluster has its current data: see 'mure volume ls'")
                : VolumeMoves.findTransferProblem(state, move.getSourceNodeId());
    }

    private static Optional<String> findTargetProblem(ClusterState state, VolumeMove.Builder move) {
        Node target = state.node(move.getTargetNodeId()).orElseThrow();
        boolean inPlace = target.getId().equals(move.getSourceNodeId());
        return NodeUnavailability.of(target).map(reason -> reason.of(target.getName()))
                .or(() -> VolumeMoves.findTransferProblem(state, target.getId()))
                .or(() -> move.hasRestore() || move.getUseOutdated()
                        ? Optional.empty()
                        : VolumeMoves.findOwnerProblem(state, move.getSourceNodeId(), target.getId()))
                .or(() -> MoveUsers.findProblem(state, move, false))
                .or(() -> findStrayTask(state, move))
                .or(() -> inPlace ? Optional.empty() : findDataOnTarget(state, move))
                .or(() -> inPlace
                        ? Optional.empty()
                        : ClusterCapacity.successorsBlocker(state, target, MoveUsers.followers(state, move)));
    }

    private static Optional<String> findDataOnTarget(ClusterState state, VolumeMove.Builder move) {
        String target = VolumeMoves.nodeName(state, move.getTargetNodeId());
        for (String volume : move.getVolumesList()) {
            VolumeHolder holder = VolumeRecords.holder(state, volume, move.getTargetNodeId())
                    .orElseGet(VolumeHolder::getDefaultInstance);
            if (holder.getDeleting()) {
                return Optional.of("volume " + volume + " is still being deleted on " + target);
            }
            if (move.getUseOutdated() && !holder.getOutdated()) {
                return Optional.of(target + " has no outdated copy of volume " + volume);
            }
            if (!VolumeRecords.currentUsers(state, volume, holder).isEmpty()) {
                return Optional.of(target + " has its own volume " + volume + ", which is in use: choose another node"
                        + (SplitVolumes.of(state, state.objectNamed(NamedObject.KindCase.VOLUME, volume).orElseThrow())
                                .isEmpty() ? "" : ", or see 'mure explain' for how to unite the copies"));
            }
        }
        return MoveUsers.tasksOn(state, move.getTargetNodeId(), move).stream().findFirst()
                .map(task -> MoveUsers.slotName(state, task) + " still has a task on " + target
                        + " that mounts it: wait until that has stopped");
    }

    /** Finds a task that is about to start on an empty volume, although the data is on its way. */
    private static Optional<String> findStrayTask(ClusterState state, VolumeMove.Builder move) {
        if (!move.getSourceLost()) {
            return Optional.empty();
        }
        return state.nodes().stream()
                .filter(node -> move.getVolumesList().stream()
                        .allMatch(volume -> VolumeRecords.holder(state, volume, node.getId()).isEmpty()))
                .flatMap(node -> MoveUsers.tasksOn(state, node.getId(), move).stream()).filter(TaskStates::isDesired)
                .findFirst()
                .map(task -> MoveUsers.slotName(state, task) + " is starting with an empty volume on "
                        + VolumeMoves.nodeName(state, task.getNodeId())
                        + ": retry once it runs, or scale its service to 0");
    }

    /** Prefers a node without the volumes' backups, which would no longer protect them. */
    private static String chooseTarget(ClusterState state, VolumeMove.Builder move) throws RejectedException {
        Set<String> backupNodeIds = new HashSet<>();
        for (String volume : move.getVolumesList()) {
            backupNodeIds
                    .addAll(BackupNodes.withRepository(BackupRecords.findOrCreate(state, volume).getVolumeBackups()));
        }
        List<Node> nodes =
                ClusterCapacity.candidates(state).stream().filter(node -> !node.getId().equals(move.getSourceNodeId()))
                        .sorted(Comparator.comparing((Node node) -> backupNodeIds.contains(node.getId()))
                                .thenComparingInt(node -> state.loadOn(node.getId()).live()))
                        .toList();
        Set<String> problems = new LinkedHashSet<>();
        for (Node node : nodes) {
            Optional<String> problem = findTargetProblem(state, move.clone().setTargetNodeId(node.getId()))
                    .or(() -> findIdleData(state, move, node.getId()));
            if (problem.isEmpty()) {
                return node.getId();
            }
            problems.add(problem.get());
        }
        throw rejection(move,
                nodes.isEmpty() ? "there is no other node" : String.join("; ", problems.stream().limit(3).toList()));
    }

    /** The data of a slot that was scaled away is set aside only on a node that the user has named. */
    private static Optional<String> findIdleData(ClusterState state, VolumeMove.Builder move, String nodeId) {
        return move.getVolumesList().stream()
                .filter(volume -> VolumeRecords.holder(state, volume, nodeId).stream().flatMap(VolumeRecords::users)
                        .findAny().isPresent())
                .findFirst().map(volume -> VolumeMoves.nodeName(state, nodeId) + " has its own volume " + volume
                        + ", which only 'mure volume move' sets aside");
    }

    private static void require(VolumeMove.Builder move, Optional<String> problem) throws RejectedException {
        if (problem.isPresent()) {
            throw rejection(move, problem.get());
        }
    }

    private static RejectedException rejection(VolumeMove.Builder move, String problem) {
        return new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                "cannot " + (move.hasRestore() ? "restore " : "move ") + String.join(", ", move.getVolumesList()) + ": "
                        + problem);
    }

}
