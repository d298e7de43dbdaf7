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
 * Encodes batches as log entry data, and decodes them. The only place that converts between Mure's protobuf and Ratis'
 * shaded copy. Thread-safe.
 *
 * @param cipher encrypts and decrypts the entries
 */
public record EntryCodec(LogCipher cipher) {

    private static final String ENTRY_DESCRIPTION = "the log entry";

    public ByteString encode(Batch batch) {
        return UnsafeByteOperations.unsafeWrap(cipher.seal(Applier.FORMAT, batch.toByteArray()).toByteArray());
    }

    /**
     * Decodes an entry.
     *
     * @throws InvalidProtocolBufferException if the data is not a Mure entry; this happens on every member alike
     * @throws UnsupportedEntryException if a newer version wrote the entry
     * @throws KeyMissingException if the entry is encrypted with a key that this member does not have
     * @throws IntegrityException if the entry fails authentication; other members may have an intact copy
     */
    public Batch decode(ByteString bytes)
            throws InvalidProtocolBufferException, KeyMissingException, IntegrityException {
        Envelope envelope = Envelope.parseFrom(bytes.asReadOnlyByteBuffer());
        requireSupportedFormat(envelope, ENTRY_DESCRIPTION);
        return Batch.parseFrom(cipher.open(envelope, ENTRY_DESCRIPTION));
    }

    /** Rejects an envelope with a missing or unsupported format. */
    static void requireSupportedFormat(Envelope envelope, String description) throws InvalidProtocolBufferException {
        if (envelope.getFormat() == 0) {
            throw new InvalidProtocolBufferException(description + " has no format");
        }
        if (envelope.getFormat() != Applier.FORMAT) {
            throw new UnsupportedEntryException(description + " has format " + envelope.getFormat()
                    + ", this version reads format " + Applier.FORMAT
                    + ": install the version that the other managers run");
        }
    }
}
