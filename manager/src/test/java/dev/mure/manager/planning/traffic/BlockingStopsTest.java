package dev.mure.manager.planning.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.v1.Mutation;
import dev.mure.v1.Service;
import dev.mure.v1.Share;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig.Order;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which stops are drained briefly, with the real planners. */
class BlockingStopsTest {

    private final Scenario web = Scenario.nodes(2);

    /** Runs the agents until they are idle, and returns the tasks that were blocking at any step. */
    private Set<String> blockingTasks() {
        Set<String> seen = new HashSet<>();
        do {
            List<String> inRoute = ServiceRoutes.of(web.state(), "web").orElseThrow().getBlockingTaskIdsList();
            assertThat(web.state().tasksOfService("web"))
                    .filteredOn(task -> BlockingStops.isBlocking(web.state(), task))
                    .extracting(Task::getId).containsExactlyElementsOf(inRoute);
            seen.addAll(inRoute);
        } while (web.stepAgents());
        return seen;
    }

    @ParameterizedTest
    @CsvSource({"1, 1, STOP_FIRST, 1", "2, 2, STOP_FIRST, 2", "2, 1, STOP_FIRST, 0", "1, 1, START_FIRST, 0"})
    void onlyTheLastServingTasksBlock(int replicas, int parallelism, Order order, int blocking) {
        web.create("v1", replicas).domain().settleFor(5_000)
                .updatePolicy(update -> update.setOrder(order).setMinHealthy(Durations.fromMillis(1))
                        .setParallelism(Share.newBuilder().setCount(parallelism)))
                .update("v2");

        Set<String> seen = new HashSet<>();
        for (int second = 0; second < 10; second++) {
            seen.addAll(blockingTasks());
            web.advance(1_000);
        }

        assertThat(web.countRunning("v2")).isEqualTo(replicas);
        assertThat(seen).hasSize(blocking);
    }

    @Test
    void aTaskWithoutASuccessorIsDrainedAsUsual() {
        web.create("v1", 1).domain().settleFor(5_000).scale(0);

        assertThat(blockingTasks()).isEmpty();
    }

    @Test
    void aDrainPeriodThatTheUserSetIsKept() {
        Service.Builder service = web.create("v1", 1).domain().settleFor(5_000).service().toBuilder();
        service.getEndpointBuilder().setDrainPeriod(Durations.fromSeconds(30));
        web.commit(Mutation.newBuilder().setPutService(service)).update("v2");

        assertThat(blockingTasks()).isEmpty();
        assertThat(web.countRunning("v2")).isEqualTo(1);
    }
}
