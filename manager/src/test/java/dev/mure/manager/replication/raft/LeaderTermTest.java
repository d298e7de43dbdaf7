package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.replication.raft.disk.EntryCodec;
import dev.mure.v1.Batch;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.apache.ratis.protocol.RaftClientReply;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class LeaderTermTest {

    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(50);

    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
    private final EntryCodec codec = TestKeys.codec();
    private final List<Proposal> raftLog = new CopyOnWriteArrayList<>();
    private final AtomicInteger closeCount = new AtomicInteger();

    @AfterEach
    void stop() {
        scheduler.shutdownNow();
    }

    @Test
    void appendsInSubmissionOrder() throws Exception {
        LeaderTerm term = term(LONG_TIMEOUT, this::appendWithoutReply);
        List<CompletableFuture<CommitOutcome>> futures = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            futures.add(term.submit(batch(i)));
        }
        TestCluster.awaitTrue("all are in the log", () -> raftLog.size() == 50);
        for (int i = 0; i < 50; i++) {
            assertThat(codec.decode(raftLog.get(i).getContent())).isEqualTo(batch(i));
            raftLog.get(i).onApplied(List.of(), i);
            assertThat(TestCluster.awaitOutcome(futures.get(i))).isEqualTo(new CommitOutcome.Applied(List.of(), i));
        }
        assertThat(term.isOpen()).isTrue();
        term.close("end of test");
    }

    @Test
    void submitBlocksAtTheInFlightLimit() throws Exception {
        LeaderTerm term = term(LONG_TIMEOUT, this::appendWithoutReply);
        for (int i = 0; i < LeaderTerm.MAX_IN_FLIGHT; i++) {
            assertThat(term.submit(batch(i))).isNotDone();
        }
        assertThat(term.inFlight()).isEqualTo(LeaderTerm.MAX_IN_FLIGHT);
        CompletableFuture<CommitOutcome> waiting = submitAsync(term, batch(64));
        TestCluster.awaitTrue("all are in the log", () -> raftLog.size() == LeaderTerm.MAX_IN_FLIGHT);
        assertThat(waiting).isNotDone();
        raftLog.getFirst().onApplied(List.of(), 1);
        TestCluster.awaitTrue("the free in-flight slot is used", () -> raftLog.size() == LeaderTerm.MAX_IN_FLIGHT + 1);
        assertThat(term.isOpen()).isTrue();
        term.close("end of test");
        assertThat(TestCluster.awaitOutcome(waiting)).isInstanceOf(CommitOutcome.Unknown.class);
    }

    @Test
    void aBlockedSubmitIsDroppedWhenTheTermCloses() throws Exception {
        LeaderTerm term = term(LONG_TIMEOUT, this::appendWithoutReply);
        for (int i = 0; i < LeaderTerm.MAX_IN_FLIGHT; i++) {
            assertThat(term.submit(batch(i))).isNotDone();
        }
        CompletableFuture<CommitOutcome> waiting = submitAsync(term, batch(64));
        term.close("the test says so");
        assertThat(TestCluster.awaitOutcome(waiting)).isInstanceOf(CommitOutcome.Dropped.class);
        assertThat(term.inFlight()).isZero();
    }

    @Test
    void closingDropsQueuedBatchesAndLeavesAppendedOnesUnknown() throws Exception {
        CountDownLatch stalled = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        LeaderTerm term = term(LONG_TIMEOUT, proposal -> {
            stalled.countDown();
            await(release);
            return appendWithoutReply(proposal);
        });
        CompletableFuture<CommitOutcome> handedOver = term.submit(batch(0));
        stalled.await();
        CompletableFuture<CommitOutcome> queued = term.submit(batch(1));
        term.close("the test says so");
        assertThat(TestCluster.awaitOutcome(handedOver)).isInstanceOf(CommitOutcome.Unknown.class);
        assertThat(TestCluster.awaitOutcome(queued)).isInstanceOf(CommitOutcome.Dropped.class);
        release.countDown();
        assertThat(TestCluster.awaitOutcome(term.submit(batch(2)))).isInstanceOf(CommitOutcome.Dropped.class);
        term.close("again");
        assertThat(closeCount).hasValue(1);
        assertThat(raftLog).as("nothing more reached the log").hasSizeLessThanOrEqualTo(1);
    }

    @Test
    void aCommitTimeoutClosesTheTerm() throws Exception {
        LeaderTerm term = termThatTimesOut(this::appendWithoutReply);
        CompletableFuture<CommitOutcome> first = term.submit(batch(0));
        assertThat(TestCluster.awaitOutcome(first)).isInstanceOf(CommitOutcome.Unknown.class);
        assertThat(term.isOpen()).isFalse();
        TestCluster.awaitTrue("the close listener was called", () -> closeCount.get() == 1);
    }

    @Test
    void aStalledDiskDoesNotBlockCallersIndefinitely() throws Exception {
        CountDownLatch release = new CountDownLatch(1);
        LeaderTerm term = termThatTimesOut(proposal -> {
            await(release);
            return appendWithoutReply(proposal);
        });
        CompletableFuture<CommitOutcome> stuck = term.submit(batch(0));
        CompletableFuture<CommitOutcome> behind = term.submit(batch(1));
        assertThat(TestCluster.awaitOutcome(stuck)).isInstanceOf(CommitOutcome.Unknown.class);
        assertThat(TestCluster.awaitOutcome(behind)).isInstanceOf(CommitOutcome.Dropped.class);
        release.countDown();
    }

    @Test
    void anyLogFailureClosesTheTerm() throws Exception {
        List<Function<Proposal, CompletableFuture<RaftClientReply>>> logs = List.of(
                proposal -> CompletableFuture.failedFuture(new IOException("on purpose")),
                proposal -> {
                    throw new IllegalStateException("on purpose");
                });
        for (Function<Proposal, CompletableFuture<RaftClientReply>> log : logs) {
            LeaderTerm term = term(LONG_TIMEOUT, log);
            CommitOutcome outcome = TestCluster.awaitOutcome(term.submit(batch(0)));
            assertThat(((CommitOutcome.Unknown) outcome).cause()).hasMessage("on purpose");
            assertThat(term.isOpen()).isFalse();
        }
    }

    @Test
    void throwsForABatchOfAnotherTerm() {
        LeaderTerm term = term(LONG_TIMEOUT, this::appendWithoutReply);
        assertThatThrownBy(() -> term.submit(TestCluster.put(8, "n", "x")))
                .isInstanceOf(IllegalArgumentException.class);
        term.close("end of test");
    }

    /** Holds the timer back until the first proposal reaches the log, which may take long on a busy host. */
    private LeaderTerm termThatTimesOut(Function<Proposal, CompletableFuture<RaftClientReply>> log) {
        CountDownLatch appending = new CountDownLatch(1);
        scheduler.execute(() -> await(appending));
        return term(SHORT_TIMEOUT, proposal -> {
            appending.countDown();
            return log.apply(proposal);
        });
    }

    private LeaderTerm term(Duration commitTimeout, Function<Proposal, CompletableFuture<RaftClientReply>> log) {
        return new LeaderTerm(7, commitTimeout, codec, log, scheduler, closeCount::incrementAndGet);
    }

    private static Batch batch(int i) {
        return TestCluster.put(7, "n" + i, "name");
    }

    private CompletableFuture<RaftClientReply> appendWithoutReply(Proposal proposal) {
        raftLog.add(proposal);
        return new CompletableFuture<>();
    }

    private static CompletableFuture<CommitOutcome> submitAsync(LeaderTerm term, Batch batch) {
        CompletableFuture<CommitOutcome> outcome = new CompletableFuture<>();
        Thread.ofVirtual().start(() -> {
            try {
                CompletableFuture<Void> _ = term.submit(batch).thenAccept(outcome::complete);
            } catch (InterruptedException e) {
                outcome.completeExceptionally(e);
            }
        });
        return outcome;
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
