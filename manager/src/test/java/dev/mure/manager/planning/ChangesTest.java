package dev.mure.manager.planning;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.TaskState;
import dev.mure.v1.Transaction;
import org.junit.jupiter.api.Test;

class ChangesTest {

    @Test
    void removingATaskMarksTheOtherTasksOfItsSlotAsChanged() {
        Scenario web = Scenario.nodes(2).create("v1", 2).settle().observe(1, TaskState.TASK_STATE_FAILED);
        ClusterState before = web.state();
        ApplyResult afterRemoval = Applier.applyAhead(before, Transaction.newBuilder()
                .addMutations(Mutation.newBuilder().setRemoveTask(web.oldest(1).getId()))
                .build());
        assertThat(Changes.between(before, afterRemoval.delta(), afterRemoval.state()).tasks())
                .contains(web.newest(1).getId())
                .doesNotContain(web.newest(2).getId());
    }
}
