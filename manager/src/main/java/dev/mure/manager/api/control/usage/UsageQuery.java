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
    private static final Duration SHARED = Duration.ofSeconds(2);
    /** The first feature level at which agents respond to queries. */
    private static final int ANSWERING = 4;
    private static final String TOO_OLD = "its agent is of a build that does not measure";
    private static final String NOT_CONNECTED = "its agent is not connected";
    private static final String LATE = "its agent did not answer within " + TIMEOUT.toSeconds() + "s";
    private static final AgentQuestion QUESTION =
            AgentQuestion.newBuilder().setMeasureTasks(MeasureTasks.getDefaultInstance()).build();

    private record Answer(TasksMeasured measured, Deadline shared) {}

    private final AppliedState state;
    private final AgentQueries agents;
    private final LongSupplier nanoTime;
    /** Running and recently completed queries by node id. Guarded by this. */
    private final Map<String, Future<Answer>> asked = new HashMap<>();

    public UsageQuery(AppliedState state, AgentQueries agents, LongSupplier nanoTime) {
        this.state = state;
        this.agents = agents;
        this.nanoTime = nanoTime;
    }

    /** Measures all tasks. */
    public UsageReport ofAll() throws InterruptedException {
        ClusterState now = state.current();
        return of(now, now.tasks());
    }

    /** Measures the given tasks; only their nodes are queried. */
    UsageReport of(ClusterState now, Collection<Task> tasks) throws InterruptedException {
        Map<String, List<Task>> byNode =
                tasks.stream().filter(UsageQuery::hasProgram).collect(Collectors.groupingBy(Task::getNodeId));
        List<Node> nodes = byNode.keySet().stream().map(now::node).flatMap(Optional::stream).toList();
        Map<String, Future<Answer>> coming = ask(nodes.stream().filter(node -> obstacle(node).isEmpty()).toList());
        Deadline end = Deadline.in(TIMEOUT);
        List<UsageReport.Part> parts = new ArrayList<>();
        for (Node node : nodes) {
            Future<Answer> answer = coming.get(node.getId());
            parts.add(new UsageReport.Part(node, byNode.getOrDefault(node.getId(), List.of()),
                    answer == null ? nothing(obstacle(node).orElseThrow()) : await(answer, end)));
        }
        return new UsageReport(now, parts);
    }

    /** Includes starting tasks, because a task that is not healthy yet uses memory too. */
    private static boolean hasProgram(Task task) {
        return TaskStates.running(task) || task.getStatus().getState() == TaskState.TASK_STATE_STARTING;
    }

    /** Returns the reason why querying the node is pointless, if there is one. */
    private static Optional<String> obstacle(Node node) {
        if (node.getState() == NodeState.NODE_STATE_DOWN) {
            return Optional.of("it is down");
        }
        return node.getDescription().getFeatureLevel() < ANSWERING ? Optional.of(TOO_OLD) : Optional.empty();
    }

    private synchronized Map<String, Future<Answer>> ask(List<Node> nodes) {
        asked.values().removeIf(answer -> answer.isDone()
                && (answer.state() != Future.State.SUCCESS || answer.resultNow().shared().isOver()));
        return nodes.stream()
                .collect(Collectors.toMap(Node::getId, node -> asked.computeIfAbsent(node.getId(), this::begin)));
    }

    /**
     * Runs the query on its own thread, because the caller that started it may leave while other callers still wait.
     */
    private Future<Answer> begin(String nodeId) {
        FutureTask<Answer> asking = new FutureTask<>(() -> new Answer(answerOf(nodeId), Deadline.in(SHARED, nanoTime)));
        Thread.ofVirtual().name("usage-of-" + nodeId).start(asking);
        return asking;
    }

    private TasksMeasured answerOf(String nodeId) throws InterruptedException {
        try {
            AgentAnswer answer = agents.ask(nodeId, QUESTION, TIMEOUT);
            return answer.hasTasksMeasured() ? answer.getTasksMeasured() : nothing(TOO_OLD);
        } catch (StatusException e) {
            return nothing(e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED ? LATE : NOT_CONNECTED);
        }
    }

    private static TasksMeasured await(Future<Answer> answer, Deadline end) throws InterruptedException {
        try {
            return answer.get(end.left().toNanos(), TimeUnit.NANOSECONDS).measured();
        } catch (TimeoutException e) {
            return nothing(LATE);
        } catch (ExecutionException e) {
            throw new IllegalStateException("asking a node what its tasks use", e);
        }
    }

    private static TasksMeasured nothing(String why) {
        return TasksMeasured.newBuilder().setTrouble(why).build();
    }
}
