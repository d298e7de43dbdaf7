package dev.mure.manager.api.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import dev.mure.manager.api.common.LocalAgentReporter;
import dev.mure.manager.state.limits.Limits;
import dev.mure.v1.AgentAnswer;
import dev.mure.v1.AgentMessage;
import dev.mure.v1.AgentQuestion;
import dev.mure.v1.Assignment;
import dev.mure.v1.Assignments;
import dev.mure.v1.Heartbeat;
import dev.mure.v1.Hello;
import dev.mure.v1.LookUpImage;
import dev.mure.v1.Mutation;
import dev.mure.v1.Neighbour;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.OpenSession;
import dev.mure.v1.Revision;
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
class DispatcherTest extends AgentSessions {

    /** A stream that is still waiting for its session sends nothing, so nothing else would close it soon. */
    @Test
    void takesOnlySoManyStreamsOfANode() throws Exception {
        List<FakeAgent> agents = new ArrayList<>();
        for (int i = 0; i < Limits.STREAMS_PER_NODE; i++) {
            agents.add(new FakeAgent(channel).connect("n1"));
        }
        await().until(() -> dispatcher.streamCount() == Limits.STREAMS_PER_NODE);
        try (FakeAgent tooMany = new FakeAgent(channel).connect("n1");
                FakeAgent other = new FakeAgent(channel).hello("n2")) {
            assertThat(tooMany.end().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
            other.welcomed();
        }
        agents.forEach(FakeAgent::close);
    }

    @Test
    void anAgentSpeaksForItsOwnNodeOnly() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel).connect("n2").hello("n1")) {
            assertThat(agent.end().getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
            assertThat(state.current().node("n1")).isEmpty();
        }
    }

    /** The containers may belong to an agent that is only restarting; that is ruled out once its node is down. */
    @Test
    void whatAMachineHasOfAnotherNodeGoesWhenThatOneIsDown() throws Exception {
        service("web");
        Hello.Builder hello = Hello.newBuilder()
                .setNodeId("new")
                .addNeighbours(Neighbour.newBuilder().setNodeId("old"))
                .addNeighbours(Neighbour.newBuilder().setNodeId("beside"));
        try (FakeAgent old = new FakeAgent(channel).hello("old");
                FakeAgent beside = new FakeAgent(channel).hello("beside")) {
            old.welcomed();
            beside.welcomed();
            task("t1", "old");
            old.breakOff();
            await().until(() -> session("old").getLostClockMillis() != 0);
            try (FakeAgent early = new FakeAgent(channel).hello(hello)) {
                assertThat(early.end().getDescription()).contains("containers of node old, which has just disconnected");
            }
            state.apply(Mutation.newBuilder()
                    .setSetNodeState(SetNodeState.newBuilder().setNodeId("old").setState(NodeState.NODE_STATE_DOWN))
                    .build());
            try (FakeAgent heir = new FakeAgent(channel).hello(hello)) {
                assertThat(heir.welcomed().getFormerNodeIdsList()).containsExactly("old");
                assertThat(state.current().task("t1").orElseThrow().getStatus().getError())
                        .isEqualTo("its machine rejoined as node new");
            }
        }
    }

    @Test
    void anAgentAnswersInItsSession() throws Exception {
        AgentQuestion question =
                AgentQuestion.newBuilder().setLookUpImage(LookUpImage.newBuilder().setImage("web")).build();
        try (FakeAgent agent = new FakeAgent(channel).hello("n1");
                var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            agent.welcomed();
            Future<AgentAnswer> first = threads.submit(() -> dispatcher.query("n1", question, Duration.ofSeconds(10)));
            AgentQuestion asked = agent.next().getQuestion();
            assertThat(asked.getPatience().getSeconds()).isEqualTo(10);
            assertThat(asked.getLookUpImage()).isEqualTo(question.getLookUpImage());
            agent.answer(AgentAnswer.newBuilder().setId(asked.getId() + 1).setError("to nobody").build());
            AgentAnswer answer = AgentAnswer.newBuilder().setId(asked.getId()).setError("no").build();
            agent.answer(answer);
            assertThat(first.get()).isEqualTo(answer);

            Future<AgentAnswer> second = threads.submit(() -> dispatcher.query("n1", question, Duration.ofSeconds(10)));
            agent.next();
            agent.breakOff();
            assertThat(second).failsWithin(Duration.ofSeconds(10)).withThrowableOfType(ExecutionException.class)
                    .withMessageContaining("UNAVAILABLE: the agent's session ended");
            assertThatExceptionOfType(StatusException.class)
                    .isThrownBy(() -> dispatcher.query("n2", question, Duration.ofSeconds(10)))
                    .withMessageContaining("UNAVAILABLE: this manager has no session with node n2");
        }
    }

    @Test
    void tellsAnAgentWhichImagesNobodyNeeds() throws Exception {
        service("web");
        Revision first = state.current().revision("web-id", 1).orElseThrow();
        state.apply(Mutation.newBuilder().setPutRevision(first.toBuilder().setNumber(2).setImageDigest("sha256:b"))
                .build());
        Revision.Builder exact = first.toBuilder().setNumber(3);
        exact.getTaskBuilder().getContainerBuilder().setImage("127.0.0.1:5000/app:1@sha256:c");
        state.apply(Mutation.newBuilder().setPutRevision(exact).build());
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.welcomed();
            agent.send(AgentMessage.newBuilder()
                    .setHeartbeat(Heartbeat.newBuilder().addAllSpareImages(List.of(
                            "127.0.0.1:5000/old:1@sha256:0",
                            // A revision without a digest may resolve to this image.
                            "docker.io/library/redis:3.0.6@sha256:a",
                            "127.0.0.1:5000/renamed@sha256:b",
                            "127.0.0.1:5000/app:1@sha256:c",
                            "redis:3.0.7@sha256:d")))
                    .build());
            assertThat(agent.next().getSpareImages().getImagesList())
                    .containsExactly("127.0.0.1:5000/old:1@sha256:0", "redis:3.0.7@sha256:d");
        }
    }

    @Test
    void doesNotWaitForEverForAnAnswer() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.welcomed();
            assertThatExceptionOfType(StatusException.class)
                    .isThrownBy(() -> dispatcher.query("n1", AgentQuestion.getDefaultInstance(), Duration.ofMillis(1)))
                    .withMessageContaining("DEADLINE_EXCEEDED: node n1 did not respond within 1 ms");
        }
    }

    @Test
    void losesASessionAfterThreeMissedHeartbeats() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.welcomed();
            pass(Duration.ofMillis(2_900));
            agent.heartbeat();
            awaitHeard();
            pass(Duration.ofMillis(2_900));
            assertThat(session("n1").getLostClockMillis()).isZero();
            pass(Duration.ofMillis(200));
            assertThat(agent.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            await().until(() -> session("n1").getLostClockMillis() != 0);
            assertThat(session("n1").getEndedByAgent()).as("said to have been ended by the agent").isFalse();
        }
    }

    @Test
    void losesASessionWhoseStreamBreaks() throws Exception {
        FakeAgent agent = new FakeAgent(channel).hello("n1");
        agent.welcomed();
        failures.set(1);
        agent.close();
        await().until(() -> failures.get() == 0 && dispatcher.sessionCount() == 0);
        assertThat(session("n1").getLostClockMillis()).isZero();
        await().until(() -> {
            pass(Duration.ofMillis(100));
            return session("n1").getLostClockMillis() != 0;
        });
        assertThat(session("n1").getEndedByAgent()).as("said to have been ended by the agent").isTrue();
    }

    @Test
    void aNewerSessionOfTheNodeTakesThePlaceOfTheOlder() throws Exception {
        try (FakeAgent older = new FakeAgent(channel).hello("n1")) {
            older.welcomed();
            try (FakeAgent newer = new FakeAgent(channel).hello("n1")) {
                newer.welcomed();
                assertThat(older.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
                assertThat(older.end().getDescription()).contains("newer session");
                assertThat(session("n1").getId()).isEqualTo("s2");
                assertThat(session("n1").getLostClockMillis()).isZero();
            }
        }
    }

    /** Simulates a data directory that was copied to a second host. */
    @Test
    void refusesACopyAsLongAsTheFirstAgentIsThere() throws Exception {
        try (FakeAgent first = new FakeAgent(channel).hello("n1", "p1")) {
            first.welcomed();
            try (FakeAgent copy = new FakeAgent(channel).hello("n1", "p2")) {
                assertThat(copy.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
                assertThat(copy.end().getDescription()).contains("running on machine", "empty the directory");
            }
            assertThat(session("n1").getId()).isEqualTo("s1");
            try (FakeAgent again = new FakeAgent(channel).hello("n1", "p1")) {
                again.welcomed();
            }
        }
        await().until(() -> session("n1").getLostClockMillis() != 0);
        try (FakeAgent restarted = new FakeAgent(channel).hello("n1", "p3")) {
            restarted.welcomed();
        }
    }

    @Test
    void notesWhatIsWrongWithAnEngineAndThatItIsOver() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.welcomed();
            for (String trouble : List.of("the engine is away", "")) {
                agent.heartbeat(trouble).heartbeat(trouble);
                await().untilAsserted(() -> assertThat(state.current().node("n1").orElseThrow())
                        .returns(trouble, Node::getMessage)
                        .returns(NodeState.NODE_STATE_READY, Node::getState));
            }
        }
    }

    @Test
    void neverTakesANodeWithoutAnEngineForAFineOne() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel)
                .hello(Hello.newBuilder().setNodeId("n1").setTrouble("the engine is away"))) {
            agent.welcomed();
            assertThat(state.current().node("n1").map(Node::getMessage)).contains("the engine is away");
            agent.heartbeat("");
            await().until(() -> state.current().node("n1").orElseThrow().getMessage().isEmpty());
        }
    }

    @Test
    void endsASessionThatAnotherManagerTookOver() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.welcomed();
            state.apply(Mutation.newBuilder()
                    .setOpenSession(OpenSession.newBuilder().setNodeId("n1").setSessionId("x9").setManagerId("m2"))
                    .build());
            assertThat(agent.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            assertThat(session("n1").getId()).isEqualTo("x9");
            assertThat(session("n1").getLostClockMillis()).isZero();
        }
    }

    @Test
    void anAgentGoesOnAtAnotherManager() throws Exception {
        service("web");
        task("t1", "n1");
        Dispatcher second =
                new Dispatcher("m2", state, leadership, LocalAgentReporter.to(decisions), () -> "other", nanos::get);
        second.startWithoutClock();
        String name = InProcessServerBuilder.generateName();
        Server secondServer = serve(name, second);
        ManagedChannel toSecond = InProcessChannelBuilder.forName(name).build();
        try (FakeAgent before = new FakeAgent(channel).hello("n1")) {
            Assignments served = before.welcomed();
            Hello.Builder hello = Hello.newBuilder()
                    .setNodeId("n1")
                    .setClusterId(CLUSTER)
                    .setClusterEpoch(served.getClusterEpoch())
                    .setAppliedIndex(served.getAppliedIndex())
                    .addHeldTaskIds("t1");
            try (FakeAgent after = new FakeAgent(toSecond).hello(hello)) {
                assertThat(after.welcomed().getChangedList()).extracting(Assignment::getTaskId).containsExactly("t1");
                assertThat(before.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
                await().until(() -> dispatcher.sessionCount() == 0);
                assertThat(session("n1").getManagerId()).isEqualTo("m2");
                assertThat(session("n1").getLostClockMillis()).isZero();
                after.report(1, "t1", TaskState.TASK_STATE_RUNNING);
                assertThat(after.next().getStatusAck().getSequence()).isEqualTo(1);
            }
        } finally {
            second.close();
            toSecond.shutdownNow();
            secondServer.shutdownNow();
        }
    }

    @Test
    void reportsSessionsOfItsFormerLifeAsLost() {
        state.apply(Mutation.newBuilder().setPutNode(node("n1")).build(),
                Mutation.newBuilder()
                        .setOpenSession(OpenSession.newBuilder().setNodeId("n1").setSessionId("old").setManagerId("m1"))
                        .build());
        dispatcher.tick();
        await().until(() -> session("n1").getLostClockMillis() != 0);
    }

    @Test
    void reportsALateCommittedOpeningAsLost() throws Exception {
        gate = new CountDownLatch(1);
        FakeAgent agent = new FakeAgent(channel).hello("n1");
        await().until(() -> dispatcher.sessionCount() == 1);
        agent.close();
        await().until(() -> dispatcher.sessionCount() == 0);
        state.apply(Mutation.newBuilder().setPutNode(node("n1")).build(),
                Mutation.newBuilder()
                        .setOpenSession(OpenSession.newBuilder().setNodeId("n1").setSessionId("s1").setManagerId("m1"))
                        .build());
        gate.countDown();
        await().until(() -> session("n1").getLostClockMillis() != 0);
    }

    @Test
    void sendsAgentsOfAnotherClusterAwayForGood() throws Exception {
        try (FakeAgent agent =
                new FakeAgent(channel).hello(Hello.newBuilder().setNodeId("n1").setClusterId("another"))) {
            assertThat(agent.end().getCode()).isEqualTo(Status.Code.FAILED_PRECONDITION);
            assertThat(agent.end().getDescription()).contains("belongs to cluster another", CLUSTER);
            assertThat(state.current().node("n1").orElseThrow().hasSession()).isFalse();
        }
    }

    @Test
    void servesOnlyWhenItHasAppliedAsFarAsTheAgentWasTold() throws Exception {
        long index = state.current().index();
        try (FakeAgent ahead =
                new FakeAgent(channel)
                        .hello(Hello.newBuilder().setNodeId("n1").setClusterEpoch(1).setAppliedIndex(index + 100))) {
            assertThat(ahead.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            assertThat(ahead.end().getDescription()).contains("try another manager");
        }
        try (FakeAgent ahead = new FakeAgent(channel).hello(Hello.newBuilder().setNodeId("n1").setClusterEpoch(2))) {
            assertThat(ahead.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        }
        try (FakeAgent behind = new FakeAgent(channel)
                .hello(Hello.newBuilder().setNodeId("n1").setClusterId(CLUSTER).setClusterEpoch(1)
                        .setAppliedIndex(index))) {
            behind.welcomed();
        }
        try (FakeAgent recovered = new FakeAgent(channel)
                .hello(Hello.newBuilder().setNodeId("n2").setClusterId(CLUSTER).setClusterEpoch(0)
                        .setAppliedIndex(1_000_000))) {
            recovered.welcomed();
        }
    }

    @Test
    void sendsAgentsElsewhereWithoutALeader() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.welcomed();
            leadership.leader = Optional.empty();
            pass(Duration.ofSeconds(1));
            agent.heartbeat();
            awaitHeard();
            pass(Duration.ofMillis(600));
            assertThat(dispatcher.sessionCount()).isEqualTo(1);
            pass(Duration.ofMillis(100));
            assertThat(agent.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            assertThat(agent.end().getDescription()).contains("try another manager");
            try (FakeAgent second = new FakeAgent(channel).hello("n1")) {
                assertThat(second.end().getDescription()).contains("knows no leader");
            }
        }
    }

    @Test
    void tellsAgentsOfNewManagers() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.welcomed();
            state.apply(Mutation.newBuilder().setPutNode(node("m2")).build(), manager("m2", "127.0.0.1:8370"));
            assertThat(agent.next().getManagers().getGrpcAddressesList()).containsExactly("127.0.0.1:7370",
                    "127.0.0.1:8370");
        }
    }

    @Test
    void wantsHelloFirst() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel).connect("n1").heartbeat()) {
            assertThat(agent.end().getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
        }
        try (FakeAgent agent = new FakeAgent(channel).hello("")) {
            assertThat(agent.end().getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
        }
        try (FakeAgent agent = new FakeAgent(channel).connect("n1")) {
            await().until(() -> dispatcher.streamCount() >= 1);
            pass(Duration.ofSeconds(11));
            assertThat(agent.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        }
    }

    @Test
    void endsItsSessionsWhenItStops() throws Exception {
        try (FakeAgent agent = new FakeAgent(channel).hello("n1")) {
            agent.welcomed();
            dispatcher.close();
            assertThat(agent.end().getDescription()).contains("this manager is stopping");
        }
    }

    /** Waits until the dispatcher has received the last message; only then may the clock advance. */
    private void awaitHeard() {
        await().until(() -> dispatcher.lastActivityNanos() == nanos.get());
    }
}
