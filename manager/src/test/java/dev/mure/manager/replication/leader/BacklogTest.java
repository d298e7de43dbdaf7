package dev.mure.manager.replication.leader;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.state.store.ClusterState;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BacklogTest {

    private final Backlog backlog = new Backlog();

    @Test
    void thatOfASmallClusterIsOneSlice() {
        ClusterState state = WorkQueueTest.withTasks(200, 200);
        backlog.fill(state, 0);

        assertThat(backlog.take(state, 0)).isEqualTo(Changes.everything(state));
        assertThat(backlog.isDue(false, 0)).isFalse();
    }

    @Test
    void yieldsToDecisionsButNotForever() {
        backlog.fill(WorkQueueTest.withTasks(1), 1_000);

        assertThat(backlog.isDue(false, 1_000)).isTrue();
        assertThat(backlog.isDue(true, 1_199)).isFalse();
        assertThat(backlog.isDue(true, 1_200)).isTrue();
    }

    @Test
    void pausesAfterItsFirstSliceWhileAgentsReconnectButNotForever() {
        ClusterState state = WorkQueueTest.withTasks(2_000);
        backlog.fill(state, 1_000);
        backlog.onSessionsChanged(1_000);
        assertThat(backlog.isDue(false, 1_000)).isTrue();
        backlog.take(state, 1_000);
        backlog.onReconciled(1_000, 1_000);

        backlog.onSessionsChanged(1_100);
        assertThat(backlog.millisUntilDue(1_100)).isEqualTo(500);
        backlog.onSessionsChanged(2_900);
        assertThat(backlog.isDue(false, 2_999)).isFalse();
        assertThat(backlog.isDue(false, 3_000)).isTrue();
    }

    @ParameterizedTest(name = "after a first slice of {0} ms, the next has {1} tasks")
    @CsvSource({"0, 500", "20, 500", "40, 250", "2000, 100"})
    void adaptsItsSlicesAndOmitsNothing(long millis, int nextTasks) {
        ClusterState state = WorkQueueTest.withTasks(2_000);
        backlog.fill(state, 0);
        Set<String> tasks = new HashSet<>(backlog.take(state, 0).tasks());
        backlog.onReconciled(0, millis);

        tasks.addAll(backlog.take(state, millis).tasks());
        assertThat(tasks).hasSize(500 + nextTasks);
        while (backlog.hasWork()) {
            tasks.addAll(backlog.take(state, millis).tasks());
        }
        assertThat(tasks).hasSize(2_000);
    }
}
