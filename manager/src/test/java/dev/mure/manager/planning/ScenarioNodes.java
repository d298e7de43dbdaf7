package dev.mure.manager.planning;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.planning.rollout.RoleQueries;
import dev.mure.manager.planning.traffic.DeferredStops;
import dev.mure.manager.planning.traffic.RouteConvergence;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.ShutdownDelay;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.Label;
import dev.mure.v1.LoseSession;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.ObserveTask;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PutNode;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Builds the mutations for the nodes of a {@link Scenario}, and simulates their agents. */
final class ScenarioNodes {

    private final ScenarioLeader leader;
    private final RouteConvergence routeConvergence = new RouteConvergence();
    private int lastSession;

    ScenarioNodes(ScenarioLeader leader) {
        this.leader = leader;
    }

    Mutation.Builder availability(String node, Node.Availability availability) {
        return put(node, availability, leader.state().node(node).map(Node::getLabelsList).orElse(List.of()));
    }

    Mutation.Builder label(String node, Label label) {
        return put(node, leader.state().node(node).orElseThrow().getAvailability(), List.of(label));
    }

    private static Mutation.Builder put(String node, Node.Availability availability, List<Label> labels) {
        return Mutation.newBuilder()
                .setPutNode(PutNode.newBuilder()
                        .setId(node)
                        .setName(node)
                        .setAvailability(availability)
                        .addAllLabels(labels));
    }

    // ---- sessions

    /**
     * Opens a new session. The previous description is reused if it included network membership or volume support; otherwise the default
     * is used.
     */
    Mutation.Builder reconnect(String node) {
        return openSession(node, leader.state().node(node)
                .map(Node::getDescription)
                .filter(description -> description.hasNetworks() || description.hasVolumeSupport())
                .orElseGet(() -> NodeDescription.newBuilder().setHostname(node)
                        .setFeatureLevel(FeatureLevel.CURRENT).build()));
    }

    /** Opens a new session with a modified description, in which the agent proxies connections. */
    Mutation.Builder reconnectWith(String node, UnaryOperator<NodeDescription.Builder> change) {
        NodeDescription.Builder description = leader.state().node(node).orElseThrow().getDescription().toBuilder();
        return openSession(node, change.apply(description.setTrafficAddress(node + ":7373")).build());
    }

    private Mutation.Builder openSession(String node, NodeDescription description) {
        return Mutation.newBuilder()
                .setOpenSession(OpenSession.newBuilder()
                        .setNodeId(node)
                        .setSessionId("session" + ++lastSession)
                        .setManagerId("m1")
                        .setDescription(description));
    }

    Mutation.Builder loseSession(String node, boolean endedByAgent) {
        return Mutation.newBuilder()
                .setLoseSession(LoseSession.newBuilder()
                        .setNodeId(node)
                        .setSessionId(sessionOf(node))
                        .setEndedByAgent(endedByAgent));
    }

    private String sessionOf(String node) {
        return leader.state().node(node).orElseThrow().getSession().getId();
    }

    // ---- tasks

    /** Returns the reports of all connected agents after each task has moved one step towards its desired state. */
    List<Mutation.Builder> step() {
        List<Mutation.Builder> reports = new ArrayList<>();
        ClusterState state = leader.state();
        if (state.leavingTasks().stream().anyMatch(this::hasShutdownDelay) || state.leavingTasks().isEmpty()) {
            routeConvergence.check(state, _ -> state.index(), leader.now())
                    .ifPresent(
                            settled -> reports
                                    .add(RouteConvergence.mutation(state, settled, leader.now()).toBuilder()));
        }
        for (Task task : leader.state().tasks()) {
            nextState(task).filter(observed -> isConnected(task))
                    .ifPresent(observed -> reports.add(observation(task, observed,
                            status -> status.setRegistryTrouble(observed == TaskState.TASK_STATE_PREPARING))));
            if (RoleQueries.isUnanswered(state, task) && isConnected(task)) {
                reports.add(
                        containerReport(task,
                                container -> container.setAnsweredRoleQuery(RoleQueries.of(state, task))));
            }
        }
        return reports;
    }

    Mutation.Builder containerReport(Task task, UnaryOperator<ContainerStatus.Builder> change) {
        return observation(task, task.getStatus().getState(),
                status -> status.setContainer(change.apply(task.getStatus().getContainer().toBuilder())));
    }

    /**
     * Only tasks with a shutdown delay wait for their stop to be released, so that other scenarios need not advance
     * time for a stop.
     */
    private boolean hasShutdownDelay(Task task) {
        return leader.state().service(task.getServiceId())
                .filter(service -> service.getEndpoint().hasShutdownDelay() || ShutdownDelay.millis(service) > 0)
                .isPresent();
    }

    private Optional<TaskState> nextState(Task task) {
        TaskState observed = task.getStatus().getState();
        String image = ScenarioService.image(leader.state(), task);
        if (TaskStates.isTerminal(task) || task.getNodeId().isEmpty()
                || (DeferredStops.isDeferred(leader.state(), task) && hasShutdownDelay(task))) {
            return Optional.empty();
        } else if (!TaskStates.isDesired(task)) {
            boolean isBusy = image.contains("busy") && TaskStates.isBefore(TaskState.TASK_STATE_READY, observed);
            return isBusy ? Optional.empty() : Optional.of(TaskState.TASK_STATE_SHUTDOWN);
        } else if (TaskStates.isBefore(observed, TaskState.TASK_STATE_READY)) {
            if (image.startsWith("away")) {
                return Optional.of(TaskState.TASK_STATE_PREPARING).filter(waiting -> waiting != observed);
            }
            return Optional.of(image.startsWith("bad") ? TaskState.TASK_STATE_REJECTED : TaskState.TASK_STATE_READY);
        } else if (observed == TaskState.TASK_STATE_READY
                && task.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                && leader.state().task(task.getDesired().getStartAfterStopOf()).map(TaskStates::isTerminal)
                        .orElse(true)) {
            return Optional.of(image.startsWith("crash")
                    ? TaskState.TASK_STATE_FAILED
                    : image.startsWith("hang") ? TaskState.TASK_STATE_STARTING : TaskState.TASK_STATE_RUNNING);
        }
        return Optional.empty();
    }

    private boolean isConnected(Task task) {
        return leader.state().node(task.getNodeId()).filter(node -> node.getSession().getLostClockMillis() == 0)
                .isPresent();
    }

    Mutation.Builder observation(Task task, TaskState observed, UnaryOperator<TaskStatus.Builder> details) {
        return Mutation.newBuilder()
                .setObserveTask(ObserveTask.newBuilder()
                        .setTaskId(task.getId())
                        .setNodeId(task.getNodeId())
                        .setSessionId(sessionOf(task.getNodeId()))
                        .setStatus(details.apply(TaskStatus.newBuilder().setState(observed))));
    }
}
