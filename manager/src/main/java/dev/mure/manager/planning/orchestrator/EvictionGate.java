package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.planning.stop.DisruptionBudget;
import dev.mure.manager.planning.stop.Stop;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.planning.stop.VictimRank;
import dev.mure.manager.planning.storage.location.DataConflict;
import dev.mure.manager.planning.storage.location.MoveFence;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Eviction;
import dev.mure.manager.planning.task.QuietSlots;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.spec.PersistentData;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Service;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeMove;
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

        /** The task may stop. */
        record MayStop(Stop stop) implements Decision {}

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

    private final ClusterState state;
    private final Service service;
    private final CurrentSpec current;
    private final boolean rolloutInProgress;
    private final StartGate startGate;
    private final MoveFence moves;
    private final StopGate stops;
    private final List<Task> queue;
    private final long nowMillis;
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
        this.stops = new StopGate(state, service, slots, quiet.count(), nowMillis);
        this.queue = VictimRank.sorted(state, slots.stream().flatMap(slot -> servingTask(slot).stream())
                .filter(task -> Eviction.isDue(state, task) && exemption(task).isEmpty()), this::slotOf);
        this.freeLanes = DisruptionBudget.lanes(service.getUpdate().getParallelism(), slots.size() + quiet.count())
                - queue.stream().filter(this::holdsLane).count();
    }

    /** A slot whose successor fits nowhere is passed, unless it stops without one. */
    private boolean holdsLane(Task old) {
        return successor(old).filter(
                next -> !EffectiveTaskState.isUnschedulable(next) || StopGate.waitsForDrainedNode(state, next, old))
                .isPresent();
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

    StopGate stops() {
        return stops;
    }

    /** Returns the time at which an exhausted budget may grow without any change of the state. */
    OptionalLong reopensAt() {
        return queue.stream().findFirst().map(this::causeOf).filter(stops::isUsedUp)
                .map(cause -> stops.budget(cause).growsAtMillis()).orElse(OptionalLong.empty());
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
            return Optional.of(decideOnGlobal(slotOf(task)));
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
            return allowsStartFirst() || !stops.isUsedUp(causeOf(old))
                    ? new Decision.Queued()
                    : new Decision.NoBudget(stops.budget(causeOf(old)));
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

    /** Says what a global task waits for. It stops only once the node's other tasks have, but its budget tells more. */
    private Decision decideOnGlobal(Slot slot) {
        Stop stop = Stop.ofSlot(StopCause.STOP_CAUSE_DRAIN, slot);
        return stops.refusal(stop).isPresent()
                ? new Decision.NoBudget(stops.budget(stop.cause()))
                : new Decision.StopsLast();
    }

    private Decision decideStop(Task old, Task successor) {
        boolean startsFirst = successor.getDesired().getState() == TaskState.TASK_STATE_RUNNING;
        if (startsFirst && !TaskStates.isAvailable(successor)
                && (!TaskStates.isRunning(successor) || TaskStates.isAvailable(old))) {
            return new Decision.AwaitsSuccessor(successor);
        }
        Stop stop = Stop.ofTasks(causeOf(old), List.of(old), Optional.of(successor));
        return stops.refusal(stop).<Decision>map(rule -> switch (rule) {
            case PREPARATION -> new Decision.AwaitsSuccessor(successor);
            case EXTRA_TASK -> new Decision.ExtraTask();
            case DATA -> new Decision.DataInUse(stops.dataConflict(stop).orElseThrow());
            case BUDGET -> new Decision.NoBudget(stops.budget(stop.cause()));
        }).orElseGet(() -> new Decision.MayStop(stop));
    }

    private StopCause causeOf(Task old) {
        if (!Eviction.mustLeaveNode(state, old)) {
            return StopCause.STOP_CAUSE_RESTART;
        }
        return state.node(old.getNodeId()).filter(NodeConditions::isDraining).isPresent()
                ? StopCause.STOP_CAUSE_DRAIN
                : StopCause.STOP_CAUSE_PLACEMENT;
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
