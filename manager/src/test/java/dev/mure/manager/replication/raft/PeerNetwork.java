package dev.mure.manager.replication.raft;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.mure.manager.replication.raft.workarounds.PeerOnlyFilter;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.jspecify.annotations.Nullable;

/**
 * Injects network faults between members. Every message names its sender and receiver, so the receiving side can reject
 * the blocked ones. This is exact and does not depend on sockets, ports or timing.
 */
public final class PeerNetwork implements GrpcServices.Customizer {

    private final Set<String> isolated = ConcurrentHashMap.newKeySet();
    private final Map<String, Integer> breakIntervals = new ConcurrentHashMap<>();
    private final AtomicInteger appendCount = new AtomicInteger();
    private final Map<String, CountDownLatch> held = new ConcurrentHashMap<>();
    private final Map<Link, AppendEntriesRequestProto> firstAppends = new ConcurrentHashMap<>();
    private final AtomicInteger snapshotTransfers = new AtomicInteger();
    private final List<ServerInterceptor> interceptors = new CopyOnWriteArrayList<>();
    private volatile boolean rejectsSnapshots;
    private volatile long bytesPerSecond = Long.MAX_VALUE;
    private volatile Runnable beforeLastSnapshotChunk = () -> {};
    private volatile Consumer<AppendEntriesRequestProto> beforeAppend = append -> {};

    /** Blocks all messages to and from the member. */
    public void isolate(String peerId) {
        isolated.add(peerId);
    }

    public void heal() {
        isolated.clear();
        rejectsSnapshots = false;
    }

    /** Breaks the member's append stream on every n-th message that carries entries. */
    public void breakEvery(int messages, String peerId) {
        breakIntervals.put(peerId, messages);
    }

    public void stopBreaking() {
        breakIntervals.clear();
    }

    /** Holds back entries for the member until {@link #release} is called. */
    public void hold(String peerId) {
        held.put(peerId, new CountDownLatch(1));
    }

    /** Delivers the entries that were held back. */
    public void release(String peerId) {
        Optional.ofNullable(held.remove(peerId)).ifPresent(CountDownLatch::countDown);
    }

    /** Fails every snapshot transfer until {@link #heal} is called. */
    public void rejectSnapshots() {
        rejectsSnapshots = true;
    }

    /** Returns the number of snapshot transfers that have begun, including the blocked ones. */
    public int snapshotTransfers() {
        return snapshotTransfers.get();
    }

    /** Delays each snapshot chunk as a link of the given rate would. */
    public void throttleSnapshots(long bytesPerSecond) {
        this.bytesPerSecond = bytesPerSecond;
    }

    /** Sets an action to run before the last chunk of a snapshot is delivered. */
    public void beforeLastSnapshotChunk(Runnable action) {
        beforeLastSnapshotChunk = action;
    }

    /** Sets an action to run before a heartbeat or entries are delivered. */
    public void beforeAppend(Consumer<AppendEntriesRequestProto> action) {
        beforeAppend = action;
    }

    /** Returns the first append request from the leader to the follower, which must exist. */
    public AppendEntriesRequestProto firstAppend(String leader, String follower) {
        return Objects.requireNonNull(firstAppends.get(new Link(leader, follower)));
    }

    public boolean isConnected(String from, String to) {
        return !isolated.contains(from) && !isolated.contains(to);
    }

    public void disconnect(String peerId) {
        isolated.add(peerId);
    }

    public void reconnect(String peerId) {
        isolated.remove(peerId);
    }

    @Override
    public NettyServerBuilder customize(NettyServerBuilder builder, EnumSet<GrpcServices.Type> types) {
        NettyServerBuilder customized =
                new PeerOnlyFilter(certificate -> false).customize(builder, types).intercept(new FaultInterceptor());
        interceptors.forEach(customized::intercept);
        return customized;
    }

    /** Adds an interceptor to the members that start from now on. The last one added runs first. */
    public void intercept(ServerInterceptor interceptor) {
        interceptors.add(interceptor);
    }

    private record Link(String from, String to) {}

    private final class FaultInterceptor implements ServerInterceptor {
        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(ServerCall<Q, A> call, Metadata headers,
                ServerCallHandler<Q, A> next) {
            return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
                private boolean closed;

                @Override
                public void onMessage(Q message) {
                    if (!closed && admit(message)) {
                        super.onMessage(message);
                    } else if (!closed) {
                        closed = true;
                        call.close(Status.UNAVAILABLE.withDescription("cut by the test"), new Metadata());
                    }
                }

                @Override
                public void onHalfClose() {
                    if (!closed) {
                        super.onHalfClose();
                    }
                }
            };
        }
    }

    private boolean admit(Object message) {
        RaftRpcRequestProto request = header(message);
        if (request == null) {
            return true;
        }
        if (message instanceof AppendEntriesRequestProto append) {
            firstAppends.putIfAbsent(new Link(request.getRequestorId().toStringUtf8(), receiver(append)), append);
            beforeAppend.accept(append);
        }
        if (message instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0) {
            if (shouldBreak(append)) {
                return false;
            }
            awaitRelease(append);
        }
        if (message instanceof InstallSnapshotRequestProto install) {
            if (install.getSnapshotChunk().getRequestIndex() == 0) {
                snapshotTransfers.incrementAndGet();
            }
            if (rejectsSnapshots) {
                return false;
            }
            delayTransfer(install.getSerializedSize());
            if (install.getSnapshotChunk().getDone()) {
                beforeLastSnapshotChunk.run();
            }
        }
        return isConnected(request.getRequestorId().toStringUtf8(), request.getReplyId().toStringUtf8());
    }

    private void delayTransfer(long bytes) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(1) * bytes / bytesPerSecond;
        for (long remaining = deadline - System.nanoTime(); remaining > 0; remaining = deadline - System.nanoTime()) {
            LockSupport.parkNanos(remaining);
        }
    }

    private boolean shouldBreak(AppendEntriesRequestProto append) {
        return Optional.ofNullable(breakIntervals.get(receiver(append)))
                .filter(interval -> appendCount.incrementAndGet() % interval == 0)
                .isPresent();
    }

    private void awaitRelease(AppendEntriesRequestProto append) {
        CountDownLatch latch = held.get(receiver(append));
        if (latch != null) {
            boolean _ = Uninterruptibles.awaitUninterruptibly(latch, TestCluster.TIMEOUT);
        }
    }

    private static String receiver(AppendEntriesRequestProto append) {
        return append.getServerRequest().getReplyId().toStringUtf8();
    }

    /** Returns the header of a request between members; null for any other message. */
    public static @Nullable RaftRpcRequestProto header(Object message) {
        return switch (message) {
            case AppendEntriesRequestProto append -> append.getServerRequest();
            case RequestVoteRequestProto vote -> vote.getServerRequest();
            case InstallSnapshotRequestProto install -> install.getServerRequest();
            case StartLeaderElectionRequestProto transfer -> transfer.getServerRequest();
            default -> null;
        };
    }
}
