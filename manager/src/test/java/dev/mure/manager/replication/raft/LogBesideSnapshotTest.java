package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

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
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Guards against a Ratis bug: a member that was paused finds both log entries and a snapshot of the same range in its
 * buffers. Ratis then assumed that the log ends where the snapshot does, and shut the member down at the next entry.
 */
@Timeout(120)
class LogBesideSnapshotTest {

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
    void aMemberThatGetsTheLogAndASnapshotGoesOn(boolean lost) throws Exception {
        try (TestCluster cluster = TestCluster.withSmallSnapshots(dir).grow(3)) {
            deliverBesideSnapshot(cluster, lost);
        }
    }

    private static void deliverBesideSnapshot(TestCluster cluster, boolean lost) throws Exception {
        NavigableMap<Long, LogEntryProto> written = new ConcurrentSkipListMap<>();
        cluster.network().beforeAppend(
                append -> append.getEntriesList().forEach(entry -> written.put(entry.getIndex(), entry)));
        cluster.commitSurely("before", "it goes away");
        RaftMember away = cluster.followers().getFirst();
        TestCluster.awaitTrue("all is applied", () -> away.feed().logIndex() == cluster.leader().feed().logIndex());
        LogEntryProto had = written.lastEntry().getValue();
        String address = cluster.settingsOf(away).advertisedAddress();
        AppendEntriesRequestProto sample = cluster.network().firstWord(cluster.leader().peerId(), away.peerId());
        cluster.stop(away);
        if (lost) {
            assertThat(cluster.leader().transferLeadership(TestCluster.TIMEOUT)).isTrue();
        }
        cluster.writeUntilPurged(cluster.leader(), had.getIndex() + ENTRIES);
        CompletableFuture<AppendResult> taken = new CompletableFuture<>();
        AtomicBoolean first = new AtomicBoolean(true);
        cluster.network().beforeSnapshotEnds(() -> {
            if (first.getAndSet(false)) {
                cluster.commitSurely("after", "the snapshot");
                List<LogEntryProto> missed = written.tailMap(had.getIndex(), false).values().stream()
                        .map(entry -> lost ? entry.toBuilder().setTerm(had.getTerm()).build() : entry)
                        .toList();
                taken.complete(deliver(from(cluster.leader(), sample), had, missed, address));
            }
        });

        cluster.restart(away);

        assertThat(taken.get(TestCluster.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)).isEqualTo(AppendResult.SUCCESS);
        cluster.commitSurely("more", "entries");
        cluster.awaitEqual();
    }

    private static AppendEntriesRequestProto.Builder from(RaftMember leader, AppendEntriesRequestProto message) {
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
