package dev.mure.manager.state.limits;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RateLimiterTest {

    private final AtomicLong nanos = new AtomicLong(1);
    private final RateLimiter limiter = new RateLimiter(3, 2, 2, nanos::get);

    private int countAllowed(String caller, int attempts) {
        int allowed = 0;
        for (int i = 0; i < attempts; i++) {
            allowed += limiter.tryAcquire(caller) ? 1 : 0;
        }
        return allowed;
    }

    private void advance(Duration time) {
        nanos.addAndGet(time.toNanos());
    }

    @Test
    void allowsABurstAndThenTheRefillRate() {
        assertThat(countAllowed("a", 10)).isEqualTo(3);
        advance(Duration.ofMillis(499));
        assertThat(countAllowed("a", 10)).isZero();
        advance(Duration.ofMillis(1));
        assertThat(countAllowed("a", 10)).isEqualTo(1);
        advance(Duration.ofSeconds(1));
        assertThat(countAllowed("a", 10)).isEqualTo(2);
        advance(Duration.ofDays(365));
        assertThat(countAllowed("a", 10)).isEqualTo(3);
    }

    @Test
    void limitsEachCallerSeparately() {
        assertThat(countAllowed("a", 10)).isEqualTo(3);
        assertThat(countAllowed("b", 10)).isEqualTo(3);
    }

    @Test
    void evictsTheLeastRecentlyUsedCaller() {
        assertThat(countAllowed("a", 10)).isEqualTo(3);
        assertThat(countAllowed("b", 1)).isEqualTo(1);
        assertThat(countAllowed("a", 1)).isZero();
        // Evicts b, the least recently used caller.
        assertThat(countAllowed("c", 1)).isEqualTo(1);
        assertThat(limiter.size()).isEqualTo(2);
        assertThat(countAllowed("a", 1)).isZero();
        assertThat(countAllowed("b", 10)).isEqualTo(3);
    }
}
