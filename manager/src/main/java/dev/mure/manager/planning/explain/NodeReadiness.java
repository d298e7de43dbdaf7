package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.explain.data.DataCauses;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.planning.explain.services.SlotCauses;
import dev.mure.manager.planning.node.NodeUnavailability;
import dev.mure.manager.planning.service.ImportPhases;
import dev.mure.manager.planning.storage.location.DataLocator;
import dev.mure.manager.planning.storage.location.VolumeSurvey;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.GetNodeReadinessResponse.Awaited;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.ManagerStatus;
import dev.mure.v1.Node;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Determines what an active node lacks to be back in service: its agent, its manager, or tasks that waited for it. */
public final class NodeReadiness {
    private final ClusterState state;
    private final Node node;
    private final long nowMillis;
    private final Optional<AgentResponse> agent;

    /** @param agent the agent's response to {@code CheckReadiness}; empty if it did not respond */
    public NodeReadiness(ClusterState state, Node node, long nowMillis, Optional<AgentResponse> agent) {
        this.state = state;
        this.node = node;
        this.nowMillis = nowMillis;
        this.agent = agent;
    }

    /**
     * Returns the parts that are not back.
     *
     * @param minIndex the index that the node's manager must have reached
     */
    public List<Awaited> findAwaited(GetSwarmStatusResponse swarm, long minIndex) {
        List<Awaited> awaited = new ArrayList<>();
        agentReason().ifPresent(reason -> awaited.add(awaited("agent", reason)));
        managerReason(swarm, minIndex).ifPresent(reason -> awaited.add(awaited("manager", reason)));
        reasonsBySlot().forEach((name, reason) -> awaited.add(awaited(name, reason)));
        return awaited;
    }

    private static Awaited awaited(String name, String reason) {
        return Awaited.newBuilder().setName(name).setReason(reason).build();
    }

    private Optional<String> agentReason() {
        if (node.hasManager() && !node.hasDescription()) {
            return Optional.empty(); // A manager may run without an agent.
        }
        Optional<String> unavailable = NodeUnavailability.of(node).map(NodeUnavailability::description);
        if (unavailable.isPresent()) {
            return unavailable;
        }
        if (agent.isEmpty()) {
            return Optional.of("does not respond");
        }
        return agent.get().getReadinessChecked().getShuttingDown() ? Optional.of("shutting down") : Optional.empty();
    }

    private Optional<String> managerReason(GetSwarmStatusResponse swarm, long minIndex) {
        if (!node.hasManager() && node.getEnrolment().getRole() != CertificateRole.CERTIFICATE_ROLE_MANAGER) {
            return Optional.empty();
        }
        ManagerStatus manager = swarm.getManagersList().stream()
                .filter(status -> status.getNodeId().equals(node.getId())).findFirst()
                .orElse(ManagerStatus.getDefaultInstance());
        if (!manager.getVoter()) {
            return Optional.of("has not joined the other managers");
        }
        if (!manager.getReachable()) {
            return Optional.of("unreachable");
        }
        // A busy cluster's followers always lag a little.
        boolean caughtUp = manager.getLeader() || (manager.hasLag() && swarm.getIndex() - manager.getLag() >= minIndex);
        return caughtUp ? Optional.empty() : Optional.of("has not caught up with the leader");
    }

    private Map<String, String> reasonsBySlot() {
        List<Task> tasks = new ArrayList<>(state.tasksOnNode(node.getId()));
        DataLocator data = new DataLocator(state);
        for (Task task : state.unassignedTasks()) {
            if (task.getOnlyNodeId().equals(node.getId()) || data.allowedNodes(task).isOnly(node.getId())
                    || state.task(task.getPredecessorId()).filter(this::isOnNode).isPresent()) {
                tasks.add(task);
            }
        }
        SlotCauses causes = new SlotCauses(state, nowMillis, new DataCauses(state, VolumeSurvey.NONE));
        Map<String, String> reasons = new TreeMap<>();
        for (Task task : tasks) {
            Slot slot = Slot.of(state, new SlotId(task.getServiceId(), task.getSlot()));
            if (isMeantToRun(slot, task) && !isBack(task)) {
                // The summary of a slow start changes every second.
                reasons.put(SlotName.of(state, task),
                        causes.of(slot).filter(cause -> cause.problem() != ProblemKind.START_SLOW).map(Cause::summary)
                                .orElse("not running yet"));
            }
        }
        return reasons;
    }

    private boolean isOnNode(Task task) {
        return task.getNodeId().equals(node.getId());
    }

    /** False for a job, and for a successor that waits while its slot serves, as in a paused update. */
    private boolean isMeantToRun(Slot slot, Task task) {
        return TaskStates.isDesired(task) && !ImportPhases.awaitsCutover(state, task)
                && state.service(task.getServiceId()).filter(service -> !service.hasJob()).isPresent()
                && (EffectiveTaskState.mayBeRunning(state, task) || !SlotCauses.isServing(state, slot));
    }

    /** After a quick reboot, the state lists tasks as running that are gone. */
    private boolean isBack(Task task) {
        boolean gone = agent.map(AgentResponse::getReadinessChecked)
                .filter(checked -> !checked.getRunningTaskIdsList().contains(task.getId())).isPresent();
        return EffectiveTaskState.isRunning(state, task) && !gone && !TaskStates.failsCheck(task)
                && !SlotCauses.mayBeCrashLooping(task, nowMillis);
    }
}
