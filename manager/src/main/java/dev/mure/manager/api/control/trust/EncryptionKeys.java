package dev.mure.manager.api.control.trust;

import com.google.protobuf.ByteString;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.replication.encryption.DataKey;
import dev.mure.manager.replication.encryption.KeyRing;
import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.BeginDataKey;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterEncryption;
import dev.mure.v1.GetUnlockKeyResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.RotateDataKeyResponse;
import dev.mure.v1.RotateUnlockKeyResponse;
import dev.mure.v1.SetAutolockResponse;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Operator requests for the keys that encrypt the Raft log, snapshots and key files.
 *
 * @param ring this manager's data keys
 * @param random a secure source of new keys
 */
public record EncryptionKeys(Supplier<KeyRing> ring, RandomGenerator random) {

    GetUnlockKeyResponse unlockKey(ClusterState state) {
        return GetUnlockKeyResponse.newBuilder()
                .setUnlockKey(unlockKeyOf(state).map(UnlockKey::format).orElse(""))
                .setIndex(state.index())
                .build();
    }

    SetAutolock setAutolock(boolean enabled) {
        return new SetAutolock(enabled, UnlockKey.generate(random), nextDataKey());
    }

    RotateUnlockKey rotateUnlockKey() {
        return new RotateUnlockKey(UnlockKey.generate(random), nextDataKey());
    }

    RotateDataKey rotateDataKey() {
        return new RotateDataKey(nextDataKey());
    }

    /**
     * Generates a data key whose id is higher than any in this manager's key ring. The state may already have a higher
     * id.
     */
    private DataKey nextDataKey() {
        return DataKey.generate(ring.get().newestId() + 1, random);
    }

    /** Returns the key with which managers lock their key files; empty if autolock is off. */
    public static Optional<UnlockKey> unlockKeyOf(ClusterState state) {
        return state.cluster().flatMap(cluster -> UnlockKey.from(cluster.getEncryption()));
    }

    public static Cluster requireCluster(ClusterState state) throws RejectedException {
        return state.cluster()
                .orElseThrow(() -> new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                        "this cluster is not initialised yet"));
    }

    /**
     * Returns the mutations that set or clear the unlock key and then introduce a new data key. The unlock key comes
     * first, because the data key mutation applies on top of the resulting cluster object.
     */
    static List<Mutation> rotationMutations(Cluster cluster, Optional<UnlockKey> unlockKey, DataKey newKey) {
        ClusterEncryption.Builder encryption = cluster.getEncryption().toBuilder().clearUnlockKey();
        unlockKey.ifPresent(key -> encryption.setUnlockKey(ByteString.copyFrom(key.encoded())));
        int id = nextDataKeyId(cluster, newKey);
        return List.of(
                Mutation.newBuilder().setPutCluster(cluster.toBuilder().setEncryption(encryption)).build(),
                Mutation.newBuilder()
                        .setBeginDataKey(BeginDataKey.newBuilder()
                                .setId(id)
                                .setKey(ByteString.copyFrom(newKey.encoded())))
                        .build());
    }

    static int nextDataKeyId(Cluster cluster, DataKey newKey) {
        return Math.max(cluster.getEncryption().getDataKeyId() + 1, newKey.id());
    }

    /**
     * Enables or disables autolock. Enabling also rotates the data key, because the earlier keys were readable by
     * anyone with access to a manager's data directory.
     *
     * @param unlockKey used only when enabling
     * @param dataKey used only when enabling
     */
    record SetAutolock(boolean enabled, UnlockKey unlockKey,
            DataKey dataKey) implements Decision<SetAutolockResponse> {

        @Override
        public DecisionResult<SetAutolockResponse> decide(ClusterState pending, long nowMillis)
                throws RejectedException {
            Cluster cluster = requireCluster(pending);
            boolean wasEnabled = !cluster.getEncryption().getUnlockKey().isEmpty();
            List<Mutation> mutations = wasEnabled == enabled ? List.of() : toggleMutations(cluster);
            return new DecisionResult<>(mutations, Optional.empty(), SetAutolockResponse.newBuilder()
                    .setChanged(!mutations.isEmpty())
                    .setIndex(NextState.index(pending, mutations))
                    .build());
        }

        private List<Mutation> toggleMutations(Cluster cluster) {
            return enabled
                    ? rotationMutations(cluster, Optional.of(unlockKey), dataKey)
                    : List.of(Mutation.newBuilder()
                            .setPutCluster(cluster.toBuilder()
                                    .setEncryption(cluster.getEncryption().toBuilder().clearUnlockKey()))
                            .build());
        }
    }

    /**
     * Rotates the unlock key together with the data key, because anyone with an old key file and the old unlock key has
     * the old data keys.
     */
    record RotateUnlockKey(UnlockKey unlockKey, DataKey dataKey) implements Decision<RotateUnlockKeyResponse> {

        @Override
        public DecisionResult<RotateUnlockKeyResponse> decide(ClusterState pending, long nowMillis)
                throws RejectedException {
            Cluster cluster = requireCluster(pending);
            if (cluster.getEncryption().getUnlockKey().isEmpty()) {
                throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                        "no unlock key is set: 'mure swarm update --autolock=true' sets one");
            }
            List<Mutation> mutations = rotationMutations(cluster, Optional.of(unlockKey), dataKey);
            return new DecisionResult<>(mutations, Optional.empty(),
                    RotateUnlockKeyResponse.newBuilder().setIndex(NextState.index(pending, mutations)).build());
        }
    }

    /** Rotates the data key. */
    record RotateDataKey(DataKey dataKey) implements Decision<RotateDataKeyResponse> {

        @Override
        public DecisionResult<RotateDataKeyResponse> decide(ClusterState pending, long nowMillis)
                throws RejectedException {
            Cluster cluster = requireCluster(pending);
            List<Mutation> mutations =
                    rotationMutations(cluster, unlockKeyOf(pending), dataKey);
            return new DecisionResult<>(mutations, Optional.empty(), RotateDataKeyResponse.newBuilder()
                    .setDataKeyId(nextDataKeyId(cluster, dataKey))
                    .setIndex(NextState.index(pending, mutations))
                    .build());
        }
    }
}
