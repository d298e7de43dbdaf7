package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.encryption.DataKey;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.KeyLock;
import dev.mure.manager.replication.encryption.KeyRing;
import dev.mure.manager.replication.encryption.LogCipher;
import dev.mure.manager.replication.raft.disk.EntryCodec;
import java.security.SecureRandom;
import java.util.List;

/** In-memory data keys that all start with the same first key. */
public final class TestKeys {

    public static final KeyRing RING = KeyRing.empty(TestCluster.CLUSTER_ID).with(List.of(DataKey.of(1, new byte[32])));

    private TestKeys() {}

    public static DataKeys fresh() {
        return of(RING);
    }

    public static DataKeys of(KeyRing ring) {
        return new DataKeys(ring, KeyLock.NONE, (storedRing, lock) -> {}, new SecureRandom());
    }

    public static EntryCodec codec() {
        return new EntryCodec(new LogCipher(fresh()));
    }
}
