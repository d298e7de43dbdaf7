package dev.mure.trust.grpc;

import dev.mure.trust.TrustFailureReason;
import dev.mure.v1.EnrolmentGrpc;
import dev.mure.v1.LeaveClusterRequest;
import dev.mure.v1.LeaveClusterResponse;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Tells a manager that this node leaves. */
public final class LeaveCall {

    private static final Duration LIMIT = Duration.ofSeconds(3);

    private LeaveCall() {}

    /**
     * Tells it once.
     *
     * @param manager HOST:PORT
     * @param ended the agent serves no longer
     */
    public static LeaveClusterResponse on(SslContext tls, String manager, boolean ended) throws IOException {
        ManagedChannel channel = ManagerConnection.to(manager, tls).build();
        try {
            return EnrolmentGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                    .leaveCluster(LeaveClusterRequest.newBuilder().setEnded(ended).build());
        } catch (StatusRuntimeException e) {
            throw new IOException(TrustFailureReason.in(e).orElseGet(e::getMessage), e);
        } finally {
            channel.shutdownNow();
        }
    }
}
