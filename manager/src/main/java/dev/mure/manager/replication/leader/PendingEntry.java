package dev.mure.manager.replication.leader;

import dev.mure.manager.replication.raft.CommitOutcome;
import dev.mure.manager.state.store.TransactionResult;
import dev.mure.v1.Batch;
import dev.mure.v1.Transaction;
import java.util.ArrayList;
import java.util.List;

/** The log entry being built: its transactions, and the callbacks to run once they are committed. */
final class PendingEntry {

    private final Batch.Builder batch;
    private final List<Runnable> callbacks = new ArrayList<>();
    private int bytes;
    private boolean confirmsLeadership;

    PendingEntry(long term, int featureLevel) {
        batch = Batch.newBuilder().setTerm(term).setFeatureLevel(featureLevel);
    }

    /**
     * Appends a transaction.
     *
     * @param featureLevel the cluster's feature level after the transaction
     */
    void add(Transaction transaction, int featureLevel) {
        batch.addTransactions(transaction).setFeatureLevel(featureLevel);
        bytes += transaction.getSerializedSize();
    }

    /** Registers a callback to run after the commit. */
    void afterCommit(Runnable callback) {
        callbacks.add(callback);
    }

    /** Has the entry committed even if it stays empty: a quorum that accepts it has not elected a later leader. */
    void confirmLeadership() {
        confirmsLeadership = true;
    }

    boolean needsCommit() {
        return confirmsLeadership || !isEmpty();
    }

    boolean isEmpty() {
        return batch.getTransactionsCount() == 0;
    }

    boolean canFit(Transaction transaction, int maxTransactions, int maxBytes) {
        return batch.getTransactionsCount() < maxTransactions && bytes + transaction.getSerializedSize() <= maxBytes;
    }

    Batch batch() {
        return batch.build();
    }

    /**
     * Runs all callbacks.
     *
     * @throws IllegalStateException if the log rejected a transaction that was decided on the pending state, which
     *     means that the pending state is wrong
     */
    void onCommitted(CommitOutcome.Applied outcome) {
        for (TransactionResult result : outcome.results()) {
            if (result instanceof TransactionResult.Rejected rejected) {
                throw new IllegalStateException("a decided transaction was rejected: " + rejected.reason());
            }
        }
        callbacks.forEach(Runnable::run);
    }
}
