package dev.mure.manager.state.limits;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the call rate per caller, with one {@link TokenBucket} for each of a bounded number of callers. Thread-safe.
 */
public final class RateLimiter {

    private final TokenBucket full;
    private final int mostCallers;
    private final LongSupplier nanoTime;
    private final Map<String, TokenBucket> buckets = new LinkedHashMap<>(16, 0.75f, true);

    /**
     * Creates a limiter.
     *
     * @param burst the number of calls that a caller may make in a burst
     * @param perSecond the sustained rate
     * @param maxCallers beyond this number, the least recently seen caller is evicted
     * @param nanoTime monotonic time in nanoseconds
     */
    public RateLimiter(int atOnce, int perSecond, int mostCallers, LongSupplier nanoTime) {
        this.full = TokenBucket.full(atOnce, perSecond, nanoTime.getAsLong());
        this.mostCallers = mostCallers;
        this.nanoTime = nanoTime;
    }

    /** Returns true, and counts the call, if the caller may make a call now. */
    public synchronized boolean allows(String caller) {
        long now = nanoTime.getAsLong();
        TokenBucket before = buckets.getOrDefault(caller, full).at(now);
        boolean allowed = before.hasToken();
        buckets.put(caller, allowed ? before.less() : before);
        if (buckets.size() > mostCallers) {
            buckets.remove(buckets.keySet().iterator().next());
        }
        return allowed;
    }

    /** Returns the number of tracked callers. */
    synchronized int size() {
        return buckets.size();
    }

    /**
     * An immutable token bucket that allows a burst, and then a sustained rate.
     *
     * @param tokens the number of calls currently available
     */
    record TokenBucket(double tokens, int atOnce, int perSecond, long nanos) {

        static TokenBucket full(int atOnce, int perSecond, long nanos) {
            return new TokenBucket(atOnce, atOnce, perSecond, nanos);
        }

        TokenBucket at(long now) {
            double seconds = (double) Math.max(0, now - nanos) / TimeUnit.SECONDS.toNanos(1);
            return new TokenBucket(Math.min(atOnce, tokens + seconds * perSecond), atOnce, perSecond, now);
        }

        boolean hasToken() {
            return tokens >= 1;
        }

        TokenBucket less() {
            return new TokenBucket(tokens - 1, atOnce, perSecond, nanos);
        }
    }
}
