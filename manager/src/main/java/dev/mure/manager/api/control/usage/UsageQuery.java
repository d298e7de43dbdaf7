package dev.mure.manager.api.control.usage;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.AgentResult;
import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.FanOut;
import dev.mure.manager.api.common.SharedQueries;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.MeasureTasks;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TasksMeasured;
import io.grpc.Status;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Queries nodes for the resource usage of their tasks. Thread-safe. */
public final class UsageQuery {

    static final Duration TIMEOUT = Duration.ofSeconds(3);
    static final Duration CACHE_TTL = Duration.ofSeconds(2);

    private static final String NOT_CONNECTED = "its agent is not connected";
    private static final String TIMED_OUT = "its agent did not answer within " + TIMEOUT.toSeconds() + "s";
    private static final AgentQuery QUERY =
            AgentQuery.newBuilder().setMeasureTasks(MeasureTasks.getDefaultInstance()).build();

    private final AppliedState state;
    private final SharedQueries queries;

    public UsageQuery(AppliedState state, AgentQueries agents, LongSupplier nanoTime) {
        this.state = state;
        this.queries = new SharedQueries(agents, CACHE_TTL, nanoTime);
    }

    /** Measures all tasks. */
    public UsageReport measureAll() throws InterruptedException {
        ClusterState snapshot = state.current();
        return measure(snapshot, snapshot.tasks(), List.of());
    }

    /** Measures all tasks, and also the disks of the nodes without tasks. */
    public UsageReport measureAllNodes() throws InterruptedException {
        ClusterState snapshot = state.current();
        return measure(snapshot, snapshot.tasks(), snapshot.nodes());
    }

    /** Measures the given tasks; only their nodes and the extra nodes are queried. */
    UsageReport measure(ClusterState snapshot, Collection<Task> tasks, Collection<Node> extraNodes)
            throws InterruptedException {
        Map<String, List<Task>> byNode =
                tasks.stream().filter(UsageQuery::hasProcess).collect(Collectors.groupingBy(Task::getNodeId));
        List<Node> nodes = Stream.concat(byNode.keySet().stream(), extraNodes.stream().map(Node::getId)).distinct()
                .map(snapshot::node).flatMap(Optional::stream).toList();
        List<UsageReport.NodeResult> parts = FanOut.queryAll(nodes,
                node -> new UsageReport.NodeResult(node, byNode.getOrDefault(node.getId(), List.of()), query(node)));
        return new UsageReport(snapshot, parts);
    }

    /** Includes starting tasks, because a task that is not healthy yet uses memory too. */
    private static boolean hasProcess(Task task) {
        return TaskStates.isRunning(task) || task.getStatus().getState() == TaskState.TASK_STATE_STARTING;
    }

    private TasksMeasured query(Node node) {
        if (node.getState() == NodeState.NODE_STATE_DOWN) {
            return unmeasured("it is down");
        }
        AgentResult result = queries.tryQuery(node.getId(), QUERY, TIMEOUT);
        if (result.isAgentTooOld()) {
            return unmeasured("its agent is too old");
        }
        if (!result.hasResponse()) {
            return unmeasured(result.status().getCode() == Status.Code.DEADLINE_EXCEEDED ? TIMED_OUT : NOT_CONNECTED);
        }
        return result.response().getTasksMeasured();
    }

    private static TasksMeasured unmeasured(String reason) {
        return TasksMeasured.newBuilder().setProblem(reason).build();
    }
}
