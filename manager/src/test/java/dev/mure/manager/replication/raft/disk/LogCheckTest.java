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

class LogCheckTest {

    private static final int PADDING = 5_000;
    private static final long NO_SNAPSHOT = -1;

    @TempDir
    Path current;
    private final Random random = new Random(4711);
    /** Payload size of every third entry, in bytes. */
    private int large = 100;

    @BeforeEach
    void vote() throws IOException {
        Files.writeString(current.resolve("raft-meta"), "#\nterm=3\nvotedFor=n-1\n");
    }

    @Test
    void aWholeLogIsLeftAsItIs() throws Exception {
        byte[] closed = write("log_0-9", segment(0, 10));
        byte[] open = write("log_inprogress_10", padded(segment(10, 5)));
        check(NO_SNAPSHOT, 14);
        assertThat(current.resolve("log_0-9")).hasBinaryContent(closed);
        assertThat(current.resolve("log_inprogress_10")).hasBinaryContent(open);
        assertThat(SegmentScan.read(current.resolve("log_inprogress_10"), 10).lastIndex()).isEqualTo(14);
    }

    @Test
    @Tag("long-1")
    void noBitOfWhatWasAppliedChangesUnnoticed() throws Exception {
        byte[] closed = write("log_0-2", segment(0, 3));
        byte[] open = write("log_inprogress_3", padded(segment(3, 2)));
        int end = open.length - PADDING;
        for (int i = 0; i < 8 * closed.length; i++) {
            refusedWith("log_0-2", flipped(closed, i), closed);
        }
        for (int i = 0; i < 8 * end; i++) {
            refusedWith("log_inprogress_3", flipped(open, i), open);
        }
    }

    @Test
    void noEndOfWhatWasAppliedIsMissedUnnoticed() throws Exception {
        byte[] closed = write("log_0-2", segment(0, 3));
        byte[] open = write("log_inprogress_3", padded(segment(3, 2)));
        for (int length = 0; length < closed.length; length++) {
            refusedWith("log_0-2", Arrays.copyOf(closed, length), closed);
        }
        for (int length = 0; length < open.length - PADDING; length++) {
            refusedWith("log_inprogress_3", Arrays.copyOf(open, length), open);
            refusedWith("log_inprogress_3", padded(Arrays.copyOf(open, length)), open);
        }
        Files.delete(current.resolve("log_inprogress_3"));
        assertThatThrownBy(() -> check(NO_SNAPSHOT, 4)).isInstanceOf(LogDamagedException.class)
                .hasMessageContaining("ends at index 2, but this manager had applied entries up to 4");
    }

    @Test
    void aLastWriteThatWasCutShortIsRemoved() throws Exception {
        large = 700;
        byte[] whole = segment(0, 10);
        byte[] more = segment(0, 14);
        // After a crash the file may end at any offset, or only some of its sectors may have been written.
        for (int length = whole.length + 1; length < more.length; length++) {
            assertCutTo(whole, Arrays.copyOf(more, length));
        }
        for (int sector = whole.length / 512 * 512 + 512; sector < more.length; sector += 512) {
            assertCutTo(whole, padded(Arrays.copyOf(more, sector)));
            byte[] lost = padded(more);
            Arrays.fill(lost, sector, sector + 512, (byte) 0);
            assertCutTo(whole, lost);
        }
    }

    /** Asserts that the torn tail is truncated. Complete records after the intact prefix may remain. */
    private void assertCutTo(byte[] whole, byte[] torn) throws IOException {
        Path file = current.resolve("log_inprogress_0");
        Files.write(file, torn);
        check(NO_SNAPSHOT, 9);
        byte[] left = Files.readAllBytes(file);
        assertThat(left).startsWith(whole).hasSizeLessThanOrEqualTo(torn.length);
        SegmentScan.Result found = SegmentScan.read(file, 0);
        assertThat(found.damage()).isEmpty();
        assertThat(found.lastIndex()).isBetween(9L, 13L);
    }

    @Test
    void damageThatIsNoCutShortWriteIsRefusedThoughItWasNotApplied() throws Exception {
        byte[] whole = segment(0, 10);
        byte[] open = padded(segment(0, 11));
        for (int at = whole.length + 3; at < open.length - PADDING; at++) {
            byte[] damaged = open.clone();
            damaged[at] ^= 0x10;
            Files.write(current.resolve("log_inprogress_0"), damaged);
            assertThatThrownBy(() -> check(NO_SNAPSHOT, 9)).isInstanceOf(LogDamagedException.class);
        }
    }

    @Test
    void aFileThatWasBegunIsNoDamage() throws Exception {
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
    void aPurgeThatWasCutShortIsFinished() throws Exception {
        write("log_0-9", segment(0, 10));
        write("log_10-19", segment(10, 10));
        write("log_inprogress_30", segment(30, 3));
        assertThatThrownBy(() -> check(28, 32)).isInstanceOf(LogDamagedException.class)
                .hasMessageContaining("the file with the entries from 20 to 29 is missing");
        check(29, 32);
        assertThat(LogFiles.segments(current)).extracting(LogFiles.Segment::first).containsExactly(30L);
    }

    @Test
    void aTruncationThatWasCutShortIsNoDamage() throws Exception {
        write("log_0-9", segment(0, 10));
        write("log_10-19", segment(10, 4));
        check(NO_SNAPSHOT, 13);
        assertThatThrownBy(() -> check(NO_SNAPSHOT, 14)).isInstanceOf(LogDamagedException.class);
    }

    @Test
    void aLogThatBeginsBehindTheSnapshotIsRefused() throws Exception {
        write("log_inprogress_10", segment(10, 4));
        check(9, 13);
        assertThatThrownBy(() -> check(8, 13)).isInstanceOf(SnapshotDamagedException.class)
                .hasMessageContaining("a snapshot is missing");
    }

    @Test
    void aTermThatWasForgottenIsRefused() throws Exception {
        write("log_inprogress_0", segment(0, 4));
        for (String forgotten : List.of("term=1\nvotedFor=\n", "term=3\n", "votedFor=\n", "", "term=x\nvotedFor=\n",
                "term=\\u00", "\0\0\0\0")) {
            Files.writeString(current.resolve("raft-meta"), forgotten);
            assertThatThrownBy(() -> check(NO_SNAPSHOT, 3)).as(forgotten).isInstanceOf(LogDamagedException.class)
                    .hasMessageContaining("raft-meta");
        }
    }

    private void refusedWith(String name, byte[] damaged, byte[] whole) throws IOException {
        Path file = current.resolve(name);
        Files.write(file, damaged);
        assertThatThrownBy(() -> check(NO_SNAPSHOT, 4)).isInstanceOf(LogDamagedException.class);
        assertThat(file).hasBinaryContent(damaged);
        Files.write(file, whole);
    }

    private void check(long snapshot, long applied) throws IOException {
        new LogCheck(current, snapshot, TermIndex.valueOf(2, applied)).run();
    }

    private byte[] write(String name, byte[] content) throws IOException {
        Files.write(current.resolve(name), content);
        return content;
    }

    private static byte[] flipped(byte[] bytes, int bit) {
        byte[] flipped = bytes.clone();
        flipped[bit / 8] ^= (byte) (1 << bit % 8);
        return flipped;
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
        byte[] content = new byte[index % 3 == 1 ? large : 20];
        random.nextBytes(content);
        return LogEntryProto.newBuilder().setTerm(2).setIndex(index)
                .setStateMachineLogEntry(
                        StateMachineLogEntryProto.newBuilder().setLogData(ByteString.copyFrom(content)))
                .build();
    }
}
