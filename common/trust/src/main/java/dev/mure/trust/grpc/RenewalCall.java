package dev.mure.trust.grpc;

import com.google.protobuf.ByteString;
import dev.mure.trust.TrustFailureReason;
import dev.mure.trust.CertificateEnroller;
import dev.mure.v1.EnrolmentGrpc;
import dev.mure.v1.RenewCertificateRequest;
import dev.mure.v1.RenewCertificateResponse;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Requests a node's next certificate over a connection that is authenticated with the current one. */
public final class RenewalCall {

    static final Duration LIMIT = Duration.ofSeconds(15);

    private RenewalCall() {}

    /** Makes the call once, without retries. */
    public static CertificateEnroller.Signed on(Channel channel, byte[] request) throws IOException {
        try {
            RenewCertificateResponse answer = EnrolmentGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                    .renewCertificate(RenewCertificateRequest.newBuilder()
                            .setCertificateRequest(ByteString.copyFrom(request))
                            .build());
            return CertificateEnroller.Signed.parse(answer.getCertificate().toByteArray(),
                    answer.getRootCertificate().toByteArray(), answer.getOutgoingRootCertificate().toByteArray(),
                    answer.getCrossCertificate().toByteArray());
        } catch (StatusRuntimeException e) {
            throw new IOException(TrustFailureReason.in(e).orElseGet(e::getMessage), e);
        }
    }
}
