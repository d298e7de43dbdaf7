package dev.mure.manager.replication.raft.feed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.replication.raft.TestCluster;
import dev.mure.manager.replication.raft.feed.Subscription.StateChange;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.v1.Batch;
import dev.mure.v1.Node;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class StateFeedTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final AtomicLong nanos = new AtomicLong(5_000_000_000L);
    private final StateFeed feed = new StateFeed(nanos::get);
    private long logIndex;

    @Test
    void theClockAdvancesWhileNothingIsApplied() {
        advance(Duration.ofSeconds(3));
        assertThat(feed.now()).isEqualTo(3_000);
        feed.onInternalEntry(1);
        advance(Duration.ofSeconds(2));
        assertThat(feed.now()).as("an entry without a clock does not set it back").isEqualTo(5_000);
    }

    @Test
    void aFollowerTakesTheClockFromAppliedEntries() {
        advance(Duration.ofSeconds(3));
        apply("a", 10_000, false);
        assertThat(feed.now()).isEqualTo(10_000);
        advance(Duration.ofMillis(1_500));
        assertThat(feed.now()).isEqualTo(11_500);
        apply("b", 11_400, false);
        assertThat(feed.now()).as("the leader's count is authoritative").isEqualTo(11_400);
    }

    @Test
    void anEntryWithAnOlderClockDoesNotMoveTheClockBack() {
        apply("a", 10_000, false);
        advance(Duration.ofSeconds(2));
        apply("b", 9_000, false);
        assertThat(feed.current().clockMillis()).isEqualTo(10_000);
        assertThat(feed.now()).isEqualTo(12_000);
    }

    @Test
    void commitLatencyDoesNotSlowTheLeadersClock() {
        for (int i = 0; i < 100; i++) {
            long decidedAt = feed.now();
            advance(Duration.ofMillis(7));
            apply("a", decidedAt, true);
        }
        assertThat(feed.now()).isEqualTo(700);
    }

    @Test
    void aRestoredStateSetsTheClock() {
        apply("a", 10_000, true);
        ClusterState other = Applier.apply(ClusterState.empty(), batch("b", 4_000), 1).state();
        feed.onRestored(other, 17);
        assertThat(feed.now()).isEqualTo(4_000);
        assertThat(feed.logIndex()).isEqualTo(17);
        assertThat(feed.current()).isSameAs(other);
    }

    @Test
    void awaitReturnsOnlyWhenTheIndexIsReached() throws Exception {
        apply("a", 1, false);
        assertThat(feed.awaitIndex(1, Duration.ZERO).index()).isEqualTo(1);
        assertThatThrownBy(() -> feed.awaitIndex(2, Duration.ofMillis(1))).isInstanceOf(TimeoutException.class)
                .hasMessageContaining("state index 1, waited for 2");
        try (ExecutorService waiters = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<ClusterState>> waiting = new ArrayList<>();
            for (int i = 2; i <= 50; i++) {
                int index = i;
                waiting.add(waiters.submit(() -> feed.awaitIndex(index, TIMEOUT)));
            }
            Future<ClusterState> log = waiters.submit(() -> feed.awaitLog(60, TIMEOUT));
            for (int i = 2; i <= 50; i++) {
                apply("n" + i, i, false);
            }
            for (int i = 0; i < waiting.size(); i++) {
                assertThat(waiting.get(i).get(20, TimeUnit.SECONDS).index()).isGreaterThanOrEqualTo(i + 2);
            }
            feed.onInternalEntry(60);
            assertThat(log.get(20, TimeUnit.SECONDS).index()).isEqualTo(50);
        }
    }

    @Test
    void mergesUnconsumedChanges() throws Exception {
        try (Subscription subscription = feed.subscribe("test", _ -> true)) {
            assertThat(subscription.take(Duration.ZERO)).isEmpty();
            apply("a", 1, false);
            apply("b", 2, false);
            apply("a", 3, false);
            StateChange change = subscription.take(Duration.ZERO).orElseThrow();
            assertThat(change.delta().nodes()).containsExactly("a", "b");
            assertThat(change.state()).isSameAs(feed.current());
            assertThat(subscription.take(Duration.ofMillis(1))).isEmpty();
        }
    }

    @Test
    void filteredChangesDoNotWakeASubscriber() throws Exception {
        try (Subscription subscription = feed.subscribe("test", delta -> delta.nodes().contains("b"))) {
            apply("a", 1, false);
            assertThat(subscription.take(Duration.ZERO)).isEmpty();
            apply("b", 2, false);
            apply("a", 3, false);
            StateChange change = subscription.take(Duration.ZERO).orElseThrow();
            assertThat(change.delta().nodes()).containsExactly("b");
            assertThat(change.state().node("a")).isPresent();
        }
    }

    @Test
    void aRestoreSubsumesOtherChanges() throws Exception {
        try (Subscription subscription = feed.subscribe("test", _ -> true)) {
            apply("a", 1, false);
            feed.onRestored(ClusterState.empty(), 5);
            apply("b", 1, false);
            assertThat(subscription.take(Duration.ZERO).orElseThrow().delta().restored()).isTrue();
        }
    }

    @Test
    void aSlowSubscribersBacklogCollapsesIntoAFullResync() throws Exception {
        try (Subscription subscription = feed.subscribe("test", _ -> true)) {
            ClusterState state = ClusterState.empty();
            for (int i = 0; i <= Subscription.MAX_IDS + 1; i += 500) {
                Batch.Builder batch = Batch.newBuilder();
                for (int j = i; j < i + 500; j++) {
                    batch.addTransactions(TestCluster.put(0, "n" + j, "x").getTransactions(0));
                }
                ApplyResult applied = Applier.apply(state, batch.build(), 0);
                state = applied.state();
                feed.onApplied(state, applied.delta(), i, false);
            }
            feed.onApplied(state, StateDelta.NONE, 0, false);
            ApplyResult more = Applier.apply(state, TestCluster.put(0, "n", "x"), 0);
            feed.onApplied(more.state(), more.delta(), 0, false);
            assertThat(subscription.take(Duration.ZERO).orElseThrow().delta().restored()).isTrue();
        }
    }

    @Test
    void closeWakesTheConsumerAndEndsTheSubscription() throws Exception {
        Subscription subscription = feed.subscribe("test", _ -> true);
        CompletableFuture<Optional<StateChange>> result = new CompletableFuture<>();
        Thread consumer = Thread.ofVirtual().start(() -> take(subscription, result));
        TestCluster.awaitTrue("the thread is waiting", () -> consumer.getState() == Thread.State.WAITING);
        subscription.close();
        assertThat(result.get(20, TimeUnit.SECONDS)).isEmpty();
        apply("a", 1, false);
        assertThat(subscription.take(Duration.ZERO)).isEmpty();
    }

    /** Each subscriber builds its own view from the changes alone, and every view must end up equal to the state. */
    @RepeatedTest(20)
    void subscribersMissNoChanges(RepetitionInfo repetition) throws Exception {
        long seed = Long.getLong("mure.seed", 1) + repetition.getCurrentRepetition();
        Random random = new Random(seed);
        int entries = 400;
        try (ExecutorService consumers = Executors.newThreadPerTaskExecutor(Thread.ofPlatform().factory())) {
            List<Future<Map<String, String>>> views = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                Subscription subscription = feed.subscribe("taker " + i, _ -> true);
                long own = random.nextLong();
                views.add(consumers.submit(() -> buildView(subscription, entries, new Random(own))));
            }
            for (int i = 1; i <= entries; i++) {
                if (random.nextInt(100) == 0) {
                    feed.onRestored(Applier.apply(feed.current(), batch("n" + random.nextInt(20), i), 1).state(),
                            ++logIndex);
                } else {
                    apply("n" + random.nextInt(20), i, false);
                }
                if (random.nextInt(4) == 0) {
                    Thread.onSpinWait();
                }
            }
            for (Future<Map<String, String>> view : views) {
                assertThat(view.get(20, TimeUnit.SECONDS)).as("seed %d", seed).isEqualTo(names(feed.current()));
            }
        }
    }

    private static Map<String, String> buildView(Subscription subscription, long lastIndex, Random random)
            throws InterruptedException {
        Map<String, String> view = new HashMap<>();
        long index = 0;
        while (index < lastIndex) {
            StateChange change = subscription.take(TIMEOUT).orElseThrow();
            assertThat(change.state().index()).isGreaterThanOrEqualTo(index);
            index = change.state().index();
            if (change.delta().restored()) {
                view = names(change.state());
            }
            for (String id : change.delta().nodes()) {
                view.put(id, change.state().node(id).orElseThrow().getName());
            }
            for (int i = random.nextInt(5); i > 0; i--) {
                Thread.onSpinWait();
            }
        }
        return view;
    }

    private static Map<String, String> names(ClusterState state) {
        Map<String, String> names = new HashMap<>();
        for (Node node : state.nodes()) {
            names.put(node.getId(), node.getName());
        }
        return names;
    }

    private static void take(Subscription subscription, CompletableFuture<Optional<StateChange>> result) {
        try {
            result.complete(subscription.take());
        } catch (InterruptedException e) {
            result.completeExceptionally(e);
        }
    }

    private void advance(Duration time) {
        nanos.addAndGet(time.toNanos());
    }

    private void apply(String nodeId, long clockMillis, boolean own) {
        ApplyResult applied = Applier.apply(feed.current(), batch(nodeId, clockMillis), 1);
        feed.onApplied(applied.state(), applied.delta(), ++logIndex, own);
    }

    private static Batch batch(String nodeId, long clockMillis) {
        Batch put = TestCluster.put(1, nodeId, "at " + clockMillis);
        return put.toBuilder().setTransactions(0, put.getTransactions(0).toBuilder().setClockMillis(clockMillis))
                .build();
    }
}
