package dev.mure.manager.api.control.usage;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.Deadline;
import dev.mure.v1.AgentAnswer;
import dev.mure.v1.AgentQuestion;
import dev.mure.v1.MeasureTasks;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TasksMeasured;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Queries nodes concurrently for the resource usage of their tasks. Callers that arrive during a node's query, or
 * shortly after it, share its response, so this manager has at most one query in flight per node regardless of the
 * number of callers. Thread-safe.
 */
public final class UsageQuery {

    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final Duration CACHE_TTL = Duration.ofSeconds(2);
    /** The first feature level at which agents respond to queries. */
    private static final int MIN_FEATURE_LEVEL = 4;
    private static final String TOO_OLD = "its agent's version does not report usage";
    private static final String NOT_CONNECTED = "its agent is not connected";
    private static final String TIMED_OUT = "its agent did not answer within " + TIMEOUT.toSeconds() + "s";
    private static final AgentQuestion QUERY =
            AgentQuestion.newBuilder().setMeasureTasks(MeasureTasks.getDefaultInstance()).build();

    private record CachedResponse(TasksMeasured measured, Deadline expiry) {}

    private final AppliedState state;
    private final AgentQueries agents;
    private final LongSupplier nanoTime;
    /** Running and recently completed queries by node id. Guarded by this. */
    private final Map<String, Future<CachedResponse>> queries = new HashMap<>();

    public UsageQuery(AppliedState state, AgentQueries agents, LongSupplier nanoTime) {
        this.state = state;
        this.agents = agents;
        this.nanoTime = nanoTime;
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
        Map<String, Future<CachedResponse>> responses =
                queryNodes(nodes.stream().filter(node -> skipReason(node).isEmpty()).toList());
        Deadline deadline = Deadline.after(TIMEOUT);
        List<UsageReport.NodeResult> parts = new ArrayList<>();
        for (Node node : nodes) {
            Future<CachedResponse> response = responses.get(node.getId());
            parts.add(new UsageReport.NodeResult(node, byNode.getOrDefault(node.getId(), List.of()),
                    response == null ? unmeasured(skipReason(node).orElseThrow()) : await(response, deadline)));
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

    private synchronized Map<String, Future<CachedResponse>> queryNodes(List<Node> nodes) {
        queries.values().removeIf(response -> response.isDone()
                && (response.state() != Future.State.SUCCESS || response.resultNow().expiry().isExpired()));
        return nodes.stream()
                .collect(
                        Collectors.toMap(Node::getId, node -> queries.computeIfAbsent(node.getId(), this::startQuery)));
    }

    /**
     * Runs the query on its own thread, because the caller that started it may leave while other callers still wait.
     */
    private Future<CachedResponse> startQuery(String nodeId) {
        FutureTask<CachedResponse> query =
                new FutureTask<>(() -> new CachedResponse(queryNode(nodeId), Deadline.after(CACHE_TTL, nanoTime)));
        Thread.ofVirtual().name("usage-of-" + nodeId).start(query);
        return query;
    }

    private TasksMeasured queryNode(String nodeId) throws InterruptedException {
        try {
            AgentAnswer response = agents.query(nodeId, QUERY, TIMEOUT);
            return response.hasTasksMeasured() ? response.getTasksMeasured() : unmeasured(TOO_OLD);
        } catch (StatusException e) {
            return unmeasured(e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED ? TIMED_OUT : NOT_CONNECTED);
        }
    }

    private static TasksMeasured await(Future<CachedResponse> response, Deadline deadline) throws InterruptedException {
        try {
            return response.get(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS).measured();
        } catch (TimeoutException e) {
            return unmeasured(TIMED_OUT);
        } catch (ExecutionException e) {
            throw new IllegalStateException("querying a node for task usage", e);
        }
    }

    private static TasksMeasured unmeasured(String reason) {
        return TasksMeasured.newBuilder().setTrouble(reason).build();
    }
}
