package dev.mure.manager.replication.encryption;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.mure.v1.Envelope;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts payloads of the log and decrypts them. The leader encrypts once and every member stores the same bytes, so nonces must be
 * unique over all members that ever lead with a data key: each process takes its own salt, and with it a key that nobody else uses,
 * and random nonces under that. Thread-safe.
 */
public final class LogCipher {

    private static final String PURPOSE = "mure log";

    /** Far below the 2^32 messages that one key is good for. */
    private static final int MESSAGES_PER_SALT = 1 << 24;

    /** A derived key with what it was derived from. */
    private record Derived(int keyId, ByteString salt, MessageKey key) {}

    private final DataKeys keys;
    private final String purpose;
    private final Object sealing = new Object();
    private final Object opening = new Object();
    private @Nullable Derived sealer;
    private int sealed;
    /** Entries of one leader follow one another. */
    private @Nullable Derived opener;

    /** The cipher of one member. */
    public LogCipher(DataKeys keys) {
        this(keys, PURPOSE);
    }

    /**
     * A cipher for something else.
     *
     * @param purpose what it encrypts, so that it can't pass for a part of the log
     */
    LogCipher(DataKeys keys, String purpose) {
        this.keys = keys;
        this.purpose = purpose;
    }

    /** Puts a payload into an envelope, encrypted with the newest key; in clear if there is none. */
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
     * Takes a payload out of an envelope.
     *
     * @param what is read, for messages
     * @throws KeyMissingException if it is encrypted with a key that is not there
     * @throws IntegrityException if it is not what was put in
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
