package dev.mure.manager.replication.raft.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.LateMessage;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.TestCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceStub;
import org.apache.ratis.protocol.RaftPeerId;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Guards against a Ratis bug: a member that was paused finds both log entries and a snapshot of the same range in its
 * buffers. Ratis then assumed that the log ends where the snapshot does, and shut the member down at the next entry.
 */
@Timeout(120)
@Tag("long")
@Tag("raft")
class AppendDuringSnapshotTest {

    private static final int ENTRIES = 30;

    @TempDir
    Path dir;

    /**
     * A member restarts, is sent a snapshot, and receives the log entries just before the last chunk.
     *
     * @param fromDeposedLeader true if the entries come from a leader that was deposed before it could commit them
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMemberSurvivesAnAppendDuringSnapshotInstallation(boolean fromDeposedLeader) throws Exception {
        try (TestCluster cluster = TestCluster.withFrequentSnapshots(dir).grow(3)) {
            appendDuringSnapshot(cluster, fromDeposedLeader);
        }
    }

    private static void appendDuringSnapshot(TestCluster cluster, boolean fromDeposedLeader) throws Exception {
        NavigableMap<Long, LogEntryProto> written = new ConcurrentSkipListMap<>();
        cluster.network().beforeAppend(
                append -> append.getEntriesList().forEach(entry -> written.put(entry.getIndex(), entry)));
        cluster.commitWithRetry("before", "it goes away");
        RaftMember offline = cluster.followers().getFirst();
        TestCluster.awaitTrue("all entries are applied",
                () -> offline.feed().logIndex() == cluster.leader().feed().logIndex());
        LogEntryProto lastReceived = written.lastEntry().getValue();
        String address = cluster.settingsOf(offline).advertisedAddress();
        AppendEntriesRequestProto sample = cluster.network().firstAppend(cluster.leader().peerId(), offline.peerId());
        cluster.stop(offline);
        if (fromDeposedLeader) {
            assertThat(cluster.leader().transferLeadership(TestCluster.TIMEOUT)).isTrue();
        }
        cluster.writeUntilPurged(cluster.leader(), lastReceived.getIndex() + ENTRIES);
        CompletableFuture<AppendResult> appendResult = new CompletableFuture<>();
        AtomicBoolean first = new AtomicBoolean(true);
        cluster.network().beforeLastSnapshotChunk(() -> {
            if (first.getAndSet(false)) {
                cluster.commitWithRetry("after", "the snapshot");
                List<LogEntryProto> missed = written.tailMap(lastReceived.getIndex(), false).values().stream()
                        .map(entry -> fromDeposedLeader
                                ? entry.toBuilder().setTerm(lastReceived.getTerm()).build()
                                : entry)
                        .toList();
                appendResult.complete(deliver(requestFrom(cluster.leader(), sample), lastReceived, missed, address));
            }
        });

        cluster.restart(offline);

        assertThat(appendResult.get(TestCluster.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS))
                .isEqualTo(AppendResult.SUCCESS);
        cluster.commitWithRetry("more", "entries");
        cluster.awaitConvergence();
    }

    private static AppendEntriesRequestProto.Builder requestFrom(RaftMember leader, AppendEntriesRequestProto message) {
        return message.toBuilder()
                .setLeaderTerm(leader.currentTerm())
                .setServerRequest(message.getServerRequest().toBuilder()
                        .setRequestorId(RaftPeerId.valueOf(leader.peerId()).toByteString()));
    }

    /** Delivers the entries in a single request that does not advance the commit index. */
    private static AppendResult deliver(AppendEntriesRequestProto.Builder message, LogEntryProto previous,
            List<LogEntryProto> entries, String to) {
        AppendEntriesRequestProto request = message
                .setPreviousLog(TermIndexProto.newBuilder().setTerm(previous.getTerm()).setIndex(previous.getIndex()))
                .clearEntries()
                .addAllEntries(entries)
                .setLeaderCommit(previous.getIndex())
                .clearCommitInfos()
                .setInitializing(false)
                .build();
        return LateMessage.deliver(to, request, RaftServerProtocolServiceStub::appendEntries).join().getResult();
    }
}
