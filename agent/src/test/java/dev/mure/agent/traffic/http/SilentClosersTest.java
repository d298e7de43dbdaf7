package dev.mure.agent.traffic.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class SilentClosersTest {

    @Test
    void remembersATaskForAMinuteAfterItsLatestClose() {
        AtomicLong now = new AtomicLong();
        SilentClosers closers = new SilentClosers(now::get);
        closers.add("a");
        closers.add("b");
        assertThat(closers.contains("c")).isFalse();

        now.addAndGet(Duration.ofSeconds(59).toNanos());
        assertThat(closers.contains("a")).isTrue();
        closers.add("b");

        now.addAndGet(Duration.ofSeconds(1).toNanos());
        assertThat(closers.contains("a")).isFalse();
        assertThat(closers.contains("b")).isTrue();
    }
}
