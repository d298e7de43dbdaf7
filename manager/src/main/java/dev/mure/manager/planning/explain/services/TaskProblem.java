package dev.mure.manager.planning.explain.services;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.planning.explain.network.RefusedDomains;
import dev.mure.manager.planning.node.NodeGrace;
import dev.mure.manager.planning.orchestrator.EvictionGate;
import dev.mure.manager.planning.orchestrator.EvictionGate.Decision;
import dev.mure.manager.planning.schedule.RunTimers;
import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.scheduler.FailingNodes;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.planning.storage.location.BindLocator;
import dev.mure.manager.planning.storage.location.DataConflict;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.planning.traffic.DeferredStops;
import dev.mure.manager.state.events.TaskFailures;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.template.GoDuration;
import dev.mure.spec.HealthChecks;
import dev.mure.spec.placement.Constraints;
import dev.mure.spec.placement.Platforms;
import dev.mure.spec.placement.RequiredDevices;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.Placement;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeMove;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Explains in one line why a slot does not run, where the error of its representative task is not enough. */
public final class TaskProblem {

    public static final String AWAITS_CUTOVER = "starts when 'mure import' has stopped the task of Docker Swarm";

    /** With a task history limit of 1, the predecessor is pruned at once. Only the last few failures are recorded. */
    static final String PREDECESSOR_PRUNED = "its exit reason is no longer known: the task history limit is 1";

    private final ClusterState state;
    private final StartGate gate;
    /** Caches the ids of avoided nodes, by service and revision. */
    private final Map<String, Set<String>> avoided = new HashMap<>();

    public TaskProblem(ClusterState state) {
        this.state = state;
        this.gate = new StartGate(state);
    }

    /** Describes the task's problem; empty if there is nothing to add to the task's own error. */
    public String describe(Task task) {
        if (TaskStates.failsCheck(task) && EffectiveTaskState.fillsSlot(state, task)) {
            return TaskStates.isKeptUnhealthy(task) ? HealthCheckCauses.KEPT : HealthCheckCauses.FAILS_CHECK;
        }
        if (task.getRestartRequested() && EffectiveTaskState.fillsSlot(state, task)) {
            String reason = restartBlocker(task);
            return "waits to be restarted" + (reason.isEmpty() ? "" : ": " + reason);
        }
        if (TaskStates.isDesired(task)) {
            return EffectiveTaskState.isLost(state, task)
                    ? "its node is down" + graceSuffix(task)
                    : waitReason(task) + noTrafficReason(task);
        }
        String stopDelayReason = DeferredStops.delayReason(state, task);
        if (!stopDelayReason.isEmpty()) {
            return stopDelayReason;
        }
        String reason =
                isLastOfItsSlot(task) && !EffectiveTaskState.hasSucceeded(state, task) ? notRestartedReason(task) : "";
        return reason.isEmpty() && TaskStates.hasFailed(task) && isAvoided(task)
                ? task.getStatus().getError()
                        + "; its node is avoided for a while: the service fails there repeatedly"
                : reason;
    }

    /** Describes what keeps a task from being restarted; empty if that merely takes time. */
    private String restartBlocker(Task task) {
        Service service = state.service(task.getServiceId()).orElseThrow();
        return switch (EvictionGate.of(state, service, state.clockMillis()).decisionFor(task)) {
            case Decision.AwaitsSuccessor(Task successor) -> successor.getStatus().getError();
            case Decision.Retry retry -> retry.failed().getStatus().getError();
            case Decision.DataInUse(DataConflict conflict) -> conflict.describe(state);
            case Decision.LeavesWithData(VolumeMove move) -> VolumeMoves.describe(state, move);
            case Decision.NoBudget _ -> "too many slots are out of service";
            case Decision.LeftToRollout _ -> "the update in progress replaces it";
            case Decision.ExtraTask _ -> "another task of its slot has to stop first";
            case Decision.Queued _ -> "";
            case Decision.Replace _ -> "";
            case Decision.MayStop _ -> "";
            case Decision.RunningJob _ -> "";
            case Decision.StopsLast _ -> "";
        };
    }

