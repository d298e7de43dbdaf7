package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.api.common.AgentQueries;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.DiskSpace;
import dev.mure.v1.GetUsageRequest;
import dev.mure.v1.GetUsageResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.NodeState;
import dev.mure.v1.NodeUsage;
import dev.mure.v1.OpenSession;
import dev.mure.v1.ServiceUsage;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskUsage;
import dev.mure.v1.TasksMeasured;
import dev.mure.v1.Usage;
import io.grpc.Status;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the queries for the resource usage of tasks, through a real gRPC server and stubbed agents. */
class UsageTest extends SampleServicesFixture {

    private static final GetUsageRequest ALL = GetUsageRequest.getDefaultInstance();
    private static final TaskState RUNNING = TaskState.TASK_STATE_RUNNING;

    private final Queue<String> queriedNodes = new ConcurrentLinkedQueue<>();
    private final Map<String, AgentQueries> overrides = new ConcurrentHashMap<>();

    @BeforeEach
    void setUp() {
        addAgent("n1", "beta");
        addAgent("n2", "alpha");
        addAgent("n3", "empty");
        addTask("web10", "abc1", 10, 1, RUNNING, RUNNING, "n2");
        addTask("web2", "abc1", 2, 1, RUNNING, RUNNING, "n1");
        addTask("db1", "abc2", 1, 1, RUNNING, TaskState.TASK_STATE_STARTING, "n1");
        addTask("ended", "abc2", 2, 1, RUNNING, TaskState.TASK_STATE_FAILED, "n3");
        manager.agents = (nodeId, query, timeout) -> {
            queriedNodes.add(nodeId);
            return overrides.getOrDefault(nodeId, (_, _, _) -> usageResponse(nodeId, "")).query(nodeId, query, timeout);
        };
    }

    private void addAgent(String id, String name) {
        addNode(id, name);
        manager.state.apply(Mutation.newBuilder()
                .setOpenSession(OpenSession.newBuilder().setNodeId(id).setSessionId("s-" + id).setManagerId("m1")
                        .setDescription(NodeDescription.newBuilder().setFeatureLevel(FeatureLevel.CURRENT)))
                .build());
    }

    /** Returns a response in which each task of the node uses 100 bytes and a quarter of a core. */
    private AgentResponse usageResponse(String nodeId, String error) {
        TasksMeasured.Builder measured = TasksMeasured.newBuilder().setProblem(error);
        manager.state.current().tasksOnNode(nodeId).forEach(task -> measured.addTasksBuilder().setTaskId(task.getId())
                .setMemoryBytes(100).setNanoCpus(250_000_000).setCpuNanos(7));
        return AgentResponse.newBuilder().setTasksMeasured(measured).build();
    }

    private static Usage usageOf(int tasks) {
        return Usage.newBuilder().setMemoryBytes(100L * tasks).setNanoCpus(250_000_000L * tasks).setTasks(tasks)
                .build();
    }

    @Test
    void aggregatesByServiceAndNodeWithoutALeader() {
        manager.leadership.leader = Optional.empty();
        manager.decisions.leading(false);
        long index = manager.state.current().index();
        assertThat(queriedNodes).isEmpty();

        GetUsageResponse usage = control.getUsage(ALL);

        assertThat(usage.getTotal()).isEqualTo(usageOf(3));
        assertThat(usage.getServicesList()).extracting(ServiceUsage::getServiceName, ServiceUsage::getUsage)
                .containsExactly(tuple("db", usageOf(1)), tuple("web", usageOf(2)));
        assertThat(usage.getNodesList()).extracting(NodeUsage::getNodeName, NodeUsage::getUsage)
                .containsExactly(tuple("alpha", usageOf(1)), tuple("beta", usageOf(2)));
        assertThat(usage.getTasksList()).isEmpty();
        assertThat(usage.getUnmeasuredList()).isEmpty();
        assertThat(queriedNodes).containsExactlyInAnyOrder("n1", "n2");
        assertThat(manager.state.current().index()).isEqualTo(index);
    }

    @ParameterizedTest
    @CsvSource({"web, '', web.2 web.10, n1 n2", "db, '', db.1, n1", "'', beta, db.1 web.2, n1", "web, n1, web.2, n1"})
    void filterReturnsMatchingTasksAndQueriesOnlyTheirNodes(String service, String node, String tasks,
            String nodes) {
        GetUsageResponse usage = control.getUsage(ALL.toBuilder().setService(service).setNode(node).build());

        assertThat(usage.getTasksList()).extracting(TaskUsage::getTaskName).containsExactly(tasks.split(" ", -1));
        assertThat(usage.getTotal()).isEqualTo(usageOf(usage.getTasksCount()));
        assertThat(queriedNodes).containsExactlyInAnyOrder(nodes.split(" ", -1));
    }

