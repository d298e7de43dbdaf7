package dev.mure.manager.replication.raft.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("raft")
class LogCheckTest {

    private static final int PADDING = 5_000;
    private static final long NO_SNAPSHOT = -1;

    @TempDir
    Path current;
    private final Random random = new Random(4711);
    /** Payload size of every third entry, in bytes. */
    private int largeEntryBytes = 100;

    @BeforeEach
    void writeVoteFile() throws IOException {
        Files.writeString(current.resolve("raft-meta"), "#\nterm=3\nvotedFor=n-1\n");
    }

    @Test
    void leavesAnIntactLogUnchanged() throws Exception {
        byte[] closed = write("log_0-9", segment(0, 10));
        byte[] open = write("log_inprogress_10", padded(segment(10, 5)));
        check(NO_SNAPSHOT, 14);
        assertThat(current.resolve("log_0-9")).hasBinaryContent(closed);
        assertThat(current.resolve("log_inprogress_10")).hasBinaryContent(open);
        assertThat(SegmentScan.read(current.resolve("log_inprogress_10"), 10).lastIndex()).isEqualTo(14);
    }

    @Test
    @Tag("long")
    void detectsEveryBitFlipInAppliedEntries() throws Exception {
        byte[] closed = write("log_0-2", segment(0, 3));
        byte[] open = write("log_inprogress_3", padded(segment(3, 2)));
        int end = open.length - PADDING;
        for (int i = 0; i < 8 * closed.length; i++) {
            assertRejected("log_0-2", flipBit(closed, i), closed);
        }
        for (int i = 0; i < 8 * end; i++) {
            assertRejected("log_inprogress_3", flipBit(open, i), open);
        }
    }

    @Test
    void detectsEveryTruncationOfAppliedEntries() throws Exception {
        byte[] closed = write("log_0-2", segment(0, 3));
        byte[] open = write("log_inprogress_3", padded(segment(3, 2)));
        for (int length = 0; length < closed.length; length++) {
            assertRejected("log_0-2", Arrays.copyOf(closed, length), closed);
        }
        for (int length = 0; length < open.length - PADDING; length++) {
            assertRejected("log_inprogress_3", Arrays.copyOf(open, length), open);
            assertRejected("log_inprogress_3", padded(Arrays.copyOf(open, length)), open);
        }
        Files.delete(current.resolve("log_inprogress_3"));
        assertThatThrownBy(() -> check(NO_SNAPSHOT, 4)).isInstanceOf(LogDamagedException.class)
                .hasMessageContaining("ends at index 2, but this manager had applied entries up to 4");
    }

    @Test
    void truncatesATornLastWrite() throws Exception {
        largeEntryBytes = 700;
        byte[] intact = segment(0, 10);
        byte[] extended = segment(0, 14);
        // After a crash the file may end at any offset, or only some of its sectors may have been written.
        for (int length = intact.length + 1; length < extended.length; length++) {
            assertTruncatedTo(intact, Arrays.copyOf(extended, length));
        }
        for (int sector = intact.length / 512 * 512 + 512; sector < extended.length; sector += 512) {
            assertTruncatedTo(intact, padded(Arrays.copyOf(extended, sector)));
            byte[] missingSector = padded(extended);
            Arrays.fill(missingSector, sector, sector + 512, (byte) 0);
            assertTruncatedTo(intact, missingSector);
        }
    }

    /** Asserts that the torn tail is truncated. Complete records after the intact prefix may remain. */
    private void assertTruncatedTo(byte[] intact, byte[] torn) throws IOException {
        Path file = current.resolve("log_inprogress_0");
        Files.write(file, torn);
        check(NO_SNAPSHOT, 9);
        byte[] remaining = Files.readAllBytes(file);
        assertThat(remaining).startsWith(intact).hasSizeLessThanOrEqualTo(torn.length);
        SegmentScan.Result scan = SegmentScan.read(file, 0);
        assertThat(scan.damage()).isEmpty();
        assertThat(scan.lastIndex()).isBetween(9L, 13L);
    }

    @Test
    void rejectsCorruptionInUnappliedEntriesUnlessItIsATornWrite() throws Exception {
        byte[] intact = segment(0, 10);
        byte[] open = padded(segment(0, 11));
        for (int offset = intact.length + 3; offset < open.length - PADDING; offset++) {
            byte[] corrupt = open.clone();
            corrupt[offset] ^= 0x10;
            Files.write(current.resolve("log_inprogress_0"), corrupt);
            assertThatThrownBy(() -> check(NO_SNAPSHOT, 9)).isInstanceOf(LogDamagedException.class);
        }
    }

