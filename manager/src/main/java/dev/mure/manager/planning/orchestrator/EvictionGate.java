package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.rollout.DisruptionBudget;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.planning.storage.location.DataConflict;
import dev.mure.manager.planning.storage.location.DataLocator;
import dev.mure.manager.planning.storage.location.MoveFence;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Eviction;
import dev.mure.manager.planning.task.QuietSlots;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.spec.PersistentData;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeMove;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Decides the next step for each task of a service that has to leave its node or was asked to restart. The
 * {@link EvictionPlanner} acts on the decisions, and the views print them. An instance serves one snapshot of the
 * state.
 */
public final class EvictionGate {

    /** The next step of an eviction, or the reason why it waits. */
    public sealed interface Decision {

        /** The task may get a successor; {@code failed} is the previous one, if that has failed. */
        record Replace(boolean mayStartFirst, Optional<Task> failed) implements Decision {}

        /** The task may stop; {@code disrupts} is true if that takes its slot out of service. */
        record Stop(boolean disrupts) implements Decision {}

        /** The task serves until the move of its volume stops it. */
        record LeavesWithData(VolumeMove move) implements Decision {}

        /** The task belongs to a job, and finishes where it is. */
        record RunningJob() implements Decision {}

        /** The task belongs to a global service, and stops after the other tasks of its node. */
        record StopsLast() implements Decision {}

        /** The rollout in progress replaces the task anyway. */
        record LeftToRollout() implements Decision {}

        /** Other slots have all the lanes. */
        record Queued() implements Decision {}

        /** The previous successor has failed, and the next one is not due yet. */
        record Retry(Task failed, long atMillis) implements Decision {}

        /** The slot has a task that is not the successor, and that must go first. */
        record ExtraTask() implements Decision {}

        /** The successor is not prepared or, with start-first, not available. */
        record AwaitsSuccessor(Task successor) implements Decision {}

        /** The successor could not start, because its data is in use. */
        record DataInUse(DataConflict conflict) implements Decision {}

        /** Too many slots are out of service. */
        record NoBudget(DisruptionBudget budget) implements Decision {}
    }

    private static final Comparator<Task> KEPT_FIRST_PRIMARY_LAST =
            Comparator.comparing((Task task) -> !TaskStates.isKeptUnhealthy(task)).thenComparing(TaskStates::isPrimary);

    private final ClusterState state;
    private final Service service;
    private final CurrentSpec current;
    private final boolean rolloutInProgress;
    private final StartGate startGate;
    private final MoveFence moves;
    private final DisruptionBudget budget;
    private final List<Task> queue;
    private final long nowMillis;
    private int budgetLeft;
    private long freeLanes;

    EvictionGate(ClusterState state, Service service, QuietSlots quiet, StartGate startGate, long nowMillis) {
        this.state = state;
        this.service = service;
        this.current = new CurrentSpec(state, service);
        this.rolloutInProgress = state.rollout(service.getId()).filter(RolloutStates::isInProgress).isPresent();
        this.startGate = startGate;
        this.moves = new MoveFence(state);
        this.nowMillis = nowMillis;
        List<Slot> slots = quiet.others();
        this.budget = new DisruptionBudget(state, service, slots, quiet.count(), nowMillis);
        this.queue = slots.stream().flatMap(slot -> servingTask(slot).stream())
                .filter(task -> Eviction.isDue(state, task) && exemption(task).isEmpty())
                .sorted(KEPT_FIRST_PRIMARY_LAST).toList();
        // Counting visits the slots again, and most services have nothing to evict.
        this.budgetLeft = queue.isEmpty() ? 0 : budget.remaining();
        this.freeLanes = DisruptionBudget.lanes(service.getUpdate().getParallelism(), slots.size() + quiet.count())
                - queue.stream().filter(task -> successor(task).isPresent()).count();
    }

    /** Returns the gate as the planner would see it now. */
    public static EvictionGate of(ClusterState state, Service service, long nowMillis) {
        return new EvictionGate(state, service, QuietSlots.of(state, service), new StartGate(state), nowMillis);
    }

    /** Returns the decision on a desired task that is on a drained node or was asked to restart. */
    public Decision decisionFor(Task task) {
        return queue.contains(task) ? decide(task) : exemption(task).orElseGet(Decision.ExtraTask::new);
    }

    /** Returns the tasks to evict, in order. */
    List<Task> queue() {
        return queue;
    }

    /** Decides on a task of the queue. */
    Decision decide(Task old) {
        return successor(old).map(successor -> decideStop(old, successor)).orElseGet(() -> decideReplacement(old));
    }

    /** Counts a new successor, which takes a lane. */
    void countSuccessor() {
        freeLanes--;
    }

    /** Counts a stop that takes a slot out of service. */
    void countStop() {
        budgetLeft--;
    }

    /** Returns the time at which an exhausted budget may grow without any change of the state. */
    OptionalLong reopensAt() {
        return queue.isEmpty() || budgetLeft > 0 ? OptionalLong.empty() : budget.growsAtMillis();
    }

    /**
     * Returns a successor that is no longer needed, because the node was reactivated before the move finished, or came
     * back before the successor was started.
     */
    Optional<Task> unneededSuccessor(Slot slot) {
        return servingTask(slot).filter(old -> !Eviction.isDue(state, old) && !moves.blocks(old))
                .flatMap(old -> successor(old).filter(task -> task.getPredecessorId().equals(old.getId())
                        || task.getDesired().getState() == TaskState.TASK_STATE_READY));
    }

