package dev.mure.manager.api.control.overview;

import dev.mure.manager.api.common.BuildQueue;
import dev.mure.manager.api.common.ClusterReads;
import dev.mure.manager.api.common.Freshness;
import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.common.StreamThread;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.control.ManagerObserver;
import dev.mure.manager.api.forwarding.Quorum;
import dev.mure.manager.api.streams.BlockingCall;
import dev.mure.manager.state.limits.Limits;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Deadline;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.WatchClusterRequest;
import dev.mure.v1.WatchClusterResponse;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Streams the cluster overview to clients. All watchers wake at the same interval; the first one builds the overview,
 * and each one sends the difference from the last overview that its client received. Nothing is queued for a slow
 * client, writes wake no watcher, and without watchers nothing is computed or cached.
 */
public final class ClusterWatches implements ControlMethods.MethodGroup, AutoCloseable {

    public static final Duration REFRESH_INTERVAL = Duration.ofSeconds(1);
    /**
     * Maximum wait for a leader to confirm the first snapshot. A stale snapshot is better than none, and the next one
     * follows soon.
     */
    private static final Duration LEADER_WAIT_TIMEOUT = Duration.ofMillis(300);

    private final String selfId;
    private final ClusterReads reads;
    private final KnownLeader leadership;
    private final Quorum quorum;
    private final ManagerObserver observer;
    private final Duration interval;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final BuildQueue builds = new BuildQueue();
    private int watchers;
    private Overview latest = Overview.NONE;
    private Deadline nextRefresh = Deadline.after(Duration.ZERO);

    /**
     * Creates the handler.
     *
     * @param interval the time between two refreshes
     */
    public ClusterWatches(String selfId, ClusterReads reads, KnownLeader leadership, ManagerObserver observer,
            Duration interval) {
        this.selfId = selfId;
        this.reads = reads;
        this.leadership = leadership;
        this.quorum = observer.quorum();
        this.observer = observer;
        this.interval = interval;
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.add(ControlGrpc.getWatchClusterMethod(), ServerCalls.asyncServerStreamingCall(this::open));
    }

    /** Starts streaming on a new thread, and returns immediately. */
    private void open(WatchClusterRequest request, StreamObserver<WatchClusterResponse> out) {
        BlockingCall<Void, WatchClusterResponse> client = BlockingCall.serverStreaming(out);
        StreamThread.start("cluster-watch", () -> {
            try {
                register();
                send(request, client);
            } catch (StatusException | RuntimeException e) {
                client.fail(e);
            } catch (InterruptedException e) {
                client.fail(Statuses.interrupted());
            } finally {
                unregister();
            }
        });
    }

    private synchronized void register() throws StatusException {
        if (++watchers > Limits.WATCHES) {
            throw Status.RESOURCE_EXHAUSTED.withDescription("this manager has " + Limits.WATCHES
                    + " clients watching the cluster: close some, or use another manager").asException();
        }
    }

    private synchronized void unregister() {
        if (--watchers == 0) {
            latest = Overview.NONE;
            nextRefresh = Deadline.after(Duration.ZERO);
        }
    }

    /** Returns the number of open watches. */
    public synchronized int open() {
        return watchers;
    }

    private void send(WatchClusterRequest request, BlockingCall<Void, WatchClusterResponse> client)
            throws StatusException, InterruptedException {
        if (quorum.leaderlessSince().isEmpty()) {
            catchUp();
        }
        Overview lastSent = Overview.NONE;
        Tick tick;
        do {
            Overview previous = lastSent;
            tick = builds.inTurn(() -> refresh(previous.equals(Overview.NONE)));
            Overview next = tick.overview;
            Freshness freshness = Freshness.ofStream(quorum.leaderlessSince(), quorum.lossReason());
            freshness.requireFreshIf(request.getFailOnStale());
            for (WatchClusterResponse message : builds.inTurn(() -> OverviewChanges.between(previous, next))) {
                client.write(freshness.stamp(message, next.state(), next.nowMillis()));
            }
            lastSent = next;
        } while (!closed.await(tick.nextRefresh.remaining().toNanos(), TimeUnit.NANOSECONDS));
        throw Status.UNAVAILABLE.withDescription("this manager is stopping; try another").asException();
    }

    /** Waits for a linearizable read, so that a client sees its own recent writes. */
    private void catchUp() throws InterruptedException {
        try {
            ClusterState _ = reads.linearizable(LEADER_WAIT_TIMEOUT);
        } catch (StatusException e) {
            // Best effort: the messages report it if there is no leader.
        }
    }

    private record Tick(Overview overview, Deadline nextRefresh) {}

    /**
     * Returns the shared overview, refreshing it if that is due.
     *
     * @param first true for a watcher's first message, which forces a refresh
     */
    private synchronized Tick refresh(boolean first) {
        boolean due = nextRefresh.isExpired();
        if (due) {
            nextRefresh = Deadline.after(interval);
        }
        if (due || first) {
            ClusterState state = reads.stale();
            latest = latest.advanceTo(state, reads.nowMillis(),
                    new Overview.ManagerView(selfId, leadership.leaderId().orElse(""), observer.observe(state)));
        }
        return new Tick(latest, nextRefresh);
    }

    /** Closes all watches; their clients can resume at another manager. */
    @Override
    public void close() {
        closed.countDown();
    }
}
