package dev.mure.manager.replication.leader;

import com.google.protobuf.Timestamp;
import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Wakeups;
import dev.mure.manager.replication.raft.CommitOutcome;
import dev.mure.manager.state.events.TransactionWithEvents;
import dev.mure.manager.state.limits.EntryLimit;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TransactionResult;
import dev.mure.v1.Mutation;
import dev.mure.v1.Transaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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
 * <p>If anything deviates from the pending state (an outcome is unknown, a transaction is rejected, a core planner
 * fails), that state can no longer be trusted: the loop exits and steps down, and the next leader re-evaluates
 * everything.
 */
public final class LeaderLoop implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(LeaderLoop.class);

    private static final int MAX_DECISIONS_PER_ENTRY = 256;
    /**
     * An entry costs the cluster about the same whatever its size, so decisions that arrive while this many are in
     * flight are batched into the next entry.
     */
    private static final int MAX_ENTRIES_IN_FLIGHT = 2;
    private static final int MAX_TASKS_PER_ROUND = 500;
    private static final long MAX_WAIT_MILLIS = 60_000;
    /** Poll interval until the term's first entry is committed, which takes about ten times as long. */
    private static final long STARTUP_POLL_MILLIS = 2;

    private final long term;
    private final TermStart termStart;
    private final BatchLog batchLog;
    private final LongSupplier stateClock;
    private final Supplier<Timestamp> wallClock;
    private final ContainedPlanning planning;
    private final Runnable stepDown;
    private final DecisionQueue decisionQueue;
    private final Semaphore inFlightPermits = new Semaphore(MAX_ENTRIES_IN_FLIGHT);
    private final WorkQueue workQueue = new WorkQueue();
    private final Backlog backlog = new Backlog();
    private final Thread thread;
    private volatile boolean closed;

    private ClusterState pending;
    private CompletableFuture<?> lastCommit = CompletableFuture.completedFuture(null);

    /**
     * Creates the loop for a newly opened term; {@link #start} starts it.
     *
     * @param initialState the state with everything applied that was committed before the term
     * @param stateClock the state clock in milliseconds
     * @param wallClock wall time, for display and for the schedules of jobs
     * @param stepDown requests a new leader election from Raft; called at most once, must not block
     */
    public LeaderLoop(long term, TermStart termStart, BatchLog batchLog, ClusterState initialState,
            LongSupplier stateClock,
            Supplier<Timestamp> wallClock, ContainedPlanning planning, Runnable stepDown) {
        this.term = term;
        this.termStart = termStart;
        this.batchLog = batchLog;
        this.pending = initialState;
        this.stateClock = stateClock;
        this.wallClock = wallClock;
        this.planning = planning;
        this.stepDown = stepDown;
        // A virtual thread would be scheduled behind all the request handlers, which in turn wait for this thread.
        this.thread = Thread.ofPlatform().name("leader-" + term).daemon().unstarted(this::run);
        this.decisionQueue = new DecisionQueue("leader-" + term + "-deadlines");
    }

    public void start() {
        decisionQueue.start();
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
        decisionQueue.close();
    }

    /** Returns the number of queued decisions. */
    int queueSize() {
        return decisionQueue.size();
    }

    /** See {@link Decisions#commit} and {@link PendingDecision}. */
    <R> R commit(Decision<R> decision, boolean needsConfirmation, Duration timeout)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        return decisionQueue.commit(decision, needsConfirmation, timeout);
    }

    private void run() {
        try {
            submit(firstEntry());
            serveClientsUntil(lastCommit);
            backlog.fill(pending, now());
            while (!closed) {
                runRound(MAX_WAIT_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException | StackOverflowError e) {
            log.error("Stepping down in term {}: the leader loop failed", term, e);
            stepDown.run();
        } finally {
            close();
        }
    }

    /**
     * Builds the entry that records that there is a leader again. It must precede any decision based on elapsed time.
     */
    private PendingEntry firstEntry() throws InterruptedException {
        long now = now();
        return appendPlan(new Plan(termStart.mutations(pending, now), Wakeups.NONE), now, newEntry());
    }

    /**
     * Serves only clients until the first commit, because they have been waiting for a leader. Re-evaluating every
     * object with cold planner code would take CPU time from the first commits.
     */
    private void serveClientsUntil(CompletableFuture<?> firstCommit) throws InterruptedException {
        while (!closed && !firstCommit.isDone()) {
            runRound(STARTUP_POLL_MILLIS);
        }
    }

    private void runRound(long maxWaitMillis) throws InterruptedException {
        List<PendingDecision<?>> requests = awaitWork(maxWaitMillis);
        PendingEntry entry = newEntry();
        for (PendingDecision<?> request : requests) {
            entry = decide(request, entry);
        }
        long now = now();
        Changes changes = workQueue.take(now, pending, MAX_TASKS_PER_ROUND);
        submit(plan(changes, now, entry));
        if (!changes.sessions().isEmpty()) {
            backlog.onSessionsChanged(now);
        }
        if (backlog.isDue(decisionQueue.size() > 0, now())) {
            reconcileBacklogSlice();
        }
        if (millisUntilPlannerRetry() == 0) {
            retrySkippedPlanner();
        }
    }

    /** A retry waits until the other planners have seen all changes; see {@link ContainedPlanning#retry}. */
    private long millisUntilPlannerRetry() {
        return workQueue.hasWork() || backlog.hasWork() ? Long.MAX_VALUE : planning.failures().millisUntilRetry(now());
    }

    private void retrySkippedPlanner() throws InterruptedException {
        long now = now();
        submit(appendPlan(planning.retry(pending.withClocks(now, wallClock.get()), now), now, newEntry()));
    }

    private void reconcileBacklogSlice() throws InterruptedException {
        long start = now();
        PendingEntry entry = plan(backlog.take(pending, start), start, newEntry());
        backlog.onReconciled(start, now());
        submit(entry);
    }

    /** Blocks until there is something to decide or to plan, and returns the dequeued decisions. */
    private List<PendingDecision<?>> awaitWork(long maxWaitMillis) throws InterruptedException {
        List<PendingDecision<?>> requests = new ArrayList<>();
        if (!workQueue.hasWork()) {
            long untilDue = Math.min(backlog.millisUntilDue(now()), millisUntilPlannerRetry());
            decisionQueue.poll(millisToNextTimer(Math.min(maxWaitMillis, untilDue))).ifPresent(requests::add);
        }
        awaitCapacity();
        decisionQueue.drainTo(requests, MAX_DECISIONS_PER_ENTRY - requests.size());
        return requests;
    }

    /**
     * Waits until another entry may be in flight; decisions that arrive meanwhile join the batch. The wait is bounded,
     * because every outcome arrives within the commit timeout.
     */
    private void awaitCapacity() throws InterruptedException {
        inFlightPermits.acquire();
        inFlightPermits.release();
    }

    private long millisToNextTimer(long maxMillis) {
        OptionalLong next = workQueue.nextTimerMillis();
        return next.isEmpty() ? maxMillis : Math.clamp(next.getAsLong() - now(), 0, maxMillis);
    }

    private <R> PendingEntry decide(PendingDecision<R> request, PendingEntry entry) throws InterruptedException {
        if (!request.claim()) {
            return entry;
        }
        long now = now();
        try {
            DecisionResult<R> result = decideSafely(request, now);
            Optional<Transaction.Builder> decided = result.transaction();
            if (decided.isEmpty()) {
                respondUnchanged(request, entry, () -> request.complete(result.response()));
                return entry;
            }
            TransactionParts parts = TransactionParts.ofDecision(pending, result);
            if (result.mutations().isEmpty()) {
                request.markUnchanged();
            }
            Transaction first = withClocks(decided.get(), now).clearMutations().addAllMutations(parts.first()).build();
            PendingEntry target = appendDecided(first, result.author(), entry);
            for (List<Mutation> part : TransactionParts.ofPlan(parts.following())) {
                target = appendDecided(newTransaction(part, now), result.author(), target);
            }
            target.afterCommit(() -> request.complete(result.response()));
            return target;
        } catch (RejectedException rejection) {
            respondUnchanged(request, entry, () -> request.reject(rejection));
            return entry;
        }
    }

    /**
     * A decision has no side effects, so one that throws affects only its caller. Stepping down instead would let a
     * retrying client take down one leader after another.
     */
    private <R> DecisionResult<R> decideSafely(PendingDecision<R> request, long now) throws RejectedException {
        try {
            return request.decide(pending, now);
        } catch (RuntimeException | StackOverflowError e) {
            log.error("Unexpected error while deciding a request", e);
            throw new RejectedException(RejectedException.Kind.INTERNAL,
                    "this is a bug in Mure, please report it with the leader's log: " + e);
        }
    }

    /**
     * A response without mutations still depends on earlier decisions, so it waits for their commits. These may be long
     * past, and this manager deposed since; only the commit of a later entry proves that the state was current.
     */
    private void respondUnchanged(PendingDecision<?> request, PendingEntry entry, Runnable respond) {
        request.markUnchanged();
        if (request.needsConfirmation()) {
            entry.confirmLeadership();
        }
        if (entry.needsCommit()) {
            entry.afterCommit(respond);
        } else {
            var _ = lastCommit.thenRun(respond);
        }
    }

    /** Runs the planners on the changes and appends their mutations, which are committed together with the changes. */
    private PendingEntry plan(Changes changes, long now, PendingEntry entry) throws InterruptedException {
        if (changes.isEmpty()) {
            return entry;
        }
        return appendPlan(planning.run(pending.withClocks(now, wallClock.get()), changes, now), now, entry);
    }

    /** Adds no changes to the work queue: the planners have already seen those of their own plan. */
    private PendingEntry appendPlan(Plan plan, long now, PendingEntry entry) throws InterruptedException {
        workQueue.add(plan.wakeups());
        PendingEntry current = entry;
        for (List<Mutation> part : TransactionParts.ofPlan(plan.mutations())) {
            current = append(TransactionWithEvents.of(pending, newTransaction(part, now), ""), current);
        }
        return current;
    }

    private PendingEntry appendDecided(Transaction transaction, String author, PendingEntry entry)
            throws InterruptedException {
        TransactionWithEvents withEvents = TransactionWithEvents.of(pending, transaction, author);
        workQueue.add(Changes.between(pending, withEvents.applied().delta(), withEvents.applied().state()));
        return append(withEvents, entry);
    }

    /** Adds the transaction to the pending state and to the entry or, if that is full, to the next. Returns its entry. */
    private PendingEntry append(TransactionWithEvents withEvents, PendingEntry entry) throws InterruptedException {
        if (withEvents.applied().results().getFirst() instanceof TransactionResult.Rejected rejected) {
            throw new IllegalStateException(
                    "a decision does not apply to the state it was based on: " + rejected.reason());
        }
        PendingEntry target = entry;
        if (!entry.isEmpty()
                && !entry.canFit(withEvents.transaction(), MAX_DECISIONS_PER_ENTRY, EntryLimit.PREFERRED_BYTES)) {
            submit(entry);
            target = newEntry();
        }
        pending = withEvents.applied().state();
        target.add(withEvents.transaction(), pending.featureLevel());
        return target;
    }

    private void submit(PendingEntry entry) throws InterruptedException {
        if (!entry.needsCommit()) {
            return;
        }
        inFlightPermits.acquire();
        lastCommit = batchLog.submit(entry.batch())
                .whenComplete((outcome, error) -> {
                    // Any other outcome closes the loop. If it woke first, it would claim a waiting decision, whose
                    // caller would then be told that the outcome is unknown.
                    if (outcome instanceof CommitOutcome.Applied || error != null) {
                        inFlightPermits.release();
                    }
                })
                .thenAccept(outcome -> onOutcome(entry, outcome));
    }

    private void onOutcome(PendingEntry entry, CommitOutcome outcome) {
        switch (outcome) {
            case CommitOutcome.Applied applied -> {
                try {
                    entry.onCommitted(applied);
                } catch (RuntimeException e) {
                    fail("the log disagrees with the pending state", e);
                }
            }
            case CommitOutcome.Dropped dropped -> fail(dropped.reason(), null);
            case CommitOutcome.Unknown unknown -> fail("an outcome is unknown", unknown.cause());
        }
    }

    private void fail(String reason, @Nullable Throwable cause) {
        if (!closed) {
            log.warn("Stepping down in term {}: {}", term, reason, cause);
            stepDown.run();
        }
        close();
        throw new CompletionException("term " + term + " has ended", cause);
    }

    private PendingEntry newEntry() {
        return new PendingEntry(term, pending.featureLevel());
    }

    private Transaction newTransaction(List<Mutation> mutations, long now) {
        return withClocks(Transaction.newBuilder(), now).addAllMutations(mutations).build();
    }

    private Transaction.Builder withClocks(Transaction.Builder transaction, long now) {
        return transaction.setClockMillis(now).setWallTime(wallClock.get());
    }

    private long now() {
        return Math.max(stateClock.getAsLong(), pending.clockMillis());
    }
}