    /** Returns the reason why the task is not evicted, but leaves in another way. */
    private Optional<Decision> exemption(Task task) {
        Optional<VolumeMove> move = moves.moveOf(task);
        if (move.isPresent()) {
            return move.map(Decision.LeavesWithData::new);
        }
        if (Eviction.isDeferredForJob(state, task)) {
            return Optional.of(new Decision.RunningJob());
        }
        if (service.hasGlobal()) {
            return Optional.of(new Decision.StopsLast());
        }
        // The rollout does not take over from a successor that already runs.
        return rolloutInProgress && !current.isUpToDate(task) && successor(task).filter(TaskStates::isRunning).isEmpty()
                ? Optional.of(new Decision.LeftToRollout())
                : Optional.empty();
    }

    private Decision decideReplacement(Task old) {
        Slot slot = slotOf(old);
        if (slot.desiredTasks().stream().filter(task -> EffectiveTaskState.fillsSlot(state, task)).count() > 1) {
            return new Decision.ExtraTask();
        }
        // A kept task needs no lane: the slots that have one may be waiting for its part of the budget.
        if (freeLanes <= 0 && !TaskStates.isKeptUnhealthy(old)) {
            return budgetLeft > 0 || allowsStartFirst() ? new Decision.Queued() : new Decision.NoBudget(budget);
        }
        Optional<Task> failed = slot.lastFailedSuccessor(old);
        long retryAt = failed.map(this::retryAtMillis).orElse(0L);
        if (nowMillis < retryAt) {
            return new Decision.Retry(failed.orElseThrow(), retryAt);
        }
        boolean mayStartFirst = TaskStates.isAvailable(old) && allowsStartFirst() && startGate.allowsOverlap(old);
        return mayStartFirst && !slot.hasNoStoppingTasks(state)
                ? new Decision.ExtraTask()
                : new Decision.Replace(mayStartFirst, failed);
    }

    private Decision decideStop(Task old, Task successor) {
        Decision stop = new Decision.Stop(TaskStates.isAvailable(old) && !TaskStates.isRunning(successor));
        if (successor.getDesired().getState() == TaskState.TASK_STATE_RUNNING) {
            boolean hasTakenOver = TaskStates.isAvailable(successor)
                    || (TaskStates.isRunning(successor) && !TaskStates.isAvailable(old));
            return hasTakenOver ? stop : new Decision.AwaitsSuccessor(successor);
        }
        if (TaskStates.isBefore(successor.getStatus().getState(), TaskState.TASK_STATE_READY)
                && !waitsForNode(successor, old)) {
            return new Decision.AwaitsSuccessor(successor);
        }
        if (!slotOf(old).hasNoStoppingTasks(state)) {
            return new Decision.ExtraTask();
        }
        Optional<DataConflict> user = startGate.conflictsOf(successor).stream()
                .filter(conflict -> !(conflict instanceof MoveFence.Moving)).findFirst();
        if (user.isPresent()) {
            return new Decision.DataInUse(user.get());
        }
        return budgetLeft > 0 || !TaskStates.isAvailable(old) ? stop : new Decision.NoBudget(budget);
    }

    private Slot slotOf(Task task) {
        return Slot.of(state, new SlotId(service.getId(), task.getSlot()));
    }

    /** Returns the oldest serving task. A newer one, if any, is its replacement. */
    private Optional<Task> servingTask(Slot slot) {
        return slot.desiredTasks().stream().filter(task -> EffectiveTaskState.mayBeRunning(state, task))
                .findFirst();
    }

    private Optional<Task> successor(Task old) {
        return slotOf(old).otherTasks(old).stream()
                .filter(task -> EffectiveTaskState.fillsSlot(state, task) && hasSameSpec(old, task)).findFirst();
    }

    private boolean hasSameSpec(Task old, Task task) {
        return task.getRevision() == old.getRevision() || (current.isUpToDate(old) && current.isUpToDate(task));
    }

    /**
     * True if the successor's data is on the drained node, so that the successor cannot be prepared until the node
     * is reactivated.
     */
    private boolean waitsForNode(Task successor, Task old) {
        return EffectiveTaskState.isUnassigned(successor)
                && new DataLocator(state).allowedNodes(successor).isOnly(old.getNodeId())
                && state.node(old.getNodeId())
                        .filter(node -> node.getAvailability() == Node.Availability.DRAIN)
                        .isPresent();
    }

    /** A failed successor is retried with the backoff of the restart policy. */
    private long retryAtMillis(Task failed) {
        return failed.getStatus().getClockMillis() + Math.max(1_000, RestartPolicyRule
                .delayMillis(EffectiveTaskState.restartPolicy(state, failed), failed.getRestart().getInARow() + 1));
    }

    /** True if the service's update order lets a new task run alongside the old one, given enough capacity. */
    private boolean allowsStartFirst() {
        return switch (service.getUpdate().getOrder()) {
            case START_FIRST -> true;
            case AUTO -> state.currentRevision(service)
                    .filter(revision -> PersistentData.isUsedBy(revision.getTask()))
                    .isEmpty();
            case STOP_FIRST, ORDER_UNSPECIFIED, UNRECOGNIZED -> false;
        };
    }
}
