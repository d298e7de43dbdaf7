package dev.mure.manager.planning.traffic;

import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Rollout;
import dev.mure.v1.Route;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * How soon agents need the changes of a service's route, least urgent first. Every change goes to every agent, so those
 * of a service with many targets are sent together where no request suffers from it. The decision looks only at the
 * changed tasks, because deriving the route of a large service is expensive too.
 */
public enum RouteUrgency {

    /** No target has changed. */
    NONE,
    /** Tasks have become targets, or their stops are deferred and more will follow. The old targets serve meanwhile. */
    DEFERRED,
    /** The changes cannot wait. */
    IMMEDIATE;

    private static final int MIN_TARGETS = 16;
    /** Changes wait only while they concern at most one in so many targets. */
    private static final int TARGETS_PER_CHANGE = 4;
    private static final long DELAY_MILLIS_PER_NODE = 10;
    private static final long MAX_DELAY_MILLIS = 1_000;
    /** A wave does not wait for a lane that has been busy for longer, which may be stuck. */
    private static final long MAX_LANE_AGE_MILLIS = 10_000;

    /** Returns how long changes may wait. It grows with the cluster, like the cost of sending them. */
    public static long maxDelayMillis(ClusterState state) {
        return Math.min(MAX_DELAY_MILLIS, DELAY_MILLIS_PER_NODE * state.nodes().size());
    }

    /** True if the route has enough targets that every node can use, so that changes may wait. */
    public static boolean hasManyTargets(Route route) {
        return route.getTargetsCount() >= MIN_TARGETS && !route.hasShare()
                && route.getPortsList().stream().noneMatch(IngressPort::getClientAddressKept);
    }

    /**
     * Judges the changes of a service that {@link #hasManyTargets}.
     *
     * @param route the service's route in the state {@code sent}
     * @param delta the changes from {@code sent} to {@code state}, in which no node has changed
     */
    public static RouteUrgency of(Route route, ClusterState sent, ClusterState state, StateDelta delta) {
        String serviceId = route.getServiceId();
        Optional<Rollout> rollout = state.rollout(serviceId);
        if (!state.service(serviceId).equals(sent.service(serviceId))
                || !List.copyOf(state.revisionsOf(serviceId)).equals(List.copyOf(sent.revisionsOf(serviceId)))
                || rollout.filter(RouteUrgency::dividesRequests).isPresent()) {
            return IMMEDIATE;
        }
        List<String> taskIds = new ArrayList<>(delta.tasks());
        taskIds.addAll(delta.removedTasks().keySet());
        int additions = 0;
        int deferredStops = 0;
        for (String id : taskIds) {
            Task old = sent.task(id).orElseGet(Task::getDefaultInstance);
            Task task = state.task(id).orElseGet(Task::getDefaultInstance);
            if (!task.getServiceId().equals(serviceId) && !old.getServiceId().equals(serviceId)) {
                continue;
            }
            if (DeferredStops.isDeferred(state, task) && task.getLeaving().getVersion() > sent.index()) {
                deferredStops++;
            } else if ((isRoutable(sent, old) && !isRoutable(state, task)) || needsItsName(old, task)) {
                return IMMEDIATE;
            } else if (isRoutable(state, task) && !isRoutable(sent, old)) {
                additions++;
            }
        }
        if ((additions + deferredStops) * TARGETS_PER_CHANGE > route.getTargetsCount()) {
            return IMMEDIATE;
        }
        if (deferredStops > 0) {
            return deferredStops < rollout.map(current -> waveSize(state, current)).orElse(0) ? DEFERRED : IMMEDIATE;
        }
        return additions > 0 ? DEFERRED : NONE;
    }

    /** A revision's share can depend on a single target. */
    private static boolean dividesRequests(Rollout rollout) {
        return rollout.getWithdrawsTraffic() || !RolloutStates.remainingShares(rollout).isEmpty();
    }

    private static boolean isRoutable(ClusterState state, Task task) {
        return state.node(task.getNodeId()).filter(node -> TaskStates.isRoutable(task, node)).isPresent();
    }

    /** True if the task is about to start, and agents do not know its addresses: it may resolve its own slot's name. */
    private static boolean needsItsName(Task old, Task task) {
        return task.getAddressesCount() > 0 && old.getAddressesCount() == 0
                && task.getDesired().getState() == TaskState.TASK_STATE_RUNNING;
    }

    /** Returns the number of lanes that hold a stop, or will as soon as they get to their next slot. */
    private static int waveSize(ClusterState state, Rollout rollout) {
        if (!RolloutStates.isInProgress(rollout)) {
            return 0;
        }
        int lanes = 0;
        for (SlotProgress slot : rollout.getSlotsList()) {
            if (slot.getStartedClockMillis() > 0 && slot.getSettledClockMillis() == 0
                    && state.clockMillis() - slot.getStartedClockMillis() < MAX_LANE_AGE_MILLIS
                    && !isBlocked(state, state.tasksOfSlot(rollout.getServiceId(), slot.getSlot()))) {
                lanes++;
            }
        }
        return lanes;
    }

    /** True if the old task serves although the new one is prepared, as when the disruption budget is used up. */
    private static boolean isBlocked(ClusterState state, List<Task> slot) {
        return slot.stream().anyMatch(task -> isRoutable(state, task))
                && slot.stream().anyMatch(task -> task.getDesired().getState() == TaskState.TASK_STATE_READY
                        && task.getStatus().getState() == TaskState.TASK_STATE_READY);
    }
}
