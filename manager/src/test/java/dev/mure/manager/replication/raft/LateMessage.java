package dev.mure.manager.replication.raft;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceStub;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;

/** Delivers a message to a member on a separate connection, as if it had been delayed in a buffer. */
public final class LateMessage {

    private LateMessage() {}

    /**
     * Sends the message.
     *
     * @param stream opens the RPC stream for this message type
     * @return the first response; fails if the message is rejected
     */
    public static <Q, A> CompletableFuture<A> deliver(String address, Q message,
            BiFunction<RaftServerProtocolServiceStub, StreamObserver<A>, StreamObserver<Q>> stream) {
        ManagedChannel channel = ManagedChannelBuilder.forTarget(address).usePlaintext().build();
        CompletableFuture<A> response = new CompletableFuture<>();
        stream.apply(RaftServerProtocolServiceGrpc.newStub(channel), new FirstResponse<>(response)).onNext(message);
        return response.orTimeout(TestCluster.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .whenComplete((_, _) -> channel.shutdownNow());
    }

    private record FirstResponse<A>(CompletableFuture<A> response) implements StreamObserver<A> {
        @Override
        public void onNext(A reply) {
            response.complete(reply);
        }

        @Override
        public void onError(Throwable failure) {
            response.completeExceptionally(failure);
        }

        @Override
        public void onCompleted() {
            // Only the first response is needed.
        }
    }
}
