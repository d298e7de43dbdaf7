package dev.mure.manager.state.store;

import java.util.List;

/**
 * The outcome of applying a batch.
 *
 * @param state the next state
 * @param delta the difference from the previous state
 * @param results one per transaction, in order
 */
public record ApplyResult(ClusterState state, StateDelta delta, List<TransactionResult> results) {
    public ApplyResult {
        results = List.copyOf(results);
    }
}
