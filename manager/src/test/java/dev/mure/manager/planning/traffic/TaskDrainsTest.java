package dev.mure.manager.planning.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.planning.Scenario;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.SettledRoutes;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig.Order;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the drain periods of a service without a domain, with the real planners. */
class TaskDrainsTest {

    private final Scenario web = Scenario.nodes(2).agentFeatureLevel("n1", FeatureLevel.CURRENT)
            .agentFeatureLevel("n2", FeatureLevel.CURRENT).create("v1", 1).publish(8080).settleFor(6_000)
            .updatePolicy(update -> update.setOrder(Order.START_FIRST))
            .rollbackPolicy(rollback -> rollback.setOrder(Order.START_FIRST));

    /** Runs the cluster for a while, and returns the periods with which tasks were stopped, in seconds. */
    private Set<Long> periods() {
        Set<Long> periods = new HashSet<>();
        for (int second = 0; second < 30; second++) {
            do {
                for (Task task : web.state().leavingTasks()) {
                    web.commit(Mutation.newBuilder()
                            .setSettleRoutes(SettledRoutes.newBuilder().setIndex(web.state().index())));
                    periods.add(TaskDrains.period(web.state(), web.service(), task).getSeconds());
                }
            } while (web.stepAgents());
            web.advance(1_000);
        }
        return periods;
    }

    @ParameterizedTest
    @CsvSource({"START_FIRST, 5", "AUTO, 5", "STOP_FIRST, 0"})
    void anOldTaskDrainsIfItsSuccessorServes(Order order, long seconds) {
        web.updatePolicy(update -> update.setOrder(order)).update("v2");
        assertThat(periods()).containsExactly(seconds);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 60})
    void anExplicitPeriodTakesPrecedence(long seconds) {
        Service.Builder service = web.service().toBuilder();
        service.getEndpointBuilder().setDrainPeriod(Durations.fromSeconds(seconds));
        web.commit(Mutation.newBuilder().setPutService(service)).update("v2");
        assertThat(periods()).containsExactly(seconds);
    }

    @Test
    void tasksThatShareDataDoNotWait() {
        web.update(spec -> spec.setContainer(spec.getContainer().toBuilder()
                .addMounts(Mount.newBuilder().setType(Mount.Type.VOLUME).setSource("data").setTarget("/files"))));
        assertThat(periods()).as("only the new task has the volume").containsExactly(5L);
        web.update("v2");
        assertThat(periods()).containsExactly(0L);
    }

    @Test
    void aRollbackDoesNotWaitButALaterMoveDoes() {
        web.update("v2").settleFor(30_000).rollback();
        assertThat(periods()).containsExactly(0L);
        web.availability(web.newest(1).getNodeId(), Node.Availability.DRAIN);
        assertThat(periods()).containsExactly(5L);
    }

    @Test
    void scalingDownDoesNotWait() {
        web.scale(2).settleFor(6_000).scale(1);
        assertThat(periods()).containsExactly(0L);
    }
}
