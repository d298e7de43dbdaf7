package dev.mure.manager.api.control.usage;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.MeasureTasks;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TasksMeasured;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/** Queries nodes for the resource usage of their tasks. Thread-safe. */
public final class UsageQuery {

    /** The first feature level at which agents respond to queries. */
    private static final int MIN_FEATURE_LEVEL = 4;
    private static final String TOO_OLD = "its agent's version does not report usage";
    private static final String NOT_CONNECTED = "its agent is not connected";
    private static final String TIMED_OUT =
            "its agent did not answer within " + SharedQueries.TIMEOUT.toSeconds() + "s";
    private static final AgentQuery QUERY =
            AgentQuery.newBuilder().setMeasureTasks(MeasureTasks.getDefaultInstance()).build();

    private final AppliedState state;
    private final AgentQueries agents;
    private final SharedQueries<TasksMeasured> queries;

    public UsageQuery(AppliedState state, AgentQueries agents, LongSupplier nanoTime) {
        this.state = state;
        this.agents = agents;
        this.queries = new SharedQueries<>("usage", this::queryNode, unmeasured(TIMED_OUT), nanoTime);
    }

    /** Measures all tasks. */
    public UsageReport measureAll() throws InterruptedException {
        ClusterState snapshot = state.current();
        return measure(snapshot, snapshot.tasks());
    }

    /** Measures the given tasks; only their nodes are queried. */
    UsageReport measure(ClusterState snapshot, Collection<Task> tasks) throws InterruptedException {
        Map<String, List<Task>> byNode =
                tasks.stream().filter(UsageQuery::hasProcess).collect(Collectors.groupingBy(Task::getNodeId));
        List<Node> nodes = byNode.keySet().stream().map(snapshot::node).flatMap(Optional::stream).toList();
        Map<String, TasksMeasured> responses =
                queries.query(nodes.stream().filter(node -> skipReason(node).isEmpty()).toList());
        List<UsageReport.NodeResult> parts = new ArrayList<>();
        for (Node node : nodes) {
            TasksMeasured response = responses.get(node.getId());
            parts.add(new UsageReport.NodeResult(node, byNode.getOrDefault(node.getId(), List.of()),
                    response == null ? unmeasured(skipReason(node).orElseThrow()) : response));
        }
        return new UsageReport(snapshot, parts);
    }

    /** Includes starting tasks, because a task that is not healthy yet uses memory too. */
    private static boolean hasProcess(Task task) {
        return TaskStates.isRunning(task) || task.getStatus().getState() == TaskState.TASK_STATE_STARTING;
    }

    /** Returns the reason why querying the node is pointless, if there is one. */
    private static Optional<String> skipReason(Node node) {
        if (node.getState() == NodeState.NODE_STATE_DOWN) {
            return Optional.of("it is down");
        }
        return node.getDescription().getFeatureLevel() < MIN_FEATURE_LEVEL ? Optional.of(TOO_OLD) : Optional.empty();
    }

    private TasksMeasured queryNode(String nodeId) throws InterruptedException {
        try {
            AgentResponse response = agents.query(nodeId, QUERY, SharedQueries.TIMEOUT);
            return response.hasTasksMeasured() ? response.getTasksMeasured() : unmeasured(TOO_OLD);
        } catch (StatusException e) {
            return unmeasured(e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED ? TIMED_OUT : NOT_CONNECTED);
        }
    }

    private static TasksMeasured unmeasured(String reason) {
        return TasksMeasured.newBuilder().setProblem(reason).build();
    }
}
