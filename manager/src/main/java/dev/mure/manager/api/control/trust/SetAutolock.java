package dev.mure.manager.api.control.trust;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.replication.encryption.DataKey;
import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import dev.mure.v1.SetAutolockResponse;
import java.util.List;
import java.util.Optional;

/**
 * Enables or disables autolock. Enabling also rotates the data key, because the earlier keys were readable by anyone
 * with access to a manager's data directory.
 *
 * @param unlockKey used only when enabling
 * @param dataKey used only when enabling
 */
record SetAutolock(boolean enabled, UnlockKey unlockKey, DataKey dataKey) implements Decision<SetAutolockResponse> {

    @Override
    public DecisionResult<SetAutolockResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        Cluster cluster = EncryptionKeys.requireCluster(pending);
        boolean wasEnabled = !cluster.getEncryption().getUnlockKey().isEmpty();
        List<Mutation> mutations = wasEnabled == enabled ? List.of() : toggleMutations(cluster);
        return new DecisionResult<>(mutations, Optional.empty(), SetAutolockResponse.newBuilder()
                .setChanged(!mutations.isEmpty())
                .setIndex(NextState.index(pending, mutations))
                .build());
    }

    private List<Mutation> toggleMutations(Cluster cluster) {
        return enabled
                ? EncryptionKeys.rotationMutations(cluster, Optional.of(unlockKey), dataKey)
                : List.of(Mutation.newBuilder()
                        .setPutCluster(cluster.toBuilder()
                                .setEncryption(cluster.getEncryption().toBuilder().clearUnlockKey()))
                        .build());
    }
}
