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

/** The way from this manager, which does not lead, to the one that does. */
public final class LeaderClient {

    /** Header of a request that came from another manager: it is not passed on again. */
    public static final Metadata.Key<String> FORWARDED =
            Metadata.Key.of("mure-forwarded", Metadata.ASCII_STRING_MARSHALLER);

    /** While an answer is awaited the leader is asked for its term this often; two misses and it counts as dead. */
    private static final Duration PROBE_PERIOD = Duration.ofMillis(400);

    private static final int PROBES_MISSED = 2;

    /** What became of a request. */
    public sealed interface Outcome<R> {

        /** The leader's answer. */
        record Answered<R>(R message) implements Outcome<R> {}

        /** The leader's error, or an outcome that nobody knows. */
        record Failed<R>(Status status, Metadata trailers) implements Outcome<R> {}

        /** Certainly not applied. */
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

    /** Node id of this manager. */
    public String selfId() {
        return selfId;
    }

    /** Whether this manager is elected; it may not have begun yet, or have stopped already. */
    boolean isHere() {
        return leadership.leaderId().filter(selfId::equals).isPresent();
    }

    /** The gRPC address of the leader, if another manager leads and is known. */
    public Optional<String> address() {
        return leadership.leaderId()
                .filter(id -> !id.equals(selfId))
                .flatMap(id -> state.current().node(id))
                .filter(Node::hasManager)
                .map(node -> node.getManager().getGrpcAddress())
                .filter(address -> !address.isEmpty());
    }

    /** Asks the leader in this manager's own name. Within the caller's context: its deadline and its cancellation hold. */
    public <Q, R> Outcome<R> ask(MethodDescriptor<Q, R> method, Q request, Duration timeout)
            throws InterruptedException {
        Optional<String> address = address();
        return address.isPresent() ? ask(address.get(), method, request, timeout, new Metadata()) : nobody();
    }

    /** Passes on the request of the current caller, unless the leader would store what it does not know without a word. */
    <Q, R> Outcome<R> passOn(MethodDescriptor<Q, R> method, Q request, Duration timeout) throws InterruptedException {
        // Looked up once: who leads next may not know what this one does.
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
                // Where nobody believes in it any more one miss is enough.
                if (missed == PROBES_MISSED || (missed > 0 && !address().equals(Optional.of(address)))) {
                    answer.cancel(true);
                }
            }
        }
    }

    /** Whether the manager at the other end is alive: any answer will do. */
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

    /** Whether the request may have left this process. */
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