    @Test
    void reportsTheDisksOfANamedNodeWithoutTasks() {
        DiskSpace disk = DiskSpace.newBuilder().addDirectories("/var/lib/mure").setFreeBytes(1).setSizeBytes(2).build();
        overrides.put("n3", (_, _, _) -> AgentResponse.newBuilder()
                .setTasksMeasured(TasksMeasured.newBuilder().addDisks(disk)).build());

        assertThat(control.getUsage(ALL.toBuilder().setNode("empty").build()).getDisksList())
                .containsExactly(disk.toBuilder().setNodeId("n3").setNodeName("empty").build());
        assertThat(queriedNodes).containsExactly("n3");
    }

    @Test
    void rejectsAnUnknownServiceOrNodeWithoutQueryingAgents() {
        assertRejected(() -> control.getUsage(ALL.toBuilder().setService("shop").build()), Status.Code.NOT_FOUND,
                "service shop not found");
        assertRejected(() -> control.getUsage(ALL.toBuilder().setNode("gamma").build()), Status.Code.NOT_FOUND,
                "node gamma not found");
        assertThat(queriedNodes).isEmpty();
    }

    @Test
    void listsUnmeasuredNodesAndCountsTheOthers() {
        for (String name : List.of("away", "down", "engine", "late", "old")) {
            addAgent(name, name);
            addTask("on-" + name, "abc", manager.state.current().nodes().size(), 1, RUNNING, RUNNING, name);
        }
        manager.state.apply(Mutation.newBuilder()
                .setSetNodeState(SetNodeState.newBuilder().setNodeId("down").setState(NodeState.NODE_STATE_DOWN))
                .build());
        overrides.put("away", (_, _, _) -> {
            throw Status.UNAVAILABLE.asException();
        });
        overrides.put("late", (_, _, _) -> {
            throw Status.DEADLINE_EXCEEDED.asException();
        });
        overrides.put("old", (_, _, _) -> {
            throw Status.FAILED_PRECONDITION.asException();
        });
        // This response also lists another node's tasks, which must be ignored.
        overrides.put("engine", (_, _, _) -> usageResponse("n1", "its engine hangs"));

        GetUsageResponse usage = control.getUsage(ALL);

        assertThat(usage.getTotal()).isEqualTo(usageOf(3));
        assertThat(usage.getUnmeasuredList())
                .extracting(node -> node.getNodeName() + ", " + node.getTasks() + ": " + node.getReason())
                .containsExactly("away, 1: its agent is not connected", "down, 1: it is down",
                        "engine, 1: its engine hangs", "late, 1: its agent did not answer within 3s",
                        "old, 1: its agent is too old");
        assertThat(queriedNodes).doesNotContain("down");
    }

    @Test
    void justStartedTaskIsNotReportedAsUnmeasured() {
        overrides.put("n2", (_, _, _) -> usageResponse("none", ""));

        GetUsageResponse usage = control.getUsage(ALL);

        assertThat(usage.getTotal()).isEqualTo(usageOf(2));
        assertThat(usage.getUnmeasuredList()).isEmpty();
    }

    /** No agent responds until all have been queried. */
    @Test
    void queriesHundredsOfNodesConcurrentlyAndOnceForAllCallers() throws Exception {
        int extraNodes = 300;
        CountDownLatch allQueried = new CountDownLatch(extraNodes);
        for (int i = 1; i <= extraNodes; i++) {
            addAgent("many" + i, "many" + i);
            addTask("cache" + i, "abc", i, 1, RUNNING, RUNNING, "many" + i);
            overrides.put("many" + i, (nodeId, _, _) -> {
                allQueried.countDown();
                assertThat(allQueried.await(1, TimeUnit.MINUTES)).isTrue();
                return usageResponse(nodeId, "");
            });
        }
        Callable<GetUsageResponse> caller = () -> control.getUsage(ALL);

        try (var callers = Executors.newVirtualThreadPerTaskExecutor()) {
            assertThat(callers.invokeAll(Collections.nCopies(10, caller)))
                    .allMatch(call -> call.state() == Future.State.SUCCESS);
        }

        await().atMost(Duration.ofMinutes(1)).until(() -> caller.call().getTotal().equals(usageOf(extraNodes + 3)));
        assertThat(queriedNodes).hasSize(extraNodes + 2);
    }

    @Test
    void cachesResponsesForTwoSeconds() {
        control.getUsage(ALL);
        manager.state.advance(Duration.ofMillis(1_900));
        control.getUsage(ALL);
        assertThat(queriedNodes).hasSize(2);

        manager.state.advance(Duration.ofMillis(200));
        control.getUsage(ALL);

        assertThat(queriedNodes).hasSize(4);
    }
}
