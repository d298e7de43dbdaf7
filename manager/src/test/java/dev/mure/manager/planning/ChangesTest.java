package dev.mure.manager.planning;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.LoseSession;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.OpenSession;
import dev.mure.v1.TaskState;
import dev.mure.v1.Transaction;
import java.util.List;
import org.junit.jupiter.api.Test;

class ChangesTest {

    @Test
    void aSessionThatIsLostOrOpenedDoesNotAffectTheTasksOfItsNode() {
        Scenario web = Scenario.nodes(1).create("v1", 2).settle();
        Node node = web.state().node("n1").orElseThrow();
        Mutation.Builder lose = Mutation.newBuilder()
                .setLoseSession(LoseSession.newBuilder().setNodeId("n1").setSessionId(node.getSession().getId()));
        OpenSession.Builder open = OpenSession.newBuilder().setNodeId("n1").setSessionId("next").setManagerId("m2")
                .setDescription(node.getDescription());

        for (Mutation.Builder mutation : List.of(lose, Mutation.newBuilder().setOpenSession(open))) {
            Changes changes = changesOf(web.state(), mutation);
            assertThat(changes.sessions()).containsExactly("n1");
            assertThat(changes.tasksIn(web.state())).isEmpty();
        }
        open.getDescriptionBuilder().setArchitecture("riscv64");
        assertThat(changesOf(web.state(), Mutation.newBuilder().setOpenSession(open)).tasksIn(web.state())).hasSize(2);
    }

    private static Changes changesOf(ClusterState before, Mutation.Builder mutation) {
        ApplyResult applied = Applier.applyAhead(before,
                Transaction.newBuilder().setClockMillis(before.clockMillis()).addMutations(mutation).build());
        return Changes.between(before, applied.delta(), applied.state());
    }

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
