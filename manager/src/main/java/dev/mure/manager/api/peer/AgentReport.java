package dev.mure.manager.api.peer;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.planning.images.ImageCopies;
import dev.mure.manager.planning.network.NodeContainers;
import dev.mure.manager.planning.node.RefusedAgents;
import dev.mure.manager.planning.node.SessionContinuity;
import dev.mure.manager.planning.storage.VolumeResults;
import dev.mure.manager.planning.storage.location.PredecessorNodes;
import dev.mure.manager.planning.storage.location.VolumeDeletions;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.AgentRefused;
import dev.mure.v1.DiscardUnknownTask;
import dev.mure.v1.LoseSession;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeObservations;
import dev.mure.v1.NodeState;
import dev.mure.v1.ObserveTask;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PutNode;
import dev.mure.v1.ReportRequest;
import dev.mure.v1.ReportResponse;
import dev.mure.v1.Session;
import dev.mure.v1.SessionLost;
import dev.mure.v1.SessionOpened;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.TaskObservation;
import dev.mure.v1.VolumeResult;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Turns a manager's report about its agents into mutations. Idempotent: facts that the state already has produce no
 * mutation, and the guards of the other mutations handle concurrent changes. Session openings come first, so that
 * observations from those sessions in the same report are accepted.
 */
public record AgentReport(ReportRequest report) implements Decision<ReportResponse> {

    @Override
    public DecisionResult<ReportResponse> decide(ClusterState pending, long nowMillis) {
        List<Mutation> mutations = new ArrayList<>();
        Map<String, String> openedSessions = new HashMap<>();
        for (SessionOpened opened : report.getOpenedList()) {
            open(pending, opened, nowMillis, mutations);
            openedSessions.put(opened.getNodeId(), opened.getSessionId());
        }
        for (NodeObservations observed : report.getObservedList()) {
            if (observed.getSessionId().equals(sessionOf(pending, observed.getNodeId(), openedSessions))) {
                observe(pending, observed, mutations);
                if (observed.hasContainers()) {
                    NodeContainers.update(pending, observed.getNodeId(), observed.getContainers())
                            .ifPresent(mutations::add);
                }
                if (observed.hasImages()) {
                    ImageCopies.update(pending, observed.getNodeId(), observed.getImages()).ifPresent(mutations::add);
                }
                recordProblem(pending, observed, openedSessions.containsKey(observed.getNodeId()), mutations);
            }
        }
        List<NodeObservations> accepted = report.getObservedList().stream()
                .filter(observed -> observed.getSessionId()
                        .equals(sessionOf(pending, observed.getNodeId(), openedSessions)))
                .toList();
        mutations.addAll(VolumeDeletions.recordResults(pending, accepted));
        for (NodeObservations observed : accepted) {
            // Several results may change the same object, so each one sees the mutations before it.
            for (VolumeResult result : observed.getVolumeResultsList()) {
                mutations.addAll(VolumeResults.record(NextState.of(pending, mutations, nowMillis), observed.getNodeId(),
                        result, nowMillis));
            }
        }
        for (SessionLost lost : report.getLostList()) {
            if (lost.getSessionId().equals(sessionOf(pending, lost.getNodeId(), openedSessions))
                    && !isAlreadyLost(pending, lost)) {
                mutations.add(Mutation.newBuilder()
                        .setLoseSession(
                                LoseSession.newBuilder()
                                        .setNodeId(lost.getNodeId())
                                        .setSessionId(lost.getSessionId())
                                        .setEndedByAgent(lost.getEndedByAgent()))
                        .build());
            }
        }
        for (AgentRefused refused : report.getRefusedList()) {
            pending.node(refused.getNodeId()).flatMap(node -> RefusedAgents.record(node, refused, nowMillis))
                    .ifPresent(mutations::add);
        }
        long index = pending.index() + (mutations.isEmpty() ? 0 : 1);
        return new DecisionResult<>(mutations, Optional.empty(), ReportResponse.newBuilder().setIndex(index).build());
    }

