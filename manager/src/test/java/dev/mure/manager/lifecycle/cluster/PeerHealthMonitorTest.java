package dev.mure.manager.lifecycle.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.manager.replication.raft.feed.StateFeed;
import dev.mure.manager.replication.raft.voters.Voter;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PeerHealthMonitorTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final Set<String> dead = ConcurrentHashMap.newKeySet();
    private final Set<String> probeResults = ConcurrentHashMap.newKeySet();
    private volatile Set<Voter> voters =
            Set.of(new Voter("a-1", "h1:1"), new Voter("b-1", "h2:1"), new Voter("c-1", "h3:1"));
    private final AtomicInteger probes = new AtomicInteger();
    private final AtomicInteger heartbeatChecks = new AtomicInteger();
    private volatile Duration timeUntilOverdue = Duration.ofMillis(1);
    private volatile boolean healthy;
    private volatile Optional<String> leader = Optional.of("b-1");
    private final PeerHealthMonitor monitor = new PeerHealthMonitor("a-1", () -> voters, () -> leader,
            this::checkHeartbeats, new StateFeed(System::nanoTime), (peer, timeout) -> probe(peer),
            _ -> Optional.empty(), leaderKnown -> healthy = leaderKnown);

    @AfterEach
    void stop() {
        monitor.close();
    }

    @Test
    void reportsTwoOfThreeUnreachableOnceNoLeaderIsKnown() {
        monitor.start();
        await().atMost(TIMEOUT).until(() -> probeResults.containsAll(Set.of("b-1", "c-1")));
        Instant aliveAt = Instant.now();
        assertThat(healthy).isTrue();
        dead.addAll(Set.of("b-1", "c-1"));
        assertThat(monitor.lossReason()).as("while a leader is known").isEmpty();
        assertThat(monitor.leaderlessSince()).isEmpty();

        leader = Optional.empty();

        await().atMost(TIMEOUT).until(() -> monitor.lossReason().isPresent() && !healthy);
        assertThat(monitor.lossReason().orElseThrow()).startsWith("2 of 3 managers are unreachable: b-1 (h2:1) since ")
                .contains("c-1 (h3:1) since ").contains("; more than half must be online");
        assertThat(monitor.leaderlessSince()).hasValueSatisfying(since -> assertThat(since).isAfterOrEqualTo(aliveAt));
    }

    @Test
    void keepsTheQuorumWhileAMajorityResponds() {
        dead.add("b-1");
        leader = Optional.empty();
        monitor.start();
        await().atMost(TIMEOUT).until(() -> probeResults.containsAll(Set.of("c-1", "not b-1")));
        assertThat(monitor.lossReason()).isEmpty();
    }

    @Test
    void reportsNoLossBeforeTheFirstProbe() {
        leader = Optional.empty();
        assertThat(monitor.lossReason()).isEmpty();
    }

    @Test
    void regainsTheQuorumWhenAManagerRecovers() {
        dead.addAll(Set.of("b-1", "c-1"));
        leader = Optional.empty();
        monitor.start();
        await().atMost(TIMEOUT).until(() -> monitor.lossReason().isPresent());

        dead.remove("c-1");

        await().atMost(TIMEOUT).until(() -> monitor.lossReason().isEmpty());
    }

    @Test
    void aJoiningManagerHasAGracePeriodToStartListening() {
        dead.addAll(Set.of("c-1", "d-1"));
        leader = Optional.empty();
        monitor.start();
        await().atMost(TIMEOUT).until(() -> probeResults.containsAll(Set.of("b-1", "not c-1")));

        voters = Set.of(new Voter("a-1", "h1:1"), new Voter("b-1", "h2:1"), new Voter("c-1", "h3:1"),
                new Voter("d-1", "h4:1"));

        for (int round = 0; round < 2; round++) {
            probeResults.remove("not d-1");
            await().atMost(TIMEOUT).until(() -> probeResults.contains("not d-1"));
        }
        assertThat(monitor.lossReason()).as("two of four would be too few").isEmpty();
    }

    @Test
    void reliesOnHeartbeatsWhileTheyAreOnTime() {
        monitor.start();
        await().atMost(TIMEOUT).until(() -> heartbeatChecks.get() >= 200);
        assertThat(probes).as("only keep-alives").hasValueLessThan(20);
    }

    @Test
    void probesAfterEveryCheckThatFindsAHeartbeatOverdue() {
        timeUntilOverdue = Duration.ZERO;
        monitor.start();
        await().atMost(TIMEOUT).until(() -> probes.get() >= 4);
        assertThat(heartbeatChecks).hasValueLessThan(20);
    }

    private Duration checkHeartbeats() {
        heartbeatChecks.incrementAndGet();
        return timeUntilOverdue;
    }

    private long probe(String peer) throws IOException {
        probes.incrementAndGet();
        if (dead.contains(peer)) {
            probeResults.add("not " + peer);
            throw new IOException("dead");
        }
        probeResults.add(peer);
        return 1;
    }
}
