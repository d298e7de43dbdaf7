package dev.mure.manager.api.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.mure.manager.NodeMutations;
import dev.mure.manager.api.control.node.UpdateNode;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.node.RefusedAgents;
import dev.mure.v1.AgentRefused;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.Explanation;
import dev.mure.v1.Hello;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.Node;
import dev.mure.v1.RefusedAgent;
import dev.mure.v1.UpdateNodeRequest;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Connects several agent processes of one node. */
class ClonedAgentTest extends DispatcherFixture {

    @Test
    void aCloneStaysRefusedWhileTheOriginalRestarts() throws Exception {
        try (FakeAgent original = connect("p1", "")) {
            detect(original, "p2");
            assertThat(explain(state.nowMillis())).singleElement().satisfies(explanation -> {
                assertThat(explanation.getCause()).isEqualTo("node-cloned");
                assertThat(explanation.getStep()).containsSubsequence(
                        "'docker ps -aq --filter label=dev.mure.node=n1 | xargs -r docker rm -f'", "join as a new node",
                        "'mure node update --agent p2 host-n1'", "stop that one once it is refused");
            });
            assertThat(explain(state.nowMillis() + 45_000)).as("once the clone has stopped calling").isEmpty();
        }
        await().until(() -> session("n1").getLostClockMillis() != 0);

        assertThat(rejection("p2", "")).as("an agent that could not store its id")
                .isEqualTo(Status.Code.ALREADY_EXISTS);
        assertThat(rejection("p3", "p2")).as("the restarted clone").isEqualTo(Status.Code.ALREADY_EXISTS);
        connect("p4", "").close();
    }

    /** After a reboot, the session of the previous process stays open until its heartbeats are overdue. */
    @Test
    void aRebootIsNotAClone() throws Exception {
        try (FakeAgent dead = connect("p1", "")) {
            for (int i = 0; i < 3; i++) {
                assertThat(rejection("p2", "")).isEqualTo(Status.Code.UNAVAILABLE);
            }
            assertThat(dead.next().hasQuery()).isTrue();
        }
        await().until(() -> session("n1").getLostClockMillis() != 0);

        connect("p2", "").close();
        assertThat(reportRequests).allMatch(report -> report.getRefusedCount() == 0);
    }

    @Test
    void aLateRequestOfThePreviousProcessIsNotAClone() throws Exception {
        try (FakeAgent restarted = connect("p2", "")) {
            assertThat(rejection("p1", "")).isEqualTo(Status.Code.UNAVAILABLE);
            answerQuery(restarted);
            detect(restarted, "p3");

            assertThat(refusedIds()).containsExactly("p3");
        }
    }

    @Test
    void givingTheNodeAwayRefusesItsCurrentAgent() throws Exception {
        try (FakeAgent original = connect("p1", "")) {
            detect(original, "p2");
            AgentRefused late =
                    AgentRefused.newBuilder().setNodeId("n1").setAgent(RefusedAgent.newBuilder().setId("p2"))
                            .setRefusedBefore(true).setLiveSessionId(session("n1").getId()).build();
            assertThatThrownBy(() -> giveNodeTo("p9")).hasMessageContaining("has no refused agent");

            giveNodeTo("p2");
            giveNodeTo("p2");

            assertThat(original.awaitClosed().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            assertThat(RefusedAgents.record(node(), late, state.nowMillis())).isEmpty();
        }
        assertThat(rejection("p1", "")).isEqualTo(Status.Code.ALREADY_EXISTS);
        connect("p3", "p2").close();
        assertThat(refusedIds()).containsExactly("p1");
    }

    @Test
    void aRefusalThatTheStateHasLostIsRecordedAgain() throws Exception {
        assertThat(rejection("p3", "p2")).isEqualTo(Status.Code.ALREADY_EXISTS);

        await().until(() -> refusedIds().equals(List.of("p2")));
        giveNodeTo("p2");
        assertThat(refusedIds()).isEmpty();
    }

    @Test
    void manyClonesFillABoundedRecordAndThenCauseNoWrites() throws Exception {
        connect("p1", "").close();
        for (int i = 0; i < 20; i++) {
            RefusedAgents.record(node(), AgentRefused.newBuilder().setRefusedBefore(true)
                    .setAgent(RefusedAgent.newBuilder().setId("c" + i)).build(), 0).ifPresent(state::apply);
        }

        assertThat(refusedIds()).hasSize(16).startsWith("c0");
        assertThat(rejection("p2", "c19")).isEqualTo(Status.Code.ALREADY_EXISTS);
    }

    /** Lets the clone retry until it is refused. */
    private void detect(FakeAgent original, String clone) {
        await().until(() -> {
            while (!original.hasNoMessages()) {
                answerQuery(original);
            }
            return rejection(clone, "") == Status.Code.ALREADY_EXISTS;
        });
    }

    private static void answerQuery(FakeAgent agent) throws InterruptedException {
        ManagerMessage message = agent.next();
        if (message.hasQuery()) {
            agent.respond(AgentResponse.newBuilder().setId(message.getQuery().getId()).setError("unknown").build());
        }
    }

    private FakeAgent hello(String process, String refusedAs) {
        return new FakeAgent(channel).hello(Hello.newBuilder().setNodeId("n1").setRefusedAs(refusedAs)
                .setDescription(NodeMutations.agent().setHostname("machine").setProcess(process)));
    }

    private FakeAgent connect(String process, String refusedAs) throws InterruptedException {
        FakeAgent agent = hello(process, refusedAs);
        agent.awaitWelcome();
        return agent;
    }

    private Status.Code rejection(String process, String refusedAs) throws Exception {
        try (FakeAgent agent = hello(process, refusedAs)) {
            return agent.awaitClosed().getCode();
        }
    }

    private void giveNodeTo(String agentId) throws Exception {
        decisions.commit(new UpdateNode(UpdateNodeRequest.newBuilder().setNode("n1").setAgentId(agentId).build()),
                Duration.ofSeconds(10));
    }

    private List<Explanation> explain(long nowMillis) {
        return new Explanations(state.current(), nowMillis, ManagerObservations.HEALTHY).ofNodeOnly(node());
    }

    private Node node() {
        return state.current().node("n1").orElseThrow();
    }

    private List<String> refusedIds() {
        return node().getEnrolment().getRefusedAgentsList().stream().map(RefusedAgent::getId).toList();
    }
}
