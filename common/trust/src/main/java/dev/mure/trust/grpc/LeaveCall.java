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

/** Notifies a manager that this node is leaving the cluster. */
public final class LeaveCall {

    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private LeaveCall() {}

    /**
     * Makes the call once, without retries.
     *
     * @param manager HOST:PORT
     */
    public static LeaveClusterResponse send(SslContext tls, String manager, LeaveClusterRequest request)
            throws IOException {
        ManagedChannel channel = ManagerConnection.channelBuilder(manager, tls).build();
        try {
            return EnrolmentGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .leaveCluster(request);
        } catch (StatusRuntimeException e) {
            throw new IOException(TrustFailureReason.find(e).orElseGet(e::getMessage), e);
        } finally {
            channel.shutdownNow();
        }
    }
}
