package dev.mure.manager.replication.raft.random;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Delays and drops requests and replies, and shows them to the invariants. Does only what TCP can do: each stream keeps
 * its order, a dropped message breaks its stream, and nothing is duplicated.
 */
final class FaultyNetwork implements ServerInterceptor {

    private static final Status BROKEN = Status.UNAVAILABLE.withDescription("dropped by the test");

    private final Faults faults;
    private final RaftInvariants invariants;
    private final RoundTrace trace;
    private final Set<String> disconnected = ConcurrentHashMap.newKeySet();

    FaultyNetwork(Faults faults, RaftInvariants invariants, RoundTrace trace) {
        this.faults = faults;
        this.invariants = invariants;
        this.trace = trace;
    }

    void disconnect(String member) {
        disconnected.add(member);
    }

    void connect(String member) {
        disconnected.remove(member);
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(ServerCall<Q, A> call, Metadata headers,
            ServerCallHandler<Q, A> next) {
        FaultyCall<Q, A> faulty = new FaultyCall<>(call);
        return new SimpleForwardingServerCallListener<>(next.startCall(faulty, headers)) {
            @Override
            public void onMessage(Q body) {
                if (faulty.admit(Message.request(body))) {
                    super.onMessage(body);
                }
            }

            @Override
            public void onHalfClose() {
                if (!faulty.broken) {
                    super.onHalfClose();
                }
            }
        };
    }

    private boolean isDisconnected(Message message) {
        return disconnected.contains(message.from()) || disconnected.contains(message.to());
    }

    /** The receiving side of one stream. */
    private final class FaultyCall<Q, A> extends SimpleForwardingServerCall<Q, A> {

        /** By call id, because a stream can have several appends in flight. */
        private final Map<Long, Message> pendingAppends = new ConcurrentHashMap<>();
        private volatile @Nullable Message lastRequest;
        private volatile boolean broken;
        /** The last queued step towards the caller. A delayed reply must not block the thread that sends it. */
        private CompletableFuture<?> lastStep = CompletableFuture.completedFuture(true);
        /** Used only by the steps, which run one after another. */
        private boolean closed;

        FaultyCall(ServerCall<Q, A> call) {
            super(call);
        }

        /** Blocks while the request is delayed. Returns false if it is dropped. */
        boolean admit(Message request) {
            if (broken) {
                return false;
            }
            if (isDisconnected(request)) {
                breakStream();
                return false;
            }
            // Pings are not part of Raft, and losing one would stop a snapshot transfer for seconds.
            if (request.kind() == Message.Kind.PING) {
                return true;
            }
            invariants.onSent(request);
            if (faults.drops(request)) {
                drop(request);
                return false;
            }
            faults.awaitRelease(request);
            lastRequest = request;
            if (request.body() instanceof AppendEntriesRequestProto append) {
                pendingAppends.put(append.getServerRequest().getCallId(), request);
            }
            invariants.onDelivered(request);
            faults.publish(request);
            return true;
        }

        @Override
        public void sendHeaders(Metadata headers) {
            enqueue(() -> super.sendHeaders(headers));
        }

        @Override
        public void sendMessage(A body) {
            Message request = body instanceof AppendEntriesReplyProto appended
                    ? pendingAppends.remove(appended.getServerReply().getCallId())
                    : lastRequest;
            if (request == null) { // The reply to a ping.
                enqueue(() -> super.sendMessage(body));
                return;
            }
            Message reply = request.reply(body);
            if (isDisconnected(reply)) {
                breakStream();
                return;
            }
            invariants.onReply(request, reply);
            faults.publish(reply);
            if (faults.drops(reply)) {
                drop(reply);
            } else {
                enqueueAfter(faults.release(reply), () -> super.sendMessage(body));
            }
        }

        @Override
        public void close(Status status, Metadata trailers) {
            Message request = lastRequest;
            if (!status.isOk() && !broken && request != null) {
                trace.add("FAILED " + request + ": " + status.getDescription());
            }
            enqueue(() -> {
                closed = true;
                super.close(status, trailers);
            });
        }

        private void drop(Message message) {
            trace.add("DROPPED " + message);
            breakStream();
        }

        private void breakStream() {
            broken = true;
            close(BROKEN, new Metadata());
        }

        private void enqueue(Runnable step) {
            enqueueAfter(CompletableFuture.completedFuture(true), step);
        }

        private synchronized void enqueueAfter(CompletableFuture<?> release, Runnable step) {
            lastStep = lastStep.runAfterBoth(release, () -> {
                try {
                    if (!closed) {
                        step.run();
                    }
                } catch (RuntimeException e) { // The caller has cancelled the call.
                    trace.add("NOT SENT " + e);
                }
            });
        }
    }
}
