package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.replication.raft.disk.EntryCodec;
import dev.mure.manager.replication.raft.disk.SnapshotDirectory;
import dev.mure.manager.replication.raft.disk.SnapshotPolicy;
import dev.mure.manager.replication.raft.feed.StateFeed;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.TransactionResult;
import dev.mure.manager.state.store.UnsupportedEntryException;
import dev.mure.v1.Batch;
import dev.mure.v1.Envelope;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests entries that cannot be applied. An exception during apply would close the server on every member, and again at
 * each restart.
 */
@Timeout(120)
class PoisonEntryTest {

    private final StateFeed feed = new StateFeed(System::nanoTime);
    private final FatalErrorSignal fatalSignal = new FatalErrorSignal();
    private final EntryCodec codec = TestKeys.codec();

    @Test
    void skipsAnEntryThatIsNotABatch() {
        ReplicatedState stateMachine = stateMachine(Applier::apply);
        apply(stateMachine, 1, ByteString.copyFromUtf8("\u0001 this is no protobuf"));
        apply(stateMachine, 2, ByteString.EMPTY);
        apply(stateMachine, 3, codec.encode(TestCluster.put(1, "a", "alpha")));

        assertThat(feed.current().node("a")).isPresent();
        assertThat(feed.logIndex()).isEqualTo(3);
        assertThat(stateMachine.getLastAppliedTermIndex().getIndex()).isEqualTo(3);
        assertThat(fatalSignal.reason()).isEmpty();
    }

    @Test
    void rejectsABatchWhoseApplyThrows() throws Exception {
        ReplicatedState stateMachine = stateMachine((before, batch, term) -> {
            throw new IllegalStateException("a bug");
        });
        CompletableFuture<CommitOutcome> outcome = new CompletableFuture<>();
        Proposal proposal = new Proposal(TestCluster.put(1, "a", "alpha"), codec,
                (done, result) -> outcome.complete(result));
        assertThat(proposal.tryHandOver()).isTrue();
        TransactionContext context = TransactionContext.newBuilder()
                .setStateMachine(stateMachine)
                .setLogEntry(entry(1, proposal.getContent()))
                .setServerRole(RaftPeerRole.LEADER)
                .build();
        stateMachine.applyTransaction(context.setStateMachineContext(proposal)).get(1, TimeUnit.SECONDS);

        CommitOutcome.Applied applied = (CommitOutcome.Applied) outcome.get(1, TimeUnit.SECONDS);
        assertThat(applied.results()).singleElement().isInstanceOf(TransactionResult.Rejected.class);
        assertThat(feed.current().index()).isZero();
        assertThat(feed.logIndex()).isEqualTo(1);
        assertThat(fatalSignal.reason()).isEmpty();
    }

    @Test
    void aBatchOfAnotherTermIsRejected() {
        ReplicatedState stateMachine = stateMachine(Applier::apply);
        apply(stateMachine, 1, codec.encode(TestCluster.put(2, "a", "proposed in term 2, logged in 1")));
        assertThat(feed.current().nodes()).isEmpty();
        assertThat(feed.logIndex()).isEqualTo(1);
    }

    @Test
    void neverSkipsAnUnsupportedEntry() throws Exception {
        List<ByteString> unknown = List.of(
                codec.encode(Batch.newBuilder(TestCluster.put(1, "a", "alpha")).setFeatureLevel(99).build()),
                ByteString.copyFrom(Envelope.newBuilder().setFormat(2).build().toByteArray()));
        for (ByteString content : unknown) {
            FatalErrorSignal signal = new FatalErrorSignal();
            ReplicatedState stateMachine = stateMachine(Applier::apply, signal);
            assertThatThrownBy(() -> apply(stateMachine, 1, content)).isInstanceOf(UnsupportedEntryException.class);
            assertThat(signal.future().get(1, TimeUnit.SECONDS).kind()).isEqualTo(FatalReason.Kind.UNSUPPORTED);
            assertThat(feed.logIndex()).isEqualTo(-1);
        }
    }

