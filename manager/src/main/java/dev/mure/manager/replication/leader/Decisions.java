package dev.mure.manager.replication.leader;

import java.time.Duration;

/** Evaluates and commits requests while this manager is the leader. Thread-safe. */
public interface Decisions {

    /**
     * True if this manager is the leader and currently accepts decisions. Only a hint: the result may already be stale.
     */
    boolean isLeader();

    /**
     * Evaluates the decision against the pending state and waits for the commit. A rejection, or a response without
     * mutations, is returned only once a quorum has confirmed that this manager was the leader when it decided.
     *
     * @throws RejectedException if the decision rejects the request; nothing has changed
     * @throws NotLeadingException if this manager is not the leader, is too busy to start, or got no confirmation:
     *     definitely not applied, so retry here or on another manager
     * @throws OutcomeUnknownException if the term ended or the timeout expired before the commit was known: possibly
     *     applied
     */
    <R> R commit(Decision<R> decision, Duration timeout)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException;
}
