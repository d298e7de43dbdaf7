package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.manager.replication.raft.voters.Voters;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class ReadBarrierTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
    private final LeaderTerm term =
            new LeaderTerm(5, TIMEOUT, TestKeys.codec(), proposal -> new CompletableFuture<>(), scheduler,
                    () -> {});
    private final Map<String, Long> peerTerms = new ConcurrentHashMap<>();
    private final AtomicInteger probes = new AtomicInteger();
    private final AtomicLong commitIndex = new AtomicLong(42);
    private volatile Voters voters = new Voters(voters("a", "b", "c"), Set.of(), 1);

    @AfterEach
    void stop() {
        term.close("end of test");
        scheduler.shutdownNow();
    }

    @Test
    void aMajorityWithoutAHigherTermConfirmsLeadership() throws Exception {
        peerTerms.put("b", 5L);
        assertThat(barrier().readIndex(TIMEOUT)).isEqualTo(42);
        peerTerms.put("b", 3L);
        assertThat(barrier().readIndex(TIMEOUT)).as("a lagging voter has not voted for another candidate")
                .isEqualTo(42);
    }

    @Test
    void aHigherTermClosesTheTerm() {
        peerTerms.put("b", 6L);
        assertThatThrownBy(() -> barrier().readIndex(TIMEOUT)).isInstanceOf(NotLeaderException.class);
        assertThat(term.isOpen()).isFalse();
        peerTerms.put("b", 5L);
        assertThatThrownBy(() -> barrier().readIndex(TIMEOUT)).isInstanceOf(NotLeaderException.class);
    }

    @Test
    void failsWithoutAMajority() {
        assertThatThrownBy(() -> barrier().readIndex(TIMEOUT)).isInstanceOf(NotLeaderException.class);
        assertThat(term.isOpen()).as("a missing response alone proves nothing").isTrue();
    }

    @Test
    void jointConsensusRequiresBothMajorities() throws Exception {
        voters = new Voters(voters("a", "b", "c", "d", "e"), voters("a", "b", "c"), 2);
        peerTerms.put("d", 5L);
        peerTerms.put("e", 5L);
        assertThatThrownBy(() -> barrier().readIndex(TIMEOUT)).as("no majority in the old configuration")
                .isInstanceOf(NotLeaderException.class);
        peerTerms.remove("e");
        peerTerms.put("b", 5L);
        assertThat(barrier().readIndex(TIMEOUT)).isEqualTo(42);
    }

    @Test
    void aSoleVoterProbesNoPeers() throws Exception {
        voters = new Voters(voters("a"), Set.of(), 1);
        assertThat(barrier().readIndex(TIMEOUT)).isEqualTo(42);
        assertThat(probes).hasValue(0);
    }

    @Test
    void retriesWhenTheVotersChangeDuringARound() throws Exception {
        peerTerms.put("b", 5L);
        ReadBarrier barrier =
                new ReadBarrier("a", () -> Optional.of(term), () -> voters, commitIndex::get, (peer, timeout) -> {
                    if (probes.incrementAndGet() <= 2) {
                        voters = new Voters(voters("a", "b"), Set.of(), 3);
                        commitIndex.set(43);
                    }
                    return 5;
                }, TIMEOUT);
        assertThat(barrier.readIndex(TIMEOUT)).isEqualTo(43);
    }

    @Test
    void waitingReadsShareARound() throws Exception {
        CountDownLatch release = new CountDownLatch(1);
        CountDownLatch probeStarted = new CountDownLatch(1);
        ReadBarrier barrier =
                new ReadBarrier("a", () -> Optional.of(term), () -> voters, commitIndex::get, (peer, timeout) -> {
                    probes.incrementAndGet();
                    probeStarted.countDown();
                    await(release);
                    return 5;
                }, TIMEOUT);
        try (ExecutorService readers = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<Long> first = readers.submit(() -> barrier.readIndex(TIMEOUT));
            probeStarted.await();
            commitIndex.set(50);
            CountDownLatch started = new CountDownLatch(100);
            List<Thread> threads = new ArrayList<>();
            List<CompletableFuture<Long>> later = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                CompletableFuture<Long> index = new CompletableFuture<>();
                later.add(index);
                threads.add(Thread.ofVirtual().start(() -> {
                    started.countDown();
                    read(barrier, index);
                }));
            }
            started.await();
            TestCluster.awaitTrue("all reads are waiting",
                    () -> threads.stream().allMatch(t -> t.getState() == Thread.State.TIMED_WAITING));
            release.countDown();
            assertThat(first.get(20, TimeUnit.SECONDS)).isEqualTo(42);
            for (CompletableFuture<Long> index : later) {
                assertThat(index.get(20, TimeUnit.SECONDS)).as("began after the index moved").isEqualTo(50);
            }
        }
        // The second voter of a round may be probed after the first response has completed the round.
        TestCluster.awaitTrue("two rounds of two voters", () -> probes.get() == 4);
    }

    @Test
    void aReadTimesOut() {
        ReadBarrier barrier =
                new ReadBarrier("a", () -> Optional.of(term), () -> voters, commitIndex::get, (peer, timeout) -> {
                    await(new CountDownLatch(1));
                    return 5;
                }, TIMEOUT);
        assertThatThrownBy(() -> barrier.readIndex(Duration.ofMillis(10))).isInstanceOf(TimeoutException.class);
    }

    private ReadBarrier barrier() {
        return new ReadBarrier("a", () -> Optional.of(term).filter(LeaderTerm::isOpen), () -> voters, commitIndex::get,
                (peer, timeout) -> {
                    probes.incrementAndGet();
                    Long peerTerm = peerTerms.get(peer);
                    if (peerTerm == null) {
                        throw new IOException("no answer");
                    }
                    return peerTerm;
                }, TIMEOUT);
    }

    private static void read(ReadBarrier barrier, CompletableFuture<Long> index) {
        try {
            index.complete(barrier.readIndex(TIMEOUT));
        } catch (NotLeaderException | TimeoutException | InterruptedException e) {
            index.completeExceptionally(e);
        }
    }

    private static void await(CountDownLatch latch) throws IOException {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    private static Set<Voter> voters(String... ids) {
        return Set.of(ids).stream().map(id -> new Voter(id, id + ":1")).collect(Collectors.toSet());
    }
}
