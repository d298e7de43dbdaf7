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
    private record Derived(int keyId, ByteString salt, MessageKey key) {}

    private final DataKeys keys;
    private final String purpose;
    private final Object sealing = new Object();
    private final Object opening = new Object();
    private @Nullable Derived sealer;
    private int sealed;
    /** Cached, because the entries of one leader are consecutive. */
    private @Nullable Derived opener;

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
        synchronized (sealing) {
            Derived derived = sealer(ring.newest().get());
            byte[] nonce = keys.randomBytes(MessageKey.NONCE_BYTES);
            sealed++;
            return Envelope.newBuilder()
                    .setFormat(format)
                    .setKeyId(derived.keyId)
                    .setSalt(derived.salt)
                    .setNonce(UnsafeByteOperations.unsafeWrap(nonce))
                    .setPayload(UnsafeByteOperations.unsafeWrap(
                            derived.key.seal(nonce, associated(ring, derived.keyId, format), payload)))
                    .build();
        }
    }

    private Derived sealer(DataKey newest) {
        Derived present = sealer;
        if (present == null || present.keyId != newest.id() || sealed == MESSAGES_PER_SALT) {
            present = derive(newest, ByteString.copyFrom(keys.randomBytes(MessageKey.SALT_BYTES)));
            sealer = present;
            sealed = 0;
        }
        return present;
    }

    /**
     * Returns the decrypted payload of an envelope.
     *
     * @param description describes the data, for error messages
     * @throws KeyMissingException if the payload is encrypted with a key that is not in the ring
     * @throws IntegrityException if the payload fails authentication
     */
    public ByteString open(Envelope envelope, String what) throws KeyMissingException, IntegrityException {
        if (envelope.getKeyId() == 0) {
            return envelope.getPayload();
        }
        KeyRing ring = keys.ring();
        DataKey key = ring.find(envelope.getKeyId(), what);
        synchronized (opening) {
            Derived present = opener;
            if (present == null || present.keyId != key.id() || !present.salt.equals(envelope.getSalt())) {
                present = derive(key, envelope.getSalt());
                opener = present;
            }
            return UnsafeByteOperations.unsafeWrap(present.key.open(envelope.getNonce().toByteArray(),
                    associated(ring, key.id(), envelope.getFormat()), envelope.getPayload().toByteArray(), what));
        }
    }

    private Derived derive(DataKey key, ByteString salt) {
        return new Derived(key.id(), salt, MessageKey.derive(key.secret(), salt.toByteArray(), purpose));
    }

    private static byte[] associated(KeyRing ring, int keyId, int format) {
        return (ring.clusterId() + ' ' + keyId + ' ' + format).getBytes(StandardCharsets.UTF_8);
    }
}
