package dev.mure.manager.replication.raft.defects;

import dev.mure.manager.replication.raft.TestCluster;
import dev.mure.manager.replication.raft.workarounds.PeerTimeouts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceImplBase;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;

/** Responds to a member's vote requests in the name of all its peers. Refuses them by default. */
final class ScriptedVoters implements AutoCloseable {

    enum Reply {
        GRANT, REFUSE,
        /** The reply of a leader whose committed membership lacks the candidate. */
        SHUT_DOWN
    }

    private final int port;
    private final Server server;
    private final AtomicInteger requests = new AtomicInteger();
    private volatile CompletableFuture<Reply> reply = CompletableFuture.completedFuture(Reply.REFUSE);

    ScriptedVoters(int port) throws IOException {
        this.port = port;
        server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
                .addService(new Service())
                .build()
                .start();
    }

    String address() {
        return "127.0.0.1:" + port;
    }

    /** Sets the reply to all further requests. */
    void replyWith(Reply next) {
        reply = CompletableFuture.completedFuture(next);
    }

    /** Makes all further requests wait for the returned future. */
    CompletableFuture<Reply> holdReplies() {
        CompletableFuture<Reply> held = new CompletableFuture<>();
        reply = held;
        return held;
    }

    void awaitRequest() {
        TestCluster.awaitTrue("the member requests a vote", () -> requests.get() > 0);
    }

    /** Waits for more requests than a member that was stopped before this call can still have in flight. */
    void awaitFurtherRequests() {
        int before = requests.get();
        TestCluster.awaitTrue("the member keeps requesting votes", () -> requests.get() > before + 5);
    }

    @Override
    public void close() {
        server.shutdownNow();
    }

    private final class Service extends RaftServerProtocolServiceImplBase {
        @Override
        public void requestVote(RequestVoteRequestProto request, StreamObserver<RequestVoteReplyProto> observer) {
            if (PeerTimeouts.isPing(request.getServerRequest())) {
                observer.onError(Status.NOT_FOUND.asException());
                return;
            }
            requests.incrementAndGet();
            var _ = reply.thenAccept(decision -> {
                observer.onNext(RequestVoteReplyProto.newBuilder()
                        .setServerReply(RaftRpcReplyProto.newBuilder()
                                .setRequestorId(request.getServerRequest().getRequestorId())
                                .setReplyId(request.getServerRequest().getReplyId())
                                .setSuccess(decision == Reply.GRANT))
                        .setTerm(request.getCandidateTerm())
                        .setShouldShutdown(decision == Reply.SHUT_DOWN)
                        .build());
                observer.onCompleted();
            });
        }
    }
}
