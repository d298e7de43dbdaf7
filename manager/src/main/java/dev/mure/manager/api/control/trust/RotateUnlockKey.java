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
import dev.mure.v1.RotateUnlockKeyResponse;
import java.util.List;
import java.util.Optional;

/**
 * Rotates the unlock key together with the data key, because anyone with an old key file and the old unlock key has the
 * old data keys.
 */
record RotateUnlockKey(UnlockKey unlockKey, DataKey dataKey) implements Decision<RotateUnlockKeyResponse> {

    @Override
    public DecisionResult<RotateUnlockKeyResponse> decide(ClusterState pending, long nowMillis)
            throws RejectedException {
        Cluster cluster = EncryptionKeys.requireCluster(pending);
        if (cluster.getEncryption().getUnlockKey().isEmpty()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "no unlock key is set: 'mure swarm update --autolock=true' sets one");
        }
        List<Mutation> mutations = EncryptionKeys.rotationMutations(cluster, Optional.of(unlockKey), dataKey);
        return new DecisionResult<>(mutations, Optional.empty(),
                RotateUnlockKeyResponse.newBuilder().setIndex(NextState.index(pending, mutations)).build());
    }
}
