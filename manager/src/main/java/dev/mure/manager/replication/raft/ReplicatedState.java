package dev.mure.manager.replication.raft;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.mure.manager.replication.encryption.DataKey;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.IntegrityException;
import dev.mure.manager.replication.encryption.KeyLock;
import dev.mure.manager.replication.encryption.KeyMissingException;
import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.manager.replication.raft.disk.EntryCodec;
import dev.mure.manager.replication.raft.disk.IntroducedKeys;
import dev.mure.manager.replication.raft.disk.LogCheck;
import dev.mure.manager.replication.raft.disk.LogOverlap;
import dev.mure.manager.replication.raft.disk.SnapshotDirectory;
import dev.mure.manager.replication.raft.feed.StateFeed;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.manager.state.store.TransactionResult;
import dev.mure.manager.state.store.UnsupportedEntryException;
import dev.mure.node.Directories;
import dev.mure.node.DurableFiles;
import dev.mure.v1.Batch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.LogAuditor;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicated state machine. One Ratis thread applies the entries in order: it builds the next state as an immutable
 * value and publishes it by swapping one reference. No entry's content may cause an exception to escape, because Ratis
 * then closes the server, on every member and again after every restart. Closing is intended only for an entry that
 * this version must not skip, or whose key or membership cannot be stored.
 */
final class ReplicatedState extends BaseStateMachine implements LogAuditor {

    /**
     * Callbacks of the state machine. Called on Ratis' threads, some with its locks held, so they must only hand work
     * off.
     */
    interface Observer extends LogAuditor {
        /** Called when the leader, term or membership may have changed. */
        void onLeadershipChanged();

        /** Called when this member learns of a new leader. */
        void onLeaderFound();

        /** Called when this member has lost leadership. */
        void onLeadershipLost();

        /** Called when an entry, or a snapshot up to that entry, has been applied. */
        void onApplied(TermIndex entry);

        /** Called when the state has been changed by an entry, or loaded from a snapshot, of that term. */
        void onWriteApplied(long term);

        /** Stores a membership configuration that has been committed. */
        void onConfigurationChanged(long term, long index, RaftConfigurationProto configuration) throws IOException;

        /** Called when Ratis has closed the server, for any reason. */
        void onClosed();
    }

    /** Applies a batch to the state: {@link Applier#apply}, except in tests of apply failures. */
    interface BatchApplier {
        ApplyResult apply(ClusterState state, Batch batch, long entryTerm);
    }

    private static final String REMEDY =
            "restore the data key file and the log, or remove this node on another manager, empty"
                    + " its data directory and join as a new manager";

    private static final Logger log = LoggerFactory.getLogger(ReplicatedState.class);

    private final BatchApplier applier;
    private final EntryCodec codec;
    private final DataKeys keys;
    private final StateFeed feed;
    private final SnapshotDirectory snapshots;
    private final SnapshotWriter writer;
    private final FatalErrorSignal fatalSignal;
    private final TermIndex appliedBefore;
    private final Observer observer;

    /**
     * Creates the state machine, which Ratis initializes later.
     *
     * @param appliedBefore the last entry that this member is known to have flushed and applied
     */
    ReplicatedState(BatchApplier applier, EntryCodec codec, DataKeys keys, StateFeed feed, SnapshotDirectory snapshots,
            SnapshotWriter writer, FatalErrorSignal fatalSignal, TermIndex appliedBefore, Observer observer) {
        this.applier = applier;
        this.codec = codec;
        this.keys = keys;
        this.feed = feed;
        this.snapshots = snapshots;
        this.writer = writer;
        this.fatalSignal = fatalSignal;
        this.appliedBefore = appliedBefore;
        this.observer = observer;
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage) throws IOException {
        super.initialize(server, groupId, storage);
        getLifeCycle().transition(LifeCycle.State.STARTING);
        snapshots.init(storage);
        Optional<SnapshotDirectory.StoredSnapshot> newest = snapshots.rescan();
        if (newest.isPresent()) {
            restore(newest.get());
        }
        new LogCheck(storage.getStorageDir().getCurrentDir().toPath(), getLastAppliedTermIndex().getIndex(),
                appliedBefore).run();
        getLifeCycle().transition(LifeCycle.State.RUNNING);
    }

    /**
     * Called when an incoming snapshot is about to replace the directory. Runs on a Ratis thread, possibly while
     * entries are being applied.
     */
    @Override
    public void pause() {
        requireInstallable();
        forceIncomingSnapshot();
        snapshots.invalidatePendingWrites();
        if (getLifeCycle().compareAndTransition(LifeCycle.State.RUNNING, LifeCycle.State.PAUSING)) {
            getLifeCycle().transition(LifeCycle.State.PAUSED);
        }
    }