    @Test
    void acceptsASegmentWithAPartialHeader() throws Exception {
        write("log_0-9", segment(0, 10));
        byte[] header = segment(0, 0);
        for (int length = 0; length <= header.length; length++) {
            write("log_inprogress_10", Arrays.copyOf(header, length));
            check(NO_SNAPSHOT, 9);
            write("log_inprogress_10", padded(Arrays.copyOf(header, length)));
            check(NO_SNAPSHOT, 9);
        }
    }

    @Test
    void completesAnInterruptedPurge() throws Exception {
        write("log_0-9", segment(0, 10));
        write("log_10-19", segment(10, 10));
        write("log_inprogress_30", segment(30, 3));
        assertThatThrownBy(() -> check(28, 32)).isInstanceOf(LogDamagedException.class)
                .hasMessageContaining("the file with the entries from 20 to 29 is missing");
        check(29, 32);
        assertThat(LogFiles.segments(current)).extracting(LogFiles.Segment::first).containsExactly(30L);
    }

    @Test
    void completesAnInterruptedTruncation() throws Exception {
        write("log_0-9", segment(0, 10));
        byte[] truncated = write("log_10-19", segment(10, 4));
        assertThatThrownBy(() -> check(NO_SNAPSHOT, 14)).isInstanceOf(LogDamagedException.class);
        assertThat(current.resolve("log_10-19")).as("after a failed check").exists();

        check(NO_SNAPSHOT, 13);

        assertThat(current.resolve("log_10-19")).doesNotExist();
        assertThat(current.resolve("log_10-13")).hasBinaryContent(truncated);
    }

    @Test
    void rejectsAGapBetweenSnapshotAndLog() throws Exception {
        write("log_inprogress_10", segment(10, 4));
        check(9, 13);
        assertThatThrownBy(() -> check(8, 13)).isInstanceOf(SnapshotDamagedException.class)
                .hasMessageContaining("a snapshot is missing");
    }

    @Test
    void rejectsAMissingOrStaleTerm() throws Exception {
        write("log_inprogress_0", segment(0, 4));
        for (String metadata : List.of("term=1\nvotedFor=\n", "term=3\n", "votedFor=\n", "", "term=x\nvotedFor=\n",
                "term=\\u00", "\0\0\0\0")) {
            Files.writeString(current.resolve("raft-meta"), metadata);
            assertThatThrownBy(() -> check(NO_SNAPSHOT, 3)).as(metadata).isInstanceOf(LogDamagedException.class)
                    .hasMessageContaining("raft-meta");
        }
    }

    private void assertRejected(String name, byte[] corrupt, byte[] intact) throws IOException {
        Path file = current.resolve(name);
        Files.write(file, corrupt);
        assertThatThrownBy(() -> check(NO_SNAPSHOT, 4)).isInstanceOf(LogDamagedException.class);
        assertThat(file).hasBinaryContent(corrupt);
        Files.write(file, intact);
    }

    private void check(long snapshot, long applied) throws IOException {
        new LogCheck(current, snapshot, TermIndex.valueOf(2, applied)).run();
    }

    private byte[] write(String name, byte[] content) throws IOException {
        Files.write(current.resolve(name), content);
        return content;
    }

    private static byte[] flipBit(byte[] bytes, int bit) {
        byte[] copy = bytes.clone();
        copy[bit / 8] ^= (byte) (1 << bit % 8);
        return copy;
    }

    private static byte[] padded(byte[] bytes) {
        return Arrays.copyOf(bytes, bytes.length + PADDING);
    }

    /** Serializes a log segment in Ratis' format. */
    private byte[] segment(long first, int entries) throws IOException {
        random.setSeed(first);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write("RaftLog1".getBytes(StandardCharsets.US_ASCII));
        for (long index = first; index < first + entries; index++) {
            ByteArrayOutputStream record = new ByteArrayOutputStream();
            entry(index).writeDelimitedTo(record);
            CRC32C crc = new CRC32C();
            crc.update(record.toByteArray());
            out.write(record.toByteArray());
            out.write(ByteBuffer.allocate(Integer.BYTES).putInt((int) crc.getValue()).array());
        }
        return out.toByteArray();
    }

    private LogEntryProto entry(long index) {
        byte[] content = new byte[index % 3 == 1 ? largeEntryBytes : 20];
        random.nextBytes(content);
        return LogEntryProto.newBuilder().setTerm(2).setIndex(index)
                .setStateMachineLogEntry(
                        StateMachineLogEntryProto.newBuilder().setLogData(ByteString.copyFrom(content)))
                .build();
    }
}