    private String graceSuffix(Task task) {
        return task.getOnlyNodeId().isEmpty() && NodeGrace.endMillis(state, task) > state.clockMillis()
                ? ", and keeps it for the node grace of "
                        + GoDuration.format(NodeGrace.of(state.cluster().orElseThrow())) + " unless drained"
                : "";
    }

    private boolean isAvoided(Task task) {
        return avoided.computeIfAbsent(task.getServiceId() + '/' + task.getRevision(),
                key -> FailingNodes.of(state, task.getServiceId(), task.getRevision(), state.clockMillis()))
                .contains(task.getNodeId()) && !new BindLocator(state).isOnOwnNode(task);
    }

    /** Returns the result of {@link #describe}, or the task's own error if that result is empty. */
    public String describeOrError(Task task) {
        String problem = describe(task);
        return problem.isEmpty() ? task.getStatus().getError() : problem;
    }

    /**
     * Explains why a global service has no tasks. Returns an empty string for other services, which have no tasks only
     * if none were requested.
     */
    public String noNodesReason(Service service) {
        if (!service.hasGlobal() || service.getRemoved()) {
            return "";
        }
        List<Node> nodes = ClusterCapacity.candidates(state);
        List<String> constraints = state.currentRevision(service)
                .map(revision -> revision.getTask().getPlacement().getConstraintsList().stream().toList())
                .orElse(List.of());
        List<String> unmet = constraints.stream()
                .filter(constraint -> nodes.stream().noneMatch(node -> meets(node, List.of(constraint))))
                .toList();
        if (nodes.isEmpty()) {
            return "no node has an agent";
        }
        if (!unmet.isEmpty()) {
            return "no node meets the constraint " + String.join(", nor ", unmet);
        }
        List<Node> matching = nodes.stream().filter(node -> meets(node, constraints)).toList();
        if (matching.isEmpty()) {
            return "no node meets all of the constraints " + String.join(", ", constraints);
        }
        Platforms platforms = state.currentRevision(service).map(Platforms::of).orElse(Platforms.ANY);
        List<Node> compatible = matching.stream().filter(platforms::isMetBy).toList();
        if (compatible.isEmpty()) {
            return platforms.firstUnmetBy(matching.getFirst()).orElseThrow() + ", the nodes are "
                    + Platforms.formatNodePlatforms(matching);
        }
        RequiredDevices devices = state.currentRevision(service).map(RequiredDevices::of).orElse(RequiredDevices.NONE);
        return compatible.stream().anyMatch(devices::isMetBy)
                ? "no eligible node accepts new tasks"
                : "no node has its devices (" + compatible.getFirst().getName() + ": "
                        + devices.firstUnmetBy(compatible.getFirst()).orElseThrow() + ")";
    }

    private static boolean meets(Node node, List<String> constraints) {
        return Constraints.areMet(Placement.newBuilder().addAllConstraints(constraints).build(), node);
    }

    /** Describes what holds the task back or, while the task waits for its restart, how its predecessor terminated. */
    private String waitReason(Task task) {
        if (task.getDesired().getState() != TaskState.TASK_STATE_READY || !task.getStatus().getError().isEmpty()) {
            return "";
        }
        StartGate.Decision decision = gate.decide(task, state.clockMillis());
        if (decision instanceof StartGate.Decision.Data(DataConflict conflict)) {
            return conflict.describeWait(state);
        }
        if (decision instanceof StartGate.Decision.Cutover
                && task.getStatus().getState() == TaskState.TASK_STATE_READY) {
            return AWAITS_CUTOVER;
        }
        // The other waits are part of every replacement.
        return task.hasRestart()
                ? TaskFailures.predecessorOf(state, task).map(TaskProblem::describeExit).orElse(PREDECESSOR_PRUNED)
                : "";
    }