    /**
     * Rejects an incoming snapshot that cannot be installed now by throwing, because Ratis has no hook for that. The
     * leader then resends its snapshot, unless it learns meanwhile that no entries are missing.
     */
    private void requireInstallable() {
        try {
            Path incomingDir = incomingDir();
            Optional<String> conflict =
                    SnapshotDirectory.findReceived(incomingDir).flatMap(new LogOverlap(division())::findConflict);
            if (conflict.isPresent()) {
                Directories.deleteTree(incomingDir);
                RuntimeException rejection = new IllegalStateException("snapshot rejected: " + conflict.get());
                rejection.setStackTrace(new StackTraceElement[0]); // Expected, but Ratis logs it as an error.
                throw rejection;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Ratis does not sync a received snapshot to disk, yet drops the log that the snapshot replaces. */
    private void forceIncomingSnapshot() {
        try {
            DurableFiles.syncTree(incomingDir());
        } catch (IOException e) {
            fatalSignal.raiseWriteFailure(e);
            throw new UncheckedIOException(e);
        }
    }

    /** Called on the apply thread, after the directory was replaced. */
    @Override
    public void reinitialize() throws IOException {
        try {
            DurableFiles.sync(groupDir());
        } catch (IOException e) {
            fatalSignal.raiseWriteFailure(e);
            throw e;
        }
        try {
            SnapshotDirectory.StoredSnapshot installed = snapshots.rescan()
                    .orElseThrow(() -> new IOException("the installed snapshot is missing"));
            restore(installed);
            observer.onApplied(installed.position());
            getLifeCycle().transition(LifeCycle.State.STARTING);
            getLifeCycle().transition(LifeCycle.State.RUNNING);
            log.info("Installed the leader's snapshot at {}", installed.position());
        } catch (IOException e) {
            fatalSignal.raise(FatalReason.Kind.CLOSED, "the leader's snapshot can't be loaded: " + e.getMessage());
            throw e;
        }
    }

    /** Returns the directory in which Ratis stores incoming snapshots, one subdirectory each. */
    private Path incomingDir() throws IOException {
        return groupDir().resolve("tmp");
    }

    private Path groupDir() throws IOException {
        return division().getRaftStorage().getStorageDir().getRoot().toPath();
    }

    private RaftServer.Division division() throws IOException {
        return getServer().join().getDivision(getGroupId());
    }

    private void restore(SnapshotDirectory.StoredSnapshot snapshot) throws IOException {
        try {
            ClusterState state = snapshots.read(snapshot);
            setLastAppliedTermIndex(snapshot.position());
            observer.onWriteApplied(snapshot.position().getTerm());
            feed.onRestored(state, snapshot.position().getIndex());
            writer.onRestored();
        } catch (UnsupportedEntryException e) {
            fatalSignal.raise(FatalReason.Kind.UNSUPPORTED, snapshot.file() + ": " + e.getMessage());
            throw new IOException(e.getMessage(), e);
        } catch (KeyMissingException e) {
            fatalSignal.raise(FatalReason.Kind.UNREADABLE, snapshot.file() + ": " + e.getMessage() + ": " + REMEDY);
            throw e;
        }
    }

    /**
     * Called on the leader for each proposal. Accepts only a {@link Proposal}, which this process creates and which
     * cannot arrive over the network.
     */
    @Override
    public TransactionContext startTransaction(RaftClientRequest request) {
        TransactionContext.Builder context =
                TransactionContext.newBuilder().setStateMachine(this).setClientRequest(request);
        if (request.getMessage() instanceof Proposal proposal) {
            return context.setStateMachineContext(proposal).build();
        }
        // Not thrown: that would leave the request in Ratis' retry cache, and a retry would hang.
        return context.build()
                .setException(new StateMachineException("only the leader's own process may propose", null, false));
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext context) {
        LogEntryProto entry = context.getLogEntry();
        Optional<Proposal> localProposal = Optional.ofNullable((Proposal) context.getStateMachineContext());
        ApplyResult applied = apply(entry, localProposal);
        updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
        observer.onApplied(TermIndex.valueOf(entry));
        observer.onWriteApplied(entry.getTerm());
        feed.onApplied(applied.state(), applied.delta(), entry.getIndex(), localProposal.isPresent());
        writer.onApplied(applied.state(), TermIndex.valueOf(entry), entry.getSerializedSize());
        localProposal.ifPresent(proposal -> proposal.onApplied(applied.results(), applied.state().index()));
        return CompletableFuture.completedFuture(Message.EMPTY);
    }

    private ApplyResult apply(LogEntryProto entry, Optional<Proposal> localProposal) {
        ClusterState before = feed.current();
        Batch batch;
        try {
            batch = localProposal.isPresent()
                    ? localProposal.get().batch()
                    : codec.decode(entry.getStateMachineLogEntry().getLogData());
        } catch (UnsupportedEntryException e) {
            throw failUnsupported(entry, e);
        } catch (KeyMissingException | IntegrityException e) {
            // Other members may be able to read the entry, so it must not be skipped.
            fatalSignal.raise(FatalReason.Kind.UNREADABLE,
                    "log entry " + entry.getIndex() + ": " + e.getMessage() + ": " + REMEDY);
            throw new UncheckedIOException(e);
        } catch (InvalidProtocolBufferException e) {
            log.error("Skipping entry {}: not a valid batch: {}", entry.getIndex(), e.getMessage());
            return new ApplyResult(before, StateDelta.NONE, List.of());
        }
        ApplyResult applied;
        try {
            applied = applier.apply(before, batch, entry.getTerm());
        } catch (UnsupportedEntryException e) {
            throw failUnsupported(entry, e);
        } catch (RuntimeException e) {
            // The failure is the same on every member, so reject the batch and keep the cluster running.
            log.error("Failed to apply entry {}; rejecting it", entry.getIndex(), e);
            TransactionResult rejected = new TransactionResult.Rejected("it can't be applied: " + e);
            return new ApplyResult(before, StateDelta.NONE,
                    Collections.nCopies(batch.getTransactionsCount(), rejected));
        } catch (Error e) {
            // Running out of memory is local to this member: continuing would make its state diverge from the others.
            fatalSignal.raise(FatalReason.Kind.APPLY_FAILED,
                    "entry " + entry.getIndex() + " could not be applied: " + e);
            throw e;
        }
        storeNewKeys(entry, batch, applied);
        return applied;
    }

    /** Stores the data keys that an entry introduces, because the next entries may be encrypted with them. */
    private void storeNewKeys(LogEntryProto entry, Batch batch, ApplyResult applied) {
        List<DataKey> introduced = IntroducedKeys.of(batch, applied.results());
        if (!introduced.isEmpty()) {
            try {
                keys.add(introduced, lockOf(applied.state()));
                writer.requestSnapshot();
            } catch (IOException e) {
                fatalSignal.raise(FatalReason.Kind.LOG_FAILED,
                        "the data key of log entry " + entry.getIndex() + " can't be stored: " + e.getMessage());
                throw new UncheckedIOException(e);
            }
        }
    }

    private static KeyLock lockOf(ClusterState state) {
        return new KeyLock(state.cluster().flatMap(cluster -> UnlockKey.from(cluster.getEncryption())), state.index());
    }

    /**
     * Raises a fatal error and returns the exception that closes the server: this member must neither skip an
     * unsupported entry nor vote for it.
     */
    private UnsupportedEntryException failUnsupported(LogEntryProto entry, UnsupportedEntryException cause) {
        fatalSignal.raise(FatalReason.Kind.UNSUPPORTED, "log entry " + entry.getIndex() + ": " + cause.getMessage());
        return cause;
    }

    /** Called when the log has advanced past one of Ratis' internal entries. */
    @Override
    public void notifyTermIndexUpdated(long term, long index) {
        super.notifyTermIndexUpdated(term, index);
        observer.onApplied(TermIndex.valueOf(term, index));
        feed.onInternalEntry(index);
    }

    @Override
    public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto configuration) {
        try {
            observer.onConfigurationChanged(term, index, configuration);
        } catch (IOException e) {
            // Snapshots hold no membership, so none may cover this entry.
            fatalSignal.raiseWriteFailure(e);
            throw new UncheckedIOException(e);
        }
        observer.onLeadershipChanged();
    }

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId member, RaftPeerId leader) {
        observer.onLeaderFound();
    }

    @Override
    public void notifyLeaderReady() {
        observer.onLeadershipChanged();
    }

    @Override
    public void notifyNotLeader(Collection<TransactionContext> pending) {
        observer.onLeadershipLost();
    }

    /** Called after any failed write of Raft's state. Ratis still reports itself as healthy then. */
    @Override
    public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
        fatalSignal.raiseWriteFailure(cause);
        observer.onLeadershipLost();
    }

    @Override
    public void onLeaderNamed(TermIndex entry) {
        observer.onLeaderNamed(entry);
    }

    @Override
    public boolean isLogDamaged() {
        return observer.isLogDamaged();
    }

    /** Only adopts a snapshot that the writer has finished; writing one here would block the apply thread. */
    @Override
    public long takeSnapshot() {
        return snapshots.adopt().map(TermIndex::getIndex).orElse(RaftLog.INVALID_LOG_INDEX);
    }

    @Override
    public StateMachineStorage getStateMachineStorage() {
        return snapshots;
    }

    @Override
    public @Nullable SnapshotInfo getLatestSnapshot() {
        return snapshots.getLatestSnapshot();
    }

    /** Unused, because reads through Ratis can be stale; see {@link ReadBarrier}. */
    @Override
    public CompletableFuture<Message> query(Message request) {
        return CompletableFuture.completedFuture(Message.EMPTY);
    }

    @Override
    public CompletableFuture<Message> queryStale(Message request, long minIndex) {
        return query(request);
    }

    @Override
    public void close() {
        getLifeCycle().checkStateAndClose();
        observer.onClosed();
    }
}
