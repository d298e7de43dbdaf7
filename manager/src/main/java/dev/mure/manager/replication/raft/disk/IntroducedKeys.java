package dev.mure.manager.replication.raft.disk;

import dev.mure.manager.replication.encryption.DataKey;
import dev.mure.manager.state.store.TransactionResult;
import dev.mure.v1.Batch;
import dev.mure.v1.BeginDataKey;
import dev.mure.v1.Mutation;
import java.util.ArrayList;
import java.util.List;

/** Extracts the data keys that a log entry introduces. */
public final class IntroducedKeys {

    private IntroducedKeys() {}

    /** Returns the keys of the mutations that were applied, ignoring rejected transactions and skipped mutations. */
    public static List<DataKey> of(Batch batch, List<TransactionResult> results) {
        List<DataKey> keys = new ArrayList<>();
        for (int i = 0; i < results.size(); i++) {
            if (results.get(i) instanceof TransactionResult.Applied(long index, List<Integer> skipped)) {
                List<Mutation> mutations = batch.getTransactions(i).getMutationsList();
                for (int position = 0; position < mutations.size(); position++) {
                    if (mutations.get(position).hasBeginDataKey() && !skipped.contains(position)) {
                        BeginDataKey key = mutations.get(position).getBeginDataKey();
                        keys.add(DataKey.of(key.getId(), key.getKey().toByteArray()));
                    }
                }
            }
        }
        return keys;
    }
}
