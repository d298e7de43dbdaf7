package dev.mure.manager.lifecycle.cluster;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import dev.mure.manager.api.peer.PeerService;
import dev.mure.manager.replication.raft.feed.StateFeed;
import dev.mure.manager.replication.raft.feed.Subscription;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.StateSample;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Hashes this manager's state at a moment that is the same on all managers: the first change whose state time has
 * reached a given one. A busy cluster need not pause for that, and the apply thread only hands over a reference.
 *
 * @param maxWait the time after which the cluster counts as idle, and the current state is hashed instead
 */
public record StateSampler(String raftPeerId, String version, StateFeed feed, Function<ClusterState, ByteString> digest,
        Duration maxWait) implements PeerService.StateSamples {

    /** Well above the leader's lead time, so that a manager that lags a little still reaches the change. */
    public static final Duration MAX_WAIT = Duration.ofSeconds(3);

    @Override
    public StateSample take(long clockMillis) {
        return Futures.getUnchecked(start(clockMillis));
    }

    /** Starts to watch the changes before it returns. */
    Future<StateSample> start(long clockMillis) {
        BlockingQueue<StateFeed.Applied> first = new ArrayBlockingQueue<>(1);
        // Only a filter sees every change: a subscriber gets them merged.
        Subscription subscription = feed.subscribe("state-sample", _ -> {
            if (feed.current().clockMillis() >= clockMillis) {
                boolean _ = first.offer(feed.applied());
            }
            return false;
        });
        FutureTask<StateSample> sample = new FutureTask<>(() -> {
            StateFeed.Applied applied;
            try (subscription) {
                applied = first.poll(maxWait.toNanos(), TimeUnit.NANOSECONDS);
            }
            return sampleOf(applied == null ? feed.applied() : applied);
        });
        // A virtual thread is not preempted, so it would hold up those that serve writes on a host with few cores.
        Thread.ofPlatform().name("state-digest").daemon().start(sample);
        return sample;
    }

    private StateSample sampleOf(StateFeed.Applied applied) {
        return StateSample.newBuilder().setRaftPeerId(raftPeerId).setMureVersion(version)
                .setLogIndex(applied.logIndex()).setStateDigest(digest.apply(applied.state())).build();
    }
}
