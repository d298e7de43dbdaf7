package dev.mure.client.transport;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StreamMonitorTest {

    private static final Liveness DATA = new Liveness(false, false);
    private static final Liveness HEARTBEAT = new Liveness(true, false);
    private static final Liveness STALE = new Liveness(true, true);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final ManagerRing<String> managers = new ManagerRing<>(List.of("m1", "m2", "m3"));
    private final Retries<String> retries = new Retries<>(managers, RetryBudget.waitForReady(MINUTE), delay -> {});
    private final Set<String> withLeader = new HashSet<>();
    private final StreamMonitor<String> monitor = new StreamMonitor<>(retries, withLeader::contains, Runnable::run);

    @Test
    void silenceIsAFailureOnlyOfAManagerThatSendsHeartbeats() {
        assertThat(monitor.onMessage(DATA)).isTrue();
        assertThat(monitor.idleTimeout(MINUTE)).isEqualTo(MINUTE);

        assertThat(monitor.onMessage(HEARTBEAT)).isTrue();
        assertThat(monitor.onMessage(DATA)).isTrue();
        assertThat(monitor.idleTimeout(MINUTE)).isEqualTo(Duration.ofSeconds(5));

        monitor.onTimeout();
        assertThat(managers.preferred()).isEqualTo("m2");
        assertThat(retries.shouldRetry(FailureKind.TIMEOUT)).isTrue();
        assertThat(retries.manager()).isEqualTo("m2");
    }

    @Test
    void leavesAManagerWithoutALeaderOnlyForOneThatHasALeader() {
        for (int i = 0; i < 10; i++) {
            assertThat(monitor.onMessage(STALE)).isTrue();
        }

        withLeader.add("m3");

        assertThat(monitor.onMessage(STALE)).isTrue();
        assertThat(monitor.onMessage(DATA)).isTrue();
        assertThat(monitor.onMessage(STALE)).isFalse();
        assertThat(retries.shouldRetry(FailureKind.TRANSIENT)).isTrue();
        assertThat(retries.manager()).isEqualTo("m3");
    }

    @Test
    void staysThroughElections() {
        withLeader.add("m2");

        assertThat(List.of(STALE, HEARTBEAT, STALE, HEARTBEAT)).allMatch(monitor::onMessage);
    }

    @Test
    void doesNotWaitForAProbeOrRepeatOneThatHangs() {
        List<Runnable> pending = new ArrayList<>();
        StreamMonitor<String> waiting = new StreamMonitor<>(retries, withLeader::contains, pending::add);

        assertThat(List.of(STALE, STALE, STALE)).allMatch(waiting::onMessage);
        assertThat(pending).hasSize(2);
    }

    @Test
    void readsOnlyTheTopLevelOfJson() throws IOException {
        assertThat(Liveness.ofJson(ByteString.copyFromUtf8("{\"nodes\":[{\"stale\":true}]}"))).isEqualTo(DATA);
        assertThat(Liveness.ofJson(ByteString.copyFromUtf8("{\"stale\":true,\"heartbeat\":true}"))).isEqualTo(STALE);
    }
}
