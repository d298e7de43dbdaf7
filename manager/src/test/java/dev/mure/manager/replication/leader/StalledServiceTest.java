package dev.mure.manager.replication.leader;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.PlanningRound;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.orchestrator.Planners;
import dev.mure.manager.state.limits.EntryLimit;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Runs the real planners on a service whose bind mounts have such long paths, on so many nodes, that their record fits
 * into no log entry.
 */
class StalledServiceTest {

    private static final int NODES = 12;

    private final AtomicInteger ids = new AtomicInteger();
    private final ContainedPlanning planning =
            new ContainedPlanning(new PlanningRound(Planners.inOrder(() -> "new" + ids.incrementAndGet())));
    private final Scenario cluster = Scenario.nodes(NODES).create("web:1", NODES).settle();
    private final Service large = cluster.service();
    private final long now = cluster.now();
    private ClusterState state = cluster.state();

    @BeforeEach
    void stall() {
        Revision.Builder revision = state.currentRevision(large).orElseThrow().toBuilder();
        for (int i = 0; i < 100; i++) {
            revision.getTaskBuilder().getContainerBuilder().addMountsBuilder().setType(Mount.Type.BIND)
                    .setSource("/" + i + "/x".repeat(2_000)).setTarget("/data" + i);
        }
        commit(Mutation.newBuilder().setPutRevision(revision).build());

        Plan _ = plan(Changes.everything(state));

        assertThat(planning.stalls().names()).containsExactly(large.getId());
    }

    private void commit(Mutation... mutations) {
        state = NextState.of(state, List.of(mutations), now);
    }

    private Plan plan(Changes changes, long nowMillis) {
        Plan plan = planning.run(state, changes, nowMillis);
        assertThat(plan.mutations()).allMatch(mutation -> EntryLimit.sizeOf(mutation) <= EntryLimit.CHANGE_BYTES);
        state = NextState.of(state, plan.mutations(), nowMillis);
        return plan;
    }

    private Plan plan(Changes changes) {
        return plan(changes, now);
    }

    private Plan change(Service.Builder service) {
        commit(Mutation.newBuilder().setPutService(service).build());
        return plan(Changes.due(List.of(TimerKey.service(service.getId()))));
    }

    private static ReplicatedMode replicas(int count) {
        return ReplicatedMode.newBuilder().setReplicas(count).build();
    }

    private List<Task> desiredTasks(String serviceId) {
        return state.tasksOfService(serviceId).stream().filter(TaskStates::isDesired).toList();
    }

    @Test
    void anotherServiceIsServedInTheSameRound() {
        Revision.Builder revision = cluster.state().currentRevision(large).orElseThrow().toBuilder();
        commit(Mutation.newBuilder().setPutRevision(revision.setServiceId("small")).build(),
                Mutation.newBuilder().setPutService(large.toBuilder().setId("small").setName("small")).build(),
                Mutation.newBuilder().setPutService(large.toBuilder().setReplicated(replicas(NODES + 1))).build());

        Plan _ = plan(Changes.everything(state));

        assertThat(desiredTasks("small")).hasSize(NODES).noneMatch(task -> task.getNodeId().isEmpty());
        assertThat(desiredTasks(large.getId())).as("without a task whose data could not be recorded").hasSize(NODES);
    }

    /** The planner of replicas asks for another round at once. */
    @Test
    void isRetriedWithBackoff() {
        TimerKey key = TimerKey.service(large.getId());

        assertThat(change(large.toBuilder().setReplicated(replicas(5_000))).wakeups().times())
                .containsEntry(key, now + 1_000);
        assertThat(plan(Changes.due(List.of(key)), now + 1_000).wakeups().times()).containsEntry(key, now + 3_000);
        assertThat(planning.stalls().names()).containsExactly(large.getId());
    }

    @Test
    void recoversAfterScalingDown() {
        Plan _ = change(large.toBuilder().setReplicated(replicas(2)));
        Plan _ = plan(Changes.due(List.of(TimerKey.service(large.getId()))), now + 1_000);

        assertThat(desiredTasks(large.getId())).hasSize(2);
        assertThat(planning.stalls().names()).isEmpty();
    }

    @Test
    void canBeRemoved() {
        Plan _ = change(large.toBuilder().setRemoved(true));

        assertThat(desiredTasks(large.getId())).isEmpty();
        assertThat(planning.stalls().names()).isEmpty();
    }
}
