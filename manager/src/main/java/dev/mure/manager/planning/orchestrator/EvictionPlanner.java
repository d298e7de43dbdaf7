package dev.mure.manager.planning.orchestrator;

import dev.mure.features.NewFields;
import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.rollout.DisruptionBudget;
import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.start.NewTask;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.planning.storage.location.DataLocator;
import dev.mure.manager.planning.storage.location.MoveFence;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Eviction;
import dev.mure.manager.planning.task.QuietSlots;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.spec.PersistentData;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
import dev.mure.v1.Restart;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Moves tasks off nodes that are drained, shut down or no longer meet the tasks' constraints. Unlike SwarmKit, it moves a few
 * tasks at a time, prepares the new task elsewhere before the old one is asked to stop, follows the order in the
 * service's update config, and respects the disruption budget.
 *
 * <p>A task that a user has asked to restart is replaced in the same way, but its successor may stay on the node.
 *
 * <p>An eviction never changes a task's spec; only a rollout does, and slots that a rollout is about to replace are
 * left to that rollout. A task that is only prepared on such a node, for an update or a restart, is prepared elsewhere
 * immediately, because that causes no disruption.
 */
final class EvictionPlanner implements Planner {

    private static final Comparator<Task> KEPT_FIRST_PRIMARY_LAST =
            Comparator.comparing((Task task) -> !TaskStates.isKeptUnhealthy(task)).thenComparing(TaskStates::isPrimary);

    private final IdSource ids;

    EvictionPlanner(IdSource ids) {
        this.ids = ids;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        boolean draining = state.nodes().stream().anyMatch(NodeConditions::isDraining);
        Set<String> affected = affectedByNodeChanges(state, changed);
        for (Service service : changed.affectedServicesIn(state)) {
            boolean mayEvict = draining || affected.contains(service.getId()) || hasNodeRequirements(state, service)
                    || !state.slotIndex(service.getId()).toRestart().isEmpty();
            if (!service.getRemoved() && service.hasReplicated() && mayEvict) {
                new Evictions(state, service, nowMillis, plan).run();
            }
        }
        return plan.build();
    }

    /**
     * Returns the services that have a task that must leave a changed node, or a successor that may no longer be
     * needed. In a large cluster nodes change constantly, and most changes do not justify scanning all slots of their
     * services.
     */
    private static Set<String> affectedByNodeChanges(ClusterState state, Changes changed) {
        if (changed.nodes().isEmpty()) {
            return Set.of();
        }
        return changed.slotsIn(state)
                .stream()
                .filter(slot -> slot.desiredTasks().stream().filter(task -> EffectiveTaskState.fillsSlot(state, task))
                        .count() > 1
                        || slot.desiredTasks().stream().anyMatch(task -> Eviction.isDue(state, task)))
                .map(slot -> slot.id().serviceId())
                .collect(Collectors.toSet());
    }

    /** True if some nodes may be unsuitable for the service, because it has constraints or uses newer features. */
    private static boolean hasNodeRequirements(ClusterState state, Service service) {
        return state.revisionsOf(service.getId())
                .stream()
                .map(Revision::getTask)
                .anyMatch(spec -> spec.getPlacement().getConstraintsCount() > 0
                        || !NewFields.of(spec).equals(NewFields.NONE));
    }

    /** Plans the evictions of one service. */
    private final class Evictions {
        private final ClusterState state;
        private final Service service;
        private final CurrentSpec current;
        private final boolean rolloutInProgress;
        private final long nowMillis;
        private final Plan.Builder plan;
        private final DataLocator dataLocator;
        private final StartGate gate;
        private final MoveFence moves;

        Evictions(ClusterState state, Service service, long nowMillis, Plan.Builder plan) {
            this.state = state;
            this.service = service;
            this.current = new CurrentSpec(state, service);
            this.rolloutInProgress = state.rollout(service.getId()).filter(RolloutStates::isInProgress).isPresent();
            this.nowMillis = nowMillis;
            this.plan = plan;
            this.dataLocator = new DataLocator(state);
            this.gate = new StartGate(state);
            this.moves = new MoveFence(state);
        }

