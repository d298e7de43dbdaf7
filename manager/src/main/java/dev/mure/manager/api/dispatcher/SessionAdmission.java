package dev.mure.manager.api.dispatcher;

import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.planning.node.RefusedAgents;
import dev.mure.manager.planning.storage.location.PredecessorNodes;
import dev.mure.manager.state.history.History;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeSessions;
import dev.mure.v1.Cluster;
import dev.mure.v1.DivergenceReport;
import dev.mure.v1.Hello;
import dev.mure.v1.HistoryPosition;
import dev.mure.v1.Neighbour;
import dev.mure.v1.Node;
import io.grpc.Status;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Decides whether this manager can currently serve an agent. */
final class SessionAdmission {

    private static final int MAX_ID_LENGTH = 64;
    private static final int MAX_NAME_LENGTH = 255;
    /** The maximum number of ids that still fits into one report. */
    private static final int MAX_HELD = 10_000;
    private static final int MAX_NEIGHBOURS = 1_000;
    private static final String OLDER_STATE = "this manager's state is older than the agent's last assignments";

    private SessionAdmission() {}

    /** True if the agent has proven to be the node that it claims to be. */
    static boolean isAuthentic(Hello hello, Caller caller) {
        return checkWellFormed(hello).isEmpty() && checkIdentity(hello, caller).isEmpty();
    }

    /**
     * Returns the status with which to reject the agent; empty if the agent is admitted.
     *
     * @param refusals receives the agent if it is rejected because of what it has applied
     */
    static Optional<Status> check(Hello hello, Caller caller, ClusterState state, KnownLeader leadership,
            Consumer<DivergenceReport> refusals) {
        return checkWellFormed(hello)
                .or(() -> checkIdentity(hello, caller))
                .or(() -> checkCluster(hello, state))
                .or(() -> checkNotRemoved(hello, state))
                .or(() -> checkNotRefused(hello, state))
                .or(() -> checkNoDuplicateAgent(hello, state))
                .or(() -> checkHistory(hello, state, refusals))
                .or(() -> checkPredecessors(hello, state))
                .or(() -> checkManagerReady(state, leadership));
    }

    /** Returns the ids of the agent's tasks that are missing from this manager's state. */
    static List<String> unknownTasks(Hello hello, ClusterState state) {
        return hello.getHeldTaskIdsList().stream().filter(id -> state.task(id).isEmpty()).distinct().toList();
    }

    private static Optional<Status> checkWellFormed(Hello hello) {
        if (hello.getNodeId().isEmpty() || hello.getNodeId().length() > MAX_ID_LENGTH
                || hello.getNodeName().length() > MAX_NAME_LENGTH || agentId(hello).length() > MAX_ID_LENGTH) {
            return Optional
                    .of(Status.INVALID_ARGUMENT.withDescription("the agent's Hello has no valid node id and name"));
        }
        if (hello.getHeldTaskIdsCount() > MAX_HELD
                || hello.getHeldTaskIdsList().stream().anyMatch(id -> id.isEmpty() || id.length() > MAX_ID_LENGTH)) {
            return Optional.of(Status.INVALID_ARGUMENT
                    .withDescription("the agent's Hello names too many tasks, or one without a valid id"));
        }
        boolean tooMany = hello.getNeighboursCount() > MAX_NEIGHBOURS || hello.getVolumesCount() > MAX_HELD
                || hello.getNeighboursList().stream().mapToInt(Neighbour::getVolumesCount).sum() > MAX_HELD;
        return tooMany
                ? Optional.of(Status.INVALID_ARGUMENT
                        .withDescription("the agent's Hello names too many nodes or volumes of its machine"))
                : Optional.empty();
    }

    private static Optional<Status> checkIdentity(Hello hello, Caller caller) {
        return caller.isNode(hello.getNodeId())
                ? Optional.empty()
                : Optional.of(Status.PERMISSION_DENIED.withDescription("the agent claims to be node "
                        + hello.getNodeId() + ", which does not match its certificate"));
    }

    /** The gRPC server checks this when the stream opens, but the node may have been removed since. */
    private static Optional<Status> checkNotRemoved(Hello hello, ClusterState state) {
        return state.isNodeRemoved(hello.getNodeId())
                ? Optional.of(Statuses.removed(hello.getNodeId()))
                : Optional.empty();
    }

