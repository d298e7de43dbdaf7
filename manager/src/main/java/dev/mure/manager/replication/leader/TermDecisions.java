package dev.mure.manager.replication.leader;

import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Whether this manager leads, over all terms of the process: the loop of the open term takes the decisions. Thread-safe. */
public final class TermDecisions implements Decisions {

    private static final Logger log = LoggerFactory.getLogger(TermDecisions.class);

    private @Nullable LeaderLoop loop;

    /** A term was opened: its loop is made and set going in place of an earlier one. */
    public synchronized void begin(Supplier<LeaderLoop> next) {
        end();
        loop = next.get();
        loop.start();
    }

    /** The term is over. */
    public synchronized void end() {
        if (loop != null) {
            loop.close();
            loop = null;
        }
    }

    /**
     * Takes no more decisions, and waits until what was decided is committed: before leadership is handed over, so that nobody is
     * left without knowing what became of a request. Whoever comes meanwhile is told that this manager does not lead.
     */
    public void drain(Duration timeout) throws InterruptedException {
        LeaderLoop last = take();
        if (last == null) {
            return;
        }
        try {
            // An answer without a change is given only when everything decided before it is committed.
            boolean _ = last.commit((pending, now) -> DecisionResult.unchanged(true), timeout);
        } catch (RejectedException | NotLeadingException | OutcomeUnknownException e) {
            log.info("Not everything was committed before this manager stopped leading: {}", e.getMessage());
        } finally {
            last.close();
        }
    }

    private synchronized @Nullable LeaderLoop take() {
        LeaderLoop last = loop;
        loop = null;
        return last;
    }

    /** Requests that wait for the leader's thread; none where this manager does not lead. */
    public int waiting() {
        return current().map(LeaderLoop::waiting).orElse(0);
    }

    @Override
    public boolean leading() {
        return current().isPresent();
    }

    @Override
    public <R> R commit(Decision<R> decision, Duration timeout)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        LeaderLoop open = current().orElseThrow(() -> new NotLeadingException("this manager does not lead"));
        return open.commit(decision, timeout);
    }

    private synchronized Optional<LeaderLoop> current() {
        return Optional.ofNullable(loop);
    }
}
