package dev.mure.manager.api.enrolment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.NodeMutations;
import dev.mure.manager.operations.object.MoveScenario;
import dev.mure.manager.operations.object.ReleaseVolume;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.storage.location.PredecessorNodes;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.events.BindRecords;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.LeaveClusterRequest;
import dev.mure.v1.LeaveClusterResponse;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Neighbour;
import dev.mure.v1.Node;
import dev.mure.v1.OpenSession;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.VolumeMove;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a node n1 that leaves, and its machine's return as n4, with all planners running. */
class LeaveClusterTest {
    private static final LeaveClusterRequest HAND_OVER = LeaveClusterRequest.newBuilder().setHandOver(true).build();
    private static final LeaveClusterRequest STOP = LeaveClusterRequest.getDefaultInstance();
    private static final LeaveClusterRequest ENDED = LeaveClusterRequest.newBuilder().setEnded(true).build();

    private static Scenario commit(Scenario web, List<Mutation> mutations) {
        return web.commit(mutations.stream().map(Mutation::toBuilder).toArray(Mutation.Builder[]::new));
    }

    private static LeaveClusterResponse send(Scenario web, LeaveClusterRequest request) {
        var result = new LeaveCluster("n1", request).decide(web.state(), web.now());
        commit(web, result.mutations());
        return result.response();
    }

    private static Scenario withNode(Scenario web, String node) {
        return web.settleFor(10_000).availability(node, Node.Availability.ACTIVE).nodeUp(node);
    }

    private static Scenario withDirectory(Scenario web) {
        return web.update(task -> task.setContainer(task.getContainer().toBuilder()
                .addMounts(Mount.newBuilder().setType(Mount.Type.BIND).setSource("/logs").setTarget("/logs"))));
    }

    private static Scenario leave(Scenario web) {
        for (LeaveClusterRequest request : List.of(HAND_OVER, STOP, ENDED)) {
            send(web.settleFor(10_000), request);
        }
        assertThat(web.state().node("n1").orElseThrow().getMessage()).isEqualTo("left the swarm");
        return web;
    }

