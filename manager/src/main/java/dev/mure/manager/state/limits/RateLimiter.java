package dev.mure.manager.state.limits;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** How many calls each of many callers may make: a {@link TokenBucket} for each, of which only so many are remembered. Thread-safe. */
public final class RateLimiter {

    private final TokenBucket full;
    private final int mostCallers;
    private final LongSupplier nanoTime;
    private final Map<String, TokenBucket> buckets = new LinkedHashMap<>(16, 0.75f, true);

    /**
     * A rate.
     *
     * @param atOnce calls that a caller may make at once
     * @param perSecond calls that it may make for longer
     * @param mostCallers who was not heard for the longest time is forgotten when there are more
     * @param nanoTime monotonic time in nanoseconds
     */
    public RateLimiter(int atOnce, int perSecond, int mostCallers, LongSupplier nanoTime) {
        this.full = TokenBucket.full(atOnce, perSecond, nanoTime.getAsLong());
        this.mostCallers = mostCallers;
        this.nanoTime = nanoTime;
    }

    /** Whether a caller may make a call now; if so, it is counted. */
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

    /** Callers that are remembered. */
    synchronized int size() {
        return buckets.size();
    }

    /**
     * So many calls at once, and then so many per second.
     *
     * @param tokens calls that may be made at once now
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