    @Test
    void neverSkipsAnEntryThatOnlyThisMemberCannotRead() throws Exception {
        Envelope sealed = Envelope.parseFrom(codec.encode(TestCluster.put(1, "a", "alpha")).toByteArray());
        Map<Envelope, String> unreadable = Map.of(
                sealed.toBuilder().setKeyId(7).build(), "is encrypted with data key 7, and this manager has only 1",
                sealed.toBuilder().setPayload(com.google.protobuf.ByteString.copyFromUtf8("short")).build(),
                "is damaged or was altered");
        for (Map.Entry<Envelope, String> testCase : unreadable.entrySet()) {
            FatalErrorSignal signal = new FatalErrorSignal();
            ReplicatedState stateMachine = stateMachine(Applier::apply, signal);
            ByteString content = ByteString.copyFrom(testCase.getKey().toByteArray());
            assertThatThrownBy(() -> apply(stateMachine, 1, content)).isInstanceOf(UncheckedIOException.class);
            FatalReason reason = signal.future().get(1, TimeUnit.SECONDS);
            assertThat(reason.kind()).isEqualTo(FatalReason.Kind.UNREADABLE);
            assertThat(reason.message()).contains("log entry 1: ", testCase.getValue(), "join as a new manager");
            assertThat(feed.logIndex()).isEqualTo(-1);
        }
    }

    @Test
    void anUnsupportedEntryStopsTheMemberAtEveryStart(@TempDir Path dir) throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 1)) {
            RaftMember member = cluster.leader();
            LeaderTerm term = member.openTerm().orElseThrow();
            Batch newer = TestCluster.put(term, "a", "alpha").toBuilder().setFeatureLevel(99).build();
            CompletableFuture<CommitOutcome> outcome = term.submit(newer);

            assertThat(awaitFatalKind(member)).isEqualTo(FatalReason.Kind.UNSUPPORTED);
            assertThat(TestCluster.awaitOutcome(outcome)).isInstanceOf(CommitOutcome.Unknown.class);
            assertThat(member.openTerm()).isEmpty();
            cluster.stop(member);
            assertThat(awaitFatalKind(cluster.restart(member))).isEqualTo(FatalReason.Kind.UNSUPPORTED);
        }
    }

    /** If the disk fills up as a log segment is closed, the state machine is first notified by the next log task. */
    @Test
    void reportsTheCauseOfAnEarlierLogFailure() {
        IOException diskFull = new IOException("No space left on device");
        stateMachine(Applier::apply)
                .notifyLogFailed(new RaftLogIOException("Log already failed at index 5578", diskFull), null);

        assertThat(fatalSignal.reason()).hasValueSatisfying(reason -> {
            assertThat(reason.kind()).isEqualTo(FatalReason.Kind.LOG_FAILED);
            assertThat(reason.message()).contains("the log can't be written", "No space left on device");
        });
    }

    private static FatalReason.Kind awaitFatalKind(RaftMember member) throws Exception {
        FatalReason reason = member.fatalError().get(TestCluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        assertThat(reason.message()).contains("feature level 99");
        return reason.kind();
    }

    private ReplicatedState stateMachine(ReplicatedState.BatchApplier rules) {
        return stateMachine(rules, fatalSignal);
    }

    private ReplicatedState stateMachine(ReplicatedState.BatchApplier rules, FatalErrorSignal fatalSignal) {
        SnapshotDirectory directory = new SnapshotDirectory(3, TestKeys.fresh());
        SnapshotWriter writer =
                new SnapshotWriter(SnapshotPolicy.DEFAULT, directory, timeout -> {}, () -> 0, System::nanoTime);
        return new ReplicatedState(rules, codec, TestKeys.fresh(), feed, directory, writer, fatalSignal,
                TermIndex.INITIAL_VALUE,
                new NoOpObserver());
    }

    private static void apply(ReplicatedState stateMachine, long index, ByteString content) {
        TransactionContext context = TransactionContext.newBuilder()
                .setStateMachine(stateMachine)
                .setLogEntry(entry(index, content))
                .setServerRole(RaftPeerRole.FOLLOWER)
                .build();
        assertThat(stateMachine.applyTransaction(context)).isCompleted();
    }

    private static LogEntryProto entry(long index, ByteString content) {
        return LogEntryProto.newBuilder()
                .setTerm(1)
                .setIndex(index)
                .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder().setLogData(content))
                .build();
    }

    /** No-op observer. */
    static final class NoOpObserver implements ReplicatedState.Observer {
        @Override
        public void onLeadershipChanged() {}

        @Override
        public void onLeaderFound() {}

        @Override
        public void onLeadershipLost() {}

        @Override
        public void onApplied(TermIndex entry) {}

        @Override
        public void onWriteApplied(long term) {}

        @Override
        public void onConfigurationChanged(long term, long index, RaftConfigurationProto configuration) {}

        @Override
        public void onLeaderNamed(TermIndex entry) {}

        @Override
        public boolean isLogDamaged() {
            return false;
        }

        @Override
        public void onClosed() {}
    }
}
