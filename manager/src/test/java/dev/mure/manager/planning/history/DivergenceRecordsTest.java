package dev.mure.manager.planning.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.mure.features.NewFields;
import dev.mure.manager.NodeMutations;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.storage.location.PredecessorNodes;
import dev.mure.manager.state.history.History;
import dev.mure.manager.state.history.LostHistory;
import dev.mure.manager.state.history.ManagerHistories;
import dev.mure.v1.AffectedTask;
import dev.mure.v1.DivergedNode;
import dev.mure.v1.DivergenceReport;
import dev.mure.v1.Explanation;
import dev.mure.v1.HistoryPosition;
import dev.mure.v1.Leadership;
import dev.mure.v1.LostHistoryPlan;
import dev.mure.v1.ManagerHistory;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.RunningTask;
import dev.mure.v1.StateDifference;
import dev.mure.v1.Task;
import dev.mure.v1.Transaction;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DivergenceRecordsTest {

    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

    private final Scenario web = Scenario.nodes(2).create("v1", 2).settle()
            .updateCluster(cluster -> History.withLeadership(cluster.build(), 1, 1).toBuilder());

    private DivergenceReport ahead(String node, RunningTask... tasks) {
        HistoryPosition position = History.positionOf(web.state());
        return DivergenceReport.newBuilder().setNodeId(node).setNodeName(node)
                .setPosition(position.toBuilder().setIndex(position.getIndex() + 3))
                .addAllTasks(List.of(tasks))
                .build();
    }

    private ManagerHistory managerAhead(String peerId) {
        ManagerHistory.Builder peer = History.summarize(web.state(), peerId);
        peer.getPositionBuilder().setIndex(web.state().index() + 2);
        return peer.build();
    }

    private List<Mutation> plan(boolean mayRelease, DivergenceReport... calling) {
        return DivergenceRecords.plan(web.state(), List.of(calling), ManagerHistories.NONE, mayRelease, web.now());
    }

    private List<Mutation> planFor(ManagerHistory peer) {
        return DivergenceRecords.plan(web.state(), List.of(),
                new ManagerHistories(History.summarize(web.state(), "n1-1").build(), List.of(peer)), true, web.now());
    }

    private void commit(List<Mutation> mutations) {
        web.commit(mutations.stream().map(Mutation::toBuilder).toArray(Mutation.Builder[]::new));
    }

    private LostHistory lost() {
        return LostHistory.of(web.state(), ManagerHistories.NONE);
    }

    private Node node(String id) {
        return web.state().node(id).orElseThrow();
    }

    private List<Explanation> explain() {
        return new Explanations(web.state(), web.now(), ManagerObservations.HEALTHY).all();
    }

    @Test
    void anAgentThatALaggingFollowerRefusedIsNotRecorded() {
        DivergenceReport agent =
                DivergenceReport.newBuilder().setNodeId("n1").setPosition(History.positionOf(web.state()))
                        .build();
        web.sessionLost("n1");
        assertThat(plan(true, agent)).isEmpty();
    }

    @Test
    void aNodeIsHeldWhileItsAgentCallsAndDownAfterwards() {
        Task kept = web.state().tasksOnNode("n1").getFirst();
        web.sessionLost("n1");
        DivergenceReport agent = ahead("n1");
        commit(plan(true, agent));

        web.scale(4).settleFor(600_000).leaderChange().settleFor(600_000);
        assertThat(web.state().index()).isGreaterThan(agent.getPosition().getIndex());
        assertThat(plan(true, agent)).isEmpty();
        assertThat(History.ofAgent(web.state(), "n1", agent.getPosition())).isEqualTo(History.Verdict.LOST);
        assertThat(node("n1").getState()).isEqualTo(NodeState.NODE_STATE_READY);
        assertThat(web.state().tasksOnNode("n1")).containsExactly(kept);
        assertThat(plan(false)).as("a new leader has yet to hear from it").isEmpty();

        commit(plan(true));
        assertThat(node("n1").getState()).isEqualTo(NodeState.NODE_STATE_DOWN);
        assertThat(lost().agents()).extracting(DivergedNode::getNodeId).containsExactly("n1");
    }

    @Test
    void aNodeIsNotHeldWhileTheStateHasASession() {
        DivergenceReport agent = ahead("n1");
        commit(plan(true, agent));
        assertThat(HeldNodes.isHeld(node("n1"))).isFalse();

        web.nodeDown("n1");
        commit(plan(true, agent));
        assertThat(HeldNodes.isHeld(node("n1"))).isTrue();
    }

    @Test
    void aManagerIsRecordedOnlyAtItsFinalPositionAndNotAgainOnceAccepted() {
        ManagerHistory peer = managerAhead("n2-1");
        assertThat(planFor(History.summarize(web.state(), "n2-1").build())).isEmpty();
        assertThat(planFor(peer.toBuilder().setReplaying(true).build())).isEmpty();

        commit(planFor(peer));
        assertThat(lost().managers()).extracting(DivergedNode::getNodeName).containsExactly("n2");
        assertThat(planFor(peer)).isEmpty();

        commit(DivergenceRecords.accept(web.state(), lost(), NOW));
        assertThat(lost().isEmpty()).isTrue();
        assertThat(planFor(peer)).isEmpty();
        assertThat(History.hasAccepted(History.summarize(web.state(), "n1-1").build(), peer)).isTrue();
    }

    @Test
    void acceptingAdmitsAgentsOfAnyEpochAndNeedsNoFeatureLevel() {
        web.sessionLost("n1");
        DivergenceReport.Builder agent = ahead("n1").toBuilder();
        agent.getPositionBuilder().setEpoch(1_000);
        List<Mutation> all = new ArrayList<>(plan(true, agent.build()));
        commit(all);

        List<Mutation> acceptance = DivergenceRecords.accept(web.state(), lost(), NOW);
        commit(acceptance);

        assertThat(History.positionOf(web.state()).getEpoch()).isEqualTo(NOW.getEpochSecond());
        assertThat(History.ofAgent(web.state(), "n1", agent.getPosition())).isEqualTo(History.Verdict.CONSISTENT);
        assertThat(HeldNodes.isHeld(node("n1"))).as("until its agent is back").isTrue();
        all.addAll(acceptance);
        assertThat(NewFields.of(Transaction.newBuilder().addAllMutations(all).build())).isEqualTo(NewFields.NONE);
    }

    @Test
    void explainsTheLossOnceWithTheWaysOn() {
        web.sessionLost("n1");
        web.commit(NodeMutations.manager("n2").toBuilder());
        ManagerHistory manager = managerAhead("n2-1");
        commit(plan(true, ahead("n1")));
        assertThat(explain()).singleElement().satisfies(found -> {
            assertThat(found.getCause()).isEqualTo("history-lost");
            assertThat(found.getStep()).doesNotContain("recover");
            assertThat(found.getCommand()).isEqualTo("mure swarm accept-loss --plan");
        });

        commit(planFor(manager));
        assertThat(explain().getFirst().getDetailsList())
                .contains("n2 has the newest state, but lacks some of the changes on n1");
        assertThat(explain().getFirst().getStep()).contains("'mure manager recover --force-new-cluster' on n2");
    }

    private Explanation explainLoss(ManagerHistory own, ManagerHistory... peers) {
        ManagerObservations managers = new ManagerObservations(Optional.empty(), Optional.empty(), Map.of(),
                Optional.empty(), Set.of(), new ManagerHistories(own, List.of(peers)), List.of(), Optional.empty(),
                StateDifference.getDefaultInstance());
        return new Explanations(web.state(), web.now(), managers).all().getFirst();
    }

    @Test
    void namesNoNewestManagerWhileNeitherSidePrevails() {
        ManagerHistory own = History.summarize(web.state(), "n1-1").build();
        ManagerHistory other = managerAhead("n2-1").toBuilder()
                .addLeaderships(Leadership.newBuilder().setId(3).setFirstIndex(2)).build();

        Explanation found = explainLoss(own, other);

        assertThat(found.getDetailsList()).noneMatch(detail -> detail.contains("newest")).contains(
                "n1 is at index " + own.getPosition().getIndex() + " (this manager)",
                "n2 is at index " + other.getPosition().getIndex());
        assertThat(found.getStep()).doesNotContain("recover");
        assertThat(explainLoss(own.toBuilder().setHasLeader(true).build(), other).getDetailsList())
                .contains("n2 has the newest state");
    }

    @Test
    void aFormerManagerHasTheNewestStateOnlyWhileItPings() {
        ManagerHistory former = managerAhead("n2-1");
        commit(planFor(former));
        ManagerHistory own = History.summarize(web.state(), "n1-1").setHasLeader(true).build();

        assertThat(explainLoss(own, former).getDetailsList()).contains("n2 has the newest state");
        assertThat(explainLoss(own).getDetailsList()).noneMatch(detail -> detail.contains("n2"));
        assertThat(explainLoss(own).getStep()).doesNotContain("recover");
    }

    @Test
    void aHeldNodeDoesNotKeepOutItsNeighbour() {
        web.sessionLost("n1");
        assertThat(PredecessorNodes.isDisconnected(web.state(), "n1")).isTrue();
        commit(plan(true, ahead("n1")));
        assertThat(PredecessorNodes.isDisconnected(web.state(), "n1")).isFalse();
    }

    @Test
    void aGlobalServiceGetsNoTaskOnAHeldNode() {
        Scenario global = Scenario.nodes(2).sessionLost("n1").commit(HeldNodes.hold("n1").toBuilder())
                .createGlobal("v1").settleFor(5_000);

        assertThat(global.state().tasksOfService(global.service().getId())).extracting(Task::getOnlyNodeId)
                .containsExactly("n2");
    }

    @Test
    void theUpdateOfAGlobalServiceSkipsAHeldNode() {
        Scenario global = Scenario.nodes(2).createGlobal("v1").settleFor(5_000).sessionLost("n1")
                .commit(HeldNodes.hold("n1").toBuilder());
        List<Task> kept = List.copyOf(global.state().tasksOnNode("n1"));

        global.update("v2").settleFor(60_000);

        assertThat(global.state().tasksOnNode("n1")).isEqualTo(kept);
        assertThat(global.countRunning("v2")).isEqualTo(1);
    }

    @Test
    void thePlanListsTheRunningTasksThatTheStateDoesNotWant() {
        Task kept = web.state().tasksOnNode("n1").getFirst();
        RunningTask.Builder newer = RunningTask.newBuilder().setServiceId(kept.getServiceId()).setImage("v2");
        web.sessionLost("n1").sessionLost("n2");
        DivergenceReport agent = ahead("n1", RunningTask.newBuilder().setTaskId(kept.getId()).build(),
                newer.setTaskId("updated").setName("web.2").setSlot(2).build(),
                newer.setTaskId("scaled").setName("web.3").setSlot(3).build(),
                newer.setTaskId("created").setName("new.1").setSlot(1).setServiceId("lost").build());

        LostHistoryPlan plan = AcceptancePlan.of(web.state(), lost(), List.of(agent));

        assertThat(plan.getTasksList()).extracting(AffectedTask::getName, AffectedTask::getReplacementImage)
                .containsExactly(tuple("new.1", ""), tuple("web.2", "v1"), tuple("web.3", ""));
        assertThat(plan.getSilentNodeNamesList()).containsExactly("n2");
    }
}
