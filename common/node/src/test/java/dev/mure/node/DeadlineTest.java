package dev.mure.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class DeadlineTest {

    /** A monotonic clock can have any value, and can wrap around. */
    private final AtomicLong clock = new AtomicLong(Long.MAX_VALUE - 5);
    private final Deadline deadline = Deadline.after(Duration.ofNanos(10), clock::get);

    @Test
    void remainingTimeCountsDownToOneNanosecond() {
        assertThat(deadline.remaining()).isEqualTo(Duration.ofNanos(10));
        assertThat(deadline.remaining(Duration.ofNanos(3))).isEqualTo(Duration.ofNanos(3));
        assertThat(deadline.remaining(Duration.ofNanos(30))).isEqualTo(Duration.ofNanos(10));
        clock.addAndGet(9);
        assertThat(deadline.isExpired()).isFalse();
        assertThat(deadline.remaining()).isEqualTo(Duration.ofNanos(1));

        clock.addAndGet(1);

        assertThat(deadline.isExpired()).isTrue();
        assertThat(deadline.remaining()).isEqualTo(Duration.ofNanos(1));
    }
}
