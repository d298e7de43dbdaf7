package dev.mure.manager.api.control.trust;

import dev.mure.manager.operations.NextState;
import dev.mure.manager.replication.encryption.DataKey;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import dev.mure.v1.RotateDataKeyResponse;
import java.util.List;
import java.util.Optional;

/** Rotates the data key. */
record RotateDataKey(DataKey dataKey) implements Decision<RotateDataKeyResponse> {

    @Override
    public DecisionResult<RotateDataKeyResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        Cluster cluster = EncryptionKeys.requireCluster(pending);
        List<Mutation> mutations =
                EncryptionKeys.rotationMutations(cluster, EncryptionKeys.unlockKeyOf(pending), dataKey);
        return new DecisionResult<>(mutations, Optional.empty(), RotateDataKeyResponse.newBuilder()
                .setDataKeyId(EncryptionKeys.nextDataKeyId(cluster, dataKey))
                .setIndex(NextState.index(pending, mutations))
                .build());
    }
}
