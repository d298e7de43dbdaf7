package dev.mure.manager.api.control;

import com.google.protobuf.Timestamp;
import com.google.protobuf.util.Timestamps;
import dev.mure.docker.EventDocument;
import dev.mure.features.ProtoTime;
import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.ClusterReads;
import dev.mure.manager.api.common.Freshness;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.common.StreamThread;
import dev.mure.manager.api.forwarding.Quorum;
import dev.mure.manager.api.streams.BlockingCall;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.limits.Limits;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.node.Deadline;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.Event;
import dev.mure.v1.Label;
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
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Streams events to clients. Each client has a thread that sleeps until an event occurs, and reads the events from the
 * state at the client's pace.
 */
public final class EventWatches implements ControlMethods.MethodGroup, AutoCloseable {

    /**
     * Long enough for an election to finish. Without a leader, local events are sent anyway, because they are needed
     * most when something is wrong.
     */
    private static final Duration LEADER_WAIT_TIMEOUT = Duration.ofSeconds(3);
    /** Interval between keep-alive messages on an idle stream. Shorter than the idle timeouts of clients. */
    private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(5);
    /** The loss of the leader changes no state, so it wakes no stream. */
    private static final Duration LEADER_CHECK_INTERVAL = Duration.ofSeconds(1);

    private final AppliedState state;
    private final ClusterReads reads;
    private final Quorum quorum;
    private final InstantSource clock;
    private final Semaphore permits = new Semaphore(Limits.WATCHES);
    private final Set<AppliedState.ChangeSubscription> subscriptions = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    /**
     * @param clock the wall clock
     */
    public EventWatches(AppliedState state, ClusterReads reads, Quorum quorum, InstantSource clock) {
        this.state = state;
        this.reads = reads;
        this.quorum = quorum;
        this.clock = clock;
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.add(ControlGrpc.getWatchEventsMethod(), ServerCalls.asyncServerStreamingCall(this::watch));
    }

    /** Starts streaming on a new thread, and returns immediately. */
    private void watch(WatchEventsRequest request, StreamObserver<WatchEventsResponse> out) {
        BlockingCall<Void, WatchEventsResponse> client = BlockingCall.serverStreaming(out);
        if (!permits.tryAcquire()) {
            client.fail(Status.RESOURCE_EXHAUSTED.withDescription(
                    "this manager has " + Limits.WATCHES
                            + " clients following events: close some, or use another manager")
                    .asException());
            return;
        }
        StreamThread.start("events", () -> {
            try {
                serve(request, client);
            } finally {
                permits.release();
            }
        });
    }

    private void serve(WatchEventsRequest request, BlockingCall<Void, WatchEventsResponse> client) {
        try (AppliedState.ChangeSubscription changes = state.subscribe("events", StateDelta::events)) {
            subscriptions.add(changes);
            StreamThread.start("events-end", () -> closeOnDisconnect(client, changes));
            try {
                new Watch(request, client).run(changes);
                client.complete();
            } finally {
                subscriptions.remove(changes);
            }
        } catch (RejectedException e) {
            client.fail(Statuses.of(e));
        } catch (StatusException e) {
            client.fail(e);
        } catch (InterruptedException e) {
            client.fail(Statuses.interrupted());
        }
    }

