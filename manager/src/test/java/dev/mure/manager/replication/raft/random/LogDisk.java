package dev.mure.manager.replication.raft.random;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;

/**
 * The disk under a member's log, which can be slow and can lose power. An entry counts as synced only once its bytes
 * were written to the segment's channel and a later {@code force} has returned; Ratis' flush index plays no part.
 *
 * <p>Only the contents of log segments are modeled. Other files, truncations, renames and deletions are durable at
 * once.
 */
final class LogDisk {

    private final String member;
    private final Faults faults;
    private final Promises promises;
    private final RoundTrace trace;
    private volatile boolean hasPower = true;

    LogDisk(String member, Faults faults, Promises promises, RoundTrace trace) {
        this.member = member;
        this.faults = faults;
        this.promises = promises;
        this.trace = trace;
    }

    /** Returns a channel that writes to this disk. Idempotent. */
    FileChannel attach(FileChannel segment) {
        try {
            return segment instanceof Segment ? segment : new Segment(segment);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Fails every sync from now on, including one in progress. The segment loses its unsynced end when it is closed. */
    void cutPower() {
        hasPower = false;
    }

    boolean hasPower() {
        return hasPower;
    }

    private final class Segment extends ForwardingFileChannel {

        private final ByteArrayOutputStream unsynced = new ByteArrayOutputStream();
        private long syncedLength;

        Segment(FileChannel file) throws IOException {
            super(file);
            syncedLength = file.position();
        }

        @Override
        public int write(ByteBuffer source) throws IOException {
            ByteBuffer copy = source.duplicate();
            byte[] written = new byte[file.write(source)];
            copy.get(written);
            unsynced.writeBytes(written);
            return written.length;
        }

        @Override
        public void force(boolean metadata) throws IOException {
            faults.awaitRelease(new Event.DiskSync(member));
            if (!hasPower) {
                throw new IOException("the test has cut the power");
            }
            syncedLength = file.position();
            // Each record is a length, an entry and a checksum.
            CodedInputStream records = CodedInputStream.newInstance(unsynced.toByteArray());
            while (!records.isAtEnd()) {
                promises.onSynced(TermIndex.valueOf(LogEntryProto.parseFrom(records.readByteArray())));
                records.skipRawBytes(Integer.BYTES);
            }
            unsynced.reset();
        }

        @Override
        protected void implCloseChannel() throws IOException {
            try (file) {
                if (!hasPower && unsynced.size() > 0) {
                    trace.add("LOST " + unsynced.size() + " unsynced bytes of " + member);
                    file.truncate(syncedLength);
                }
            }
        }
    }
}
