package dev.mure.manager.api.control.trust;

import com.google.protobuf.ByteString;
import dev.mure.manager.replication.encryption.DataKey;
import dev.mure.manager.replication.encryption.KeyRing;
import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.BeginDataKey;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterEncryption;
import dev.mure.v1.GetUnlockKeyResponse;
import dev.mure.v1.Mutation;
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
}