        void run() {
            QuietSlots quiet = QuietSlots.of(state, service);
            List<Slot> slots = quiet.others();
            List<Task> misplaced = slots.stream().flatMap(slot -> slot.desiredTasks().stream())
                    .filter(this::isPreparedOnWrongNode).toList();
            for (Task task : misplaced) {
                plan.create(NewTask.replacing(ids, task, task.getRevision()).build());
                plan.cancel(task);
            }
            if (!misplaced.isEmpty()) {
                // The slots have changed, so they are re-evaluated in the next pass.
                return;
            }
            slots.forEach(this::cancelUnneededSuccessor);
            List<Slot> toEvict = slots.stream().filter(this::needsEviction)
                    .sorted(Comparator.comparing(slot -> servingTask(slot).orElseThrow(), KEPT_FIRST_PRIMARY_LAST))
                    .toList();
            if (toEvict.isEmpty()) {
                return;
            }
            DisruptionBudget budget = new DisruptionBudget(state, service, slots, quiet.count(), nowMillis);
            int budgetLeft = budget.remaining();
            if (budgetLeft <= 0) {
                budget.growsAtMillis().ifPresent(at -> plan.wakeAt(TimerKey.service(service.getId()), at));
            }
            long lanes = DisruptionBudget.lanes(service.getUpdate().getParallelism(), slots.size() + quiet.count());
            long freeLanes = lanes - toEvict.stream().filter(slot -> successor(slot).isPresent()).count();
            for (Slot slot : toEvict) {
                Task old = servingTask(slot).orElseThrow();
                Optional<Task> successor = successor(slot);
                if (successor.isPresent()) {
                    if (mayStop(slot, old, successor.get(), budgetLeft)) {
                        plan.setDesiredState(old, TaskState.TASK_STATE_SHUTDOWN);
                        budgetLeft -= TaskStates.isAvailable(old) && !TaskStates.isRunning(successor.get()) ? 1 : 0;
                    }
                } else if ((freeLanes > 0 || TaskStates.isKeptUnhealthy(old)) && hasSingleTask(slot)) {
                    // A kept task needs no lane: the slots that have one may be waiting for its part of the budget.
                    Optional<Task> failed = slot.lastFailedSuccessor(old);
                    long retryAt = failed.map(this::retryAtMillis).orElse(0L);
                    if (nowMillis < retryAt) {
                        plan.wakeAt(TimerKey.service(service.getId()), retryAt);
                    } else if (!mayStartFirst(old) || slot.hasNoStoppingTasks(state)) {
                        plan.create(newSuccessor(slot, old, failed));
                        freeLanes--;
                    }
                }
            }
        }

        /**
         * True if the slot's task must be evicted. A slot that a rollout replaces anyway is left to the rollout, unless
         * the eviction's successor is already running. A task whose volume is being moved serves until the move stops it.
         */
        private boolean needsEviction(Slot slot) {
            return servingTask(slot).filter(task -> Eviction.isDue(state, task) && moves.moveOf(task).isEmpty())
                    .filter(task -> !rolloutInProgress || current.isUpToDate(task)
                            || successor(slot).filter(TaskStates::isRunning).isPresent())
                    .isPresent();
        }

        /** True if the old task is the only task that fills the slot. */
        private boolean hasSingleTask(Slot slot) {
            return slot.desiredTasks().stream().filter(task -> EffectiveTaskState.fillsSlot(state, task)).count() == 1;
        }

        /** Returns the oldest serving task. A newer one, if any, is its replacement. */
        private Optional<Task> servingTask(Slot slot) {
            return slot.desiredTasks().stream().filter(task -> EffectiveTaskState.mayBeRunning(state, task))
                    .findFirst();
        }

        private Optional<Task> successor(Slot slot) {
            return servingTask(slot).flatMap(old -> slot.otherTasks(old)
                    .stream()
                    .filter(task -> EffectiveTaskState.fillsSlot(state, task) && hasSameSpec(old, task))
                    .findFirst());
        }

