package dev.mure.manager.planning.start;

import dev.mure.manager.planning.service.ImportPhases;
import dev.mure.manager.planning.storage.location.DataLocator;
import dev.mure.manager.planning.storage.location.ExclusiveMounts;
import dev.mure.manager.planning.storage.location.MoveFence;
import dev.mure.manager.planning.storage.location.RemovalFence;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.WriterFence;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Optional;

/**
 * The conditions on data under which a task may start. Every path to the desired state RUNNING asks here: no task starts
 * on data that a removed service or a one-off task uses, that is being moved, that a lost task may still write, or that
 * a swarm still writes during an import. An instance serves one snapshot of the state.
 *
 * <p>A task that is created RUNNING has no node yet. The scheduler keeps it away from such data.
 */
public final class StartGate {

    private final ClusterState state;
    private final RemovalFence removals;
    private final MoveFence moves;
    private final WriterFence writers;
    private final DataLocator data;

    public StartGate(ClusterState state) {
        this.state = state;
        this.removals = new RemovalFence(state);
        this.moves = new MoveFence(state);
        this.writers = new WriterFence(state);
        this.data = new DataLocator(state);
    }

    /** True if a gated task may start. */
    public boolean isOpen(Task task) {
        return !removals.blocks(task) && !moves.blocks(task) && !ImportPhases.awaitsCutover(state, task)
                && writers.writerBefore(task).isEmpty();
    }

    /** True if the first task of a new slot may start wherever it is placed. */
    boolean isOpenForNewSlot(Service service) {
        return !removals.mayBlock(service) && !ImportPhases.awaitsCutover(service);
    }

    /** True if the successor of a task may start on another node while that task still runs. */
    public boolean isOpenAlongside(Task old) {
        return !data.isTiedToItsNode(old) && isOpenInPlace(old);
    }

    /** True if a successor that follows a task's data may start while that task still runs. */
    public boolean isOpenInPlace(Task old) {
        return ExclusiveMounts.of(state, old).isEmpty();
    }

    /** True if a task of a removed service, a one-off task or a lost task uses the data of a gated task. */
    public boolean isDataInUse(Task task) {
        return removals.blockerOf(task).isPresent() || writers.writerBefore(task).isPresent();
    }

    /** Describes the user or the move of its data that a gated task waits for; empty if there is none. */
    public Optional<String> waitReason(Task task) {
        return removals.blockerOf(task).map(removals::describe)
                .or(() -> writers.writerBefore(task)
                        .filter(_ -> task.getDesired().getState() == TaskState.TASK_STATE_READY).map(writers::describe))
                .or(() -> moves.awaitedBy(task).map(move -> VolumeMoves.describe(state, move)));
    }
}
