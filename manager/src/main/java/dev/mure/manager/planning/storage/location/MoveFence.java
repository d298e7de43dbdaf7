package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Task;
import dev.mure.v1.VolumeMove;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Keeps tasks from starting on a volume while its data changes places. The fence closes when the move prepares
 * successors, and opens when the move ends. It holds back prepared tasks, while {@link DataLocator} keeps all other
 * tasks away from the source and the target. An instance serves one snapshot of the state.
 */
public final class MoveFence {

    /** A move or restore that a task waits for. */
    public record Moving(VolumeMove move) implements DataConflict {

        @Override
        public String describe(ClusterState state) {
            return VolumeMoves.describe(state, move);
        }
    }

    private final ClusterState state;
    /** Newest first, so that a move precedes the stuck one that it replaces. */
    private final List<VolumeMove> moves;

    public MoveFence(ClusterState state) {
        this.state = state;
        this.moves = VolumeMoves.all(state).reversed().stream().map(NamedObject::getVolumeMove).toList();
    }

    /** True if the task must not start. A task without a node is held until it has one. */
    public boolean blocks(Task task) {
        return movesOf(task).anyMatch(VolumeMoves::isFenced);
    }

    /** Returns the move under way that concerns the task, whether or not its fence has closed. */
    public Optional<VolumeMove> moveOf(Task task) {
        return movesOf(task).findFirst();
    }

    /** Returns the move that the task waits for: either the fence holds it back, or no node accepts it meanwhile. */
    public Optional<VolumeMove> awaitedBy(Task task) {
        boolean unschedulable = EffectiveTaskState.isUnschedulable(task);
        return movesOf(task).filter(move -> unschedulable || VolumeMoves.isFenced(move)).findFirst();
    }

    /** Returns the latest state time at which a move of the tasks' volumes was under way; empty if none is known. */
    public Optional<Long> lastMovingMillis(List<Task> tasks, long nowMillis) {
        return moves.stream().filter(move -> tasks.stream().anyMatch(task -> MoveUsers.mounts(state, task, move)))
                .map(move -> VolumeMoves.isActive(move) ? nowMillis : move.getEndedClockMillis())
                .max(Comparator.naturalOrder());
    }

    /** True if a restore has replaced the task's data since the slot's last failure, which that data may have caused. */
    public boolean wasRestoredSinceFailure(Task task) {
        long failedMillis = state.task(task.getPredecessorId()).filter(TaskStates::isTerminal)
                .map(failed -> failed.getStatus().getClockMillis()).orElse(Long.MAX_VALUE);
        return moves.stream().anyMatch(move -> move.hasRestore() && move.getPhase() == VolumeMove.Phase.COMPLETED
                && move.getEndedClockMillis() > failedMillis && move.getTargetNodeId().equals(task.getNodeId())
                && MoveUsers.mounts(state, task, move));
    }

    Optional<VolumeMove> moveOf(String volume) {
        return moves.stream().filter(move -> VolumeMoves.isActive(move) && move.getVolumesList().contains(volume))
                .findFirst();
    }

    private Stream<VolumeMove> movesOf(Task task) {
        String nodeId = task.getNodeId();
        return moves.stream().filter(move -> VolumeMoves.isActive(move)
                && (nodeId.isEmpty() || nodeId.equals(move.getSourceNodeId()) || nodeId.equals(move.getTargetNodeId()))
                && MoveUsers.mounts(state, task, move));
    }
}
