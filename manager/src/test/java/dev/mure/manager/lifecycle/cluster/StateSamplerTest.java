package dev.mure.manager.lifecycle.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.mure.manager.NodeMutations;
import dev.mure.manager.api.common.StateDigest;
import dev.mure.manager.replication.raft.feed.StateFeed;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.StateSample;
import dev.mure.v1.Transaction;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

class StateSamplerTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final StateFeed feed = new StateFeed(() -> 0);

    @Test
    void aBusyManagerSamplesTheFirstChangeAtTheGivenTime() throws Exception {
        Future<StateSample> sample = new StateSampler("m1-1", "1.2.0", feed, StateDigest::of, TIMEOUT).start(495);
        applyUntil(500);
        StateFeed.Applied expected = feed.applied();
        applyUntil(10_000);

        assertThat(sample.get()).isEqualTo(StateSample.newBuilder().setRaftPeerId("m1-1").setMureVersion("1.2.0")
                .setLogIndex(expected.logIndex()).setStateDigest(StateDigest.of(expected.state())).build());
    }

    @Test
    void anIdleManagerSamplesItsCurrentState() {
        applyUntil(100);

        StateSample sample = new StateSampler("m1-1", "1.2.0", feed, StateDigest::of, Duration.ZERO).take(500);

        assertThat(sample.getLogIndex()).isEqualTo(feed.logIndex());
        assertThat(sample.getStateDigest()).isEqualTo(StateDigest.of(feed.current()));
    }

    @Test
    void entriesAreAppliedWhileTheStateIsHashed() throws Exception {
        CompletableFuture<Thread> hashing = new CompletableFuture<>();
        CompletableFuture<ByteString> digest = new CompletableFuture<>();
        Future<StateSample> sample = new StateSampler("m1-1", "1.2.0", feed, _ -> {
            hashing.complete(Thread.currentThread());
            return digest.join();
        }, TIMEOUT).start(10);
        applyUntil(10);
        long sampledIndex = feed.logIndex();
        assertThat(hashing.get().isVirtual()).as("the hash occupies a carrier of virtual threads").isFalse();

        applyUntil(1_000);

        assertThat(sample).isNotDone();
        digest.complete(ByteString.EMPTY);
        assertThat(sample.get().getLogIndex()).isEqualTo(sampledIndex);
    }

    /** Applies an entry every 10 ms of state time. */
    private void applyUntil(long clockMillis) {
        for (ClusterState state = feed.current(); state.clockMillis() < clockMillis; state = feed.current()) {
            ApplyResult applied = Applier.applyAhead(state, Transaction.newBuilder()
                    .setClockMillis(state.clockMillis() + 10).addMutations(NodeMutations.node("n1")).build());
            feed.onApplied(applied.state(), applied.delta(), feed.logIndex() + 1, false);
        }
    }
}
