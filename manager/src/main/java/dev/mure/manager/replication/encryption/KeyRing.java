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
 * The data keys of a cluster that a manager has. The newest encrypts, the older ones read what was written before. A ring without a
 * key belongs to a cluster that stores everything in clear, as builds before encryption made them.
 *
 * @param clusterId part of everything that is encrypted
 * @param keys by id, at most {@link #KEPT}
 */
public record KeyRing(String clusterId, SortedMap<Integer, DataKey> keys) {

    /** So many keys are kept, the newest. What an older one encrypted is read by nobody any more after so many rotations. */
    public static final int KEPT = 32;

    public KeyRing {
        TreeMap<Integer, DataKey> kept = new TreeMap<>(keys);
        while (kept.size() > KEPT) {
            kept.pollFirstEntry();
        }
        keys = Collections.unmodifiableSortedMap(kept);
    }

    /** Without a key. */
    public static KeyRing empty(String clusterId) {
        return new KeyRing(clusterId, Collections.emptySortedMap());
    }

    /** With one new key. */
    public static KeyRing fresh(String clusterId, int id, RandomGenerator random) {
        return empty(clusterId).with(List.of(DataKey.fresh(id, random)));
    }

    /** The key that encrypts; empty if nothing is encrypted. */
    public Optional<DataKey> newest() {
        return keys.isEmpty() ? Optional.empty() : Optional.of(keys.lastEntry().getValue());
    }

    /** Id of the newest key; 0 if there is none. */
    public int newestId() {
        return newest().map(DataKey::id).orElse(0);
    }

    /**
     * A key of the ring.
     *
     * @param what is encrypted with it, for the message
     */
    DataKey find(int id, String what) throws KeyMissingException {
        return Optional.ofNullable(keys.get(id)).orElseThrow(() -> new KeyMissingException(what, id, this));
    }

    /** With these keys too. */
    public KeyRing with(Collection<DataKey> more) {
        TreeMap<Integer, DataKey> all = new TreeMap<>(keys);
        more.forEach(key -> all.put(key.id(), key));
        return new KeyRing(clusterId, all);
    }

    /** For the key file and for managers that join. */
    public DataKeyRing message() {
        DataKeyRing.Builder message = DataKeyRing.newBuilder();
        keys.values().forEach(key -> message.addKeysBuilder()
                .setId(key.id())
                .setKey(ByteString.copyFrom(key.encoded())));
        return message.build();
    }

    /**
     * The keys of a message.
     *
     * @throws IllegalArgumentException if one of them is none
     */
    public static List<DataKey> keys(DataKeyRing message) {
        return message.getKeysList().stream().map(key -> DataKey.of(key.getId(), key.getKey().toByteArray())).toList();
    }

    /** Their ids: this is what gets into logs. */
    @Override
    public String toString() {
        return keys.keySet().stream().map(String::valueOf).collect(Collectors.joining(", "));
    }
}