        private boolean hasSameSpec(Task old, Task task) {
            return task.getRevision() == old.getRevision() || (current.isUpToDate(old) && current.isUpToDate(task));
        }

        /**
         * A task that matches the current spec under an older revision is replaced with the current revision, so that
         * the current placement applies.
         */
        private long revisionFor(Task old) {
            return current.isUpToDate(old) ? current.revision() : old.getRevision();
        }

        /**
         * True if the old task may be stopped: the successor is running, or it is prepared, no other task of the slot
         * is stopping, and the disruption budget allows the stop.
         */
        private boolean mayStop(Slot slot, Task old, Task successor, int budgetLeft) {
            if (successor.getDesired().getState() == TaskState.TASK_STATE_RUNNING) {
                return TaskStates.isAvailable(successor)
                        || (TaskStates.isRunning(successor) && !TaskStates.isAvailable(old));
            }
            boolean ready = !TaskStates.isBefore(successor.getStatus().getState(), TaskState.TASK_STATE_READY);
            return (ready || waitsForNode(successor, old)) && slot.hasNoStoppingTasks(state)
                    && !gate.isDataInUse(successor) && (budgetLeft > 0 || !TaskStates.isAvailable(old));
        }

        /**
         * True if the successor's data is on the drained node, so that the successor cannot be prepared until the node
         * is reactivated.
         */
        private boolean waitsForNode(Task successor, Task old) {
            return EffectiveTaskState.isUnassigned(successor)
                    && dataLocator.allowedNodes(successor).isOnly(old.getNodeId())
                    && state
                            .node(old.getNodeId())
                            .filter(node -> node.getAvailability() == Node.Availability.DRAIN)
                            .isPresent();
        }

        /** A failed successor is retried with the backoff of the restart policy. */
        private long retryAtMillis(Task failed) {
            return failed.getStatus().getClockMillis() + Math.max(1_000, RestartPolicyRule
                    .delayMillis(EffectiveTaskState.restartPolicy(state, failed), failed.getRestart().getInARow() + 1));
        }

        private Task newSuccessor(Slot slot, Task old, Optional<Task> failed) {
            Task.Builder successor = mayStartFirst(old) && choosesStartFirst(old)
                    ? NewTask.alongside(ids, old, revisionFor(old))
                    : NewTask.gated(ids, slot.id(), revisionFor(old), Optional.of(old));
            failed.ifPresent(task -> successor.setRestart(Restart.newBuilder()
                    .setInARow(task.getRestart().getInARow() + 1).setAttempts(old.getRestart().getAttempts())));
            return successor.build();
        }

        private boolean mayStartFirst(Task old) {
            return TaskStates.isAvailable(old) && allowsStartFirst()
                    && (Eviction.mustLeaveNode(state, old) ? gate.isOpenAlongside(old) : gate.isOpenInPlace(old));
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

        /**
         * True if the new task should start first. START_FIRST waits for capacity if necessary; AUTO falls back to
         * stopping the old task first. The result also changes with nodes that are unrelated to the service, so no slot
         * may wait because of it.
         */
        private boolean choosesStartFirst(Task old) {
            return service.getUpdate().getOrder() == UpdateConfig.Order.START_FIRST
                    || state.revision(service.getId(), revisionFor(old))
                            .filter(revision -> ClusterCapacity.startFirstBlocker(state, service, revision, old)
                                    .isEmpty())
                            .isPresent();
        }

        private boolean isPreparedOnWrongNode(Task task) {
            return EffectiveTaskState.waitsToStart(state, task) && Eviction.isDue(state, task);
        }

        /**
         * Cancels a successor that is no longer needed, because the node was reactivated before the move finished, or
         * came back before the successor was started.
         */
        private void cancelUnneededSuccessor(Slot slot) {
            Optional<Task> old = servingTask(slot);
            if (old.isPresent() && !Eviction.isDue(state, old.get()) && !moves.blocks(old.get())) {
                successor(slot)
                        .filter(task -> task.getPredecessorId().equals(old.get().getId())
                                || task.getDesired().getState() == TaskState.TASK_STATE_READY)
                        .ifPresent(plan::cancel);
            }
        }
    }
}
