package dev.mure.manager.operations.object;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.storage.NodeVolumeOrders;
import dev.mure.manager.planning.storage.VolumeResults;
import dev.mure.manager.planning.storage.location.VolumeDeletions;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Explanation;
import dev.mure.v1.MoveVolumeRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeMove.Phase;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumeResult;
import org.junit.jupiter.api.Test;

/** Tests what users do after a move has got stuck, or a volume has lost its data. */
class MoveRecoveryTest {

    private final MoveScenario cluster = new MoveScenario();
    private final Scenario web = cluster.web;

    @Test
    void aStuckMoveContinuesIfItsReplacementIsCancelled() throws Exception {
        cluster.moveTo("n2").runUntil(Phase.SWITCHED).web.nodeDown("n2");
        cluster.restore("data", "n2", "n3", false).decide(new CancelVolumeMove("data"));
        web.settle().nodeUp("n2").settleFor(6_000);
        assertThat(cluster.started()).isEmpty();
        assertThat(cluster.orders()).isEqualTo("n1:mark n2:adopt");

        VolumeOrder adopt = NodeVolumeOrders.of(web.state(), "n2").getOrders(0);
        web.commit(VolumeResults
                .record(web.state(), "n2", VolumeResult.newBuilder().setOrderId(adopt.getId()).build(), web.now())
                .stream().map(Mutation::toBuilder).toArray(Mutation.Builder[]::new)).settle();
        assertThat(cluster.started()).isEqualTo("n2");
    }

    @Test
    void restoringOneVolumeOfAStuckMoveKeepsTheMirrorOfTheOther() throws Exception {
        web.update(spec -> MoveScenario.mount(spec, "logs")).settleFor(10_000);
        cluster.moveTo("n2").runUntil(Phase.SWITCHED).report(VolumeResult.newBuilder().setError("incomplete"));
        cluster.restore("data", "n2", "n2", false).runUntil(Phase.COMPLETED).web.settle();

        assertThat(cluster.started()).isEmpty();
        assertThat(NodeVolumeOrders.of(web.state(), "n2").getOrdersList()).extracting(VolumeOrder::getVolume)
                .containsExactly("logs");
        assertThat(VolumeMoves.active(web.state(), "data")).isEmpty();
    }

    @Test
    void theOnlyCopyIsNotDeletedAsOutdated() throws Exception {
        cluster.moveTo("n2").runUntil(Phase.COMPLETED).web.settle().nodeDown("n2").removeNode("n2");
        assertThatThrownBy(() -> cluster.decide(new RemoveVolume("data", true)))
                .hasMessageContaining("'mure volume move --use-outdated data n1'");

        cluster.decide(new ReleaseVolume("data"));
        cluster.decide(new RemoveVolume("data", true));
        assertThat(VolumeDeletions.pendingOn(web.state(), "n1")).containsExactly("data");
    }

    @Test
    void returnsToTheOutdatedCopyAfterARelease() throws Exception {
        cluster.moveTo("n2").runUntil(Phase.COMPLETED).web.settle()
                .availability("n3", Node.Availability.PAUSE).nodeDown("n2").removeNode("n2", true);
        cluster.request(MoveVolumeRequest.newBuilder().setNode("n1").setUseOutdated(true)).runUntil(Phase.COMPLETED);
        web.settleFor(6_000);
        assertThat(cluster.started()).isEqualTo("n1");
    }

    @Test
    void refusalsUseNoAttemptsAndARestoreEndsTheirBackoff() throws Exception {
        web.update(spec -> spec.setRestart(RestartPolicy.newBuilder().setMaxAttempts(2))).settleFor(10_000);
        for (int i = 0; i < 15; i++) {
            web.advance(5 * 60_000);
            cluster.refuseStart("has lost its data");
        }
        web.settleFor(1_000);
        assertThat(web.newest(1).getDesired().getState()).isEqualTo(TaskState.TASK_STATE_READY);
        assertThat(web.newest(1).getRestart().getAttempts()).isZero();
        assertThat(announcesNextTry()).isTrue();

        cluster.restore("data", "n1", "n1", false).runUntil(Phase.COMPLETED);
        assertThat(cluster.started()).isEqualTo("n1");
        assertThat(announcesNextTry()).isFalse();
    }

    private boolean announcesNextTry() {
        return new Explanations(web.state(), web.now(), ManagerObservations.HEALTHY).all().stream()
                .anyMatch(Explanation::hasNextTry);
    }

    @Test
    void anUpdateOutlastsRefusalsUntilTheDataIsRestored() throws Exception {
        updateWithRefusals(8);
        assertThat(RolloutStates.isInProgress(web.rollout())).isTrue();

        cluster.restore("data", "n1", "n1", false).runUntil(Phase.COMPLETED).web.settleFor(12_000);
        assertThat(web.update()).startsWith("completed");
        assertThat(web.countRunning("db:2")).isOne();
    }

    @Test
    void theProgressDeadlineNamesTheRefusal() {
        updateWithRefusals(8);
        web.advance(3 * 60_000);
        assertThat(web.rollout().getMessage()).contains("volume data has lost its data");
    }

    private void updateWithRefusals(int minutes) {
        web.update("db:2");
        while (web.oldest(1).getRevision() != web.service().getRevision()
                && !TaskStates.isTerminal(web.oldest(1))) {
            assertThat(web.stepAgents()).isTrue();
        }
        for (int i = 0; i < minutes; i++) {
            cluster.refuseStart("has lost its data").web.advance(60_000);
        }
    }
}
