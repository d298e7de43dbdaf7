package dev.mure.manager.planning.explain.services;

import com.google.protobuf.util.Timestamps;
import dev.mure.manager.planning.explain.cluster.UnavailableNodes;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.node.NodeUnavailability;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.traffic.TaskStop;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the problems of a service as a whole. */
public final class ServiceCauses {

    private final ClusterState state;
    private final long nowMillis;

    public ServiceCauses(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
    }

    public Optional<Cause> of(Service service) {
        if (service.getRemoved()) {
            return pendingRemoval(service);
        }
        Optional<Cause> unfinishedImport = ImportCauses.of(state, service, nowMillis);
        if (unfinishedImport.isPresent()) {
            return unfinishedImport;
        }
        Optional<Task> blocking = ScheduledRuns.blockingTask(state, service);
        if (blocking.isPresent()) {
            return Optional.of(runBlocked(blocking.get()));
        }
        Optional<Cause> slowRun = RunCauses.of(state, service, nowMillis);
        if (slowRun.isPresent()) {
            return slowRun;
        }
        String noNodesReason =
                state.taskCountOfService(service.getId()) == 0 ? new TaskProblem(state).noNodesReason(service) : "";
        if (!noNodesReason.isEmpty()) {
            return Optional.of(new PlacementCauses(state, nowMillis).noEligibleNodes(service, noNodesReason));
        }
        return state.rollout(service.getId())
                .flatMap(rollout -> new RolloutCauses(state, nowMillis).of(service, rollout));
    }

    /** A scheduled run waits for a task of an earlier run, which is on a node that is down. */
    private Cause runBlocked(Task task) {
        Node node = state.node(task.getNodeId()).orElseThrow();
        return new Cause(ProblemKind.NODE_DOWN, Urgency.URGENCY_BROKEN,
                "the run has not started: " + ScheduledRuns.describeBlocking(state, task),
                () -> new UnavailableNodes(state, nowMillis).restartOrRemove(node))
                .addDetails(() -> List.of(new TaskProblem(state).describeRemaining(task)))
                .setSince(UnavailableNodes.downSince(node))
                .setOrigins(() -> UnavailableNodes.origins(Stream.of(node)));
    }

    private Optional<Cause> pendingRemoval(Service service) {
        long elapsed = Timestamps.toMillis(StateTime.wallTime(state, nowMillis))
                - Timestamps.toMillis(service.getMeta().getUpdatedAt());
        List<Task> overdue = state.tasksOfService(service.getId())
                .stream()
                .filter(task -> !TaskStates.isTerminal(task)
                        && elapsed >= TaskStop.overdueMillis(state, task))
                .toList();
        return overdue.isEmpty() ? Optional.empty() : Optional.of(removalHeldUp(service, overdue));
    }

    /** A removed service still has tasks. */
    private Cause removalHeldUp(Service service, List<Task> tasks) {
        return new Cause(ProblemKind.REMOVAL_HELD_UP, Urgency.URGENCY_WAITS,
                "removed, and " + tasks.size() + (tasks.size() == 1 ? " task has" : " tasks have") + " not stopped yet",
                () -> adviseOnRemoval(tasks))
                .addDetails(() -> tasks.stream().map(new TaskProblem(state)::describeRemaining).toList())
                .setSince(service.getMeta().getUpdatedAt())
                .setOrigins(() -> UnavailableNodes.origins(tasks.stream()
                        .filter(task -> EffectiveTaskState.isLost(state, task))
                        .flatMap(task -> state.node(task.getNodeId()).stream())));
    }

    private Advice adviseOnRemoval(List<Task> tasks) {
        return tasks.stream()
                .flatMap(task -> state.node(task.getNodeId()).stream())
                .filter(node -> NodeUnavailability.of(node)
                        .filter(reason -> reason.kind() == NodeUnavailability.Kind.DOWN).isPresent())
                .findFirst()
                .map(new UnavailableNodes(state, nowMillis)::restartOrRemove)
                .orElseGet(() -> new Advice("wait; the agent's log on " + Advice.nodeName(state, tasks.getFirst())
                        + " shows what is blocking it", "journalctl -u mure-agent"));
    }
}
