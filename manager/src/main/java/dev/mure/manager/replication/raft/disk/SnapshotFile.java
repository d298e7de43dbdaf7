package dev.mure.manager.replication.raft.disk;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.IntegrityException;
import dev.mure.manager.replication.encryption.KeyMissingException;
import dev.mure.manager.replication.encryption.KeyRing;
import dev.mure.manager.replication.encryption.SnapshotCipher;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Envelope;
import dev.mure.v1.SnapshotHeader;
import dev.mure.v1.SnapshotRecord;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.Iterator;
import java.util.Optional;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.MD5FileUtil;

/**
 * Reads and writes snapshot files. The format is a {@link SnapshotHeader}, then the number of {@link SnapshotRecord}s
 * that the header specifies, each in an {@link Envelope} and length-prefixed, then the CRC32C of all preceding bytes as
 * 4 big-endian bytes. The header describes how the records are encrypted.
 */
public final class SnapshotFile {

    private static final int TRAILER_BYTES = Integer.BYTES;
    private static final int BUFFER_BYTES = 1 << 16;

    private SnapshotFile() {}

    /**
     * Writes the state and syncs it to disk.
     *
     * @param file created or replaced
     * @param keys the newest key encrypts the records; they are plaintext if there is no key
     * @return the file's MD5, which Ratis expects in a digest file
     */
    public static MD5Hash write(Path file, ClusterState state, TermIndex position, DataKeys keys) throws IOException {
        MessageDigest md5 = MD5FileUtil.newMD5();
        CRC32C crc = new CRC32C();
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE,
                StandardOpenOption.TRUNCATE_EXISTING)) {
            OutputStream digested = new DigestOutputStream(
                    new BufferedOutputStream(Channels.newOutputStream(channel), BUFFER_BYTES), md5);
            OutputStream checked = new BufferedOutputStream(new CheckedOutputStream(digested, crc), BUFFER_BYTES);
            writeContent(checked, header(state, position, keys), state, keys.ring());
            checked.flush();
            digested.write(ByteBuffer.allocate(TRAILER_BYTES).putInt((int) crc.getValue()).array());
            digested.flush();
            channel.force(true);
        }
        return MD5Hash.newInstance(md5.digest());
    }

    private static SnapshotHeader header(ClusterState state, TermIndex position, DataKeys keys) {
        SnapshotHeader.Builder header =
                state.snapshotHeader().setRaftTerm(position.getTerm()).setRaftIndex(position.getIndex());
        int confirmedKeyId = state.cluster().map(cluster -> cluster.getEncryption().getSettledDataKeyId()).orElse(0);
        SnapshotCipher.prepareHeader(header, keys, confirmedKeyId);
        return header.build();
    }

    private static void writeContent(OutputStream out, SnapshotHeader header, ClusterState state, KeyRing ring)
            throws IOException {
        header.writeDelimitedTo(out);
        Optional<SnapshotCipher> cipher = cipher(header, header.toByteArray(), ring);
        for (Iterator<SnapshotRecord> records = state.records().iterator(); records.hasNext();) {
            byte[] record = records.next().toByteArray();
            Envelope.newBuilder()
                    .setFormat(Applier.FORMAT)
                    .setKeyId(header.getKeyId())
                    .setPayload(cipher.isPresent()
                            ? cipher.get().seal(record)
                            : UnsafeByteOperations.unsafeWrap(record))
                    .build()
                    .writeDelimitedTo(out);
        }
    }

    private static Optional<SnapshotCipher> cipher(SnapshotHeader header, byte[] headerBytes, KeyRing ring)
            throws KeyMissingException {
        return header.getKeyId() == 0 ? Optional.empty() : Optional.of(SnapshotCipher.of(header, headerBytes, ring));
    }

    /**
     * Reads the state, and stores any data keys from the header that this member lacks.
     *
     * @param position the position according to the file name
     * @throws SnapshotDamagedException if the file is corrupt
     * @throws KeyMissingException if the file is encrypted with a key that this member does not have
     * @throws dev.mure.manager.state.store.UnsupportedEntryException if a newer version wrote the file
     */
    public static ClusterState read(Path file, TermIndex position, DataKeys keys) throws IOException {
        verifyChecksum(file);
        try (InputStream in = Files.newInputStream(file)) {
            CodedInputStream coded = CodedInputStream.newInstance(in, BUFFER_BYTES);
            coded.setSizeLimit(Integer.MAX_VALUE);
            byte[] headerBytes = coded.readByteArray();
            SnapshotHeader header = SnapshotHeader.parseFrom(headerBytes);
            if (header.getRaftTerm() != position.getTerm() || header.getRaftIndex() != position.getIndex()) {
                throw new SnapshotDamagedException(file + " holds the state at " + header.getRaftTerm() + "_"
                        + header.getRaftIndex() + ", which does not match its name");
            }
            keys.add(SnapshotCipher.unwrapKeys(header, keys.ring()));
            Optional<SnapshotCipher> cipher = cipher(header, headerBytes, keys.ring());
            return SnapshotRecords.restore(header, coded, stored -> decode(stored, header, cipher));
        } catch (InvalidProtocolBufferException | IntegrityException e) {
            throw new SnapshotDamagedException(file + " is damaged: " + e.getMessage());
        }
    }

    /** True if the file's checksum is valid. */
    static boolean isIntact(Path file) throws IOException {
        try {
            verifyChecksum(file);
            return true;
        } catch (SnapshotDamagedException e) {
            return false;
        }
    }

    private static void verifyChecksum(Path file) throws IOException {
        long size = Files.size(file);
        if (size < TRAILER_BYTES) {
            throw new SnapshotDamagedException(file + " is damaged: it has only " + size + " bytes");
        }
        CRC32C crc = new CRC32C();
        try (InputStream in = new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES)) {
            CheckedInputStream checked = new CheckedInputStream(in, crc);
            checked.skipNBytes(size - TRAILER_BYTES);
            if (new DataInputStream(in).readInt() != (int) crc.getValue()) {
                throw new SnapshotDamagedException(file + " is damaged: its checksum is wrong");
            }
        }
    }

    private static SnapshotRecord decode(byte[] stored, SnapshotHeader header, Optional<SnapshotCipher> cipher)
            throws IOException {
        Envelope envelope = Envelope.parseFrom(stored);
        EntryCodec.requireSupportedFormat(envelope, "a record of the snapshot");
        if (envelope.getKeyId() != header.getKeyId()) {
            throw new IntegrityException("a record of the snapshot has a different key than its header specifies");
        }
        ByteString payload = envelope.getPayload();
        return SnapshotRecord.parseFrom(cipher.isPresent() ? cipher.get().open(payload) : payload);
    }
}
