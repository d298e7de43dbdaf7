package dev.mure.manager.replication.leader;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Batch;
import dev.mure.v1.Mutation;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.Transaction;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how much work the planners receive in one round. */
class WorkQueueTest {

    private final WorkQueue queue = new WorkQueue();

    @Test
    void batchesServicesUpToTheTaskLimit() {
        ClusterState state = withTasks(30, 30, 60, 500, 0, 1);
        queue.add(Changes.everything(state));

        List<List<String>> rounds = new ArrayList<>();
        while (queue.hasWork()) {
            Changes changes = queue.take(0, state, 100);
            if (!changes.services().isEmpty()) {
                rounds.add(List.copyOf(changes.services()));
            }
            assertThat(changes.tasks()).hasSizeLessThanOrEqualTo(100);
        }

        assertThat(rounds).containsExactly(List.of("s0", "s1"), List.of("s2"), List.of("s3"), List.of("s4", "s5"));
    }

    @Test
    void includesRemovedObjects() {
        ClusterState state = withTasks(3);
        queue.add(Changes.everything(state));

        Changes batch = queue.take(0, ClusterState.empty(), 100);

        assertThat(batch).isEqualTo(Changes.everything(state));
        assertThat(queue.hasWork()).isFalse();
    }

    /** Returns a state with one service per count, each with that number of tasks. */
    static ClusterState withTasks(int... counts) {
        Transaction.Builder transaction = Transaction.newBuilder();
        for (int service = 0; service < counts.length; service++) {
            String id = "s" + service;
            transaction.addMutations(Mutation.newBuilder().setPutService(Service.newBuilder().setId(id).setName(id)));
            for (int slot = 1; slot <= counts[service]; slot++) {
                transaction.addMutations(Mutation.newBuilder()
                        .setCreateTask(Task.newBuilder().setId(id + "-" + slot).setServiceId(id).setSlot(slot)));
            }
        }
        return Applier.apply(ClusterState.empty(), Batch.newBuilder().addTransactions(transaction).build(), 0).state();
    }
}
