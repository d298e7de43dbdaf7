package dev.mure.trust.grpc;

import com.google.protobuf.ByteString;
import dev.mure.trust.TrustFailureReason;
import dev.mure.trust.CertificateEnroller;
import dev.mure.trust.UnknownKeyException;
import dev.mure.v1.EnrolmentGrpc;
import dev.mure.v1.IssueCertificateRequest;
import dev.mure.v1.IssueCertificateResponse;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * Has another certificate signed for a node that can't show the one it has, since it is not good at this time. The node is known by the key that
 * its request is for, and has signed with.
 */
public final class ReissueCall {

    private ReissueCall() {}

    /**
     * Asks once.
     *
     * @param channel on which the node shows nothing
     * @throws UnknownKeyException if the cluster does not know the node by that key
     * @throws IOException if there is none for another reason, and may be one later
     */
    public static CertificateEnroller.Signed on(Channel channel, String nodeId, byte[] request) throws IOException {
        try {
            IssueCertificateResponse answer = EnrolmentGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(RenewalCall.LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                    .issueCertificate(IssueCertificateRequest.newBuilder()
                            .setNodeId(nodeId)
                            .setCertificateRequest(ByteString.copyFrom(request))
                            .build());
            return CertificateEnroller.Signed.parse(answer.getCertificate().toByteArray(),
                    answer.getRootCertificate().toByteArray(), answer.getOutgoingRootCertificate().toByteArray(),
                    answer.getCrossCertificate().toByteArray());
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == Status.Code.INVALID_ARGUMENT) {
                throw new UnknownKeyException(String.valueOf(e.getStatus().getDescription()));
            }
            throw new IOException(TrustFailureReason.in(e).orElseGet(e::getMessage), e);
        }
    }
}
