package dev.mure.manager.replication.raft.history;

import dev.mure.manager.replication.raft.workarounds.PeerTimeouts;
import dev.mure.v1.ManagerHistory;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;

/**
 * Exchanges histories in pings, and rejects the Raft messages of members whose history conflicts with this one's.
 * Raft assumes that committed entries are never lost. Without the gate, a snapshot would overwrite the only copy of
 * them, or a reused term would let a leader append to a log that is not its own.
 *
 * <p>Votes and heartbeats never wait, and the pings keep the histories fresh, so an election is not delayed.
 */
public final class HistoryGate implements GrpcServices.Customizer {

    /** The history is an unknown field of Ratis' messages. */
    private static final int FIELD_NUMBER = 7370;
    /** Longer than the ping interval: entries wait only after a start or an outage. */
    private static final Duration MAX_AGE_FOR_ENTRIES = Duration.ofSeconds(10);
    /** Shorter, because a snapshot destroys the log. */
    private static final Duration MAX_AGE_FOR_SNAPSHOTS = Duration.ofSeconds(1);
    /** A peer that this member cannot call sends its own ping within this time. */
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(7);
    private static final Status CONFLICT = Status.FAILED_PRECONDITION
            .withDescription("the histories of these two managers conflict: see 'mure explain'");

    private final PeerHistories histories;
    private final GrpcServices.Customizer delegate;

    /**
     * @param delegate further customization of the services, whose interceptors run first
     */
    public HistoryGate(PeerHistories histories, GrpcServices.Customizer delegate) {
        this.histories = histories;
        this.delegate = delegate;
    }

    /** Returns the ping with the sender's history. */
    public static RequestVoteRequestProto attach(RequestVoteRequestProto ping, ManagerHistory history) {
        return ping.toBuilder().setUnknownFields(encode(history)).build();
    }

    /** Returns the history in a ping or in its response; empty if there is none. */
    public static Optional<ManagerHistory> historyIn(Message message) {
        List<ByteString> values = message.getUnknownFields().getField(FIELD_NUMBER).getLengthDelimitedList();
        try {
            return values.isEmpty()
                    ? Optional.empty()
                    : Optional.of(ManagerHistory.parseFrom(values.getFirst().toByteArray()));
        } catch (com.google.protobuf.InvalidProtocolBufferException e) {
            return Optional.empty();
        }
    }

    private static UnknownFieldSet encode(ManagerHistory history) {
        return UnknownFieldSet.newBuilder()
                .addField(FIELD_NUMBER, UnknownFieldSet.Field.newBuilder()
                        .addLengthDelimited(ByteString.copyFrom(history.toByteArray()))
                        .build())
                .build();
    }

    @Override
    public NettyServerBuilder customize(NettyServerBuilder builder, EnumSet<GrpcServices.Type> types) {
        return delegate.customize(builder.intercept(new Interceptor()), types);
    }

    private final class Interceptor implements ServerInterceptor {
        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(ServerCall<Q, A> call, Metadata headers,
                ServerCallHandler<Q, A> next) {
            return new GatedListener<>(call, next.startCall(call, headers));
        }
    }

    private final class GatedListener<Q, A> extends SimpleForwardingServerCallListener<Q> {
        private final ServerCall<Q, A> call;
        private boolean closed;

        GatedListener(ServerCall<Q, A> call, ServerCall.Listener<Q> delegate) {
            super(delegate);
            this.call = call;
        }

        @Override
        public void onMessage(Q message) {
            if (closed) {
                return;
            }
            try {
                if (message instanceof RequestVoteRequestProto vote && PeerTimeouts.isPing(vote.getServerRequest())) {
                    onPing(vote);
                } else if (isFromConflictingPeer(message)) {
                    close(CONFLICT);
                } else {
                    super.onMessage(message);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                close(Status.UNAVAILABLE.withDescription("this manager is stopping"));
            }
        }

        @Override
        public void onHalfClose() {
            if (!closed) {
                super.onHalfClose();
            }
        }

        private void onPing(RequestVoteRequestProto ping) {
            historyIn(ping).ifPresent(history -> histories.record(sender(ping.getServerRequest()), history));
            @SuppressWarnings("unchecked") // The response type of the method that takes this request.
            A response = (A) RequestVoteReplyProto.newBuilder().setUnknownFields(encode(histories.own())).build();
            call.sendHeaders(new Metadata());
            call.sendMessage(response);
            close(Status.OK);
        }

        private void close(Status status) {
            closed = true;
            call.close(status, new Metadata());
        }
    }

    private boolean isFromConflictingPeer(Object message) throws InterruptedException {
        return switch (message) {
            case AppendEntriesRequestProto append -> {
                String leader = sender(append.getServerRequest());
                if (append.getEntriesCount() > 0) {
                    histories.awaitComparable(leader, MAX_AGE_FOR_ENTRIES, REPORT_TIMEOUT);
                }
                yield histories.conflictsWith(leader);
            }
            case InstallSnapshotRequestProto install -> {
                String leader = sender(install.getServerRequest());
                if (install.getSnapshotChunk().getRequestIndex() == 0) {
                    histories.awaitComparable(leader, MAX_AGE_FOR_SNAPSHOTS, REPORT_TIMEOUT);
                }
                yield histories.conflictsWith(leader);
            }
            case RequestVoteRequestProto vote -> histories.conflictsWith(sender(vote.getServerRequest()));
            default -> false;
        };
    }

    private static String sender(RaftRpcRequestProto header) {
        return header.getRequestorId().toStringUtf8();
    }
}
