package dev.mure.manager.api.control.event;

import com.google.protobuf.Timestamp;
import com.google.protobuf.util.Timestamps;
import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.ClusterReads;
import dev.mure.manager.api.common.RequestChecks;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.common.StreamThread;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.streams.BlockingCall;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.limits.Limits;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.Event;
import dev.mure.v1.Node;
import dev.mure.v1.WatchEventsRequest;
import dev.mure.v1.WatchEventsResponse;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;

/**
 * Streams events to clients. Each client has a thread that sleeps until an event occurs, and reads the events from the
 * state at the client's pace.
 */
public final class EventWatches implements ControlMethods.Subject, AutoCloseable {

    /**
     * Long enough for an election to finish. Without a leader, local events are sent anyway, because they are needed
     * most when something is wrong.
     */
    private static final Duration LEADER_WAIT = Duration.ofSeconds(3);
    /** Interval between keep-alive messages on an idle stream. */
    private static final Duration SIGN_OF_LIFE = Duration.ofSeconds(15);

    private final AppliedState state;
    private final ClusterReads reads;
    private final InstantSource clock;
    private final Semaphore places = new Semaphore(Limits.WATCHES);
    private final Set<AppliedState.Changes> open = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    /**
     * @param clock the wall clock
     */
    public EventWatches(AppliedState state, ClusterReads reads, InstantSource clock) {
        this.state = state;
        this.reads = reads;
        this.clock = clock;
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.add(ControlGrpc.getWatchEventsMethod(), ServerCalls.asyncServerStreamingCall(this::open));
    }

    /** Starts streaming on a new thread, and returns immediately. */
    private void open(WatchEventsRequest request, StreamObserver<WatchEventsResponse> out) {
        BlockingCall<Void, WatchEventsResponse> client = BlockingCall.answering(out);
        if (!places.tryAcquire()) {
            client.fail(Status.RESOURCE_EXHAUSTED.withDescription(
                    "this manager has " + Limits.WATCHES + " clients that follow events: end some, or ask another one")
                    .asException());
            return;
        }
        StreamThread.start("events", () -> {
            try {
                follow(request, client);
            } finally {
                places.release();
            }
        });
    }

    private void follow(WatchEventsRequest request, BlockingCall<Void, WatchEventsResponse> client) {
        try (AppliedState.Changes changes = state.subscribe("events", StateDelta::events)) {
            open.add(changes);
            StreamThread.start("events-end", () -> endWith(client, changes));
            try {
                send(request, changes, client);
                client.complete();
            } finally {
                open.remove(changes);
            }
        } catch (RejectedException e) {
            client.fail(Statuses.of(e));
        } catch (StatusException e) {
            client.fail(e);
        } catch (InterruptedException e) {
            client.fail(Statuses.interrupted());
        }
    }

    /**
     * Closes the subscription when the client disconnects. A write cannot be relied on to detect that, because days may
     * pass without an event.
     */
    private static void endWith(BlockingCall<Void, WatchEventsResponse> client, AppliedState.Changes changes) {
        try {
            Optional<Void> _ = client.read();
        } catch (StatusException e) {
            // The client has disconnected.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        changes.close();
    }

    private void send(WatchEventsRequest request, AppliedState.Changes changes,
            BlockingCall<Void, WatchEventsResponse> client) throws RejectedException, StatusException, InterruptedException {
        EventFilter filter = EventFilter.of(request.getFiltersList());
        Instant since = request.hasSince() ? instant("since", request.getSince()) : Instant.MIN;
        Instant until = request.hasUntil() ? instant("until", request.getUntil()) : Instant.MAX;
        RequestChecks.require(!since.isAfter(until), "since: is after until");
        ClusterState now = newest();
        requireKept(now);
        boolean fromNowOn = !request.hasSince() && !request.hasUntil() && request.getAfterIndex() == 0;
        long sent = fromNowOn ? now.index() : request.getAfterIndex();
        client.write(WatchEventsResponse.newBuilder().setIndex(sent).build());
        while (!closed) {
            Instant wall = clock.instant();
            boolean last = !wall.isBefore(until);
            now = last ? newest() : state.current();
            for (Map.Entry<Long, List<Event>> caused : now.eventsAfter(sent).entrySet()) {
                List<Event> wanted = caused.getValue().stream()
                        .filter(event -> !instant(event).isBefore(since) && !instant(event).isAfter(until))
                        .filter(filter::fits)
                        .toList();
                if (!wanted.isEmpty()) {
                    client.write(
                            WatchEventsResponse.newBuilder().addAllEvents(wanted).setIndex(caused.getKey()).build());
                }
            }
            // Never move backwards: a manager without a leader may be behind the client.
            sent = Math.max(sent, now.index());
            if (last) {
                return;
            }
            Duration left = until.equals(Instant.MAX) ? SIGN_OF_LIFE : Duration.between(wall, until);
            boolean silent = changes.next(left.compareTo(SIGN_OF_LIFE) < 0 ? left : SIGN_OF_LIFE).isEmpty();
            if (silent && !closed) {
                client.write(WatchEventsResponse.newBuilder().setIndex(sent).build());
            }
        }
        throw Status.UNAVAILABLE.withDescription("this manager is stopping; ask another one").asException();
    }

    private static Instant instant(String field, Timestamp time) throws RejectedException {
        RequestChecks.require(Timestamps.isValid(time), field + ": no time between the years 1 and 9999");
        return Instant.ofEpochSecond(time.getSeconds(), time.getNanos());
    }

    private static Instant instant(Event event) {
        return Instant.ofEpochSecond(event.getAt().getSeconds(), event.getAt().getNanos());
    }

    /** Returns the result of a linearizable read, or the local state if no leader confirms it soon. */
    private ClusterState newest() throws StatusException, InterruptedException {
        try {
            return reads.linearizable(LEADER_WAIT);
        } catch (StatusException e) {
            if (e.getStatus().getCode() != Status.Code.UNAVAILABLE) {
                throw e;
            }
            return reads.stale();
        }
    }

    private static void requireKept(ClusterState state) throws RejectedException {
        List<Node> older = state.managersWithoutEvents();
        if (!older.isEmpty()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "events: needs a newer version on "
                    + older.stream().map(Node::getName).sorted().collect(Collectors.joining(", ")));
        }
    }

    /** Closes all streams; their clients can resume at another manager. */
    @Override
    public void close() {
        closed = true;
        open.forEach(AppliedState.Changes::close);
    }
}
