package dev.mure.manager.planning.judging;

import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Finds outages of the services that a service depends on according to its stack's files, directly or not. */
public final class Dependencies {

    /** A program that found its dependency down may be reported after that dependency is back. */
    private static final long OUTAGE_MARGIN_MILLIS = 2_000;

    private Dependencies() {}

    /** True if a dependency had no healthy task when the task failed, or has lacked one since. */
    public static boolean wasDownAtFailure(ClusterState state, Service service, Task failed) {
        return downSince(state, service, failed.getStatus().getClockMillis() - OUTAGE_MARGIN_MILLIS).isPresent();
    }

    /** Returns the name of a dependency that has had no healthy task at some moment since a state time. */
    public static Optional<String> downSince(ClusterState state, Service service, long sinceMillis) {
        // The most distant one is the likeliest cause of the others.
        return of(state, service).reversed().stream().filter(other -> wasDownSince(state, other, sinceMillis))
                .findFirst().map(Service::getName);
    }

    /** Returns the service's dependencies, the nearest first. */
    public static List<Service> of(ClusterState state, Service service) {
        Map<String, List<String>> dependencies = inStackOf(state, service);
        Deque<String> remaining = new ArrayDeque<>(dependencies.getOrDefault(service.getName(), List.of()));
        Set<String> visited = new HashSet<>();
        List<Service> found = new ArrayList<>();
        while (!remaining.isEmpty()) {
            String name = remaining.remove();
            if (visited.add(name)) {
                remaining.addAll(dependencies.getOrDefault(name, List.of()));
                state.serviceByName(name).ifPresent(found::add);
            }
        }
        return found;
    }

    /** Returns the direct dependencies of each service in the service's stack, by name. */
    static Map<String, List<String>> inStackOf(ClusterState state, Service service) {
        return StackStates.dependencies(StackLabel.stackOf(service.getLabelsList())
                .flatMap(name -> state.objectNamed(KindCase.STACK, name)).orElseGet(NamedObject::getDefaultInstance)
                .getStack());
    }

    /** True if the service has had no healthy task at some moment since a state time. */
    public static boolean wasDownSince(ClusterState state, Service service, long sinceMillis) {
        return healthySinceMillis(state, service) > sinceMillis && isMeantToRun(state, service);
    }

    /** False for a job, for a service whose tasks have done their work, and for one that never had a replica. */
    private static boolean isMeantToRun(ClusterState state, Service service) {
        if (service.hasJob()) {
            return false;
        }
        List<Slot> slots = Slot.existingOf(state, service.getId());
        if (slots.isEmpty()) {
            // An external scheduler scales a service without restarts up for each run.
            return state.revisionsOf(service.getId()).stream().anyMatch(revision -> revision.hasStableAt()
                    && revision.getTask().getRestart().getCondition() != RestartPolicy.Condition.NONE);
        }
        return slots.stream().anyMatch(slot -> !slot.desiredTasks().isEmpty()
                || slot.lastDesired().filter(task -> EffectiveTaskState.hasSucceeded(state, task)).isEmpty());
    }

    /** Returns the time since which the service has always had a healthy task; the maximum if it has none. */
    private static long healthySinceMillis(ClusterState state, Service service) {
        long since = Long.MAX_VALUE;
        List<TaskStatus> ended = new ArrayList<>();
        for (Task task : state.tasksOfService(service.getId())) {
            if (EffectiveTaskState.isAvailable(state, task) && state.node(task.getNodeId())
                    .filter(node -> node.getSession().getLostClockMillis() == 0).isPresent()) {
                since = Math.min(since, task.getStatus().getRunningClockMillis());
            } else if (task.getStatus().getState() == TaskState.TASK_STATE_SHUTDOWN
                    && task.getStatus().getRunningClockMillis() > 0) {
                ended.add(task.getStatus());
            }
        }
        // A task that was stopped after its successor had started leaves no gap.
        ended.sort(Comparator.comparingLong(TaskStatus::getClockMillis).reversed());
        for (TaskStatus status : ended) {
            if (status.getClockMillis() > since) {
                since = Math.min(since, status.getRunningClockMillis());
            }
        }
        return since;
    }
}
