package dev.mure.manager.api.control.overview;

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
public final class ClusterWatches implements ControlMethods.Subject, AutoCloseable {

    public static final Duration BEAT = Duration.ofSeconds(1);
    /**
     * Maximum wait for a leader to confirm the first snapshot. A stale snapshot is better than none, and the next one
     * follows soon.
     */
    private static final Duration LEADER_WAIT = Duration.ofMillis(300);

    private final String selfId;
    private final ClusterReads reads;
    private final KnownLeader leadership;
    private final Quorum quorum;
    private final Duration beat;
    private final CountDownLatch closed = new CountDownLatch(1);
    private int watchers;
    private Overview newest = Overview.NONE;
    private Deadline nextBeat = Deadline.in(Duration.ZERO);

    /**
     * Creates the handler.
     *
     * @param interval the time between two refreshes
     */
    public ClusterWatches(String selfId, ClusterReads reads, KnownLeader leadership, Quorum quorum, Duration beat) {
        this.selfId = selfId;
        this.reads = reads;
        this.leadership = leadership;
        this.quorum = quorum;
        this.beat = beat;
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.add(ControlGrpc.getWatchClusterMethod(), ServerCalls.asyncServerStreamingCall((_, out) -> open(out)));
    }

    /** Starts streaming on a new thread, and returns immediately. */
    private void open(StreamObserver<WatchClusterResponse> out) {
        BlockingCall<Void, WatchClusterResponse> client = BlockingCall.answering(out);
        StreamThread.start("cluster-watch", () -> {
            try {
                join();
                send(client);
            } catch (StatusException | RuntimeException e) {
                client.fail(e);
            } catch (InterruptedException e) {
                client.fail(Statuses.interrupted());
            } finally {
                leave();
            }
        });
    }

    private synchronized void join() throws StatusException {
        if (++watchers > Limits.WATCHES) {
            throw Status.RESOURCE_EXHAUSTED.withDescription("this manager has " + Limits.WATCHES
                    + " clients that watch the cluster: end some, or watch at another manager").asException();
        }
    }

    private synchronized void leave() {
        if (--watchers == 0) {
            newest = Overview.NONE;
            nextBeat = Deadline.in(Duration.ZERO);
        }
    }

    /** Returns the number of open watches. */
    public synchronized int open() {
        return watchers;
    }

    private void send(BlockingCall<Void, WatchClusterResponse> client) throws StatusException, InterruptedException {
        if (quorum.leaderlessSince().isEmpty()) {
            catchUp();
        }
        Overview known = Overview.NONE;
        Look look;
        do {
            look = look(known.equals(Overview.NONE));
            Freshness freshness = Freshness.ofStream(quorum.leaderlessSince(), quorum.lost());
            for (WatchClusterResponse message : OverviewChanges.between(known, look.overview)) {
                client.write(freshness.on(message, look.overview.state(), look.overview.nowMillis()));
            }
            known = look.overview;
        } while (!closed.await(look.next.left().toNanos(), TimeUnit.NANOSECONDS));
        throw Status.UNAVAILABLE.withDescription("this manager is stopping; watch at another").asException();
    }

    /** Waits for a linearizable read, so that a client sees its own recent writes. */
    private void catchUp() throws InterruptedException {
        try {
            ClusterState _ = reads.linearizable(LEADER_WAIT);
        } catch (StatusException e) {
            // Best effort: the messages report it if there is no leader.
        }
    }

    private record Look(Overview overview, Deadline next) {}

    /**
     * Returns the shared overview, refreshing it if that is due.
     *
     * @param first true for a watcher's first message, which forces a refresh
     */
    private synchronized Look look(boolean first) {
        boolean due = nextBeat.isOver();
        if (due) {
            nextBeat = Deadline.in(beat);
        }
        if (due || first) {
            ClusterState state = reads.stale();
            newest = newest.at(state, reads.nowMillis(),
                    new Overview.Managers(selfId, leadership.leaderId().orElse(""), ManagerObserver.of(quorum, state)));
        }
        return new Look(newest, nextBeat);
    }

    /** Closes all watches; their clients can resume at another manager. */
    @Override
    public void close() {
        closed.countDown();
    }
}
