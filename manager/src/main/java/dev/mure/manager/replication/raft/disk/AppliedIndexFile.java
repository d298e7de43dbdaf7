package dev.mure.manager.replication.raft.disk;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How far a member had the log on its disk and applied, beside the log: a log that ends before is one that lost something. Written at
 * each entry and left to the system to bring to disk, so that a power loss may leave an older mark, never one that says too much.
 * Thread-safe.
 */
public final class AppliedIndexFile implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(AppliedIndexFile.class);

    private static final String FILE = "raft-applied";
    private static final int BYTES = 2 * Long.BYTES + Integer.BYTES;

    private final RandomAccessFile file;
    private final String peerId;
    private TermIndex applied;
    private TermIndex noted;
    private boolean failed;

    private AppliedIndexFile(RandomAccessFile file, String peerId, TermIndex noted) {
        this.file = file;
        this.peerId = peerId;
        this.noted = noted;
        applied = noted;
    }

    /** Goes on with the mark of a member, or begins one. */
    public static AppliedIndexFile open(RaftSettings settings, RaftIdentity identity) throws IOException {
        Path path = in(settings);
        TermIndex before = read(path, identity.peerId());
        RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw");
        // Now, so that a disk that is full later does not matter.
        file.write(encode(before, identity.peerId()));
        return new AppliedIndexFile(file, identity.peerId(), before);
    }

    /** Where it is. */
    public static Path in(RaftSettings settings) {
        return settings.dataDir().resolve(FILE);
    }

    /** What is noted; index -1 if nothing is. */
    public synchronized TermIndex noted() {
        return noted;
    }

    /**
     * An entry was applied.
     *
     * @param flushed log index up to which the log is on disk: a leader may apply what is on the disks of the others before it is on
     *        its own
     */
    public synchronized void applied(TermIndex entry, long flushed) {
        applied = entry;
        flushed(flushed);
    }

    /** The log is on disk up to an index. */
    public synchronized void flushed(long flushed) {
        if (applied.getIndex() <= noted.getIndex() || applied.getIndex() > flushed || failed) {
            return;
        }
        try {
            file.seek(0);
            file.write(encode(applied, peerId));
            noted = applied;
        } catch (IOException e) {
            failed = true;
            log.warn("How far the log was applied can't be noted any more: {}", e.toString());
        }
    }

    private static byte[] encode(TermIndex mark, String peerId) {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES).putLong(mark.getTerm()).putLong(mark.getIndex());
        return bytes.putInt(checksum(bytes.array(), peerId)).array();
    }

    /** With the peer id, so that the mark of a former member in the same directory is none. */
    private static int checksum(byte[] bytes, String peerId) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, 2 * Long.BYTES);
        crc.update(peerId.getBytes(StandardCharsets.UTF_8));
        return (int) crc.getValue();
    }

    /** A power loss may leave a file of zeros, so what can't be read is no mark and no reason not to start. */
    private static TermIndex read(Path file, String peerId) throws IOException {
        byte[] bytes = Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
        if (bytes.length != BYTES || ByteBuffer.wrap(bytes).getInt(2 * Long.BYTES) != checksum(bytes, peerId)) {
            return TermIndex.INITIAL_VALUE;
        }
        ByteBuffer mark = ByteBuffer.wrap(bytes);
        return TermIndex.valueOf(mark.getLong(), mark.getLong());
    }

    @Override
    public synchronized void close() {
        failed = true;
        try {
            file.close();
        } catch (IOException e) {
            log.debug("{}", e.toString());
        }
    }
}
