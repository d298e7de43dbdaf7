package dev.mure.agent.traffic.http;

/** Decides for one request whether it is sent again after a failure, and whose fault that is. Knows no protocol. */
final class RetryRule {
    /** How often tasks may get to run a request. Few, because it may be what crashes them. */
    private static final int MAX_RUNS = 2;
    /** How often a request is retried because a task has not processed it. */
    private static final int MAX_UNPROCESSED_RETRIES = 5;

    /** Why a transmission has ended without a response. */
    enum Failure {
        /** The task says that it has not acted on the request, and never will. */
        UNPROCESSED,
        /** A connection that had other requests before has ended. The task may have closed it as idle. */
        STALE_CONNECTION,
        /** The task has reset the stream, or broken a new connection. */
        ABORTED
    }

    enum Action {
        RETRY,
        /** Only the client can retry, because it alone still has the body. */
        REFUSE, FAIL
    }

    record Decision(Action action, boolean isTaskError) {}

    private final boolean repeatable;
    private int runs = 1;
    private int unprocessedRetries;

    /** @param repeatable true if it is safe to run the request twice */
    RetryRule(boolean repeatable) {
        this.repeatable = repeatable;
    }

    /** Returns the connections that the next transmission may use. */
    UpstreamPool.Reuse reuse() {
        if (runs > 1) {
            return UpstreamPool.Reuse.NONE;
        }
        return repeatable ? UpstreamPool.Reuse.ANY : UpstreamPool.Reuse.RELIABLE;
    }

    /** @param hasWholeBody true if all that was sent of the body can be sent again */
    Decision onFailure(Failure failure, boolean hasWholeBody) {
        if (failure == Failure.UNPROCESSED) {
            // An HTTP/2 server may end a connection after any request. That is no error, unless it serves none at all.
            return unprocessedRetries++ == MAX_UNPROCESSED_RETRIES
                    ? new Decision(Action.FAIL, true)
                    : new Decision(hasWholeBody ? Action.RETRY : Action.REFUSE, false);
        }
        return tryRepeat() ? new Decision(Action.RETRY, failure == Failure.ABORTED) : new Decision(Action.FAIL, true);
    }

    /** Counts the retry of a request that a task may have run, or returns false if there must be none. */
    boolean tryRepeat() {
        if (!repeatable || runs == MAX_RUNS) {
            return false;
        }
        runs++;
        return true;
    }
}