    private void open(ClusterState pending, SessionOpened opened, long nowMillis, List<Mutation> mutations) {
        if (pending.isNodeRemoved(opened.getNodeId())) {
            return;
        }
        Optional<Node> existing = pending.node(opened.getNodeId());
        String name = opened.getNodeName().isEmpty()
                ? existing.map(Node::getName).orElse(opened.getDescription().getHostname())
                : opened.getNodeName();
        if (existing.isEmpty() || !existing.get().getName().equals(name)) {
            mutations.add(Mutation.newBuilder()
                    .setPutNode(PutNode.newBuilder()
                            .setId(opened.getNodeId())
                            .setName(name)
                            .setAvailability(existing.map(Node::getAvailability).orElse(Node.Availability.ACTIVE))
                            .addAllLabels(existing.map(Node::getLabelsList).orElse(List.of())))
                    .build());
        }
        if (!isHeld(existing, opened.getSessionId())) {
            mutations.add(Mutation.newBuilder()
                    .setOpenSession(OpenSession.newBuilder()
                            .setNodeId(opened.getNodeId())
                            .setSessionId(opened.getSessionId())
                            .setManagerId(report.getManagerId())
                            .setDescription(SessionContinuity.carryOver(existing, opened.getDescription(), nowMillis)))
                    .build());
        }
        mutations.addAll(PredecessorNodes.takeOver(pending, opened.getNodeId(), opened.getNeighboursList(),
                opened.getVolumesList()));
        for (String taskId : opened.getUnknownTaskIdsList()) {
            if (pending.task(taskId).isEmpty()) {
                mutations.add(Mutation.newBuilder()
                        .setDiscardUnknownTask(
                                DiscardUnknownTask.newBuilder().setTaskId(taskId).setNodeId(opened.getNodeId()))
                        .build());
            }
        }
    }

    private static void observe(ClusterState pending, NodeObservations observed, List<Mutation> mutations) {
        for (TaskObservation observation : observed.getObservationsList()) {
            boolean changed = pending.originalTask(observation.getTaskId())
                    .filter(task -> task.getNodeId().equals(observed.getNodeId()))
                    .filter(task -> TaskStates.isNewStatus(task.getStatus(), observation.getStatus()))
                    .isPresent();
            if (changed) {
                mutations.add(Mutation.newBuilder()
                        .setObserveTask(ObserveTask.newBuilder()
                                .setTaskId(observation.getTaskId())
                                .setNodeId(observed.getNodeId())
                                .setSessionId(observed.getSessionId())
                                .setStatus(observation.getStatus()))
                        .build());
            }
        }
    }

    /**
     * @param opened true if the same report opened the session, which makes the node ready
     */
    private static void recordProblem(ClusterState pending, NodeObservations observed, boolean opened,
            List<Mutation> mutations) {
        boolean changed = observed.hasProblem() && (opened || pending.node(observed.getNodeId())
                .filter(node -> node.getState() == NodeState.NODE_STATE_READY
                        && !node.getMessage().equals(observed.getProblem()))
                .isPresent());
        if (changed) {
            mutations.add(Mutation.newBuilder()
                    .setSetNodeState(SetNodeState.newBuilder()
                            .setNodeId(observed.getNodeId())
                            .setState(NodeState.NODE_STATE_READY)
                            .setMessage(observed.getProblem()))
                    .build());
        }
    }

    private static String sessionOf(ClusterState pending, String nodeId, Map<String, String> openedSessions) {
        return Optional.ofNullable(openedSessions.get(nodeId))
                .or(() -> pending.node(nodeId).map(Node::getSession).map(Session::getId))
                .orElse("");
    }

    private static boolean isHeld(Optional<Node> node, String sessionId) {
        return node.map(Node::getSession)
                .filter(session -> session.getId().equals(sessionId) && session.getLostClockMillis() == 0)
                .isPresent();
    }

    private static boolean isAlreadyLost(ClusterState pending, SessionLost lost) {
        return pending.node(lost.getNodeId())
                .map(Node::getSession)
                .filter(session -> session.getId().equals(lost.getSessionId()) && session.getLostClockMillis() != 0)
                .isPresent();
    }
}
