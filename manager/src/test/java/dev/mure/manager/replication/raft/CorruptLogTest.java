package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.replication.raft.disk.AppliedIndexFile;
import dev.mure.manager.replication.raft.disk.LogFiles;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the log check at startup. After a power loss during an append, the preallocated file holds a partial record.
 * Ratis' strict policy then fails to start, and its tolerant policy drops everything after a corrupt record, including
 * acknowledged entries. Mure therefore checks the log first: it truncates a torn write, but if previously written data
 * is corrupt, the member fails to start and reports a remedy.
 */
@Timeout(120)
@Tag("long")
@Tag("raft")
class CorruptLogTest {

    @TempDir
    Path dir;

    @Test
    void rejectsACorruptRecordWithoutTruncating() throws Exception {
        RaftSettings settings = stoppedMember();
        Path log = logFile(settings);
        byte[] bytes = Files.readAllBytes(log);
        int half = bytes.length / 2;
        Arrays.fill(bytes, half, half + 20, (byte) 0);
        Files.write(log, bytes);

        assertThatThrownBy(() -> RaftBootstrap.restart(settings, TestCluster.plaintextEnvironment()))
                .isInstanceOf(RaftStartException.class)
                .hasMessageContaining("the log in " + settings.raftDir() + " is damaged")
                .hasMessageContaining("join as a new manager");
        assertThat(log).hasBinaryContent(bytes);
    }

    @Test
    void rejectsAPartialRecordThatWasApplied() throws Exception {
        RaftSettings settings = stoppedMember();
        Path log = logFile(settings);
        byte[] bytes = Files.readAllBytes(log);
        byte[] truncated = Arrays.copyOf(bytes, bytes.length - 10);
        for (byte[] corrupt : List.of(truncated, Arrays.copyOf(truncated, bytes.length + 4096))) {
            Files.write(log, corrupt);
            assertThatThrownBy(() -> RaftBootstrap.restart(settings, TestCluster.plaintextEnvironment()))
                    .isInstanceOf(RaftStartException.class)
                    .hasMessageContaining("is damaged")
                    .hasMessageContaining("join as a new manager");
            assertThat(log).hasBinaryContent(corrupt);
        }
        Files.write(log, bytes);
        RaftBootstrap.restart(settings, TestCluster.plaintextEnvironment()).close();
    }

    @Test
    void truncatesAnUnacknowledgedTornWrite() throws Exception {
        RaftSettings settings = stoppedMember();
        Path log = logFile(settings);
        byte[] bytes = Files.readAllBytes(log);
        int sector = (bytes.length - 1) / 512 * 512;
        byte[] truncated = Arrays.copyOf(bytes, bytes.length - 10);
        byte[] padded = Arrays.copyOf(Arrays.copyOf(bytes, sector), bytes.length + 4096);
        for (byte[] torn : List.of(truncated, padded)) {
            Files.write(log, torn);
            Files.delete(AppliedIndexFile.path(settings));
            try (RaftMember member = RaftBootstrap.restart(settings, TestCluster.plaintextEnvironment())) {
                TestCluster.awaitTrue("the member is the leader", () -> member.openTerm().isPresent());
                assertThat(member.feed().current().node("n10")).isPresent();
                assertThat(member.feed().current().node("n19")).isEmpty();
            }
            for (LogFiles.Segment segment : LogFiles.segments(
                    RaftIdentity.load(settings).orElseThrow().groupDir(settings).resolve("current"))) {
                Files.delete(segment.file());
            }
        }
    }

    @Test
    void aCorruptLengthIsNotTreatedAsTheEndOfTheLog() throws Exception {
        RaftSettings settings = stoppedMember();
        Path log = logFile(settings);
        byte[] bytes = Files.readAllBytes(log);
        byte[] corrupt = bytes.clone();
        int firstLengthOffset = 8;
        corrupt[firstLengthOffset] |= (byte) 0x80;
        corrupt[firstLengthOffset + 1] = 0x7f;
        Files.write(log, corrupt);
        assertThatThrownBy(() -> RaftBootstrap.restart(settings, TestCluster.plaintextEnvironment()))
                .isInstanceOf(RaftStartException.class)
                .hasMessageContaining("the file ends in the record of index 0");
        assertThat(log).hasBinaryContent(corrupt);
    }

    @Test
    void detectsAMissingLogFile() throws Exception {
        RaftSettings settings = stoppedMember();
        Files.delete(logFile(settings));
        assertThatThrownBy(() -> RaftBootstrap.restart(settings, TestCluster.plaintextEnvironment()))
                .isInstanceOf(RaftStartException.class)
                .hasMessageContaining("but this manager had applied entries up to");
    }

    private RaftSettings stoppedMember() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 1)) {
            for (int i = 0; i < 20; i++) {
                cluster.commit("n" + i, "a name that takes up some room, number " + i);
            }
            return cluster.settingsOf(cluster.leader());
        }
    }

    private static Path logFile(RaftSettings settings) throws IOException {
        try (Stream<Path> files = Files.walk(settings.raftDir())) {
            return files.filter(file -> file.getFileName().toString().startsWith("log_inprogress")).findAny()
                    .orElseThrow();
        }
    }
}
