package dev.mure.manager.state.limits;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the call rate per caller, with one {@link TokenBucket} for each of a bounded number of callers. Thread-safe.
 */
public final class RateLimiter {

    private final TokenBucket fullBucket;
    private final int maxCallers;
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
    public RateLimiter(int burst, int perSecond, int maxCallers, LongSupplier nanoTime) {
        this.fullBucket = TokenBucket.full(burst, perSecond, nanoTime.getAsLong());
        this.maxCallers = maxCallers;
        this.nanoTime = nanoTime;
    }

    /** Returns true, and counts the call, if the caller may make a call now. */
    public synchronized boolean tryAcquire(String caller) {
        long now = nanoTime.getAsLong();
        TokenBucket bucket = buckets.getOrDefault(caller, fullBucket).refilledAt(now);
        boolean allowed = bucket.hasToken();
        buckets.put(caller, allowed ? bucket.minusToken() : bucket);
        if (buckets.size() > maxCallers) {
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
    record TokenBucket(double tokens, int burst, int perSecond, long nanos) {

        static TokenBucket full(int burst, int perSecond, long nanos) {
            return new TokenBucket(burst, burst, perSecond, nanos);
        }

        TokenBucket refilledAt(long now) {
            double seconds = (double) Math.max(0, now - nanos) / TimeUnit.SECONDS.toNanos(1);
            return new TokenBucket(Math.min(burst, tokens + seconds * perSecond), burst, perSecond, now);
        }

        boolean hasToken() {
            return tokens >= 1;
        }

        TokenBucket minusToken() {
            return new TokenBucket(tokens - 1, burst, perSecond, nanos);
        }
    }
}
