package dev.mure.manager.api.forwarding;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.Message;
import dev.mure.features.FeatureLevel;
import dev.mure.features.NewFields;
import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.node.Deadline;
import dev.mure.v1.GetTermRequest;
import dev.mure.v1.GetTermResponse;
import dev.mure.v1.Node;
import dev.mure.v1.PeerGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;

/** The client with which a follower calls the leader. */
public final class LeaderClient {

    /** Marks a request forwarded by another manager, which is not forwarded again. */
    public static final Metadata.Key<String> FORWARDED =
            Metadata.Key.of("mure-forwarded", Metadata.ASCII_STRING_MARSHALLER);

    /**
     * The reason with which a manager rejects the calls of a former manager, whose key is revoked. Managers of all
     * releases compare it, so it must not change.
     */
    public static final String CALLER_NOT_A_MANAGER = "the request was forwarded by a node that is no longer a manager";

    /** Interval at which the leader is probed for its term while a response is pending, and after which a probe is missed. */
    private static final Duration PROBE_INTERVAL = Duration.ofMillis(400);
    /** After this many missed probes in a row the leader is considered dead. */
    private static final int MAX_MISSED_PROBES = 4;
    /** Interval at which an overdue request checks for missed probes and for a new leader. */
    private static final Duration OVERDUE_POLL_INTERVAL = Duration.ofMillis(50);

    /** The outcome of a request to the leader. */
    public sealed interface Outcome<R> {

        /** The leader's response. */
        record Succeeded<R>(R message) implements Outcome<R> {}

        /** The leader returned an error, or the outcome is unknown. */
        record Failed<R>(Status status, Metadata trailers) implements Outcome<R> {}

        /** The request was definitely not applied. */
        record NotApplied<R>(String reason) implements Outcome<R> {}
    }

    private final String selfId;
    private final KnownLeader leadership;
    private final AppliedState state;
    private final ManagerChannels channels;

    public LeaderClient(String selfId, KnownLeader leadership, AppliedState state, ManagerChannels channels) {
        this.selfId = selfId;
        this.leadership = leadership;
        this.state = state;
        this.channels = channels;
    }

    /** Returns this manager's node id. */
    public String selfId() {
        return selfId;
    }

    /** True if this manager is the elected leader. Its term may not be open yet, or may already be closed. */
    boolean isSelfElected() {
        return leadership.leaderId().filter(selfId::equals).isPresent();
    }

    /** Returns the leader's gRPC address, if the leader is known and is another manager. */
    public Optional<String> address() {
        return leadership.leaderId()
                .filter(id -> !id.equals(selfId))
                .flatMap(id -> state.current().node(id))
                .filter(Node::hasManager)
                .map(node -> node.getManager().getGrpcAddress())
                .filter(address -> !address.isEmpty());
    }

    /**
     * Calls the leader with this manager's own identity. Runs in the caller's context, whose deadline and cancellation
     * apply.
     */
    public <Q, R> Outcome<R> call(MethodDescriptor<Q, R> method, Q request, Duration timeout)
            throws InterruptedException {
        Optional<String> address = address();
        return address.isPresent() ? call(address.get(), method, request, timeout, new Metadata()) : noLeader();
    }

    /**
     * Forwards the current caller's request, unless it has fields that the leader does not support and would silently
     * store.
     */
    public <Q, R> Outcome<R> forward(MethodDescriptor<Q, R> method, Q request, Duration timeout)
            throws InterruptedException {
        // Resolve the leader only once, because the next leader may have a lower feature level.
        Optional<String> address = address();
        if (address.isEmpty()) {
            return noLeader();
        }
        NewFields newFields = NewFields.of((Message) request);
        if (newFields.level() > FeatureLevel.MINIMUM) {
            Optional<Outcome<R>> rejection = checkFeatureLevel(newFields, address.get(), timeout);
            if (rejection.isPresent()) {
                return rejection.get();
            }
        }
        Metadata headers = new Metadata();
        headers.put(Caller.HEADER, Caller.current().headerValue());
        return call(address.get(), method, request, timeout, headers);
    }

    private <R> Optional<Outcome<R>> checkFeatureLevel(NewFields newFields, String address, Duration timeout)
            throws InterruptedException {
        Channel channel = channels.to(address);
        try {
            int leaderLevel =
                    awaitResponse(queryTerm(channel, timeout), channel, address).getFeatureLevel();
            if (leaderLevel >= newFields.level()) {
                return Optional.empty();
            }
            Status tooOld = Status.FAILED_PRECONDITION
                    .withDescription(newFields.summary() + ": needs a newer version on " + nameAt(address));
            return Optional.of(new Outcome.Failed<>(tooOld, Statuses.nothingChanged(tooOld)));
        } catch (ExecutionException | CancellationException e) {
            return Optional.of(new Outcome.NotApplied<>("the leader at " + address + " does not answer"));
        }
    }

