package dev.mure.it.history;

/**
 * One operation on one register, as observed by the calling client.
 *
 * @param client the number of the client
 * @param call the request and its result
 * @param invoked the monotonic time in nanoseconds before the request was sent
 * @param returned the monotonic time after the response arrived; {@link Long#MAX_VALUE} if there was none
 */
public record RegisterOperation(int client, Call call, long invoked, long returned) {

    /** A request and its result. Each value is written at most once. */
    public sealed interface Call {

        /**
         * Returns the register's value after this call, given its value before; {@link #IMPOSSIBLE} if the call's
         * result contradicts that value.
         */
        long applyTo(long before);

        /** Returns true if the call definitely took place, because the client received a response. */
        boolean confirmed();
    }

    /** A sentinel that no register ever holds. */
    public static final long IMPOSSIBLE = Long.MIN_VALUE;

    /** A read that returned a value. */
    public record Read(long observed) implements Call {
        @Override
        public long applyTo(long before) {
            return before == observed ? before : IMPOSSIBLE;
        }

        @Override
        public boolean confirmed() {
            return true;
        }
    }

    /**
     * A compare-and-swap.
     *
     * @param confirmed true if it was acknowledged; without a response, it may have taken effect, may do so later, or
     *     may never
     */
    public record Swap(long expected, long next, boolean confirmed) implements Call {
        @Override
        public long applyTo(long before) {
            return before == expected ? next : IMPOSSIBLE;
        }
    }

    /** A compare-and-swap that was rejected because the register held a different value. */
    public record Rejected(long expected) implements Call {
        @Override
        public long applyTo(long before) {
            return before == expected ? IMPOSSIBLE : before;
        }

        @Override
        public boolean confirmed() {
            return true;
        }
    }
}
