package dev.mure.manager.planning.node;

import dev.mure.manager.state.store.NodeSessions;
import dev.mure.v1.AgentRefused;
import dev.mure.v1.EnrolNode;
import dev.mure.v1.LoseSession;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.NodeEnrolment;
import dev.mure.v1.RefusedAgent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Decides which of the agents that run on copies of one data directory has the node. An agent that connects while
 * another has a live session is refused. It stays refused after that session ends, until a user gives it the node.
 *
 * <p>Refused agents are recorded in the node's enrolment.
 */
public final class RefusedAgents {

    /** Limits the writes that a refused agent causes by retrying. */
    private static final long REFRESH_MILLIS = 15_000;
    /** An agent that has not been seen for this long is assumed to have been stopped. */
    private static final long CALLING_MILLIS = 3 * REFRESH_MILLIS;
    private static final int MAX_RECORDED = 16;

    private RefusedAgents() {}

    /**
     * True if the agent must not get the node.
     *
     * @param refusedBefore true if the agent remembers a refusal, of which the state may have no record
     */
    public static boolean isRefused(Node node, String agentId, boolean refusedBefore) {
        return find(node, agentId).isPresent()
                || (refusedBefore && !node.getEnrolment().getChosenAgentId().equals(agentId));
    }

    /** Returns the refused agents that are still requesting sessions. */
    public static List<RefusedAgent> calling(Node node, long nowMillis) {
        return node.getEnrolment().getRefusedAgentsList().stream()
                .filter(agent -> nowMillis - agent.getSeenClockMillis() < CALLING_MILLIS).toList();
    }

    /** True if another request of this agent would add nothing to the state. */
    public static boolean isUpToDate(Node node, String agentId, long nowMillis) {
        Optional<RefusedAgent> recorded = find(node, agentId);
        return recorded.isPresent()
                ? nowMillis - recorded.get().getSeenClockMillis() < REFRESH_MILLIS
                : calling(node, nowMillis).size() >= MAX_RECORDED;
    }

    /** Records a manager's report, unless the node has changed hands since. */
    public static Optional<Mutation> record(Node node, AgentRefused report, long nowMillis) {
        String agentId = report.getAgent().getId();
        boolean otherIsAlive =
                NodeSessions.isConnected(node) && node.getSession().getId().equals(report.getLiveSessionId());
        if (!(otherIsAlive || isRefused(node, agentId, report.getRefusedBefore()))
                || isUpToDate(node, agentId, nowMillis)) {
            return Optional.empty();
        }
        return Optional.of(enrol(node,
                refuse(node.getEnrolment(), report.getAgent().toBuilder().setSeenClockMillis(nowMillis).build())));
    }

    /** Gives the node to a refused agent. Its current agent loses its session, and is refused from now on. */
    public static List<Mutation> giveNodeTo(Node node, String agentId, long nowMillis) {
        NodeEnrolment enrolment = without(node.getEnrolment(), agentId);
        String current = node.getDescription().getProcess();
        List<Mutation> mutations = new ArrayList<>();
        if (!current.isEmpty() && !current.equals(agentId)) {
            boolean connected = NodeSessions.isConnected(node);
            enrolment = refuse(enrolment, describe(current, node.getDescription()).toBuilder()
                    .setSeenClockMillis(connected ? nowMillis : nowMillis - CALLING_MILLIS).build());
            if (connected) {
                // As for a restart, so that the node is not marked down before the other agent has retried.
                mutations.add(Mutation.newBuilder().setLoseSession(LoseSession.newBuilder().setNodeId(node.getId())
                        .setSessionId(node.getSession().getId()).setEndedByAgent(true)).build());
            }
        }
        mutations.add(enrol(node, enrolment.toBuilder().setChosenAgentId(agentId).build()));
        return mutations;
    }

    /**
     * Forgets the node's refused agents, for a state whose latest history is lost: one of them may have been given the
     * node since. Agents that are still refused say so themselves.
     */
    public static Optional<Mutation> clear(Node node) {
        return node.getEnrolment().getRefusedAgentsCount() == 0
                ? Optional.empty()
                : Optional.of(enrol(node, withoutRefusals(node).getEnrolment()));
    }

    public static Node withoutRefusals(Node node) {
        return node.toBuilder().setEnrolment(node.getEnrolment().toBuilder().clearRefusedAgents()).build();
    }

    /**
     * Returns the steps that turn a clone into a new node. With the copied containers, it would count as the original's
     * reinstalled machine, and take over its volumes if the original is down.
     */
    public static String rejoinAdvice(String nodeId, String dataDirectory) {
        return "stop the agent, remove the copied containers with 'docker ps -aq --filter label=dev.mure.node=" + nodeId
                + " | xargs -r docker rm -f', empty " + dataDirectory + " and join as a new node";
    }

    public static RefusedAgent describe(String agentId, NodeDescription description) {
        return RefusedAgent.newBuilder().setId(agentId).setHostname(description.getHostname())
                .setAddress(description.getTrafficAddress()).build();
    }

    public static Optional<RefusedAgent> find(Node node, String agentId) {
        return node.getEnrolment().getRefusedAgentsList().stream().filter(agent -> agent.getId().equals(agentId))
                .findFirst();
    }

    /** Appends the agent, so that the first one is always the one that was updated longest ago. */
    private static NodeEnrolment refuse(NodeEnrolment enrolment, RefusedAgent agent) {
        NodeEnrolment.Builder next = without(enrolment, agent.getId()).toBuilder().addRefusedAgents(agent);
        if (next.getRefusedAgentsCount() > MAX_RECORDED) {
            next.removeRefusedAgents(0);
        }
        if (next.getChosenAgentId().equals(agent.getId())) {
            next.clearChosenAgentId();
        }
        return next.build();
    }

    private static NodeEnrolment without(NodeEnrolment enrolment, String agentId) {
        return enrolment.toBuilder().clearRefusedAgents()
                .addAllRefusedAgents(enrolment.getRefusedAgentsList().stream()
                        .filter(agent -> !agent.getId().equals(agentId)).toList())
                .build();
    }

    private static Mutation enrol(Node node, NodeEnrolment enrolment) {
        return Mutation.newBuilder()
                .setEnrolNode(
                        EnrolNode.newBuilder().setNodeId(node.getId()).setName(node.getName()).setEnrolment(enrolment))
                .build();
    }
}
