package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Batch;
import dev.mure.v1.Transaction;
import java.util.ArrayList;
import java.util.List;

/** Simulates the committed log and the state that results from it. */
final class ReplicatedLog {

    /** Receives each applied transaction. */
    @FunctionalInterface
    interface Listener {
        void onApplied(ClusterState before, ClusterState after, Transaction transaction);
    }

    private final Timeline timeline;
    private final List<Listener> listeners = new ArrayList<>();
    private final List<Batch> entries = new ArrayList<>();
    private ClusterState state = ClusterState.empty();
    private long appliedAt;

    ReplicatedLog(Timeline timeline) {
        this.timeline = timeline;
    }

    void addListener(Listener listener) {
        listeners.add(listener);
    }

    ClusterState state() {
        return state;
    }

    int size() {
        return entries.size();
    }

    /** Returns the state clock as a manager computes it: the clock of the last entry plus the time elapsed since. */
    long clock() {
        return state.clockMillis() + timeline.now() - appliedAt;
    }

    /**
     * Appends a transaction with its resulting state. {@link #checkReplicas} later verifies that replaying the log
     * yields the same state.
     */
    void append(long term, Transaction transaction, ClusterState result) {
        Batch batch = Batch.newBuilder().setTerm(term).addTransactions(transaction).build();
        entries.add(batch);
        ClusterState before = state;
        state = result;
        appliedAt = timeline.now();
        listeners.forEach(listener -> listener.onApplied(before, state, transaction));
    }

    /**
     * Checks that replaying the whole log on another member yields the same state, and that the indexes match those
     * rebuilt from the objects.
     */
    void checkReplicas() {
        ClusterState replica = ClusterState.empty();
        for (Batch entry : entries) {
            replica = Applier.apply(replica, entry, entry.getTerm()).state();
        }
        assertSameState(replica, state);
        assertSameState(ClusterState.restore(state.snapshotHeader().build(), state.records().iterator()), state);
    }

    static void assertSameState(ClusterState actual, ClusterState expected) {
        assertThat(actual.records().toList()).isEqualTo(expected.records().toList());
        assertThat(actual.unassignedTasks()).isEqualTo(expected.unassignedTasks());
        assertThat(actual.leavingTasks()).isEqualTo(expected.leavingTasks());
        expected.services()
                .forEach(service -> assertThat(actual.tasksOfService(service.getId()))
                        .isEqualTo(expected.tasksOfService(service.getId())));
        expected.nodes()
                .forEach(node -> assertThat(actual.tasksOnNode(node.getId()))
                        .isEqualTo(expected.tasksOnNode(node.getId())));
    }
}
