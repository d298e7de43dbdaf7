package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.raft.disk.EntryCodec;

import dev.mure.manager.state.store.TransactionResult;
import dev.mure.v1.Batch;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * A batch proposed to the log. It passes through Ratis as the request's message, so that the apply thread can retrieve
 * it, and so that no message from the network can be mistaken for a proposal.
 */
final class Proposal implements Message {

    private enum Stage {
        QUEUED, HANDED_OVER, DONE
    }

    private final Batch batch;
    private final ByteString content;
    private final BiConsumer<Proposal, CommitOutcome> onDone;
    private final AtomicReference<Stage> stage = new AtomicReference<>(Stage.QUEUED);
    private final CompletableFuture<CommitOutcome> outcome = new CompletableFuture<>();

    /**
     * Creates a queued proposal.
     *
     * @param codec encodes the batch for the log
     * @param onDone called once, on the thread that finishes the proposal; must complete {@link #outcome()}
     */
    Proposal(Batch batch, EntryCodec codec, BiConsumer<Proposal, CommitOutcome> onDone) {
        this.batch = batch;
        content = codec.encode(batch);
        this.onDone = onDone;
    }

    CompletableFuture<CommitOutcome> outcome() {
        return outcome;
    }

    /** Returns the batch, so that the proposing member need not decrypt it. */
    Batch batch() {
        return batch;
    }

    @Override
    public ByteString getContent() {
        return content;
    }

    /** Marks the proposal as handed over to the log; returns false if the term ended first. */
    boolean tryHandOver() {
        return stage.compareAndSet(Stage.QUEUED, Stage.HANDED_OVER);
    }

    /** Called by the apply thread once it has applied the batch. */
    void onApplied(List<TransactionResult> results, long stateIndex) {
        finish(Stage.HANDED_OVER, new CommitOutcome.Applied(results, stateIndex));
    }

    /** Abandons the proposal: the outcome is dropped if it was never handed over to the log, otherwise unknown. */
    void abandon(String reason, Throwable cause) {
        if (!finish(Stage.QUEUED, new CommitOutcome.Dropped(reason))) {
            finish(Stage.HANDED_OVER, new CommitOutcome.Unknown(cause));
        }
    }

    private boolean finish(Stage from, CommitOutcome result) {
        boolean transitioned = stage.compareAndSet(from, Stage.DONE);
        if (transitioned) {
            onDone.accept(this, result);
        }
        return transitioned;
    }

    @Override
    public String toString() {
        return "Proposal[" + content.size() + " bytes, " + stage + "]";
    }
}