    /** Ends the watch when the client disconnects, without waiting for the next write to fail. */
    private void closeOnDisconnect(BlockingCall<Void, WatchEventsResponse> client,
            AppliedState.ChangeSubscription changes) {
        try {
            Optional<Void> _ = client.read();
        } catch (StatusException e) {
            // The client has disconnected.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        subscriptions.remove(changes);
        changes.close();
    }

    /** One client's position in the events. */
    private final class Watch {

        private final WatchEventsRequest request;
        private final BlockingCall<Void, WatchEventsResponse> client;
        private final EventFilter filter;
        private final Instant since;
        private final Instant until;
        private long sentIndex;
        private boolean sentStale;
        private Deadline nextKeepAlive = Deadline.after(Duration.ZERO);

        Watch(WatchEventsRequest request, BlockingCall<Void, WatchEventsResponse> client) throws RejectedException {
            this.request = request;
            this.client = client;
            filter = EventFilter.of(request.getFiltersList());
            since = request.hasSince() ? toInstant("since", request.getSince()) : Instant.MIN;
            until = request.hasUntil() ? toInstant("until", request.getUntil()) : Instant.MAX;
            RequestChecks.require(!since.isAfter(until), "since: is after until");
            sentIndex = request.getAfterIndex();
        }

        void run(AppliedState.ChangeSubscription changes)
                throws RejectedException, StatusException, InterruptedException {
            Read first = latestState();
            if (sentIndex == 0 && !request.hasSince()) {
                sentIndex = request.hasUntil() ? first.state().eventHorizon().getIndex() : first.state().index();
            }
            sendChanges(first);
            while (!closed && subscriptions.contains(changes)) {
                Instant wallTime = clock.instant();
                if (!wallTime.isBefore(until)) {
                    sendChanges(latestState());
                    return;
                }
                // Only the leader can tell whether a client that is ahead has seen a history that is lost.
                Read local =
                        new Read(state.current(), Freshness.ofStream(quorum.leaderlessSince(), quorum.lossReason()));
                sendChanges(local.state().index() < sentIndex ? latestState() : local);
                boolean endsSoon = wallTime.plus(LEADER_CHECK_INTERVAL).isAfter(until);
                var _ = changes.next(endsSoon ? Duration.between(wallTime, until) : LEADER_CHECK_INTERVAL);
            }
            throw Status.UNAVAILABLE.withDescription("this manager is stopping; try another").asException();
        }

        private void sendChanges(Read read) throws StatusException, InterruptedException {
            Freshness freshness = read.freshness();
            freshness.requireFreshIf(request.getFailOnStale());
            Event horizon = read.state().eventHorizon();
            if (!freshness.stale() && read.state().index() < sentIndex) {
                skipTo(read.state().index(), "the cluster has not reached index " + sentIndex
                        + ", and may have been restored", freshness);
            } else if (horizon.getIndex() > sentIndex && !ProtoTime.toInstant(horizon.getAt()).isBefore(since)) {
                skipTo(horizon.getIndex(), "those up to index " + horizon.getIndex() + " have expired", freshness);
            } else if (nextKeepAlive.isExpired() || freshness.stale() != sentStale) {
                send(WatchEventsResponse.newBuilder(), freshness);
            }
            for (Map.Entry<Long, List<Event>> entry : read.state().eventsAfter(sentIndex).entrySet()) {
                List<Event> matching = entry.getValue().stream().filter(this::matches).toList();
                if (!matching.isEmpty()) {
                    sentIndex = entry.getKey();
                    send(WatchEventsResponse.newBuilder().addAllEvents(matching), freshness);
                }
            }
            // A manager without a leader may be behind the client.
            sentIndex = Math.max(sentIndex, read.state().index());
        }

        private boolean matches(Event event) {
            Instant at = ProtoTime.toInstant(event.getAt());
            return !at.isBefore(since) && !at.isAfter(until) && filter.matches(event);
        }

        private void skipTo(long index, String reason, Freshness freshness)
                throws StatusException, InterruptedException {
            if (request.getFailOnGap()) {
                throw Status.OUT_OF_RANGE
                        .withDescription("events: " + reason + ": list the objects again, and watch from that index")
                        .asException();
            }
            sentIndex = index;
            send(WatchEventsResponse.newBuilder().setGap(true), freshness);
        }

        private void send(WatchEventsResponse.Builder response, Freshness freshness)
                throws StatusException, InterruptedException {
            if (freshness.stale()) {
                response.setStale(true).setStaleness(freshness.staleness());
            }
            client.write(response.setIndex(sentIndex).build());
            sentStale = freshness.stale();
            nextKeepAlive = Deadline.after(KEEP_ALIVE_INTERVAL);
        }
    }

    private record Read(ClusterState state, Freshness freshness) {}

    private static Instant toInstant(String field, Timestamp time) throws RejectedException {
        RequestChecks.require(Timestamps.isValid(time), field + ": must be a time between the years 1 and 9999");
        return ProtoTime.toInstant(time);
    }

    /** Returns the result of a linearizable read, or the local state if no leader confirms it soon. */
    private Read latestState() throws StatusException, InterruptedException {
        try {
            return new Read(reads.linearizable(LEADER_WAIT_TIMEOUT), Freshness.LINEARIZABLE);
        } catch (StatusException e) {
            if (e.getStatus().getCode() != Status.Code.UNAVAILABLE) {
                throw e;
            }
            return new Read(reads.stale(), Freshness.ofStream(quorum.leaderlessSince(),
                    quorum.lossReason().or(() -> Optional.of("no leader has confirmed its state"))));
        }
    }

    /** Closes all streams; their clients can resume at another manager. */
    @Override
    public void close() {
        closed = true;
        subscriptions.forEach(AppliedState.ChangeSubscription::close);
    }

    /**
     * A client's event filter. As in Docker, at least one value of each key has to match, but all labels have to match.
     */
    private record EventFilter(Map<String, List<String>> values) {

        static EventFilter of(List<Label> filters) throws RejectedException {
            for (Label filter : filters) {
                RequestChecks.require(EventDocument.FILTERS.contains(filter.getKey())
                        || EventDocument.ENGINE_FILTERS.contains(filter.getKey()),
                        "filters: " + SpecValidation.quote(filter.getKey()) + " is not a valid filter: use one of "
                                + String.join(", ", EventDocument.FILTERS));
            }
            return new EventFilter(filters.stream().collect(
                    Collectors.groupingBy(Label::getKey, Collectors.mapping(Label::getValue, Collectors.toList()))));
        }

        boolean matches(Event event) {
            return EventDocument.ENGINE_FILTERS.stream().noneMatch(values::containsKey)
                    && matches("type", event.getType()::equals)
                    && matches("event", event.getAction()::equals)
                    && matches("scope", EventDocument.SCOPE::equals)
                    && EventDocument.OBJECT_FILTERS.stream().allMatch(subject -> matches(subject,
                            prefix -> event.getType().equals(subject) && hasIdOrNamePrefix(event, prefix)))
                    && values.getOrDefault("label", List.of()).stream().allMatch(label -> hasLabel(event, label));
        }

        private boolean matches(String key, Predicate<String> predicate) {
            List<String> accepted = values.getOrDefault(key, List.of());
            return accepted.isEmpty() || accepted.stream().anyMatch(predicate);
        }

        private static boolean hasIdOrNamePrefix(Event event, String prefix) {
            return event.getId().startsWith(prefix) || event.getAttributesList().stream()
                    .anyMatch(
                            attribute -> attribute.getKey().equals("name") && attribute.getValue().startsWith(prefix));
        }

        /** Docker's label filter matches event attributes. */
        private static boolean hasLabel(Event event, String label) {
            return event.getAttributesList().stream().anyMatch(attribute -> label.equals(attribute.getKey())
                    || label.equals(attribute.getKey() + '=' + attribute.getValue()));
        }
    }
}
