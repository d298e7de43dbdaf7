package dev.mure.manager.state.limits;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RateLimiterTest {

    private final AtomicLong nanos = new AtomicLong(1);
    private final RateLimiter rate = new RateLimiter(3, 2, 2, nanos::get);

    private int allowed(String caller, int tries) {
        int allowed = 0;
        for (int i = 0; i < tries; i++) {
            allowed += rate.tryAcquire(caller) ? 1 : 0;
        }
        return allowed;
    }

    private void pass(Duration time) {
        nanos.addAndGet(time.toNanos());
    }

    @Test
    void allowsSoManyAtOnceAndThenSoManyPerSecond() {
        assertThat(allowed("a", 10)).isEqualTo(3);
        pass(Duration.ofMillis(499));
        assertThat(allowed("a", 10)).isZero();
        pass(Duration.ofMillis(1));
        assertThat(allowed("a", 10)).isEqualTo(1);
        pass(Duration.ofSeconds(1));
        assertThat(allowed("a", 10)).isEqualTo(2);
        pass(Duration.ofDays(365));
        assertThat(allowed("a", 10)).isEqualTo(3);
    }

    @Test
    void countsEachCallerForItself() {
        assertThat(allowed("a", 10)).isEqualTo(3);
        assertThat(allowed("b", 10)).isEqualTo(3);
    }

    @Test
    void remembersOnlySoManyCallers() {
        assertThat(allowed("a", 10)).isEqualTo(3);
        assertThat(allowed("b", 1)).isEqualTo(1);
        assertThat(allowed("a", 1)).isZero();
        // Evicts b, the least recently used caller.
        assertThat(allowed("c", 1)).isEqualTo(1);
        assertThat(rate.size()).isEqualTo(2);
        assertThat(allowed("a", 1)).isZero();
        assertThat(allowed("b", 10)).isEqualTo(3);
    }
}
