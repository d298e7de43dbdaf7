package dev.mure.trust.grpc;

import com.google.protobuf.ByteString;
import dev.mure.trust.TrustFailureReason;
import dev.mure.trust.enrolment.CertificateEnroller;
import dev.mure.trust.enrolment.UnknownKeyException;
import dev.mure.v1.EnrolmentGrpc;
import dev.mure.v1.IssueCertificateRequest;
import dev.mure.v1.IssueCertificateResponse;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * Requests a new certificate for a node that cannot present its own because it is not currently valid. The node is
 * identified by the key that the request is for and is signed with.
 */
public final class ReissueCall {

    private ReissueCall() {}

    /**
     * Makes the call once, without retries.
     *
     * @param channel a channel without a client certificate
     * @throws UnknownKeyException if the cluster has not recorded that key for the node
     * @throws IOException on any other failure, which a retry may resolve
     */
    public static CertificateEnroller.IssuedCertificate send(Channel channel, String nodeId, byte[] request)
            throws IOException {
        try {
            IssueCertificateResponse response = EnrolmentGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(RenewalCall.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .issueCertificate(IssueCertificateRequest.newBuilder()
                            .setNodeId(nodeId)
                            .setCertificateRequest(ByteString.copyFrom(request))
                            .build());
            return CertificateEnroller.IssuedCertificate.parse(response.getCertificate().toByteArray(),
                    response.getRootCertificate().toByteArray(), response.getOutgoingRootCertificate().toByteArray(),
                    response.getCrossCertificate().toByteArray());
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == Status.Code.INVALID_ARGUMENT) {
                throw new UnknownKeyException(String.valueOf(e.getStatus().getDescription()));
            }
            throw new IOException(TrustFailureReason.find(e).orElseGet(e::getMessage), e);
        }
    }
}