    private static Scenario rejoin(Scenario web, String... volumes) {
        // An agent's first session adopts the data in the transaction that makes the node ready.
        web.availability("n4", Node.Availability.ACTIVE);
        List<Mutation> mutations = new ArrayList<>(PredecessorNodes.takeOver(web.state(), "n4",
                List.of(Neighbour.newBuilder().setNodeId("n1").build()), List.of(volumes)));
        mutations.addFirst(Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId("n4")
                .setSessionId("first").setDescription(NodeMutations.agent())).build());
        return commit(web, mutations).nodeUp("n4").settleFor(10_000);
    }

    @ParameterizedTest
    @CsvSource({"START_FIRST, false, 2", "STOP_FIRST, false, 1", "START_FIRST, true, 2", "STOP_FIRST, true, 1"})
    void replicasMoveInTheirUpdateOrderDespiteElections(UpdateConfig.Order order, boolean directory, int minRunning) {
        Scenario web = Scenario.nodes(1).create("v1", 0).updatePolicy(policy -> policy.setOrder(order));
        withNode((directory ? withDirectory(web) : web).scale(2), "n2");

        send(web, HAND_OVER);
        assertThat(send(web, HAND_OVER).getHandover().getRemainingTasks()).isEqualTo(2);
        do {
            assertThat(web.leaderChange().countRunning("v1")).isGreaterThanOrEqualTo(minRunning);
        } while (web.stepAgents());

        assertThat(web.placement()).isEqualTo("1@n2 2@n2");
        assertThat(send(web, HAND_OVER).getHandover().getRemainingTasks()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"job", "global", "volume", "no other node fits"})
    void otherTasksAreNotAwaitedAndStopAfterTheHandover(String kind) {
        Scenario web = switch (kind) {
            case "job" -> withNode(Scenario.nodes(1).createJob("v1", 1, 1, RestartPolicy.Condition.ON_FAILURE), "n2");
            case "global" -> withNode(Scenario.nodes(1).createGlobal("v1"), "n2");
            case "volume" -> new MoveScenario().web;
            default -> withNode(Scenario.nodes(1).create("v1", 1), "n2").availability("n2", Node.Availability.PAUSE);
        };
        send(web, HAND_OVER);

        LeaveClusterResponse during = send(web.settleFor(10_000), HAND_OVER);
        assertThat(during.getTasks()).isOne();
        assertThat(during.getHandover().getRemainingTasks()).isZero();

        send(web, STOP);
        assertThat(send(web.settleFor(10_000), STOP).getTasks()).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "VOLUME, data, /data, '', volume data: run 'mure node update --availability drain --move-volumes --wait n1'",
        "VOLUME, data, /data, removed, volume data",
        "VOLUME, data, /data, global, ''",
        "VOLUME, data, /data, global drained, ''",
        "VOLUME, data, /data, leaving, ''",
        "VOLUME, data, /var/cache, '', ''",
        "BIND, /srv, /data, '', directory /srv of service web: save that data first",
        "BIND, /srv, /uploads, '', directory /srv of service web",
        "BIND, /srv, /logs, '', ''"})
    void aNodeStaysWithTheOnlyCopyOfData(Mount.Type type, String source, String target, String traits, String lost) {
        Scenario web =
                traits.contains("global") ? Scenario.nodes(1).createGlobal("v1") : Scenario.nodes(1).create("v1", 1);
        withNode(web.update(task -> task.setContainer(task.getContainer().toBuilder()
                .addMounts(Mount.newBuilder().setType(type).setSource(source).setTarget(target)))), "n2");
        switch (traits) {
            case "removed" -> web.remove();
            case "global drained" -> web.availability("n1", Node.Availability.DRAIN);
            case "leaving" -> send(web, HAND_OVER);
            default -> {}
        }

        String refusal = send(web.settleFor(60_000), HAND_OVER.toBuilder().setKeepData(true).build()).getRefusal();

        assertThat(web.state().node("n1").orElseThrow().getLeaving()).as(refusal).isEqualTo(lost.isEmpty());
        if (lost.isEmpty()) {
            assertThat(refusal).isEmpty();
        } else {
            assertThat(refusal).contains("the only copy of " + lost, "--discard-data");
        }
    }

    @Test
    void aHandoverThatWasCutShortDoesNotResume() {
        Scenario web = withNode(Scenario.nodes(1).create("v1", 3), "n2");
        send(web, HAND_OVER);
        send(web, STOP);
        send(web, HAND_OVER);

        assertThat(send(web, HAND_OVER).getHandover().getStarted()).isFalse();
        assertThat(web.state().tasksOnNode("n1")).noneMatch(TaskStates::isDesired);
        assertThat(web.settleFor(10_000).placement()).isEqualTo("1@n2 2@n2 3@n2");
    }

    @Test
    void aMachineThatDiesDuringTheHandoverLosesItsTasks() {
        Scenario web = withNode(Scenario.nodes(1).create("v1", 3), "n2");
        send(web, HAND_OVER);

        assertThat(web.nodeDown("n1").settleFor(10_000).placement()).isEqualTo("1@n2 2@n2 3@n2");
    }

    @Test
    void aDrainedNodeLeavesWithoutHandoverOrWarning() {
        Scenario web = Scenario.nodes(2).create("v1", 2).availability("n1", Node.Availability.DRAIN).settleFor(10_000);

        assertThat(send(web, HAND_OVER).getWarningsList()).isEmpty();
        assertThat(send(web, HAND_OVER).getHandover().getStarted()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStrandedVolumeIsNamedAndReturnsWithItsMachine(boolean removed) {
        Scenario web = new MoveScenario().web;
        assertThat(String.join("\n", send(web, HAND_OVER).getWarningsList())).contains("volume data", "join it again");
        leave(web);
        if (removed) {
            web.removeNode("n1");
        }

        assertThat(rejoin(web).placement()).as("without the volume on its disk").isEqualTo("1@");
        assertThat(rejoin(web, "data").placement()).isEqualTo("1@n4");
    }

    @Test
    void aReleasedVolumeDoesNotReturn() throws RejectedException {
        MoveScenario cluster = new MoveScenario();
        leave(cluster.web);
        cluster.decide(new ReleaseVolume("data"));

        assertThat(rejoin(cluster.web.settleFor(10_000), "data").update("db:2").settleFor(10_000).placement())
                .isEqualTo("1@n2");
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void aRestoredVolumeDoesNotReturn(boolean removed, boolean finished) throws RejectedException {
        MoveScenario cluster = new MoveScenario();
        leave(cluster.web);
        if (removed) {
            cluster.web.removeNode("n1");
        }
        cluster.restore("data", "n1", "n2", true);
        if (finished) {
            cluster.runUntil(VolumeMove.Phase.COMPLETED);
        }
        rejoin(cluster.web, "data");
        cluster.runUntil(VolumeMove.Phase.COMPLETED);

        assertThat(cluster.web.update("db:2").settleFor(10_000).placement()).isEqualTo("1@n2");
    }

    @Test
    void aTaskThatReturnsToItsDirectoryHasLeftNothingBehind() {
        Scenario web = rejoin(leave(withDirectory(Scenario.nodes(1).create("v1", 0)).scale(1)));

        assertThat(web.placement()).isEqualTo("1@n4");
        assertThat(BindRecords.of(web.state(), web.service().getId()).getDeparturesList()).isEmpty();
    }
}
