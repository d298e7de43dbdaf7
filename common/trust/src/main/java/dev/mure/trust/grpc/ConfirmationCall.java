package dev.mure.trust.grpc;

import com.google.protobuf.ByteString;
import dev.mure.trust.RootCertificate;
import dev.mure.trust.TrustFailureReason;
import dev.mure.v1.ConfirmCertificateRequest;
import dev.mure.v1.ConfirmCertificateResponse;
import dev.mure.v1.EnrolmentGrpc;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Reports to a manager which root issued the certificate that this node uses. */
public final class ConfirmationCall {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private ConfirmationCall() {}

    /** Makes the call once, without retries. */
    public static void send(Channel channel, RootCertificate root) throws IOException {
        try {
            ConfirmCertificateResponse _ = EnrolmentGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .confirmCertificate(ConfirmCertificateRequest.newBuilder()
                            .setRootDigest(ByteString.copyFrom(root.digest()))
                            .build());
        } catch (StatusRuntimeException e) {
            throw new IOException(TrustFailureReason.find(e).orElseGet(e::getMessage), e);
        }
    }
}
