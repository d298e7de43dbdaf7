package dev.mure.manager.replication.encryption;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.mure.v1.Envelope;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts and decrypts log payloads. The leader encrypts once and every member stores the same bytes, so nonces must
 * be unique across all members that ever lead with a data key: each process picks its own salt, and thereby a derived
 * key that no other process uses, and uses random nonces under that key. Thread-safe.
 */
public final class LogCipher {

    private static final String PURPOSE = "mure log";

    /** Far below the limit of 2^32 messages per key. */
    private static final int MESSAGES_PER_SALT = 1 << 24;

    /** A derived key, with the data key id and the salt that it was derived from. */
    private record DerivedKey(int keyId, ByteString salt, MessageKey key) {}

    private final DataKeys keys;
    private final String purpose;
    private final Object sealLock = new Object();
    private final Object openLock = new Object();
    private @Nullable DerivedKey sealingKey;
    private int sealedCount;
    /** Cached, because the entries of one leader are consecutive. */
    private @Nullable DerivedKey openingKey;

    /** Creates the log cipher of one member. */
    public LogCipher(DataKeys keys) {
        this(keys, PURPOSE);
    }

    /**
     * Creates a cipher for data other than the log.
     *
     * @param purpose separates the derived keys, so that the data cannot be passed off as a log entry
     */
    LogCipher(DataKeys keys, String purpose) {
        this.keys = keys;
        this.purpose = purpose;
    }

    /** Wraps a payload in an envelope, encrypted with the newest key, or in plaintext if there is no key. */
    public Envelope seal(int format, byte[] payload) {
        KeyRing ring = keys.ring();
        if (ring.newest().isEmpty()) {
            return Envelope.newBuilder().setFormat(format).setPayload(UnsafeByteOperations.unsafeWrap(payload)).build();
        }
        synchronized (sealLock) {
            DerivedKey derived = sealingKeyFor(ring.newest().get());
            byte[] nonce = keys.randomBytes(MessageKey.NONCE_BYTES);
            sealedCount++;
            return Envelope.newBuilder()
                    .setFormat(format)
                    .setKeyId(derived.keyId)
                    .setSalt(derived.salt)
                    .setNonce(UnsafeByteOperations.unsafeWrap(nonce))
                    .setPayload(UnsafeByteOperations.unsafeWrap(
                            derived.key.seal(nonce, associatedData(ring, derived.keyId, format), payload)))
                    .build();
        }
    }

    private DerivedKey sealingKeyFor(DataKey newest) {
        DerivedKey current = sealingKey;
        if (current == null || current.keyId != newest.id() || sealedCount == MESSAGES_PER_SALT) {
            current = derive(newest, ByteString.copyFrom(keys.randomBytes(MessageKey.SALT_BYTES)));
            sealingKey = current;
            sealedCount = 0;
        }
        return current;
    }

    /**
     * Returns the decrypted payload of an envelope.
     *
     * @param description describes the data, for error messages
     * @throws KeyMissingException if the payload is encrypted with a key that is not in the ring
     * @throws IntegrityException if the payload fails authentication
     */
    public ByteString open(Envelope envelope, String description) throws KeyMissingException, IntegrityException {
        if (envelope.getKeyId() == 0) {
            return envelope.getPayload();
        }
        KeyRing ring = keys.ring();
        DataKey key = ring.find(envelope.getKeyId(), description);
        synchronized (openLock) {
            DerivedKey current = openingKey;
            if (current == null || current.keyId != key.id() || !current.salt.equals(envelope.getSalt())) {
                current = derive(key, envelope.getSalt());
                openingKey = current;
            }
            return UnsafeByteOperations.unsafeWrap(current.key.open(envelope.getNonce().toByteArray(),
                    associatedData(ring, key.id(), envelope.getFormat()), envelope.getPayload().toByteArray(),
                    description));
        }
    }

    private DerivedKey derive(DataKey key, ByteString salt) {
        return new DerivedKey(key.id(), salt, MessageKey.derive(key.secret(), salt.toByteArray(), purpose));
    }

    private static byte[] associatedData(KeyRing ring, int keyId, int format) {
        return (ring.clusterId() + ' ' + keyId + ' ' + format).getBytes(StandardCharsets.UTF_8);
    }
}
