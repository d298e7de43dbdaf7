package dev.mure.manager.replication.leader;

import com.google.protobuf.Timestamp;
import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.PlanningRound;
import dev.mure.manager.replication.raft.CommitOutcome;
import dev.mure.manager.state.events.TransactionWithEvents;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TransactionResult;
import dev.mure.v1.LeaderBegan;
import dev.mure.v1.Mutation;
import dev.mure.v1.Precondition;
import dev.mure.v1.RequestRecord;
import dev.mure.v1.Transaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The single leader thread of one term. It dequeues decisions, evaluates them in order against the pending state, runs
 * the planners on the changes, and submits both as one log entry. It does not wait for the commit: the pending state is
 * the applied state plus everything in flight.
 *
 * <p>If anything deviates from the pending state (an outcome is unknown, a transaction is rejected, a planner fails),
 * that state can no longer be trusted: the loop exits and steps down, and the next leader re-evaluates everything.
 */
public final class LeaderLoop implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(LeaderLoop.class);

    private static final int MAX_DECISIONS_PER_ENTRY = 256;
    /**
     * An entry costs the cluster about the same whatever its size, so decisions that arrive while this many are in
     * flight are batched into the next entry.
     */
    private static final int MAX_ENTRIES_ON_THEIR_WAY = 2;
    private static final int MAX_ENTRY_BYTES = 1 << 20;
    /**
     * Large enough for an update of a large config, which includes the content and new revisions of all services that
     * use it.
     */
    private static final int MAX_REQUEST_BYTES = 2 << 20;
    private static final int MAX_TASKS_PER_ROUND = 500;
    private static final int MAX_MUTATIONS_PER_TRANSACTION = 1_000;
    private static final long LONGEST_WAIT_MILLIS = 1_000;
    /** Poll interval until the term's first entry is committed, which takes about ten times as long. */
    private static final long BEGINNING_MILLIS = 2;

    private final long term;
    private final BatchLog batchLog;
    private final LongSupplier stateClock;
    private final Supplier<Timestamp> wallClock;
    private final PlanningRound planning;
    private final Runnable giveUpTerm;
    private final DecisionQueue queue;
    private final Semaphore room = new Semaphore(MAX_ENTRIES_ON_THEIR_WAY);
    private final WorkQueue agenda = new WorkQueue();
    private final Thread thread;
    private volatile boolean closed;

    private ClusterState pending;
    private CompletableFuture<?> lastCommit = CompletableFuture.completedFuture(null);

    /**
     * Creates the loop for a newly opened term; {@link #start} starts it.
     *
     * @param initialState the state with everything applied that was committed before the term
     * @param stateClock the state clock in milliseconds
     * @param wallClock wall time, for display only
     * @param stepDown requests a new leader election from Raft; called at most once, must not block
     */
    public LeaderLoop(long term, BatchLog batchLog, ClusterState start, LongSupplier stateClock,
            Supplier<Timestamp> wallClock, PlanningRound planning, Runnable giveUpTerm) {
        this.term = term;
        this.batchLog = batchLog;
        this.pending = start;
        this.stateClock = stateClock;
        this.wallClock = wallClock;
        this.planning = planning;
        this.giveUpTerm = giveUpTerm;
        // A virtual thread would be scheduled behind all the request handlers, which in turn wait for this thread.
        this.thread = Thread.ofPlatform().name("leader-" + term).daemon().unstarted(this::run);
        this.queue = new DecisionQueue("leader-" + term + "-deadlines");
    }

    public void start() {
        queue.start();
        thread.start();
    }

    /**
     * Stops the loop: queued decisions fail as not applied, and those in flight get an unknown outcome. Thread-safe;
     * does not block.
     */
    @Override
    public void close() {
        closed = true;
        thread.interrupt();
        queue.close();
    }

    /** Returns the number of queued decisions. */
    int waiting() {
        return queue.size();
    }

    /** See {@link Decisions#commit}. */
    <R> R commit(Decision<R> decision, Duration timeout)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        return queue.commit(decision, timeout);
    }

    private void run() {
        try {
            submit(begin());
            serveClientsUntil(lastCommit);
            agenda.add(Changes.everything(pending));
            while (!closed) {
                round(LONGEST_WAIT_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            log.error("Term {} is given up: the leader's loop failed", term, e);
            giveUpTerm.run();
        } finally {
            close();
        }
    }

    /**
     * Builds the entry that records that there is a leader again. It must precede any decision based on elapsed time.
     */
    private PendingEntry begin() {
        PendingEntry first = new PendingEntry(term);
        if (pending.cluster().isPresent()) {
            appendQuietly(stamped(now()).addMutations(
                    Mutation.newBuilder().setLeaderBegan(LeaderBegan.getDefaultInstance())).build(), first);
        }
        return first;
    }

    /**
     * Serves only clients until the first commit, because they have been waiting for a leader. Re-evaluating every
     * object with cold planner code would take CPU time from the first commits.
     */
    private void serveClientsUntil(CompletableFuture<?> begun) throws InterruptedException {
        while (!closed && !begun.isDone()) {
            round(BEGINNING_MILLIS);
        }
    }

    private void round(long longestWaitMillis) throws InterruptedException {
        List<PendingDecision<?>> tickets = awaitWork(longestWaitMillis);
        PendingEntry entry = new PendingEntry(term);
        for (PendingDecision<?> ticket : tickets) {
            entry = decide(ticket, entry);
        }
        submit(plan(entry));
    }

    /** Blocks until there is something to decide or to plan, and returns the dequeued decisions. */
    private List<PendingDecision<?>> awaitWork(long longestWaitMillis) throws InterruptedException {
        List<PendingDecision<?>> tickets = new ArrayList<>();
        if (!agenda.hasUnseen()) {
            queue.next(millisToNextAppointment(longestWaitMillis)).ifPresent(tickets::add);
        }
        awaitRoom();
        queue.drainTo(tickets, MAX_DECISIONS_PER_ENTRY - tickets.size());
        return tickets;
    }

    /**
     * Waits until another entry may be in flight; decisions that arrive meanwhile join the batch. The wait is bounded,
     * because every outcome arrives within the commit timeout.
     */
    private void awaitRoom() throws InterruptedException {
        room.acquire();
        room.release();
    }

    private long millisToNextAppointment(long most) {
        OptionalLong next = agenda.nextAppointmentMillis();
        return next.isEmpty() ? most : Math.clamp(next.getAsLong() - now(), 0, most);
    }

    private <R> PendingEntry decide(PendingDecision<R> ticket, PendingEntry entry) throws InterruptedException {
        if (!ticket.takeUp()) {
            return entry;
        }
        long now = now();
        try {
            DecisionResult<R> decided = decided(ticket, now);
            if (decided.mutations().isEmpty()) {
                afterEverythingBefore(entry, () -> ticket.answer(decided.answer()));
                return entry;
            }
            Transaction transaction = transaction(decided, now);
            if (transaction.getSerializedSize() > MAX_REQUEST_BYTES) {
                throw new RejectedException(RejectedException.Kind.INVALID,
                        "the request makes a change of " + transaction.getSerializedSize()
                                + " bytes, at most " + MAX_REQUEST_BYTES + " are possible: make it smaller");
            }
            PendingEntry roomy = withRoomFor(transaction, entry);
            append(transaction, decided.author(), roomy);
            roomy.afterCommit(() -> ticket.answer(decided.answer()));
            return roomy;
        } catch (RejectedException refusal) {
            afterEverythingBefore(entry, () -> ticket.refuse(refusal));
            return entry;
        }
    }

    /**
     * A decision has no side effects, so one that throws affects only its caller. Stepping down instead would let a
     * retrying client take down one leader after another.
     */
    private <R> DecisionResult<R> decided(PendingDecision<R> ticket, long now) throws RejectedException {
        try {
            return ticket.decide(pending, now);
        } catch (RuntimeException | StackOverflowError e) {
            log.error("A request can't be decided", e);
            throw new RejectedException(RejectedException.Kind.MISTAKE,
                    "this is a mistake in Mure, please report it with the leader's log: " + e);
        }
    }

    /** A response without mutations still depends on earlier decisions, so it waits for their commits. */
    private void afterEverythingBefore(PendingEntry entry, Runnable answer) {
        if (entry.isEmpty()) {
            var _ = lastCommit.thenRun(answer);
        } else {
            entry.afterCommit(answer);
        }
    }

    /** Runs the planners on the changes and appends their mutations, which are committed together with the changes. */
    private PendingEntry plan(PendingEntry entry) throws InterruptedException {
        long now = now();
        Changes changes = agenda.take(now, pending, MAX_TASKS_PER_ROUND);
        if (changes.isEmpty()) {
            return entry;
        }
        Plan plan = planning.run(pending, changes, now);
        agenda.add(plan.wakeups());
        PendingEntry current = entry;
        List<Mutation> mutations = plan.mutations();
        for (int from = 0; from < mutations.size(); from += MAX_MUTATIONS_PER_TRANSACTION) {
            int to = Math.min(mutations.size(), from + MAX_MUTATIONS_PER_TRANSACTION);
            Transaction transaction = stamped(now).addAllMutations(mutations.subList(from, to)).build();
            current = withRoomFor(transaction, current);
            appendQuietly(transaction, current);
        }
        return current;
    }

    private PendingEntry withRoomFor(Transaction transaction, PendingEntry entry) throws InterruptedException {
        if (entry.isEmpty() || entry.hasRoomFor(transaction, MAX_DECISIONS_PER_ENTRY, MAX_ENTRY_BYTES)) {
            return entry;
        }
        submit(entry);
        return new PendingEntry(term);
    }

    private void append(Transaction transaction, String author, PendingEntry entry) {
        ClusterState before = pending;
        ApplyResult applied = apply(transaction, author, entry);
        agenda.add(Changes.between(before, applied.delta(), applied.state()));
    }

    /**
     * Adds nothing to the work queue: the planners have already seen the changes of their own plan, or are about to
     * re-evaluate everything.
     */
    private void appendQuietly(Transaction transaction, PendingEntry entry) {
        var _ = apply(transaction, "", entry);
    }

    private ApplyResult apply(Transaction transaction, String author, PendingEntry entry) {
        TransactionWithEvents whole = TransactionWithEvents.of(pending, transaction, author);
        ApplyResult applied = whole.applied();
        if (applied.results().getFirst() instanceof TransactionResult.Rejected rejected) {
            throw new IllegalStateException("a decision does not fit the state it was made on: " + rejected.reason());
        }
        pending = applied.state();
        entry.add(whole.transaction(), pending.featureLevel());
        return applied;
    }

    private void submit(PendingEntry entry) throws InterruptedException {
        if (entry.isEmpty()) {
            return;
        }
        room.acquire();
        lastCommit = batchLog.submit(entry.batch())
                .whenComplete((_, _) -> room.release())
                .thenAccept(outcome -> settle(entry, outcome));
    }

    private void settle(PendingEntry entry, CommitOutcome outcome) {
        switch (outcome) {
            case CommitOutcome.Applied applied -> {
                try {
                    entry.committed(applied);
                } catch (RuntimeException e) {
                    fail("the log disagrees with the pending state", e);
                }
            }
            case CommitOutcome.Refused refused -> fail(refused.reason(), null);
            case CommitOutcome.Unknown unknown -> fail("an outcome is unknown", unknown.cause());
        }
    }

    private void fail(String reason, @Nullable Throwable cause) {
        if (!closed) {
            log.warn("Term {} is given up: {}", term, reason, cause);
            giveUpTerm.run();
        }
        close();
        throw new CompletionException("term " + term + " is over", cause);
    }

    private Transaction transaction(DecisionResult<?> decided, long now) {
        Transaction.Builder transaction = stamped(now).addAllMutations(decided.mutations());
        decided.request().ifPresent(request -> {
            transaction.setRequest(request);
            transaction.addPreconditions(unknownBefore(request));
        });
        return transaction.build();
    }

    private static Precondition unknownBefore(RequestRecord request) {
        return Precondition.newBuilder().setRequestUnknown(request.getId()).build();
    }

    private Transaction.Builder stamped(long now) {
        return Transaction.newBuilder().setClockMillis(now).setWallTime(wallClock.get());
    }

    private long now() {
        return Math.max(stateClock.getAsLong(), pending.clockMillis());
    }
}
