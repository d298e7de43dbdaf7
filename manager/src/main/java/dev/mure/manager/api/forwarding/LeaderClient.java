package dev.mure.manager.api.forwarding;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.Message;
import dev.mure.features.FeatureLevel;
import dev.mure.features.NewFields;
import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.v1.GetTermRequest;
import dev.mure.v1.GetTermResponse;
import dev.mure.v1.Node;
import dev.mure.v1.PeerGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ClientStreamTracer;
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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/** The client with which a follower calls the leader. */
public final class LeaderClient {

    /** Marks a request forwarded by another manager, which is not forwarded again. */
    public static final Metadata.Key<String> FORWARDED =
            Metadata.Key.of("mure-forwarded", Metadata.ASCII_STRING_MARSHALLER);

    /**
     * Interval at which the leader is probed for its term while a response is pending. After two missed probes the
     * leader is considered dead.
     */
    private static final Duration PROBE_PERIOD = Duration.ofMillis(400);

    private static final int PROBES_MISSED = 2;

    /** The outcome of a request to the leader. */
    public sealed interface Outcome<R> {

        /** The leader's response. */
        record Answered<R>(R message) implements Outcome<R> {}

        /** The leader returned an error, or the outcome is unknown. */
        record Failed<R>(Status status, Metadata trailers) implements Outcome<R> {}

        /** The request was definitely not applied. */
        record NotTaken<R>(String why) implements Outcome<R> {}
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
    boolean isHere() {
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
    public <Q, R> Outcome<R> ask(MethodDescriptor<Q, R> method, Q request, Duration timeout)
            throws InterruptedException {
        Optional<String> address = address();
        return address.isPresent() ? ask(address.get(), method, request, timeout, new Metadata()) : nobody();
    }

    /**
     * Forwards the current caller's request, unless it has fields that the leader does not support and would silently
     * store.
     */
    <Q, R> Outcome<R> passOn(MethodDescriptor<Q, R> method, Q request, Duration timeout) throws InterruptedException {
        // Resolve the leader only once, because the next leader may have a lower feature level.
        Optional<String> address = address();
        if (address.isEmpty()) {
            return nobody();
        }
        NewFields wanted = NewFields.in((Message) request);
        if (wanted.level() > FeatureLevel.FIRST) {
            Optional<Outcome<R>> refused = requireKnown(wanted, address.get());
            if (refused.isPresent()) {
                return refused.get();
            }
        }
        Metadata headers = new Metadata();
        headers.put(Caller.HEADER, Caller.current().header());
        return ask(address.get(), method, request, timeout, headers);
    }

    private <R> Optional<Outcome<R>> requireKnown(NewFields wanted, String address) {
        try {
            int known = FeatureLevel.of(term(channels.to(address)).getFeatureLevel());
            return known >= wanted.level()
                    ? Optional.empty()
                    : Optional.of(new Outcome.Failed<>(Status.FAILED_PRECONDITION.withDescription(
                            wanted.summary() + ": needs a newer version on " + nameAt(address)), new Metadata()));
        } catch (StatusRuntimeException e) {
            return Optional.of(new Outcome.NotTaken<>("the leader at " + address + " does not answer"));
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

    private <R> Outcome<R> nobody() {
        return new Outcome.NotTaken<>(leadership.leaderId().isEmpty()
                ? "none is known; is a majority of the managers running?"
                : "this manager no longer leads and knows no other");
    }

    private <Q, R> Outcome<R> ask(String address, MethodDescriptor<Q, R> method, Q request, Duration timeout,
            Metadata headers) throws InterruptedException {
        Channel channel = channels.to(address);
        headers.put(FORWARDED, "1");
        SentTracer sent = new SentTracer();
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .withStreamTracerFactory(sent);
        ListenableFuture<R> answer = ClientCalls.futureUnaryCall(
                ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers))
                        .newCall(method, options),
                request);
        try {
            return new Outcome.Answered<>(awaited(answer, channel, address));
        } catch (ExecutionException e) {
            return failed(address, e, sent.happened());
        } catch (CancellationException e) {
            return unknown("the leader at " + address + " stopped answering");
        } finally {
            answer.cancel(true);
        }
    }

    private <R> R awaited(ListenableFuture<R> answer, Channel channel, String address)
            throws InterruptedException, ExecutionException {
        int missed = 0;
        while (true) {
            try {
                return answer.get(PROBE_PERIOD.toNanos(), TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                missed = answers(channel) ? 0 : missed + 1;
                // If this manager no longer considers it the leader, one missed probe is enough.
                if (missed == PROBES_MISSED || (missed > 0 && !address().equals(Optional.of(address)))) {
                    answer.cancel(true);
                }
            }
        }
    }

    /** True if the remote manager is alive: any response counts. */
    private static boolean answers(Channel channel) {
        try {
            GetTermResponse _ = term(channel);
            return true;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode() == Status.Code.UNIMPLEMENTED;
        }
    }

    private static GetTermResponse term(Channel channel) {
        return ClientCalls.blockingUnaryCall(channel, PeerGrpc.getGetTermMethod(),
                CallOptions.DEFAULT.withDeadlineAfter(PROBE_PERIOD.toMillis(), TimeUnit.MILLISECONDS),
                GetTermRequest.getDefaultInstance());
    }

    private static <R> Outcome<R> failed(String address, ExecutionException e, boolean sent) {
        Status status = Status.fromThrowable(e);
        Metadata trailers = Statuses.trailers(e);
        if (Statuses.saysNotLeading(status, trailers)) {
            return new Outcome.NotTaken<>("the manager at " + address + " does not lead any more");
        }
        if (status.getCode() != Status.Code.UNAVAILABLE) {
            return new Outcome.Failed<>(status, trailers);
        }
        return sent
                ? unknown("the connection to the leader at " + address + " broke")
                : new Outcome.NotTaken<>("the leader at " + address + " can't be reached");
    }

    private static <R> Outcome<R> unknown(String why) {
        StatusRuntimeException unknown = Statuses.of(new OutcomeUnknownException(why));
        return new Outcome.Failed<>(unknown.getStatus(), Statuses.trailers(unknown));
    }

    /** Detects whether the request may have left this process. */
    private static final class SentTracer extends ClientStreamTracer.Factory {

        private final AtomicBoolean created = new AtomicBoolean();

        @Override
        public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
            return new ClientStreamTracer() {
                @Override
                public void outboundMessage(int sequence) {
                    created.set(true);
                }
            };
        }

        boolean happened() {
            return created.get();
        }
    }
}
