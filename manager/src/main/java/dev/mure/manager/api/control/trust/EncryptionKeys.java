package dev.mure.manager.api.control.trust;

import com.google.protobuf.ByteString;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.replication.encryption.DataKey;
import dev.mure.manager.replication.encryption.KeyRing;
import dev.mure.manager.replication.encryption.UnlockKey;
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
 * The keys that log, snapshots and key files are encrypted with, as operators see them.
 *
 * @param ring the data keys of this manager
 * @param random where keys come from; a secure one
 */
public record EncryptionKeys(Supplier<KeyRing> ring, RandomGenerator random) {

    GetUnlockKeyResponse unlockKey(ClusterState state) {
        return GetUnlockKeyResponse.newBuilder()
                .setUnlockKey(unlockKeyOf(state).map(UnlockKey::text).orElse(""))
                .setIndex(state.index())
                .build();
    }

    SetAutolock setAutolock(boolean enabled) {
        return new SetAutolock(enabled, UnlockKey.fresh(random), nextDataKey());
    }

    RotateUnlockKey rotateUnlockKey() {
        return new RotateUnlockKey(UnlockKey.fresh(random), nextDataKey());
    }

    RotateDataKey rotateDataKey() {
        return new RotateDataKey(nextDataKey());
    }

    /** Its id is one that no key of this manager has; the state may know a higher one. */
    private DataKey nextDataKey() {
        return DataKey.fresh(ring.get().newestId() + 1, random);
    }

    /** With what the managers lock their key files; empty without autolock. */
    public static Optional<UnlockKey> unlockKeyOf(ClusterState state) {
        return state.cluster().flatMap(cluster -> UnlockKey.in(cluster.getEncryption()));
    }

    public static Cluster cluster(ClusterState state) throws RejectedException {
        return state.cluster()
                .orElseThrow(() -> new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                        "this cluster is not initialised yet"));
    }

    /** A new data key; after an exchange of the unlock key, if there is one, for it is put on top of what that leaves. */
    static List<Mutation> exchange(Cluster cluster, Optional<UnlockKey> lock, DataKey fresh) {
        ClusterEncryption.Builder encryption = cluster.getEncryption().toBuilder().clearUnlockKey();
        lock.ifPresent(key -> encryption.setUnlockKey(ByteString.copyFrom(key.encoded())));
        int id = nextId(cluster, fresh);
        return List.of(
                Mutation.newBuilder().setPutCluster(cluster.toBuilder().setEncryption(encryption)).build(),
                Mutation.newBuilder()
                        .setBeginDataKey(BeginDataKey.newBuilder()
                                .setId(id)
                                .setKey(ByteString.copyFrom(fresh.encoded())))
                        .build());
    }

    static int nextId(Cluster cluster, DataKey fresh) {
        return Math.max(cluster.getEncryption().getDataKeyId() + 1, fresh.id());
    }
}
