package dev.mure.manager.planning.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.Share;
import dev.mure.v1.UpdateConfig.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a service with an exclusive mount never runs a task alongside its successor. */
class ExclusiveOrderTest {

    private static Scenario startingFirst(String target) {
        return Scenario.nodes(2).agentFeatureLevel("n1", FeatureLevel.CURRENT)
                .agentFeatureLevel("n2", FeatureLevel.CURRENT).create("db:1", 0).update(task -> {
                    task.getContainerBuilder().addMountsBuilder().setType(Mount.Type.VOLUME).setSource("db")
                            .setTarget(target).getVolumeOptionsBuilder().getDriverConfigBuilder().setName("ceph");
                    return task;
                }).updatePolicy(policy -> policy.setOrder(Order.START_FIRST))
                .rollbackPolicy(policy -> policy.setOrder(Order.START_FIRST)).scale(1).settleFor(10_000);
    }

    /** Lets the cluster converge, and returns the most tasks that ran at once. */
    private static long peak(Scenario db) {
        long peak = 0;
        for (int step = 0; step < 30; step++) {
            db.advance(1_000).stepAgents();
            peak = Math.max(peak, db.tasks(1).stream().filter(TaskStates::isRunning).count());
        }
        return peak;
    }

    @ParameterizedTest
    @CsvSource({"/data,1", "/uploads,2"})
    void updateRollbackAndDrain(String target, long expected) {
        Scenario db = startingFirst(target);

        assertThat(peak(db.update("db:2"))).isEqualTo(expected);
        assertThat(db.countRunning("db:2")).isOne();
        assertThat(peak(db.rollback())).isEqualTo(expected);
        assertThat(db.countRunning("db:1")).isOne();
        String node = db.newest(1).getNodeId();
        assertThat(peak(db.availability(node, Node.Availability.DRAIN))).isEqualTo(expected);
        assertThat(db.newest(1).getNodeId()).isNotEqualTo(node);
    }

    @Test
    void rolloutSaysWhy() {
        assertThat(startingFirst("/data").update("db:2").rollout().getSlots(0).getOrderReason())
                .isEqualTo("only one task may write /data");
    }

    @Test
    void waitingSuccessorFallsBackOnceTheMountIsExclusive() {
        Scenario db = startingFirst("/uploads").availability("n1", Node.Availability.PAUSE)
                .availability("n2", Node.Availability.PAUSE).update("db:2");
        db.commit(Mutation.newBuilder().setPutService(db.service().toBuilder().setShareVolumes(false)));
        db.availability("n2", Node.Availability.ACTIVE);

        assertThat(peak(db)).isOne();
        assertThat(db.countRunning("db:2")).isOne();
    }

    @Test
    void shareStageRetainsNoOldTask() {
        Scenario db = startingFirst("/data").domain();
        db.commit(Mutation.newBuilder().setPutService(db.service().toBuilder().setShareVolumes(false)));
        db.updatePolicy(policy -> policy.addShares(Share.newBuilder().setPercent(10)));

        assertThat(peak(db.update("db:2"))).isOne();
    }
}
