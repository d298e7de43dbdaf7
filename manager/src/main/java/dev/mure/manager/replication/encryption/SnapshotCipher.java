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
    private static final String WRAPPING_PURPOSE = "mure data key";

    private final MessageKey key;
    private final byte[] associatedData;
    private long recordCount;

    private SnapshotCipher(MessageKey key, byte[] associatedData) {
        this.key = key;
        this.associatedData = associatedData;
    }

    /**
     * Adds the encryption parameters to a new file's header. The file is encrypted with the newest key; a member that
     * lacks that key finds it in the header, wrapped with the previous key. With an empty ring the header is unchanged.
     *
     * @param confirmedKeyId every manager has the keys up to this id, so they are not included
     */
    public static void prepareHeader(SnapshotHeader.Builder header, DataKeys keys, int confirmedKeyId) {
        KeyRing ring = keys.ring();
        ring.newest().ifPresent(newest -> header.setKeyId(newest.id())
                .setSalt(ByteString.copyFrom(keys.randomBytes(MessageKey.SALT_BYTES)))
                .addAllWrappedKeys(wrapKeys(keys, ring, confirmedKeyId)));
    }

    private static List<WrappedDataKey> wrapKeys(DataKeys keys, KeyRing ring, int confirmedKeyId) {
        List<WrappedDataKey> chain = new ArrayList<>();
        for (DataKey key : ring.keys().tailMap(Math.max(1, confirmedKeyId + 1)).values()) {
            var olderKeys = ring.keys().headMap(key.id());
            if (!olderKeys.isEmpty()) {
                DataKey parent = olderKeys.lastEntry().getValue();
                ByteString salt = ByteString.copyFrom(keys.randomBytes(MessageKey.SALT_BYTES));
                ByteString nonce = ByteString.copyFrom(keys.randomBytes(MessageKey.NONCE_BYTES));
                chain.add(WrappedDataKey.newBuilder()
                        .setId(key.id())
                        .setUnderId(parent.id())
                        .setSalt(salt)
                        .setNonce(nonce)
                        .setWrapped(ByteString.copyFrom(wrappingKey(parent, salt)
                                .seal(nonce.toByteArray(), wrappingAssociatedData(ring, key.id(), parent.id()),
                                        key.encoded())))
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
    public static List<DataKey> unwrapKeys(SnapshotHeader header, KeyRing ring) throws IntegrityException {
        List<DataKey> unwrapped = new ArrayList<>();
        KeyRing known = ring;
        for (WrappedDataKey wrapped : header.getWrappedKeysList()) {
            DataKey parent = known.keys().get(wrapped.getUnderId());
            if (parent != null && !known.keys().containsKey(wrapped.getId())) {
                byte[] key = wrappingKey(parent, wrapped.getSalt()).open(wrapped.getNonce().toByteArray(),
                        wrappingAssociatedData(ring, wrapped.getId(), parent.id()), wrapped.getWrapped().toByteArray(),
                        "data key " + wrapped.getId() + " in the snapshot");
                unwrapped.add(DataKey.of(wrapped.getId(), key));
                known = ring.with(unwrapped);
            }
        }
        return unwrapped;
    }

    /**
     * Returns the cipher for a file with the given header, positioned at the first record.
     *
     * @param header must have a key id
     * @param headerBytes the header as stored in the file
     */
    public static SnapshotCipher of(SnapshotHeader header, byte[] headerBytes, KeyRing ring)
            throws KeyMissingException {
        DataKey key = ring.find(header.getKeyId(), "the snapshot");
        byte[] prefix = (ring.clusterId() + ' ' + key.id() + ' ').getBytes(StandardCharsets.UTF_8);
        return new SnapshotCipher(MessageKey.derive(key.secret(), header.getSalt().toByteArray(), PURPOSE),
                ByteBuffer.allocate(prefix.length + headerBytes.length).put(prefix).put(headerBytes).array());
    }

    /** Encrypts the next record. */
    public ByteString seal(byte[] record) {
        return UnsafeByteOperations.unsafeWrap(key.seal(nextNonce(), associatedData, record));
    }

    /**
     * Decrypts the next record.
     *
     * @throws IntegrityException if the data was not encrypted as the next record of this file
     */
    public ByteString open(ByteString sealed) throws IntegrityException {
        long number = recordCount;
        return UnsafeByteOperations.unsafeWrap(
                key.open(nextNonce(), associatedData, sealed.toByteArray(), "record " + number + " of the snapshot"));
    }

    private byte[] nextNonce() {
        return ByteBuffer.allocate(MessageKey.NONCE_BYTES).putLong(Integer.BYTES, recordCount++).array();
    }

    private static MessageKey wrappingKey(DataKey parent, ByteString salt) {
        return MessageKey.derive(parent.secret(), salt.toByteArray(), WRAPPING_PURPOSE);
    }

    private static byte[] wrappingAssociatedData(KeyRing ring, int id, int parent) {
        return (ring.clusterId() + ' ' + id + ' ' + parent).getBytes(StandardCharsets.UTF_8);
    }
}
