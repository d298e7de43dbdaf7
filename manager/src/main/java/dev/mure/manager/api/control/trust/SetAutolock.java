package dev.mure.manager.api.control.trust;

import dev.mure.manager.api.common.NextState;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.replication.encryption.DataKey;
import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import dev.mure.v1.SetAutolockResponse;
import java.util.List;
import java.util.Optional;

/**
 * Turns autolock on or off. On, there is a new data key too: those before lay in the managers' directories so that everybody could read them
 * who read the directory.
 *
 * @param unlockKey for when it is turned on
 * @param dataKey for when it is turned on
 */
record SetAutolock(boolean enabled, UnlockKey unlockKey, DataKey dataKey) implements Decision<SetAutolockResponse> {

    @Override
    public DecisionResult<SetAutolockResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        Cluster cluster = EncryptionKeys.cluster(pending);
        boolean on = !cluster.getEncryption().getUnlockKey().isEmpty();
        List<Mutation> mutations = on == enabled ? List.of() : change(cluster);
        return new DecisionResult<>(mutations, Optional.empty(), SetAutolockResponse.newBuilder()
                .setChanged(!mutations.isEmpty())
                .setIndex(NextState.index(pending, mutations))
                .build());
    }

    private List<Mutation> change(Cluster cluster) {
        return enabled
                ? EncryptionKeys.exchange(cluster, Optional.of(unlockKey), dataKey)
                : List.of(Mutation.newBuilder()
                        .setPutCluster(cluster.toBuilder()
                                .setEncryption(cluster.getEncryption().toBuilder().clearUnlockKey()))
                        .build());
    }
}
