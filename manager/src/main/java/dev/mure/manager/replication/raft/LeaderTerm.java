package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.raft.disk.EntryCodec;
import dev.mure.manager.state.limits.EntryLimit;
import dev.mure.node.Deadline;
import dev.mure.v1.Batch;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.apache.ratis.protocol.RaftClientReply;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A term in which this member is the leader, and the only means of writing to the log. It opens once all earlier
 * committed entries are applied locally, and closes permanently when leadership is lost, in doubt, or given up. A batch
 * that enters the log under another term is rejected when it is applied, so the late proposals of a deposed leader are
 * harmless.
 *
 * <p>The first proposal that the log does not confirm as applied closes the term, because later proposals depend on it.
 * A batch that is too large, or for which there is no capacity, is dropped before {@link #submit} returns and leaves
 * the term open.
 */
public final class LeaderTerm {

    /** Maximum number of batches in flight. */
    public static final int MAX_IN_FLIGHT = 64;

    /** Maximum total size of the batches in flight. */
    public static final int MAX_IN_FLIGHT_BYTES = 16 << 20;

    private static final Logger log = LoggerFactory.getLogger(LeaderTerm.class);

    private final long number;
    private final Duration commitTimeout;
    private final EntryCodec codec;
    private final Function<Proposal, CompletableFuture<RaftClientReply>> raftLog;
    private final ScheduledExecutorService scheduler;
    private final Runnable onClosed;
    private final AtomicBoolean open = new AtomicBoolean(true);
    private final Semaphore batchPermits = new Semaphore(MAX_IN_FLIGHT);
    private final Semaphore bytePermits = new Semaphore(MAX_IN_FLIGHT_BYTES);
    /** The deadline of each proposal in flight, in {@link System#nanoTime}. */
    private final Map<Proposal, Long> inFlight = new ConcurrentHashMap<>();
    private final LinkedBlockingQueue<Optional<Proposal>> queue = new LinkedBlockingQueue<>();

    /**
     * Opens a term.
     *
     * @param codec serializes batches
     * @param raftLog appends a proposal to the log and returns once its position is fixed
     * @param onClosed called once, on any thread; must not block
     */
    LeaderTerm(long number, Duration commitTimeout, EntryCodec codec,
            Function<Proposal, CompletableFuture<RaftClientReply>> raftLog, ScheduledExecutorService scheduler,
            Runnable onClosed) {
        this.number = number;
        this.commitTimeout = commitTimeout;
        this.codec = codec;
        this.raftLog = raftLog;
        this.scheduler = scheduler;
        this.onClosed = onClosed;
        // Ratis may block the appending thread for as long as the disk stalls; the submitting thread must not wait for
        // that.
        Thread.ofPlatform().name("raft-append-" + number).daemon().start(this::append);
        checkDeadlines();
    }

    /** Returns the Raft term number, which batches must carry. */
    public long number() {
        return number;
    }

    /** True while the term is open. A closed term never reopens. */
    public boolean isOpen() {
        return open.get();
    }

    /**
     * Proposes a batch. Only one thread may submit, and batches enter the log in submission order. If
     * {@link #MAX_IN_FLIGHT} batches are in flight, blocks for at most the commit timeout.
     *
     * @param batch must carry this term's number
     * @return a future that completes within the commit timeout after this call returns. It usually completes on the
     *     apply thread, so callbacks must only hand work off
     */
    public CompletableFuture<CommitOutcome> submit(Batch batch) throws InterruptedException {
        if (batch.getTerm() != number) {
            throw new IllegalArgumentException(
                    "a batch of term " + batch.getTerm() + " was submitted in term " + number);
        }
        if (batch.getSerializedSize() > EntryLimit.BATCH_BYTES) {
            return dropped("a batch of " + batch.getSerializedSize() + " bytes, at most " + EntryLimit.BATCH_BYTES
                    + " are allowed");
        }
        Proposal proposal = new Proposal(batch, codec, this::onProposalDone);
        if (!isOpen()) {
            return dropped(closedReason());
        }
        if (!acquirePermits(proposal)) {
            return dropped("no capacity for another proposal within " + commitTimeout);
        }
        inFlight.put(proposal, System.nanoTime() + commitTimeout.toNanos());
        queue.add(Optional.of(proposal));
        if (!isOpen()) {
            // The term was closed concurrently, and the closing thread may have missed this proposal.
            proposal.abandon(closedReason(), new NotLeaderException(closedReason()));
        }
        return proposal.outcome();
    }

    /** Closes the term: nothing more is proposed in it, and this member steps down. Thread-safe; never blocks. */
    public void close(String reason) {
        if (open.compareAndSet(true, false)) {
            finishClose(reason);
        }
    }

    private void finishClose(String reason) {
        log.info("Closed leader term {}: {}", number, reason);
        NotLeaderException cause = new NotLeaderException("term " + number + " ended: " + reason);
        inFlight.keySet().forEach(proposal -> proposal.abandon(closedReason(), cause));
        queue.add(Optional.empty());
        onClosed.run();
    }

    /** Returns the number of proposals without an outcome. */
    int inFlight() {
        return inFlight.size();
    }

    /** Runs again at the earliest deadline. A timer per proposal would wake a thread for every write. */
    private void checkDeadlines() {
        long now = System.nanoTime();
        inFlight.forEach((proposal, deadline) -> {
            if (deadline - now <= 0) {
                fail(proposal, new TimeoutException("no response within " + commitTimeout));
            }
        });
        long delayNanos = inFlight.values().stream()
                .mapToLong(deadline -> deadline - now)
                .filter(remaining -> remaining > 0)
                .reduce(commitTimeout.toNanos(), Math::min);
        if (isOpen()) {
            try {
                var _ = scheduler.schedule(this::checkDeadlines, delayNanos, TimeUnit.NANOSECONDS);
            } catch (RejectedExecutionException e) {
                close("the member was closed");
            }
        }
    }

    private boolean acquirePermits(Proposal proposal) throws InterruptedException {
        Deadline deadline = Deadline.after(commitTimeout);
        if (!batchPermits.tryAcquire(commitTimeout.toNanos(), TimeUnit.NANOSECONDS)) {
            return false;
        }
        if (!bytePermits.tryAcquire(proposal.size(), deadline.remaining().toNanos(), TimeUnit.NANOSECONDS)) {
            batchPermits.release();
            return false;
        }
        return true;
    }

    /** Appends proposals one at a time: each call returns only when the entry's position in the log is fixed. */
    private void append() {
        try {
            for (Optional<Proposal> next = queue.take(); next.isPresent(); next = queue.take()) {
                if (isOpen() && next.get().tryHandOver()) {
                    append(next.get());
                }
            }
        } catch (InterruptedException e) {
            close("interrupted");
            Thread.currentThread().interrupt();
        }
    }

    private void append(Proposal proposal) {
        try {
            // Success needs no handling: the apply thread has already completed the proposal.
            CompletableFuture<?> _ = raftLog.apply(proposal).whenComplete((reply, failure) -> {
                if (failure != null) {
                    fail(proposal, failure);
                } else if (!reply.isSuccess()) {
                    fail(proposal, reply.getException());
                }
            });
        } catch (RuntimeException e) {
            fail(proposal, e);
        }
    }

    /**
     * Fails a proposal and closes the term. After any reply other than success, the entry may still be in the log and
     * get committed, and later decisions depend on it. The term is marked closed before the outcome becomes visible.
     */
    private void fail(Proposal proposal, Throwable cause) {
        boolean wasOpen = open.compareAndSet(true, false);
        proposal.abandon(closedReason(), cause);
        if (wasOpen) {
            finishClose("a proposal failed: " + cause);
        }
    }

    private void onProposalDone(Proposal proposal, CommitOutcome outcome) {
        inFlight.remove(proposal);
        batchPermits.release();
        bytePermits.release(proposal.size());
        proposal.outcome().complete(outcome);
    }

    private String closedReason() {
        return "term " + number + " has ended";
    }

    private static CompletableFuture<CommitOutcome> dropped(String reason) {
        return CompletableFuture.completedFuture(new CommitOutcome.Dropped(reason));
    }

    @Override
    public String toString() {
        return "LeaderTerm[" + number + (isOpen() ? ", open]" : ", closed]");
    }
}
