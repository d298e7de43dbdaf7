package dev.mure.agent.traffic.connections;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the last tenth of one of the node's budgets for the services that hold less than a tenth of it. Thread-safe. */
public final class ServiceShares {
    private static final Logger log = LoggerFactory.getLogger(ServiceShares.class);

    private static final long WARNING_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    private final String budget;
    private final long limit;
    private final LongSupplier used;
    private final Map<String, Long> held = new ConcurrentHashMap<>();
    private volatile long warnedNanos = System.nanoTime() - WARNING_INTERVAL_NANOS;

    /** @param used the use of the whole budget, which the caller accounts for and limits */
    public ServiceShares(String budget, long limit, LongSupplier used) {
        this.budget = budget;
        this.limit = limit;
        this.used = used;
    }

    /** Attributes an amount to a service, or returns false if it has had its share. */
    public boolean tryAcquire(String service, long amount) {
        long reserve = limit / 10;
        if (reserve > 0 && held.getOrDefault(service, 0L) >= reserve && used.getAsLong() >= limit - reserve) {
            long now = System.nanoTime();
            if (now - warnedNanos >= WARNING_INTERVAL_NANOS) {
                warnedNanos = now;
                log.warn("{} holds {} % of this node's {}; refusing it more, so that other services have room", service,
                        100 * held.getOrDefault(service, 0L) / limit, budget);
            }
            return false;
        }
        held.merge(service, amount, Long::sum);
        return true;
    }

    public void release(String service, long amount) {
        held.computeIfPresent(service, (_, total) -> total == amount ? null : total - amount);
    }
}