    /**
     * Rejects the agent while another process has a session for the same node. If that process has exited, its session
     * is lost shortly; otherwise the two agents, each with its own tasks, would evict each other forever.
     */
    private static Optional<Status> checkNoDuplicateAgent(Hello hello, ClusterState state) {
        return state.node(hello.getNodeId())
                .filter(node -> isDuplicate(hello, node))
                .map(Node::getDescription)
                .map(other -> SessionRegistry.tryAnother("another agent with this data directory is running on "
                        + other.getHostname()
                        + ": if this machine is a clone of that one, "
                        + RefusedAgents.rejoinAdvice(hello.getNodeId(), "the directory") + "; else"));
    }

    static boolean isDuplicate(Hello hello, Node node) {
        String process = hello.getDescription().getProcess();
        String other = node.getDescription().getProcess();
        return NodeSessions.isConnected(node) && !process.isEmpty() && !other.isEmpty() && !other.equals(process);
    }

    /** Rejects a known clone. The code makes the agent remember its id; it keeps retrying. */
    private static Optional<Status> checkNotRefused(Hello hello, ClusterState state) {
        return state.node(hello.getNodeId())
                .filter(node -> isRefused(hello, node))
                .map(node -> Status.ALREADY_EXISTS.withDescription("node " + node.getName()
                        + " belongs to another agent with a copy of this data directory: "
                        + RefusedAgents.rejoinAdvice(node.getId(), "the directory")
                        + ", or give the node to this agent with 'mure node update"
                        + " --agent " + agentId(hello) + " " + node.getId() + "'"));
    }

    static boolean isRefused(Hello hello, Node node) {
        return !agentId(hello).isEmpty()
                && RefusedAgents.isRefused(node, agentId(hello), !hello.getRefusedAs().isEmpty());
    }

    /** Returns the id under which the agent is, or would be, recorded as refused. */
    static String agentId(Hello hello) {
        return hello.getRefusedAs().isEmpty() ? hello.getDescription().getProcess() : hello.getRefusedAs();
    }

    /**
     * Defers the agent while the fate of another node on its host is undecided. This node takes over that node's
     * leftovers once that node is down, but not if it returns.
     */
    private static Optional<Status> checkPredecessors(Hello hello, ClusterState state) {
        return hello.getNeighboursList()
                .stream()
                .map(Neighbour::getNodeId)
                .filter(node -> PredecessorNodes.isDisconnected(state, node))
                .findFirst()
                .map(node -> SessionRegistry.tryAnother("this machine has containers of node " + node
                        + ", which has just disconnected and may still reconnect"));
    }

    private static Optional<Status> checkCluster(Hello hello, ClusterState state) {
        String clusterId = state.cluster().map(Cluster::getId).orElse("");
        boolean otherCluster =
                !clusterId.isEmpty() && !hello.getClusterId().isEmpty() && !hello.getClusterId().equals(clusterId);
        return otherCluster
                ? Optional.of(Status.FAILED_PRECONDITION.withDescription("this agent belongs to cluster "
                        + hello.getClusterId()
                        + ", this manager to cluster " + clusterId
                        + ": start the agent with the address of its own cluster, or with an empty data directory"))
                : Optional.empty();
    }

    /** The status is retryable, so that the agent keeps its tasks and keeps calling, whatever its release. */
    private static Optional<Status> checkHistory(Hello hello, ClusterState state, Consumer<DivergenceReport> refusals) {
        HistoryPosition position = HistoryPosition.newBuilder()
                .setEpoch(hello.getClusterEpoch())
                .setIndex(hello.getAppliedIndex())
                .setLeadershipId(hello.getLeadershipId())
                .build();
        History.Verdict verdict = History.ofAgent(state, hello.getNodeId(), position);
        if (verdict == History.Verdict.CONSISTENT) {
            return Optional.empty();
        }
        refusals.accept(DivergenceReport.newBuilder()
                .setNodeId(hello.getNodeId())
                .setNodeName(hello.getNodeName())
                .setPosition(position)
                .addAllTasks(hello.getRunningTasksList().stream().limit(MAX_HELD).toList())
                .build());
        return Optional.of(verdict == History.Verdict.AHEAD
                ? SessionRegistry.tryAnother(OLDER_STATE)
                : Status.UNAVAILABLE.withDescription("this agent has changes that the cluster has lost; its tasks keep"
                        + " running: see 'mure explain' on a manager"));
    }

    private static Optional<Status> checkManagerReady(ClusterState state, KnownLeader leadership) {
        if (state.cluster().isEmpty()) {
            return Optional.of(SessionRegistry.tryAnother(OLDER_STATE));
        }
        return leadership.leaderId().isEmpty()
                ? Optional.of(SessionRegistry.tryAnother("this manager has no known leader"))
                : Optional.empty();
    }
}
