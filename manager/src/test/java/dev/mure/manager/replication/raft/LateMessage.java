package dev.mure.manager.replication.raft;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceStub;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;

/** What reaches a member on a connection of its own, as from a buffer in which it waited. */
final class LateMessage {

    private LateMessage() {}

    /**
     * Delivers it.
     *
     * @param stream of messages of its kind
     * @return the answer; fails if it is refused
     */
    static <Q, A> CompletableFuture<A> deliver(String address, Q message,
            BiFunction<RaftServerProtocolServiceStub, StreamObserver<A>, StreamObserver<Q>> stream) {
        ManagedChannel channel = ManagedChannelBuilder.forTarget(address).usePlaintext().build();
        CompletableFuture<A> answer = new CompletableFuture<>();
        stream.apply(RaftServerProtocolServiceGrpc.newStub(channel), new First<>(answer)).onNext(message);
        return answer.orTimeout(TestCluster.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .whenComplete((_, _) -> channel.shutdownNow());
    }

    private record First<A>(CompletableFuture<A> answer) implements StreamObserver<A> {
        @Override
        public void onNext(A reply) {
            answer.complete(reply);
        }

        @Override
        public void onError(Throwable failure) {
            answer.completeExceptionally(failure);
        }

        @Override
        public void onCompleted() {
            // One answer is all that is wanted.
        }
    }
}
