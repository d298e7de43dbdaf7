package dev.mure.manager.replication.raft.defects;

import static dev.mure.manager.replication.raft.defects.ScriptedGroup.FIRST;
import static dev.mure.manager.replication.raft.defects.ScriptedGroup.THREE;
import static dev.mure.manager.replication.raft.defects.ScriptedGroup.at;
import static dev.mure.manager.replication.raft.defects.ScriptedGroup.writes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.TestCluster;
import dev.mure.manager.replication.raft.disk.VoteFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.util.JavaUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Ratis acknowledges some entries and votes that a power cut would still erase. */
@Timeout(120)
class DurabilityTest {

    @TempDir
    Path dir;

    /** A follower acknowledges an append when the log's futures for it are complete. */
    @Test
    void aResentEntryIsAcknowledgedOnlyOnceItIsSynced() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE);
                Stall sync = Internals.stallSync(group.member(), CompletableFuture.completedFuture(null))) {
            List<LogEntryProto> entries = writes(1, 1, 1);
            var _ = group.log().append(entries);
            sync.awaitReached();

            CompletableFuture<Void> resent = JavaUtils.allOf(group.log().append(entries));

            assertThat(resent).isNotDone();
            sync.resume();
            assertThat(resent).succeedsWithin(TestCluster.TIMEOUT);
        }
    }

    @Test
    void anEntryAfterATruncationIsAcknowledgedOnlyOnceItIsSynced() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE)) {
            group.append(1, FIRST, writes(1, 1, 3));
            CompletableFuture<Void> truncation = new CompletableFuture<>();
            try (Stall sync = Internals.stallSync(group.member(), truncation)) {
                // Both appends are queued behind the truncation, so the writer syncs only after the second.
                CompletableFuture<Void> first = JavaUtils.allOf(group.log().append(writes(2, 1, 1)));
                var _ = group.log().append(writes(2, 2, 2));
                truncation.complete(null);
                sync.awaitReached();

                assertThat(first).isNotDone();
                sync.resume();
                assertThat(first).succeedsWithin(TestCluster.TIMEOUT);
            }
        }
    }

    /** After a crash, the member would apply the replaced entries, because it had recorded their index as applied. */
    @Test
    void aQueuedTruncationLimitsTheCommitIndex() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE)) {
            group.append(1, FIRST, writes(1, 1, 3));
            CompletableFuture<Void> truncation = new CompletableFuture<>();
            Internals.stallSync(group.member(), truncation).resume();
            CompletableFuture<Void> replaced = JavaUtils.allOf(group.log().append(writes(2, 1, 1)));

            group.commit(2, at(2, 1));
            long committedMeanwhile = group.member().commitIndex();
            truncation.complete(null);

            assertThat(committedMeanwhile).isZero();
            assertThat(replaced).succeedsWithin(TestCluster.TIMEOUT);
            group.commit(2, at(2, 1));
            assertThat(group.member().commitIndex()).isEqualTo(1);
        }
    }

    /** The candidate waits for the vote only one election timeout, also on slow disks. */
    @Test
    void aVoteIsDurableAfterOneSync() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE)) {
            try (Recording recording = recordSyncs()) {
                assertThat(group.vote("b", 2, FIRST)).isTrue();

                assertThat(syncedFiles(recording)).containsExactly(VoteFile.path(group.logDir()));
            }
            group.restart();
            assertThat(group.vote("a", 2, FIRST)).as("a second vote in that term").isFalse();
        }
    }

    /** Unpatched Ratis writes such a file. */
    @Test
    void aVoteFileOfAnotherSizeIsReplacedAndSyncedWithItsDirectory() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE); Recording recording = recordSyncs()) {
            Files.writeString(VoteFile.path(group.logDir()), "#\nterm=1\nvotedFor=\n");

            assertThat(group.vote("b", 2, FIRST)).isTrue();

            assertThat(syncedFiles(recording)).containsExactly(group.logDir().resolve("raft-meta.tmp"), group.logDir());
            assertThat(VoteFile.readTerm(VoteFile.path(group.logDir()))).isEqualTo(2);
        }
    }

    @Test
    void aMemberRestartsTwiceAfterAnInterruptedTruncation() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE)) {
            group.append(1, FIRST, writes(1, 1, 5));
            group.append(2, at(1, 5), writes(2, 6, 6));
            group.append(3, at(1, 3), writes(3, 4, 4));
            group.stop();
            // The files of a crash between the truncation and its rename.
            Files.delete(group.logDir().resolve("log_inprogress_4"));
            Files.move(group.logDir().resolve("log_0-3"), group.logDir().resolve("log_0-5"));

            group.restart();
            assertThat(group.append(3, at(1, 3), writes(3, 4, 4))).isEqualTo(AppendResult.SUCCESS);
            group.restart();

            assertThat(group.log().getLastEntryTermIndex()).isEqualTo(at(3, 4));
        }
    }

    @Test
    void theOpenSegmentIsSyncedAtStartup() throws Exception {
        try (ScriptedGroup group = new ScriptedGroup(dir, THREE)) {
            group.stop();
            try (Recording recording = recordSyncs()) {
                group.restart();

                assertThat(syncedFiles(recording)).contains(group.logDir().resolve("log_inprogress_0"));
            }
        }
    }

    private static Recording recordSyncs() {
        Recording recording = new Recording();
        recording.enable("jdk.FileForce").withoutThreshold().withoutStackTrace();
        recording.start();
        return recording;
    }

    /** Returns the files of this test that were synced, in order. */
    private List<Path> syncedFiles(Recording recording) throws IOException {
        Path events = dir.resolve("syncs.jfr");
        recording.dump(events);
        return RecordingFile.readAllEvents(events).stream()
                .filter(event -> event.getEventType().getName().equals("jdk.FileForce"))
                .sorted(Comparator.comparing(RecordedEvent::getStartTime))
                .map(event -> Path.of(String.valueOf(event.getString("path"))))
                .filter(file -> file.startsWith(dir))
                .toList();
    }
}
