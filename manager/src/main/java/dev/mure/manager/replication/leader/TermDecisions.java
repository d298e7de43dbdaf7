package dev.mure.manager.replication.leader;

import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delegates decisions to the leader loop of the open term, if there is one. Lives across all terms of the process.
 * Thread-safe.
 */
public final class TermDecisions implements Decisions {

    private static final Logger log = LoggerFactory.getLogger(TermDecisions.class);

    private @Nullable LeaderLoop loop;

    /** Creates and starts the loop for a newly opened term, replacing any earlier loop. */
    public synchronized void startTerm(Supplier<LeaderLoop> loopFactory) {
        endTerm();
        loop = loopFactory.get();
        loop.start();
    }

    /** Closes the current loop at the end of its term. */
    public synchronized void endTerm() {
        if (loop != null) {
            loop.close();
            loop = null;
        }
    }

    /**
     * Stops accepting decisions and waits until the earlier ones are committed. Called before a leadership transfer, so
     * that no caller gets an unknown outcome. Requests that arrive meanwhile fail with {@link NotLeadingException}.
     */
    public void drain(Duration timeout) throws InterruptedException {
        LeaderLoop last = detachLoop();
        if (last == null) {
            return;
        }
        try {
            // A decision without mutations completes only after all earlier decisions are committed.
            boolean _ = last.commit((pending, now) -> DecisionResult.unchanged(true), false, timeout);
        } catch (RejectedException | NotLeadingException | OutcomeUnknownException e) {
            log.info("Leadership ended with uncommitted changes: {}", e.getMessage());
        } finally {
            last.close();
        }
    }

    private synchronized @Nullable LeaderLoop detachLoop() {
        LeaderLoop last = loop;
        loop = null;
        return last;
    }

    /** Returns the number of decisions queued for the leader thread; 0 if this manager is not the leader. */
    public int queueSize() {
        return current().map(LeaderLoop::queueSize).orElse(0);
    }

    @Override
    public boolean isLeader() {
        return current().isPresent();
    }

    @Override
    public <R> R commit(Decision<R> decision, Duration timeout)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        return requireLoop().commit(decision, true, timeout);
    }

    /**
     * Returns a view that skips the confirmation of results without mutations, which costs a log entry. For callers that
     * poll and promise nobody anything about the state: leader tasks and agents' reports.
     */
    public Decisions withoutConfirmation() {
        return new Decisions() {
            @Override
            public boolean isLeader() {
                return TermDecisions.this.isLeader();
            }

            @Override
            public <R> R commit(Decision<R> decision, Duration timeout)
                    throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
                return requireLoop().commit(decision, false, timeout);
            }
        };
    }

    private LeaderLoop requireLoop() throws NotLeadingException {
        return current().orElseThrow(() -> new NotLeadingException("this manager is not the leader"));
    }

    private synchronized Optional<LeaderLoop> current() {
        return Optional.ofNullable(loop);
    }
}
