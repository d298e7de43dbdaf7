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
 * Clients that watch the whole cluster. All wake at the same beat; the first makes the overview, and each is told in what that differs from the
 * last one that it got. So nothing is queued for a slow one, writes wake nobody, and without watchers nothing is done or kept.
 */
public final class ClusterWatches implements ControlMethods.Subject, AutoCloseable {

    public static final Duration BEAT = Duration.ofSeconds(1);
    /** For a leader to confirm the first picture. Better an older one than none: the next comes soon. */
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
     * Those of one manager.
     *
     * @param beat time between two looks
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

    /** Begins to send; returns at once. */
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

    /** Watches that are open. */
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

    /** So that who has just changed something sees it. */
    private void catchUp() throws InterruptedException {
        try {
            ClusterState _ = reads.linearizable(LEADER_WAIT);
        } catch (StatusException e) {
            // The messages say it when nobody leads.
        }
    }

    private record Look(Overview overview, Deadline next) {}

    /** @param first of a watcher, who does not wait for the beat */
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

    /** Ends all watches: their clients may go on at another manager. */
    @Override
    public void close() {
        closed.countDown();
    }
}