    /** Explains why a running task receives no traffic: it does not listen, or other nodes cannot reach its agent. */
    private String noTrafficReason(Task task) {
        Optional<Cause> refused = RefusedDomains.of(state, task);
        if (refused.isPresent() && TaskStates.isRunning(task)) {
            return refused.get().summary();
        }
        List<IngressPort> ports = state.service(task.getServiceId())
                .map(service -> service.getEndpoint().getPortsList())
                .orElse(List.of());
        Optional<NodeDescription> agent = state.node(task.getNodeId()).map(Node::getDescription);
        if (ports.isEmpty() || agent.isEmpty() || !TaskStates.isRunning(task)) {
            return "";
        }
        return agent.get().getTrafficAddress().isEmpty()
                ? "gets no connections from published ports: its node has no address for other nodes"
                : "";
    }

    /** True if the task's spec or image defines a health check, which must pass before the task counts as running. */
    public boolean hasHealthCheck(Task task) {
        return state.revision(task.getServiceId(), task.getRevision()).filter(HealthChecks::isDefined).isPresent();
    }

    public static String describeCrashLoop(int restarts) {
        return "crash loop: " + restarts + " restarts in a row";
    }

    /** Describes a task that should have stopped. */
    String describeRemaining(Task task) {
        String name =
                SlotName.of(state, task) + (task.getNodeId().isEmpty() ? "" : " on " + nodeName(task.getNodeId()));
        return name + ": " + (EffectiveTaskState.isLost(state, task) ? "its node is down" : "is stopping");
    }

    String nodeName(String id) {
        return state.node(id).map(Node::getName).orElse(id);
    }

    /** Describes how a task terminated on its own; empty if it did not. */
    static String describeExit(Task task) {
        return switch (task.getStatus().getState()) {
            case TASK_STATE_COMPLETE -> "ended with exit code 0";
            case TASK_STATE_FAILED, TASK_STATE_REJECTED -> task.getStatus().getError();
            default -> "";
        };
    }

    private String notRestartedReason(Task task) {
        boolean exitedOnItsOwn = !describeExit(task).isEmpty();
        Optional<Service> job = state.service(task.getServiceId()).filter(Service::hasJob);
        if (job.isPresent()) {
            boolean inCurrentRun = new CurrentSpec(state, job.get()).isInCurrentRun(task);
            if (inCurrentRun && RunTimers.hasTimedOut(state, job.get())) {
                return exitedOnItsOwn
                        ? describeExit(task) + "; not started again: the run timed out"
                        : "stopped: the run timed out";
            }
            if (!inCurrentRun && task.getStatus().getState() == TaskState.TASK_STATE_SHUTDOWN) {
                return ""; // It was stopped with an earlier run, and its slot is queued for the current one.
            }
        }
        boolean runsAgain = job.filter(service -> service.getScheduleStatus().hasNextDue()).isPresent();
        String prefix = (exitedOnItsOwn ? describeExit(task) : "its node went down")
                + (runsAgain ? "; not retried before the next scheduled run: " : "; not started again: ");
        RestartPolicy policy = EffectiveTaskState.restartPolicy(state, task);
        if (policy.getCondition() == RestartPolicy.Condition.NONE) {
            return prefix + "the restart condition is none";
        }
        if (!exitedOnItsOwn || policy.getMaxAttempts() == 0) {
            // A slot that was not restarted stays down until the next update, even if the policy changes.
            return prefix + "it had a different restart policy when it exited";
        }
        boolean hasWindow = StateTime.millis(policy.getWindow()) > 0;
        return prefix + "restart-max-attempts " + policy.getMaxAttempts() + " is exhausted"
                + (hasWindow ? " within " + GoDuration.formatMillis(Durations.toMillis(policy.getWindow())) : "");
    }

    private boolean isLastOfItsSlot(Task task) {
        if (task.getDesired().getState() != TaskState.TASK_STATE_SHUTDOWN
                || !(TaskStates.isTerminal(task) || EffectiveTaskState.isLost(state, task))) {
            return false;
        }
        Slot slot = Slot.of(state, new SlotId(task.getServiceId(), task.getSlot()));
        return slot.desiredTasks().isEmpty()
                && slot.lastDesired().filter(last -> last.getId().equals(task.getId())).isPresent();
    }
}
