package dev.mure.manager.api.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import dev.mure.manager.api.common.LocalAgentReporter;
import dev.mure.manager.state.history.History;
import dev.mure.manager.state.limits.Limits;
import dev.mure.v1.AgentMessage;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.Assignment;
import dev.mure.v1.Assignments;
import dev.mure.v1.Cluster;
import dev.mure.v1.DivergenceReport;
import dev.mure.v1.Heartbeat;
import dev.mure.v1.Hello;
import dev.mure.v1.LookUpImage;
import dev.mure.v1.Mutation;
import dev.mure.v1.Neighbour;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.OpenSession;
import dev.mure.v1.Revision;
import dev.mure.v1.RunningTask;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.TaskState;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/** Tests the lifecycle of agent sessions, and the queries sent over them. */
class DispatcherTest extends DispatcherFixture {

    /** A stream that is still waiting for its session sends nothing, so nothing else would close it soon. */
    @Test
    void limitsTheStreamsPerNode() throws Exception {
        List<FakeAgent> agents = new ArrayList<>();
        for (int i = 0; i < Limits.STREAMS_PER_NODE; i++) {
            agents.add(new FakeAgent(channel).connect("n1"));
        }
        await().until(() -> dispatcher.streamCount() == Limits.STREAMS_PER_NODE);
        try (FakeAgent tooMany = new FakeAgent(channel).connect("n1");
                FakeAgent other = new FakeAgent(channel).hello("n2")) {
            assertThat(tooMany.awaitClosed().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
            other.awaitWelcome();
        }
        agents.forEach(FakeAgent::close);
    }

    @Test
    void rejectsAHelloForAnotherNode() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel).connect("n2").hello("n1")) {
            assertThat(agent.awaitClosed().getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
            assertThat(state.current().node("n1")).isEmpty();
        }
    }

    /** The containers may belong to an agent that is only restarting; that is ruled out once its node is down. */
    @Test
    void takesOverFromAFormerNodeOnTheSameHostOnceItIsDown() throws Exception {
        createService("web");
        Hello.Builder hello = Hello.newBuilder()
                .setNodeId("new")
                .addNeighbours(Neighbour.newBuilder().setNodeId("old"))
                .addNeighbours(Neighbour.newBuilder().setNodeId("beside"));
        try (FakeAgent old = new FakeAgent(channel).hello("old");
                FakeAgent neighbour = new FakeAgent(channel).hello("beside")) {
            old.awaitWelcome();
            neighbour.awaitWelcome();
            createTask("t1", "old");
            old.cancel();
            await().until(() -> session("old").getLostClockMillis() != 0);
            try (FakeAgent early = new FakeAgent(channel).hello(hello)) {
                assertThat(early.awaitClosed().getDescription())
                        .contains("containers of node old, which has just disconnected");
            }
            state.apply(Mutation.newBuilder()
                    .setSetNodeState(SetNodeState.newBuilder().setNodeId("old").setState(NodeState.NODE_STATE_DOWN))
                    .build());
            try (FakeAgent successor = new FakeAgent(channel).hello(hello)) {
                assertThat(successor.awaitWelcome().getFormerNodeIdsList()).containsExactly("old");
                assertThat(state.current().task("t1").orElseThrow().getStatus().getError())
                        .isEqualTo("its machine rejoined as node new");
            }
        }
    }

    @Test
    void queriesAnAgentOverItsSession() throws Exception {
        AgentQuery query =
                AgentQuery.newBuilder().setLookUpImage(LookUpImage.newBuilder().setImage("web")).build();
        try (FakeAgent agent = new FakeAgent(channel).hello("n1");
                var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            agent.awaitWelcome();
            Future<AgentResponse> first = threads.submit(() -> dispatcher.query("n1", query, Duration.ofSeconds(10)));
            AgentQuery received = agent.next().getQuery();
            assertThat(received.getTimeout().getSeconds()).isEqualTo(10);
            assertThat(received.getLookUpImage()).isEqualTo(query.getLookUpImage());
            agent.respond(AgentResponse.newBuilder().setId(received.getId() + 1).setError("to nobody").build());
            AgentResponse response = AgentResponse.newBuilder().setId(received.getId()).setError("no").build();
            agent.respond(response);
            assertThat(first.get()).isEqualTo(response);

            Future<AgentResponse> second = threads.submit(() -> dispatcher.query("n1", query, Duration.ofSeconds(10)));
            agent.next();
            agent.cancel();
            assertThat(second).failsWithin(Duration.ofSeconds(10)).withThrowableOfType(ExecutionException.class)
                    .withMessageContaining("UNAVAILABLE: the agent's session ended");
            assertThatExceptionOfType(StatusException.class)
                    .isThrownBy(() -> dispatcher.query("n2", query, Duration.ofSeconds(10)))
                    .withMessageContaining("UNAVAILABLE: the agent of node n2 has no session");
        }
    }

    @Test
    void reportsUnusedImagesToTheAgent() throws Exception {
        createService("web");
        Revision first = state.current().revision("web-id", 1).orElseThrow();
        state.apply(Mutation.newBuilder().setPutRevision(first.toBuilder().setNumber(2).setImageDigest("sha256:b"))
                .build());
        Revision.Builder pinned = first.toBuilder().setNumber(3);
        pinned.getTaskBuilder().getContainerBuilder().setImage("127.0.0.1:5000/app:1@sha256:c");
        state.apply(Mutation.newBuilder().setPutRevision(pinned).build());
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.awaitWelcome();
            agent.send(AgentMessage.newBuilder()
                    .setHeartbeat(Heartbeat.newBuilder().addAllUnusedImages(List.of(
                            "127.0.0.1:5000/old:1@sha256:0",
                            // A revision without a digest may resolve to this image.
                            "docker.io/library/redis:3.0.6@sha256:a",
                            "127.0.0.1:5000/renamed@sha256:b",
                            "127.0.0.1:5000/app:1@sha256:c",
                            "redis:3.0.7@sha256:d")))
                    .build());
            assertThat(agent.next().getUnusedImages().getImagesList())
                    .containsExactly("127.0.0.1:5000/old:1@sha256:0", "redis:3.0.7@sha256:d");
        }
    }

    @Test
    void aQueryTimesOut() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.awaitWelcome();
            assertThatExceptionOfType(StatusException.class)
                    .isThrownBy(() -> dispatcher.query("n1", AgentQuery.getDefaultInstance(), Duration.ofMillis(1)))
                    .withMessageContaining("DEADLINE_EXCEEDED: node n1 did not respond within 1 ms");
        }
    }

    @Test
    void losesASessionAfterThreeMissedHeartbeats() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.awaitWelcome();
            advance(Duration.ofMillis(2_900));
            agent.heartbeat();
            awaitReceived();
            advance(Duration.ofMillis(2_900));
            assertThat(session("n1").getLostClockMillis()).isZero();
            advance(Duration.ofMillis(200));
            assertThat(agent.awaitClosed().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            await().until(() -> session("n1").getLostClockMillis() != 0);
            assertThat(session("n1").getEndedByAgent()).as("session marked as ended by the agent").isFalse();
        }
    }

    @Test
    void losesASessionWhoseStreamBreaks() throws Exception {
        FakeAgent agent = new FakeAgent(channel).hello("n1");
        agent.awaitWelcome();
        failuresToInject.set(1);
        agent.close();
        await().until(() -> failuresToInject.get() == 0 && dispatcher.sessionCount() == 0);
        assertThat(session("n1").getLostClockMillis()).isZero();
        await().until(() -> {
            advance(Duration.ofMillis(100));
            return session("n1").getLostClockMillis() != 0;
        });
        assertThat(session("n1").getEndedByAgent()).as("session marked as ended by the agent").isTrue();
    }

    @Test
    void aNewerSessionReplacesTheOlderOne() throws Exception {
        try (FakeAgent older = new FakeAgent(channel).hello("n1")) {
            older.awaitWelcome();
            try (FakeAgent newer = new FakeAgent(channel).hello("n1")) {
                newer.awaitWelcome();
                assertThat(older.awaitClosed().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
                assertThat(older.awaitClosed().getDescription()).contains("newer session");
                assertThat(session("n1").getId()).isEqualTo("s2");
                assertThat(session("n1").getLostClockMillis()).isZero();
            }
        }
    }

    /** Simulates a data directory that was copied to a second host. */
    @Test
    void rejectsAClonedAgentWhileTheOriginalIsConnected() throws Exception {
        try (FakeAgent first = new FakeAgent(channel).hello("n1", "p1")) {
            first.awaitWelcome();
            try (FakeAgent copy = new FakeAgent(channel).hello("n1", "p2")) {
                assertThat(copy.awaitClosed().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
                assertThat(copy.awaitClosed().getDescription()).contains("running on machine", "empty the directory");
            }
            assertThat(session("n1").getId()).isEqualTo("s1");
            try (FakeAgent reconnected = new FakeAgent(channel).hello("n1", "p1")) {
                reconnected.awaitWelcome();
            }
        }
        await().until(() -> session("n1").getLostClockMillis() != 0);
        try (FakeAgent restarted = new FakeAgent(channel).hello("n1", "p3")) {
            restarted.awaitWelcome();
        }
    }

    @Test
    void recordsAndClearsAnEngineProblem() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.awaitWelcome();
            for (String problem : List.of("the engine is away", "")) {
                agent.heartbeat(problem).heartbeat(problem);
                await().untilAsserted(() -> assertThat(state.current().node("n1").orElseThrow())
                        .returns(problem, Node::getMessage)
                        .returns(NodeState.NODE_STATE_READY, Node::getState));
            }
        }
    }

    @Test
    void recordsAnEngineProblemFromTheHello() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel)
                .hello(Hello.newBuilder().setNodeId("n1").setProblem("the engine is away"))) {
            agent.awaitWelcome();
            assertThat(state.current().node("n1").map(Node::getMessage)).contains("the engine is away");
            agent.heartbeat("");
            await().until(() -> state.current().node("n1").orElseThrow().getMessage().isEmpty());
        }
    }

    @Test
    void endsASessionThatAnotherManagerTookOver() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.awaitWelcome();
            state.apply(Mutation.newBuilder()
                    .setOpenSession(OpenSession.newBuilder().setNodeId("n1").setSessionId("x9").setManagerId("m2"))
                    .build());
            assertThat(agent.awaitClosed().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            assertThat(session("n1").getId()).isEqualTo("x9");
            assertThat(session("n1").getLostClockMillis()).isZero();
        }
    }

    @Test
    void anAgentFailsOverToAnotherManager() throws Exception {
        createService("web");
        createTask("t1", "n1");
        Dispatcher second =
                new Dispatcher("m2", state, leadership, LocalAgentReporter.to(decisions), refusals::add, local -> local,
                        () -> "other",
                        nanos::get);
        second.startWithoutClock();
        String name = InProcessServerBuilder.generateName();
        Server secondServer = startServer(name, second);
        ManagedChannel secondChannel = InProcessChannelBuilder.forName(name).build();
        try (FakeAgent before = new FakeAgent(channel).hello("n1")) {
            Assignments assignments = before.awaitWelcome();
            Hello.Builder hello = Hello.newBuilder()
                    .setNodeId("n1")
                    .setClusterId(CLUSTER)
                    .setClusterEpoch(assignments.getClusterEpoch())
                    .setAppliedIndex(assignments.getAppliedIndex())
                    .addHeldTaskIds("t1");
            try (FakeAgent after = new FakeAgent(secondChannel).hello(hello)) {
                assertThat(after.awaitWelcome().getChangedList()).extracting(Assignment::getTaskId)
                        .containsExactly("t1");
                assertThat(before.awaitClosed().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
                await().until(() -> dispatcher.sessionCount() == 0);
                assertThat(session("n1").getManagerId()).isEqualTo("m2");
                assertThat(session("n1").getLostClockMillis()).isZero();
                after.report(1, "t1", TaskState.TASK_STATE_RUNNING);
                assertThat(after.next().getStatusAck().getSequence()).isEqualTo(1);
            }
        } finally {
            second.close();
            secondChannel.shutdownNow();
            secondServer.shutdownNow();
        }
    }

    @Test
    void reportsSessionsFromBeforeItsRestartAsLost() {
        state.apply(Mutation.newBuilder().setPutNode(node("n1")).build(),
                Mutation.newBuilder()
                        .setOpenSession(OpenSession.newBuilder().setNodeId("n1").setSessionId("old").setManagerId("m1"))
                        .build());
        dispatcher.tick();
        await().until(() -> session("n1").getLostClockMillis() != 0);
    }

    @Test
    void reportsASessionAsLostIfItsOpeningCommitsAfterItClosed() throws Exception {
        reportGate = new CountDownLatch(1);
        FakeAgent agent = new FakeAgent(channel).hello("n1");
        await().until(() -> dispatcher.sessionCount() == 1);
        agent.close();
        await().until(() -> dispatcher.sessionCount() == 0);
        state.apply(Mutation.newBuilder().setPutNode(node("n1")).build(),
                Mutation.newBuilder()
                        .setOpenSession(OpenSession.newBuilder().setNodeId("n1").setSessionId("s1").setManagerId("m1"))
                        .build());
        reportGate.countDown();
        await().until(() -> session("n1").getLostClockMillis() != 0);
    }

    @Test
    void permanentlyRejectsAgentsOfAnotherCluster() throws Exception {
        try (FakeAgent agent =
                new FakeAgent(channel).hello(Hello.newBuilder().setNodeId("n1").setClusterId("another"))) {
            assertThat(agent.awaitClosed().getCode()).isEqualTo(Status.Code.FAILED_PRECONDITION);
            assertThat(agent.awaitClosed().getDescription()).contains("belongs to cluster another", CLUSTER);
            assertThat(state.current().node("n1").orElseThrow().hasSession()).isFalse();
        }
    }

    @Test
    void rejectsAnAgentThatIsAheadOfThisManagersState() throws Exception {
        long index = state.current().index();
        try (FakeAgent ahead =
                new FakeAgent(channel)
                        .hello(Hello.newBuilder().setNodeId("n1").setClusterEpoch(1).setAppliedIndex(index + 100))) {
            assertThat(ahead.awaitClosed().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            assertThat(ahead.awaitClosed().getDescription()).contains("try another manager");
        }
        try (FakeAgent ahead = new FakeAgent(channel).hello(Hello.newBuilder().setNodeId("n1").setClusterEpoch(2))) {
            assertThat(ahead.awaitClosed().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        }
        try (FakeAgent behind = new FakeAgent(channel)
                .hello(Hello.newBuilder().setNodeId("n1").setClusterId(CLUSTER).setClusterEpoch(1)
                        .setAppliedIndex(index))) {
            behind.awaitWelcome();
        }
        try (FakeAgent recovered = new FakeAgent(channel)
                .hello(Hello.newBuilder().setNodeId("n2").setClusterId(CLUSTER).setClusterEpoch(0)
                        .setAppliedIndex(1_000_000))) {
            recovered.awaitWelcome();
        }
    }

    @Test
    void refusesAndReportsAnAgentThatHasAppliedLostHistory() throws Exception {
        long fork = state.current().index() + 1;
        Cluster cluster = History.withLeadership(state.current().cluster().orElseThrow(), 11, 1);
        state.apply(Mutation.newBuilder().setPutCluster(History.withLeadership(cluster, 13, fork)).build());
        Hello.Builder hello = Hello.newBuilder().setNodeId("n1").setClusterEpoch(1).setLeadershipId(11)
                .addHeldTaskIds("newer").addRunningTasks(RunningTask.newBuilder().setTaskId("newer"));

        try (FakeAgent diverged = new FakeAgent(channel).hello(hello.setAppliedIndex(fork))) {
            assertThat(diverged.awaitClosed().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            assertThat(diverged.awaitClosed().getDescription()).contains("the cluster has lost");
        }
        assertThat(refusals).singleElement().extracting(DivergenceReport::getTasksCount).isEqualTo(1);
        assertThat(state.current().task("newer")).as("not marked for removal").isEmpty();

        try (FakeAgent wasOff = new FakeAgent(channel).hello(hello.setAppliedIndex(fork - 1))) {
            assertThat(wasOff.awaitWelcome().getLeadershipId()).isEqualTo(13);
        }
    }

    @Test
    void endsAndRejectsSessionsWithoutALeader() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.awaitWelcome();
            dispatcher.tick();
            leadership.leader = Optional.empty();
            dispatcher.tick();
            advance(Duration.ofSeconds(1));
            agent.heartbeat();
            awaitReceived();
            advance(Duration.ofMillis(600));
            assertThat(dispatcher.sessionCount()).isEqualTo(1);
            advance(Duration.ofMillis(100));
            assertThat(agent.awaitClosed().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            assertThat(agent.awaitClosed().getDescription()).contains("try another manager");
            try (FakeAgent second = new FakeAgent(channel).hello("n1")) {
                assertThat(second.awaitClosed().getDescription()).contains("has no known leader");
            }
        }
    }

    @Test
    void repliesToHeartbeatsWithTheReconnectWindowOnRequest() throws Exception {
        for (int i = 1; i < 155; i++) {
            state.apply(Mutation.newBuilder().setPutNode(node("n" + i)).build());
        }
        try (FakeAgent agent =
                new FakeAgent(channel).hello(Hello.newBuilder().setNodeId("n1").setWantsHeartbeatReplies(true))) {
            agent.awaitWelcome();
            agent.heartbeat();
            assertThat(agent.next().getHeartbeatReply().getReconnectWindow().getSeconds()).isOne();
        }
    }

    @Test
    void theClockSleepsForAHeartbeatPeriodOrUntilASessionMayTimeOut() throws Exception {
        dispatcher.tick();
        assertThat(dispatcher.timeUntilNextTick()).hasSeconds(1);
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.awaitWelcome();
            advance(Duration.ofMillis(2_600));
            assertThat(dispatcher.timeUntilNextTick()).hasMillis(400);
            leadership.leader = Optional.empty();
            dispatcher.tick();
            assertThat(dispatcher.timeUntilNextTick()).hasMillis(100);
        }
    }

    @Test
    void notifiesAgentsOfNewManagers() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.awaitWelcome();
            state.apply(Mutation.newBuilder().setPutNode(node("m2")).build(), manager("m2", "127.0.0.1:8370"));
            assertThat(agent.next().getManagers().getGrpcAddressesList()).containsExactly("127.0.0.1:7370",
                    "127.0.0.1:8370");
        }
    }

    @Test
    void requiresAValidHelloFirst() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel).connect("n1").heartbeat()) {
            assertThat(agent.awaitClosed().getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
        }
        try (FakeAgent agent = new FakeAgent(channel).hello("")) {
            assertThat(agent.awaitClosed().getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
        }
        try (FakeAgent agent = new FakeAgent(channel).connect("n1")) {
            await().until(() -> dispatcher.streamCount() >= 1);
            advance(Duration.ofSeconds(11));
            assertThat(agent.awaitClosed().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        }
    }

    @Test
    void endsItsSessionsWhenItStops() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.awaitWelcome();
            dispatcher.close();
            assertThat(agent.awaitClosed().getDescription()).contains("this manager is stopping");
        }
    }

    /** Waits until the dispatcher has received the last message; only then may the clock advance. */
    private void awaitReceived() {
        await().until(() -> dispatcher.lastActivityNanos() == nanos.get());
    }
}
