package dev.mure.manager.state.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.Transaction;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SlotIndexTest {

    private final Scenario web = Scenario.nodes(2).create("v1", 4).settle();

    @Test
    void aSlotIsUnsteadyUntilItsFailedTaskIsReplaced() {
        web.observe(2, TaskState.TASK_STATE_FAILED);
        assertThat(index().unsteady()).containsExactly(2);

        web.advance(5_000).settle();
        assertThat(index().steadyCount()).isEqualTo(4);
        assertThat(index().withFailures()).containsExactly(2);
    }

    @Test
    void slotsFollowTheirNode() {
        web.availability("n1", Node.Availability.PAUSE);
        assertThat(index().unsteady()).containsExactly(1, 3);

        web.availability("n1", Node.Availability.ACTIVE);
        assertThat(index().unsteady()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, Integer.MAX_VALUE})
    void anySlotNumberCanBeApplied(int slot) {
        Task task = web.newest(1).toBuilder().setId("odd").setSlot(slot).build();
        ClusterState state = Applier.applyAhead(web.state(),
                Transaction.newBuilder().addMutations(Mutation.newBuilder().setCreateTask(task)).build()).state();
        assertThat(state.slotIndex("web").unsteady()).containsExactly(slot);
        SlotIndexes.assertCurrent(state);
    }

    @Test
    void fewAndManySlotsAreReadInOrder() {
        ClusterState state = web.scale(64).state();
        assertThat(state.tasksOfSlots("web", new TreeSet<>(List.of(60, 2, 99))))
                .extracting(Task::getSlot).containsExactly(2, 60);
        assertThat(state.tasksOfSlots("web", new TreeSet<>(List.of(60, 2, 99, 7, 8))))
                .extracting(Task::getSlot).containsExactly(2, 7, 8, 60);
    }

    private SlotIndex index() {
        return web.state().slotIndex("web");
    }
}