    private String nameAt(String address) {
        return state.current()
                .nodes()
                .stream()
                .filter(node -> node.getManager().getGrpcAddress().equals(address))
                .findAny()
                .map(Node::getName)
                .orElse(address);
    }

    private <R> Outcome<R> noLeader() {
        return new Outcome.NotApplied<>(leadership.leaderId().isEmpty()
                ? "none is known; is a majority of the managers running?"
                : "this manager is no longer the leader, and the new leader is unknown");
    }

    private <Q, R> Outcome<R> call(String address, MethodDescriptor<Q, R> method, Q request, Duration timeout,
            Metadata headers) throws InterruptedException {
        Channel channel = channels.to(address);
        headers.put(FORWARDED, "1");
        SentTracer sent = new SentTracer();
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .withStreamTracerFactory(sent);
        ListenableFuture<R> response = ClientCalls.futureUnaryCall(
                ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers))
                        .newCall(method, options),
                request);
        try {
            return new Outcome.Succeeded<>(awaitResponse(response, channel, address));
        } catch (ExecutionException e) {
            return classifyFailure(address, e, sent.wasSent());
        } catch (CancellationException e) {
            return unknownOutcome("the leader at " + address + " stopped answering");
        } finally {
            response.cancel(true);
        }
    }

    private <R> R awaitResponse(ListenableFuture<R> response, Channel channel, String address)
            throws InterruptedException, ExecutionException {
        AtomicInteger missedProbes = new AtomicInteger();
        Deadline nextProbe = Deadline.after(PROBE_INTERVAL);
        for (Duration wait = PROBE_INTERVAL;; wait = OVERDUE_POLL_INTERVAL) {
            try {
                return response.get(wait.toNanos(), TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                if (isDead(address, missedProbes.get())) {
                    response.cancel(true);
                } else if (nextProbe.isExpired()) {
                    startProbe(channel, missedProbes);
                    nextProbe = Deadline.after(PROBE_INTERVAL);
                }
            }
        }
    }

    /** If this manager no longer considers it the leader, one missed probe is enough. */
    private boolean isDead(String address, int missedProbes) {
        return missedProbes >= MAX_MISSED_PROBES || (missedProbes > 0 && !address().equals(Optional.of(address)));
    }

    /** Probes in the background, so that the request can move to a new leader meanwhile. */
    private static void startProbe(Channel channel, AtomicInteger missedProbes) {
        Thread.ofVirtual().name("leader-probe").start(() -> {
            Duration timeout = PROBE_INTERVAL.multipliedBy(MAX_MISSED_PROBES);
            Future<GetTermResponse> probe = queryTerm(channel, timeout);
            if (!isAlive(probe, PROBE_INTERVAL)) {
                missedProbes.incrementAndGet();
            }
            // A distant leader responds late to every probe.
            if (isAlive(probe, timeout)) {
                missedProbes.set(0);
            }
        });
    }

    /** True if the remote manager responds within the timeout. */
    private static boolean isAlive(Future<GetTermResponse> probe, Duration timeout) {
        try {
            GetTermResponse _ = Uninterruptibles.getUninterruptibly(probe, timeout);
            return true;
        } catch (ExecutionException | TimeoutException e) {
            return false;
        }
    }

    private static ListenableFuture<GetTermResponse> queryTerm(Channel channel, Duration timeout) {
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS);
        return ClientCalls.futureUnaryCall(channel.newCall(PeerGrpc.getGetTermMethod(), options),
                GetTermRequest.getDefaultInstance());
    }

    private static <R> Outcome<R> classifyFailure(String address, ExecutionException e, boolean sent) {
        Status status = Status.fromThrowable(e);
        Metadata trailers = Statuses.trailers(e);
        if (Statuses.isNotLeading(status, trailers)) {
            return new Outcome.NotApplied<>(CALLER_NOT_A_MANAGER.equals(status.getDescription())
                    ? CALLER_NOT_A_MANAGER
                    : "the manager at " + address + " is no longer the leader");
        }
        if (status.getCode() != Status.Code.UNAVAILABLE) {
            return new Outcome.Failed<>(status, trailers);
        }
        return sent
                ? unknownOutcome("the connection to the leader at " + address + " broke")
                : new Outcome.NotApplied<>("the leader at " + address + " can't be reached");
    }

    private static <R> Outcome<R> unknownOutcome(String reason) {
        StatusRuntimeException error = Statuses.of(new OutcomeUnknownException(reason));
        return new Outcome.Failed<>(error.getStatus(), Statuses.trailers(error));
    }
}
