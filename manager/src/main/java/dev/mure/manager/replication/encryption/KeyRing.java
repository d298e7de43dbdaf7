package dev.mure.manager.replication.encryption;

import com.google.protobuf.ByteString;
import dev.mure.v1.DataKeyRing;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * The cluster's data keys that a manager has. The newest key encrypts; older keys decrypt data written earlier. An
 * empty ring belongs to a cluster that stores everything in plaintext, as created by versions that predate encryption.
 *
 * @param clusterId bound into everything that is encrypted
 * @param keys by id, at most {@link #MAX_KEYS}
 */
public record KeyRing(String clusterId, SortedMap<Integer, DataKey> keys) {

    /**
     * Number of newest keys to retain. After that many rotations, data encrypted with an older key is no longer read.
     */
    public static final int MAX_KEYS = 32;

    public KeyRing {
        TreeMap<Integer, DataKey> retained = new TreeMap<>(keys);
        while (retained.size() > MAX_KEYS) {
            retained.pollFirstEntry();
        }
        keys = Collections.unmodifiableSortedMap(retained);
    }

    public static KeyRing empty(String clusterId) {
        return new KeyRing(clusterId, Collections.emptySortedMap());
    }

    /** Returns a ring with one newly generated key. */
    public static KeyRing generate(String clusterId, int id, RandomGenerator random) {
        return empty(clusterId).with(List.of(DataKey.generate(id, random)));
    }

    /** Returns the key to encrypt with; empty if encryption is off. */
    public Optional<DataKey> newest() {
        return keys.isEmpty() ? Optional.empty() : Optional.of(keys.lastEntry().getValue());
    }

    /** Returns the id of the newest key; 0 if there is none. */
    public int newestId() {
        return newest().map(DataKey::id).orElse(0);
    }

    /**
     * Returns the key with the given id.
     *
     * @param description describes the encrypted data, for the error message
     */
    DataKey find(int id, String description) throws KeyMissingException {
        return Optional.ofNullable(keys.get(id)).orElseThrow(() -> new KeyMissingException(description, id, this));
    }

    /** Returns a ring that also has the given keys. */
    public KeyRing with(Collection<DataKey> added) {
        TreeMap<Integer, DataKey> all = new TreeMap<>(keys);
        added.forEach(key -> all.put(key.id(), key));
        return new KeyRing(clusterId, all);
    }

    /** Serializes the ring, for the key file and for joining managers. */
    public DataKeyRing toProto() {
        DataKeyRing.Builder message = DataKeyRing.newBuilder();
        keys.values().forEach(key -> message.addKeysBuilder()
                .setId(key.id())
                .setKey(ByteString.copyFrom(key.encoded())));
        return message.build();
    }

    /**
     * Returns the keys in a serialized ring.
     *
     * @throws IllegalArgumentException if a key is invalid
     */
    public static List<DataKey> keys(DataKeyRing message) {
        return message.getKeysList().stream().map(key -> DataKey.of(key.getId(), key.getKey().toByteArray())).toList();
    }

    /** Lists only the key ids, because this string appears in logs. */
    @Override
    public String toString() {
        return keys.keySet().stream().map(String::valueOf).collect(Collectors.joining(", "));
    }
}
