package dev.mure.manager.planning.history;

import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.state.history.LostHistory;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeSessions;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.AffectedTask;
import dev.mure.v1.DivergedNode;
import dev.mure.v1.DivergenceReport;
import dev.mure.v1.LostHistoryPlan;
import dev.mure.v1.Node;
import dev.mure.v1.RunningTask;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Predicts what happens to the running tasks of diverged agents once they follow the state again. */
public final class AcceptancePlan {

    private AcceptancePlan() {}

    /**
     * Returns the plan.
     *
     * @param calling the agents that have recently been refused
     */
    public static LostHistoryPlan of(ClusterState state, LostHistory lost, Collection<DivergenceReport> calling) {
        List<AffectedTask> tasks = new ArrayList<>();
        Set<String> heard = new HashSet<>();
        for (DivergenceReport agent : DivergenceRecords.divergedAgents(state, calling)) {
            heard.add(agent.getNodeId());
            for (RunningTask task : agent.getTasksList()) {
                outcome(state, agent, task).ifPresent(tasks::add);
            }
        }
        tasks.sort(Comparator.comparing(AffectedTask::getName).thenComparing(AffectedTask::getNodeName));
        List<String> silent = state.nodes().stream()
                .filter(node -> node.hasSession() && !node.getLeaving() && !NodeSessions.isConnected(node))
                .filter(node -> !heard.contains(node.getId()))
                .map(Node::getName)
                .sorted()
                .toList();
        return LostHistoryPlan.newBuilder()
                .addAllTasks(tasks)
                .addAllManagerNames(lost.managers().stream().map(DivergedNode::getNodeName).toList())
                .addAllSilentNodeNames(silent)
                .build();
    }

    /** Returns empty if the task keeps running. */
    private static Optional<AffectedTask> outcome(ClusterState state, DivergenceReport agent, RunningTask running) {
        Optional<Task> known = state.task(running.getTaskId());
        if (known.filter(TaskStates::isDesired).filter(task -> !TaskStates.isTerminal(task)).isPresent()) {
            return Optional.empty();
        }
        String serviceId = known.map(Task::getServiceId).orElse(running.getServiceId());
        int slot = known.map(Task::getSlot).orElse(running.getSlot());
        AffectedTask.Builder affected = AffectedTask.newBuilder()
                .setTaskId(running.getTaskId())
                .setName(known.map(task -> SlotName.of(state, task)).orElse(running.getName()))
                .setNodeName(state.node(agent.getNodeId()).map(Node::getName).orElse(agent.getNodeName()))
                .setImage(running.getImage());
        state.service(serviceId)
                .filter(service -> !service.getRemoved() && hasSlot(state, service, slot, agent.getNodeId()))
                .flatMap(state::currentRevision)
                .ifPresent(revision -> affected.setReplacementImage(revision.getTask().getContainer().getImage()));
        return Optional.of(affected.build());
    }

    private static boolean hasSlot(ClusterState state, Service service, int slot, String nodeId) {
        return state.tasksOfService(service.getId()).stream()
                .filter(TaskStates::isDesired)
                .anyMatch(task -> task.getOnlyNodeId().isEmpty()
                        ? task.getSlot() == slot
                        : task.getOnlyNodeId().equals(nodeId));
    }
}
