package dev.mure.manager.replication.raft;

import dev.mure.manager.state.store.TransactionResult;
import java.util.List;

/** The outcome of a proposed batch. */
public sealed interface CommitOutcome {

    /**
     * Committed, and applied on this member.
     *
     * @param results one per transaction, in order, including rejected transactions
     * @param stateIndex the state index after the batch
     */
    record Applied(List<TransactionResult> results, long stateIndex) implements CommitOutcome {
        public Applied {
            results = List.copyOf(results);
        }
    }

    /** The batch was never passed to the log, so it is definitely not applied, now or later. */
    record Dropped(String reason) implements CommitOutcome {}

    /** The batch may have been committed, or may still be. The term is closed. */
    record Unknown(Throwable cause) implements CommitOutcome {}
}
