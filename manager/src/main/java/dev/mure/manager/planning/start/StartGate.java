package dev.mure.manager.planning.start;

import dev.mure.manager.planning.StartPermit;
import dev.mure.manager.planning.service.ImportPhases;
import dev.mure.manager.planning.storage.location.DataConflict;
import dev.mure.manager.planning.storage.location.DataLocator;
import dev.mure.manager.planning.storage.location.MountClasses;
import dev.mure.manager.planning.storage.location.MoveFence;
import dev.mure.manager.planning.storage.location.ServiceFence;
import dev.mure.manager.planning.storage.location.WriterFence;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Eviction;
import dev.mure.manager.planning.task.RestartDelay;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Decides whether a gated task (desired state READY) may start, and issues the permits. The planners act on its
 * decisions, and the views print them. An instance serves one snapshot of the state.
 *
 * <p>No task starts on data that a removed service, a twin or a one-off task uses, that is being moved, that a lost task may
 * still write, or that a swarm still writes during an import. A task that is created RUNNING has no node yet, and the
 * scheduler keeps it away from such data.
 *
 * <p>Unless it is meant to run alongside, a task also waits until every other task of its slot has terminated or is on
 * a node that is down. Unlike in SwarmKit, no timeout starts it, so the orchestrator never causes a slot to run twice.
 */
public final class StartGate {

    /** A permit to start a task, or the reason why the task waits. */
    public sealed interface Decision {

        /** The task may start, once the lost tasks of its slot have been shut down. */
        record Start(StartPermit permit, List<Task> lost) implements Decision {}

        /** An import has yet to stop the swarm's task. */
        record Cutover() implements Decision {}

        /** The task's data is in use or being moved. */
        record Data(DataConflict conflict) implements Decision {}

        /** The task needs a node before its data can be checked, or must be prepared to replace a lost task. */
        record Unprepared() implements Decision {}

        /** Another task of the slot has not been asked to stop. */
        record OldTaskStays(Task old) implements Decision {}

        /** The restart delay is not over. */
        record Delay(long endMillis) implements Decision {}

        /** Another task of the slot has yet to terminate. */
        record OldTaskStops(Task old) implements Decision {}
    }

    private final ClusterState state;
    private final ServiceFence otherServices;
    private final MoveFence moves;
    private final WriterFence writers;
    private final DataLocator data;

    public StartGate(ClusterState state) {
        this.state = state;
        this.otherServices = new ServiceFence(state);
        this.moves = new MoveFence(state);
        this.writers = new WriterFence(state);
        this.data = new DataLocator(state);
    }

    /** Decides whether a gated task may take over its slot. */
    public Decision decide(Task task, long nowMillis) {
        return dataRefusal(task).orElseGet(() -> decideInSlot(task, nowMillis));
    }

    /** Returns the permit for a gated task to start while its old task runs; empty if its data forbids that. */
    public Optional<StartPermit> permitAlongside(Task task) {
        return dataRefusal(task).isEmpty() && MountClasses.exclusive(state, task).isEmpty()
                ? Optional.of(new StartPermit(task, Optional.empty()))
                : Optional.empty();
    }

    /**
     * Returns the users and the move of its data that a task waits for, the gravest first. A move may also keep the task
     * from getting a node.
     */
    public List<DataConflict> conflictsOf(Task task) {
        List<DataConflict> conflicts = new ArrayList<>();
        moves.awaitedBy(task).map(MoveFence.Moving::new).ifPresent(conflicts::add);
        if (task.getDesired().getState() == TaskState.TASK_STATE_READY) {
            writers.writerBefore(task).ifPresent(conflicts::add);
            otherServices.blockerOf(task).ifPresent(conflicts::add);
        }
        return conflicts;
    }

    /** Returns the end of the task's restart delay; empty if that is over, or a restore of its data has lifted it. */
    public OptionalLong delayedUntil(Task task, long nowMillis) {
        long end = RestartDelay.endMillis(state, task);
        return end > nowMillis && !moves.wasRestoredSinceFailure(task) ? OptionalLong.of(end) : OptionalLong.empty();
    }

    /** True if an evicted task's data lets its successor start while it still runs. */
    public boolean allowsOverlap(Task old) {
        return !(Eviction.mustLeaveNode(state, old) && data.isTiedToItsNode(old))
                && MountClasses.exclusive(state, old).isEmpty();
    }

    /** True if the first task of a new slot may start wherever it is placed. */
    boolean allowsNewSlot(Service service) {
        return !otherServices.mayBlock(service) && !ImportPhases.awaitsCutover(service);
    }

    private Optional<Decision> dataRefusal(Task task) {
        if (ImportPhases.awaitsCutover(state, task)) {
            return Optional.of(new Decision.Cutover());
        }
        // Until its fence closes, a move only restricts the placement.
        Optional<DataConflict> conflict = conflictsOf(task).stream()
                .filter(found -> !(found instanceof MoveFence.Moving) || moves.blocks(task)).findFirst();
        if (conflict.isPresent()) {
            return conflict.map(Decision.Data::new);
        }
        return EffectiveTaskState.isUnassigned(task) && otherServices.mayBlock(task)
                ? Optional.of(new Decision.Unprepared())
                : Optional.empty();
    }

    private Decision decideInSlot(Task task, long nowMillis) {
        List<Task> others = Slot.of(state, new SlotId(task.getServiceId(), task.getSlot())).otherTasks(task);
        for (Task other : others) {
            if (EffectiveTaskState.fillsSlot(state, other)
                    && other.getDesired().getState() != TaskState.TASK_STATE_READY) {
                return new Decision.OldTaskStays(other);
            }
        }
        OptionalLong delayEnd = delayedUntil(task, nowMillis);
        if (delayEnd.isPresent()) {
            return new Decision.Delay(delayEnd.getAsLong());
        }
        // A lost task may still run, and its node may return at any moment. Whichever task can run first wins, so
        // a successor that can run only on that node waits for it.
        List<Task> lost = others.stream().filter(other -> EffectiveTaskState.isLost(state, other)).toList();
        if (!lost.isEmpty() && TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_READY)) {
            return new Decision.Unprepared();
        }
        List<Task> stopping = others.stream().filter(other -> !EffectiveTaskState.isReleased(state, other)).toList();
        if (stopping.isEmpty()) {
            return new Decision.Start(new StartPermit(task, Optional.empty()),
                    lost.stream().filter(TaskStates::isDesired).toList());
        }
        // An agent that has both tasks waits for the old one itself, which saves a round trip.
        Task old = stopping.getFirst();
        return stopping.size() == 1 && old.getNodeId().equals(task.getNodeId())
                ? new Decision.Start(new StartPermit(task, Optional.of(old)), List.of())
                : new Decision.OldTaskStops(old);
    }
}
