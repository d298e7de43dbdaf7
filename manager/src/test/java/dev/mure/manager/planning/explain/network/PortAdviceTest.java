package dev.mure.manager.planning.explain.network;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.v1.Explanation;
import dev.mure.v1.Mutation;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Rollout;
import dev.mure.v1.UpdateConfig.Order;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PortAdviceTest {

    @ParameterizedTest
    @CsvSource({"false, update, AUTO", "true, update, AUTO", "false, rollback, AUTO", "true, rollback, AUTO",
        "false, update, STOP_FIRST", "true, rollback, STOP_FIRST"})
    void anotherOrderUnblocksStartFirstWithAHostPort(boolean global, String kind, Order order) {
        Scenario web = (global ? Scenario.nodes(2).createGlobal("v1") : Scenario.nodes(2).create("v1", 2))
                .update(spec -> spec.addPorts(PortConfig.newBuilder().setProtocol(PortConfig.Protocol.TCP)
                        .setTargetPort(80).setPublishedPort(8080).setMode(PortConfig.PublishMode.HOST)))
                .settleFor(30_000).update("v2").settleFor(30_000);
        if (kind.equals("update")) {
            web.updatePolicy(policy -> policy.setOrder(Order.START_FIRST)).update("v1");
        } else {
            web.rollbackPolicy(policy -> policy.setOrder(Order.START_FIRST)).rollback();
        }
        web.settleFor(30_000);

        assertThat(new Explanations(web.state(), web.now(), ManagerObservations.HEALTHY).all())
                .extracting(Explanation::getCommand).containsOnly("mure service update --" + kind + "-order auto web");

        // That command replaces the rollout's policy.
        Rollout.Builder rollout = web.rollout().toBuilder();
        rollout.getPolicyBuilder().setOrder(order);
        web.commit(Mutation.newBuilder().setPutRollout(rollout)).settleFor(30_000);
        assertThat(web.countRunning("v1")).isEqualTo(2);
    }
}
