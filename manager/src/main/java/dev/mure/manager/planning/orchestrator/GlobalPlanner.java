package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.node.NodeSelector;
import dev.mure.manager.planning.rollout.GlobalPlacement;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.stop.Stop;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.planning.stop.VictimRank;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Eviction;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Maintains one slot of a global service on each eligible node. A slot is pinned to its node. This planner only creates
 * and removes slots; the rollout and restart planners decide which task runs in them, so a node event never bypasses
 * the limits of an update. The nodes that a release adds or excludes are {@linkplain GlobalPlacement left to its rollout}.
 *
 * <p>The slot of a node that is down is kept, because it cannot be replaced elsewhere. So is the slot of a job that has
 * started, and for a while that of a drained node; see {@link #waitsForOthers}.
 */
public final class GlobalPlanner implements Planner {

    private final IdSource ids;
    private final int batchSize;

    GlobalPlanner(IdSource ids, int batchSize) {
        this.ids = ids;
        this.batchSize = batchSize;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        for (Service service : servicesToReconcile(state, changed)) {
            if (!service.getRemoved() && service.hasGlobal()) {
                reconcile(state, service, nowMillis, plan);
            }
        }
        return plan.build();
    }

    /**
     * Includes jobs whose tasks changed, because a job's slot on a drained node may have to be removed when its task
     * terminates. A changed task may also free an explicit budget, or no longer need its rollout to stop it.
     */
    private static Collection<Service> servicesToReconcile(ClusterState state, Changes changed) {
        return changed.nodes().isEmpty() && !mayHaveAdvancedDrain(state, changed)
                ? changed.affectedServicesIn(state).stream()
                        .filter(service -> service.hasJob() || changed.services().contains(service.getId())
                                || service.hasMaxUnavailable()
                                || state.rollout(service.getId()).filter(RolloutStates::isUnfinished).isPresent())
                        .toList()
                : state.services();
    }

    /** True if a task has changed on a drained node. The node of a deleted task is unknown. */
    private static boolean mayHaveAdvancedDrain(ClusterState state, Changes changed) {
        boolean deleted = false;
        for (String id : changed.tasks()) {
            Optional<Task> task = state.task(id);
            // Reacting to this planner's own removals would put all batches into one round.
            if (task.filter(found -> found.getDesired().getState() != TaskState.TASK_STATE_REMOVE
                    || TaskStates.isTerminal(found))
                    .map(Task::getNodeId).flatMap(state::node).filter(GlobalPlanner::isDrained).isPresent()) {
                return true;
            }
            deleted |= task.isEmpty();
        }
        return deleted && state.nodes().stream().anyMatch(GlobalPlanner::isDrained);
    }

    private static boolean isDrained(Node node) {
        return node.getAvailability() == Node.Availability.DRAIN;
    }

    private void reconcile(ClusterState state, Service service, long nowMillis, Plan.Builder plan) {
        GlobalPlacement placement = new GlobalPlacement(state, service);
        Set<String> usedNodes = new HashSet<>();
        List<Map.Entry<Slot, StopCause>> surplus = new ArrayList<>();
        for (Slot slot : Slot.existingOf(state, service.getId())) {
            boolean isFirst = usedNodes.add(slot.tasks().getLast().getOnlyNodeId());
            (isFirst ? causeToLeave(state, service, placement, slot) : Optional.of(StopCause.STOP_CAUSE_REDUNDANT))
                    .ifPresent(cause -> surplus.add(Map.entry(slot, cause)));
        }
        boolean mayCreateTasks = ScheduledRuns.mayCreateTasks(state, service);
        List<Node> nodesWithoutSlot = state.nodes().stream()
                .filter(node -> mayCreateTasks && !usedNodes.contains(node.getId()) && placement.addsAtOnce(node))
                .toList();
        int removed = 0;
        // The budget must first see the new slots, which are not available yet.
        if (nodesWithoutSlot.isEmpty() || !service.hasMaxUnavailable()) {
            StopGate gate = new StopGate(state, service, nowMillis);
            for (Map.Entry<Slot, StopCause> next : VictimRank.sorted(state, surplus.stream(), Map.Entry::getKey)) {
                if (removed < batchSize && gate.stop(Stop.ofSlot(next.getValue(), next.getKey()), plan)) {
                    removed++;
                }
            }
        }
        placement.firstTasks(ids, nodesWithoutSlot.stream().limit(batchSize).toList(), placement::revisionOfNewSlot)
                .forEach(plan::create);
        if (nodesWithoutSlot.size() > batchSize || (removed == batchSize && surplus.size() > removed)) {
            plan.continueNextRound(TimerKey.service(service.getId()));
        }
    }

    /** Returns the reason for which this planner removes the slot, once the {@link StopGate} allows it. */
    private static Optional<StopCause> causeToLeave(ClusterState state, Service service, GlobalPlacement placement,
            Slot slot) {
        Optional<Node> node = state.node(slot.tasks().getLast().getOnlyNodeId());
        Optional<StopCause> cause = Optional.empty();
        if (node.isEmpty()) {
            cause = Optional.of(StopCause.STOP_CAUSE_NODE_GONE);
        } else if (placement.excludes(slot) && !placement.isLeftToRollout(slot)) {
            cause = Optional.of(StopCause.STOP_CAUSE_PLACEMENT);
        } else if (isDrained(node.get()) && !waitsForOthers(state, slot)) {
            cause = Optional.of(StopCause.STOP_CAUSE_DRAIN);
        }
        return cause.filter(_ -> !isKeptForJob(state, service, slot));
    }

    /**
     * True if the slot must be kept for a job. A job that has started on a node finishes there, and its slot then
     * prevents it from running there again in the same run.
     */
    private static boolean isKeptForJob(ClusterState state, Service service, Slot slot) {
        if (!service.hasJob()) {
            return false;
        }
        CurrentSpec current = new CurrentSpec(state, service);
        return slot.desiredTasks().isEmpty()
                ? slot.tasks().stream().anyMatch(current::isInCurrentRun)
                : slot.desiredTasks().stream()
                        .anyMatch(task -> current.isInCurrentRun(task) && Eviction.isStartedJob(state, task)
                                && (TaskStates.isTerminal(task) || state.node(task.getNodeId()).isPresent()));
    }

    /** True if at least one node is eligible for a slot of the service. */
    public static boolean hasEligibleNodes(ClusterState state, Service service) {
        return state.currentRevision(service).map(NodeSelector::of)
                .filter(selector -> state.nodes().stream().anyMatch(selector::mayGetSlot)).isPresent();
    }

    /**
     * True if the slot stays on a drained node until the node's other tasks have stopped, because its task may ship
     * their logs. It needs a running task, because none starts on a drained node.
     */
    private static boolean waitsForOthers(ClusterState state, Slot slot) {
        for (Task task : slot.desiredTasks()) {
            if (isGlobal(state, task) && TaskStates.isRunning(task) && EffectiveTaskState.fillsSlot(state, task)) {
                return state.tasksOnNode(task.getNodeId()).stream().anyMatch(other -> stopsFirst(state, other))
                        && !sharesVolumeWithReplica(state, task);
            }
        }
        return false;
    }

    private static boolean isGlobal(ClusterState state, Task task) {
        return state.service(task.getServiceId()).filter(service -> service.hasGlobal() && !service.hasJob())
                .isPresent();
    }

    /** A task that is gated does not count, because it may be waiting for the global task's data. */
    private static boolean stopsFirst(ClusterState state, Task task) {
        return TaskStates.occupiesNode(task) && task.getDesired().getState() != TaskState.TASK_STATE_READY
                && !isGlobal(state, task);
    }

    /** A volume cannot move while a global task uses it, so that the replica could not leave with its data. */
    private static boolean sharesVolumeWithReplica(ClusterState state, Task task) {
        return LocalVolumes.of(state, task).stream()
                .flatMap(volume -> VolumeRecords.holder(state, volume, task.getNodeId()).stream())
                .flatMap(VolumeRecords::users).flatMap(slot -> state.service(slot.getServiceId()).stream())
                .anyMatch(service -> !service.hasGlobal());
    }
}
