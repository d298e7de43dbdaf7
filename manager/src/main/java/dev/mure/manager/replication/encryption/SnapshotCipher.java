package dev.mure.manager.replication.encryption;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.mure.v1.SnapshotHeader;
import dev.mure.v1.WrappedDataKey;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Encrypts or decrypts the records of one snapshot file, in order. Each file has its own key, so a record's number
 * serves as its nonce. Because the number and the header are both authenticated, no record can be omitted, reordered or
 * copied from another file.
 */
public final class SnapshotCipher {

    private static final String PURPOSE = "mure snapshot";
    private static final String WRAPPING = "mure data key";

    private final MessageKey key;
    private final byte[] associated;
    private long records;

    private SnapshotCipher(MessageKey key, byte[] associated) {
        this.key = key;
        this.associated = associated;
    }

    /**
     * Adds the encryption parameters to a new file's header. The file is encrypted with the newest key; a member that
     * lacks that key finds it in the header, wrapped with the previous key. With an empty ring the header is unchanged.
     *
     * @param confirmedKeyId every manager has the keys up to this id, so they are not included
     */
    public static void prepare(SnapshotHeader.Builder header, DataKeys keys, int settled) {
        KeyRing ring = keys.ring();
        ring.newest().ifPresent(newest -> header.setKeyId(newest.id())
                .setSalt(ByteString.copyFrom(keys.randomBytes(MessageKey.SALT_BYTES)))
                .addAllWrappedKeys(wrapped(keys, ring, settled)));
    }

    private static List<WrappedDataKey> wrapped(DataKeys keys, KeyRing ring, int settled) {
        List<WrappedDataKey> chain = new ArrayList<>();
        for (DataKey key : ring.keys().tailMap(Math.max(1, settled + 1)).values()) {
            var before = ring.keys().headMap(key.id());
            if (!before.isEmpty()) {
                DataKey under = before.lastEntry().getValue();
                ByteString salt = ByteString.copyFrom(keys.randomBytes(MessageKey.SALT_BYTES));
                ByteString nonce = ByteString.copyFrom(keys.randomBytes(MessageKey.NONCE_BYTES));
                chain.add(WrappedDataKey.newBuilder()
                        .setId(key.id())
                        .setUnderId(under.id())
                        .setSalt(salt)
                        .setNonce(nonce)
                        .setWrapped(ByteString.copyFrom(wrapping(under, salt)
                                .seal(nonce.toByteArray(), wrapAssociated(ring, key.id(), under.id()), key.encoded())))
                        .build());
            }
        }
        return chain;
    }

    /**
     * Returns the keys in a header that this manager lacks and can unwrap.
     *
     * @throws IntegrityException if a wrapped key fails authentication
     */
    public static List<DataKey> handedOn(SnapshotHeader header, KeyRing ring) throws IntegrityException {
        List<DataKey> found = new ArrayList<>();
        KeyRing known = ring;
        for (WrappedDataKey wrapped : header.getWrappedKeysList()) {
            DataKey under = known.keys().get(wrapped.getUnderId());
            if (under != null && !known.keys().containsKey(wrapped.getId())) {
                byte[] key = wrapping(under, wrapped.getSalt()).open(wrapped.getNonce().toByteArray(),
                        wrapAssociated(ring, wrapped.getId(), under.id()), wrapped.getWrapped().toByteArray(),
                        "data key " + wrapped.getId() + " in the snapshot");
                found.add(DataKey.of(wrapped.getId(), key));
                known = ring.with(found);
            }
        }
        return found;
    }

    /**
     * Returns the cipher for a file with the given header, positioned at the first record.
     *
     * @param header must have a key id
     * @param headerBytes the header as stored in the file
     */
    public static SnapshotCipher of(SnapshotHeader header, byte[] bytes, KeyRing ring) throws KeyMissingException {
        DataKey key = ring.find(header.getKeyId(), "the snapshot");
        byte[] place = (ring.clusterId() + ' ' + key.id() + ' ').getBytes(StandardCharsets.UTF_8);
        return new SnapshotCipher(MessageKey.derive(key.secret(), header.getSalt().toByteArray(), PURPOSE),
                ByteBuffer.allocate(place.length + bytes.length).put(place).put(bytes).array());
    }

    /** Encrypts the next record. */
    public ByteString seal(byte[] record) {
        return UnsafeByteOperations.unsafeWrap(key.seal(nonce(), associated, record));
    }

    /**
     * Decrypts the next record.
     *
     * @throws IntegrityException if the data was not encrypted as the next record of this file
     */
    public ByteString open(ByteString sealed) throws IntegrityException {
        long number = records;
        return UnsafeByteOperations.unsafeWrap(
                key.open(nonce(), associated, sealed.toByteArray(), "record " + number + " of the snapshot"));
    }

    private byte[] nonce() {
        return ByteBuffer.allocate(MessageKey.NONCE_BYTES).putLong(Integer.BYTES, records++).array();
    }

    private static MessageKey wrapping(DataKey under, ByteString salt) {
        return MessageKey.derive(under.secret(), salt.toByteArray(), WRAPPING);
    }

    private static byte[] wrapAssociated(KeyRing ring, int id, int under) {
        return (ring.clusterId() + ' ' + id + ' ' + under).getBytes(StandardCharsets.UTF_8);
    }
}
