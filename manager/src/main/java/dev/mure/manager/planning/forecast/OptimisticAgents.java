package dev.mure.manager.planning.forecast;

import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.rollout.RoleQueries;
import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.traffic.DelayedStops;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeState;
import dev.mure.v1.ObserveTask;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.ToLongFunction;

/**
 * Simulates agents on which nothing fails. A task that is asked to stop does so after its shutdown delay; preparing and
 * starting each take half of the service's start time. Tasks on nodes that are not ready make no progress. No
 * role moves.
 */
final class OptimisticAgents {

    /**
     * A scheduled state change of a task. The sequence number breaks ties, so that the same state always yields the
     * same forecast.
     */
    private record Transition(long atMillis, long sequence, String taskId, String serviceId, TaskState to)
            implements
                Comparable<Transition> {
        @Override
        public int compareTo(Transition other) {
            int byTime = Long.compare(atMillis, other.atMillis);
            return byTime != 0 ? byTime : Long.compare(sequence, other.sequence);
        }
    }

    private final ToLongFunction<String> startMillis;
    private final PriorityQueue<Transition> queue = new PriorityQueue<>();
    private final Map<String, Transition> pending = new HashMap<>();
    private final Set<String> delayedServices = new HashSet<>();
    private long nextSequence;

    /**
     * Creates the agents.
     *
     * @param startMillis the time that a task takes to start, by service id
     */
    OptimisticAgents(ToLongFunction<String> startMillis) {
        this.startMillis = startMillis;
    }

    /**
     * Schedules transitions for tasks whose desired or observed state changed, and for the other tasks of their slots,
     * which may be waiting for them.
     */
    void onTasksChanged(ClusterState state, Collection<String> taskIds, long nowMillis) {
        DelayedStops delays = new DelayedStops(state);
        for (String id : taskIds) {
            state.task(id)
                    .ifPresent(changed -> state.tasksOfSlot(changed.getServiceId(), changed.getSlot())
                            .forEach(task -> schedule(state, delays, task, nowMillis)));
        }
    }

    /** Schedules the answers to the role queries of changed services. */
    void onServicesChanged(ClusterState state, Collection<String> serviceIds, long nowMillis) {
        for (String id : serviceIds) {
            if (state.service(id).filter(service -> TaskPolicies.hasPrimaryCommand(state, service)).isPresent()) {
                DelayedStops delays = new DelayedStops(state);
                state.tasksOfService(id).forEach(task -> schedule(state, delays, task, nowMillis));
            }
        }
    }

    /** Schedules transitions for all tasks. */
    void scheduleAll(ClusterState state, long nowMillis) {
        DelayedStops delays = new DelayedStops(state);
        state.tasks().forEach(task -> schedule(state, delays, task, nowMillis));
    }

    private void schedule(ClusterState state, DelayedStops delays, Task task, long nowMillis) {
        Optional<TaskState> next = nextState(state, task);
        Transition scheduled = pending.get(task.getId());
        if (next.isEmpty() || (scheduled != null && scheduled.to() == next.get())) {
            return;
        }
        long delayEnd = delays.endMillis(task).orElse(0);
        if (delayEnd > nowMillis) {
            delayedServices.add(task.getServiceId());
        }
        Transition transition =
                new Transition(Math.max(delayEnd, nowMillis + duration(task, next.get())), nextSequence++, task.getId(),
                        task.getServiceId(), next.get());
        pending.put(task.getId(), transition);
        queue.add(transition);
    }

    private long duration(Task task, TaskState to) {
        long start = startMillis.applyAsLong(task.getServiceId());
        return switch (to) {
            case TASK_STATE_READY -> start / 2;
            case TASK_STATE_RUNNING -> TaskStates.isRunning(task) ? 0 : start - start / 2;
            default -> 0;
        };
    }

    private static Optional<TaskState> nextState(ClusterState state, Task task) {
        TaskState observed = task.getStatus().getState();
        if (TaskStates.isTerminal(task) || EffectiveTaskState.isUnassigned(task) || !isNodeReady(state, task)) {
            return Optional.empty();
        }
        if (!TaskStates.isDesired(task)) {
            return Optional.of(TaskState.TASK_STATE_SHUTDOWN);
        }
        if (TaskStates.isBefore(observed, TaskState.TASK_STATE_READY)) {
            return Optional.of(TaskState.TASK_STATE_READY);
        }
        if (RoleQueries.isUnanswered(state, task)) {
            return Optional.of(observed);
        }
        boolean mayStart = task.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                && state.task(task.getDesired().getStartAfterStopOf()).map(TaskStates::isTerminal).orElse(true);
        return mayStart && !TaskStates.isRunning(task) ? Optional.of(TaskState.TASK_STATE_RUNNING) : Optional.empty();
    }

    private static boolean isNodeReady(ClusterState state, Task task) {
        return state.node(task.getNodeId())
                .filter(node -> node.getState() == NodeState.NODE_STATE_READY && !HeldNodes.isHeld(node)).isPresent();
    }

    /** Returns the time of the next transition; empty if all agents are idle. */
    OptionalLong nextMillis() {
        dropSuperseded();
        return queue.isEmpty() ? OptionalLong.empty() : OptionalLong.of(queue.element().atMillis());
    }

    /** True if a task of the service has a pending transition. */
    boolean isBusyWith(String serviceId) {
        return pending.values().stream().anyMatch(transition -> transition.serviceId().equals(serviceId));
    }

    /** True if a task of the service has had to wait for its shutdown delay. */
    boolean wasDelayed(String serviceId) {
        return delayedServices.contains(serviceId);
    }

    /** Removes the transitions that are due and returns them as status reports. */
    List<Mutation> pollObservations(ClusterState state, long nowMillis) {
        List<Mutation> reports = new ArrayList<>();
        while (nextMillis().isPresent() && queue.element().atMillis() <= nowMillis) {
            Transition transition = queue.remove();
            pending.remove(transition.taskId());
            state.task(transition.taskId())
                    .filter(task -> nextState(state, task).filter(to -> to == transition.to()).isPresent())
                    .ifPresent(task -> reports.add(observation(state, task, transition.to())));
        }
        return reports;
    }

    private void dropSuperseded() {
        while (!queue.isEmpty() && !queue.element().equals(pending.get(queue.element().taskId()))) {
            queue.remove();
        }
    }

    private static Mutation observation(ClusterState state, Task task, TaskState to) {
        TaskStatus.Builder status = TaskStatus.newBuilder().setState(to);
        if (RoleQueries.isUnanswered(state, task)) {
            status.setContainer(
                    task.getStatus().getContainer().toBuilder().setAnsweredRoleQuery(RoleQueries.of(state, task)));
        }
        return Mutation.newBuilder()
                .setObserveTask(ObserveTask.newBuilder()
                        .setTaskId(task.getId())
                        .setNodeId(task.getNodeId())
                        .setSessionId(state.node(task.getNodeId()).map(node -> node.getSession().getId()).orElse(""))
                        .setStatus(status))
                .build();
    }
}
