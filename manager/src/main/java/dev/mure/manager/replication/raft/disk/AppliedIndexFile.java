package dev.mure.manager.replication.raft.disk;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records, outside the log, the last entry that a member has both flushed and applied, so that a log that ends earlier
 * is detected as having lost entries. Written for every entry but never synced, so a power loss may leave an older
 * index, but never one that is too high. Thread-safe.
 */
public final class AppliedIndexFile implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(AppliedIndexFile.class);

    static final String FILE = "raft-applied";
    private static final int BYTES = 2 * Long.BYTES + Integer.BYTES;

    private final RandomAccessFile file;
    private final String peerId;
    private final Consumer<IOException> onFailure;
    private TermIndex applied;
    private TermIndex recorded;
    private boolean failed;

    private AppliedIndexFile(RandomAccessFile file, String peerId, TermIndex recorded,
            Consumer<IOException> onFailure) {
        this.file = file;
        this.peerId = peerId;
        this.recorded = recorded;
        this.onFailure = onFailure;
        applied = recorded;
    }

    /**
     * Opens a member's file, or creates it.
     *
     * @param onFailure called after the first failed write, which is also the last; must not block
     */
    public static AppliedIndexFile open(RaftSettings settings, RaftIdentity identity, Consumer<IOException> onFailure)
            throws IOException {
        Path path = path(settings);
        TermIndex stored = read(path, identity.peerId());
        RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw");
        // Allocate the space now, so that later writes succeed on a full disk.
        file.write(encode(stored, identity.peerId()));
        return new AppliedIndexFile(file, identity.peerId(), stored, onFailure);
    }

    /** Returns the file's path. */
    public static Path path(RaftSettings settings) {
        return settings.dataDir().resolve(FILE);
    }

    /** Returns the recorded entry; its index is -1 if there is none. */
    public synchronized TermIndex recorded() {
        return recorded;
    }

    /**
     * Called after an entry is applied.
     *
     * @param flushIndex the log index up to which the log is on disk: a leader may apply an entry that its followers
     *     have flushed before it has flushed the entry itself
     */
    public synchronized void onApplied(TermIndex entry, long flushIndex) {
        applied = entry;
        onFlushed(flushIndex);
    }

    /** Called when the log is on disk up to the given index. */
    public synchronized void onFlushed(long flushIndex) {
        if (applied.getIndex() <= recorded.getIndex() || applied.getIndex() > flushIndex || failed) {
            return;
        }
        try {
            file.seek(0);
            file.write(encode(applied, peerId));
            recorded = applied;
        } catch (IOException e) {
            failed = true;
            onFailure.accept(e);
        }
    }

    private static byte[] encode(TermIndex position, String peerId) {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES).putLong(position.getTerm()).putLong(position.getIndex());
        return bytes.putInt(checksum(bytes.array(), peerId)).array();
    }

    /** Includes the peer id, so that the file of a former member in the same directory is invalid. */
    private static int checksum(byte[] bytes, String peerId) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, 2 * Long.BYTES);
        crc.update(peerId.getBytes(StandardCharsets.UTF_8));
        return (int) crc.getValue();
    }

    /** A power loss may leave a file of zeros, so invalid content counts as no record and does not prevent startup. */
    private static TermIndex read(Path file, String peerId) throws IOException {
        byte[] bytes = Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
        if (bytes.length != BYTES || ByteBuffer.wrap(bytes).getInt(2 * Long.BYTES) != checksum(bytes, peerId)) {
            return TermIndex.INITIAL_VALUE;
        }
        ByteBuffer position = ByteBuffer.wrap(bytes);
        return TermIndex.valueOf(position.getLong(), position.getLong());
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
