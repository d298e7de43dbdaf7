package dev.mure.trust.grpc;

import com.google.protobuf.ByteString;
import dev.mure.trust.TrustFailureReason;
import dev.mure.trust.enrolment.CertificateEnroller;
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

    static final Duration TIMEOUT = Duration.ofSeconds(15);

    private RenewalCall() {}

    /** Makes the call once, without retries. */
    public static CertificateEnroller.IssuedCertificate send(Channel channel, byte[] request) throws IOException {
        try {
            RenewCertificateResponse response = EnrolmentGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .renewCertificate(RenewCertificateRequest.newBuilder()
                            .setCertificateRequest(ByteString.copyFrom(request))
                            .build());
            return CertificateEnroller.IssuedCertificate.parse(response.getCertificate().toByteArray(),
                    response.getRootCertificate().toByteArray(), response.getOutgoingRootCertificate().toByteArray(),
                    response.getCrossCertificate().toByteArray());
        } catch (StatusRuntimeException e) {
            throw new IOException(TrustFailureReason.find(e).orElseGet(e::getMessage), e);
        }
    }
}
