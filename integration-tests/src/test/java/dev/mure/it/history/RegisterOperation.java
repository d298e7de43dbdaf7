package dev.mure.it.history;

/**
 * One operation on one register, as observed by the calling client.
 *
 * @param client the number of the client
 * @param call the request and its result
 * @param invoked the monotonic time in nanoseconds before the first attempt was sent
 * @param returned the monotonic time after the response arrived; {@link #NEVER} if there was none
 */
public record RegisterOperation(int client, Call call, long invoked, long returned) {

    /** The return time of a write without a response. It may have taken effect, may do so later, or may never. */
    public static final long NEVER = Long.MAX_VALUE;

    /** The value of a register that does not exist. */
    public static final long ABSENT = -1;

    /** A sentinel that no register ever holds. */
    public static final long IMPOSSIBLE = Long.MIN_VALUE;

    /** Returns true if the call definitely took place, because the client received a response. */
    boolean confirmed() {
        return returned != NEVER;
    }

    /** A request and its result. Each value is written at most once. */
    public sealed interface Call {
        /**
         * Returns the register's value after this call, given its value before; {@link #IMPOSSIBLE} if the call's
         * result contradicts that value.
         */
        long applyTo(long before);
    }

    /** A read that returned a value, or any request that did not find the register. */
    public record Read(long observed) implements Call {
        @Override
        public long applyTo(long before) {
            return before == observed ? before : IMPOSSIBLE;
        }
    }

    /** A compare-and-swap. It changes nothing if both values are the same. */
    public record Swap(long expected, long next) implements Call {
        @Override
        public long applyTo(long before) {
            return before == expected ? next : IMPOSSIBLE;
        }
    }

    /** A compare-and-swap that was rejected because the register held a different value. */
    public record Rejected(long expected) implements Call {
        @Override
        public long applyTo(long before) {
            return before == expected || before == ABSENT ? IMPOSSIBLE : before;
        }
    }

    /** The creation of the register. */
    public record Create(long value) implements Call {
        @Override
        public long applyTo(long before) {
            return before == ABSENT ? value : IMPOSSIBLE;
        }
    }

    /** A creation that was rejected because the register existed. */
    public record Exists() implements Call {
        @Override
        public long applyTo(long before) {
            return before == ABSENT ? IMPOSSIBLE : before;
        }
    }

    /** The removal of the register, whatever its value. */
    public record Remove() implements Call {
        @Override
        public long applyTo(long before) {
            return before == ABSENT ? IMPOSSIBLE : ABSENT;
        }
    }
}
