package dev.mure.manager.state.store;

import java.util.List;

/** The outcome of one transaction of a batch. */
public sealed interface TransactionResult {

    /**
     * All mutations were applied, except those that a guard skipped.
     *
     * @param index the state index after the transaction
     * @param skipped the positions of the skipped mutations, ascending
     */
    record Applied(long index, List<Integer> skipped) implements TransactionResult {
        public Applied {
            skipped = List.copyOf(skipped);
        }
    }

    /**
     * No mutation was applied.
     *
     * @param reason a human-readable description of the violated precondition
     */
    record Rejected(String reason) implements TransactionResult {}
}
