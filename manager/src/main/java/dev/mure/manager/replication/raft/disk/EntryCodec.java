package dev.mure.manager.replication.raft.disk;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.mure.manager.replication.encryption.IntegrityException;
import dev.mure.manager.replication.encryption.KeyMissingException;
import dev.mure.manager.replication.encryption.LogCipher;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.UnsupportedEntryException;
import dev.mure.v1.Batch;
import dev.mure.v1.Envelope;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * A batch as bytes of the log, and back. The only place where our protobuf and the copy inside Ratis meet. Thread-safe.
 *
 * @param cipher encrypts what is written and decrypts what is read
 */
public record EntryCodec(LogCipher cipher) {

    private static final String ENTRY = "the log entry";

    public ByteString encode(Batch batch) {
        return UnsafeByteOperations.unsafeWrap(cipher.seal(Applier.FORMAT, batch.toByteArray()).toByteArray());
    }

    /**
     * Reads an entry.
     *
     * @throws InvalidProtocolBufferException if these are no bytes of ours; the same on every member
     * @throws UnsupportedEntryException if a newer build wrote them
     * @throws KeyMissingException if they are encrypted with a key that this member does not have
     * @throws IntegrityException if they are not what was encrypted; other members may have what was
     */
    public Batch decode(ByteString bytes) throws InvalidProtocolBufferException, KeyMissingException, IntegrityException {
        Envelope envelope = Envelope.parseFrom(bytes.asReadOnlyByteBuffer());
        requireKnown(envelope, ENTRY);
        return Batch.parseFrom(cipher.open(envelope, ENTRY));
    }

    /** Refuses an envelope of another format. */
    static void requireKnown(Envelope envelope, String what) throws InvalidProtocolBufferException {
        if (envelope.getFormat() == 0) {
            throw new InvalidProtocolBufferException(what + " has no format");
        }
        if (envelope.getFormat() != Applier.FORMAT) {
            throw new UnsupportedEntryException(what + " has format " + envelope.getFormat()
                    + ", this build reads format " + Applier.FORMAT
                    + ": install the version that the other managers run");
        }
    }
}
