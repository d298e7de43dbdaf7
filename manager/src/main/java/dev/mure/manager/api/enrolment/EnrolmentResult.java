package dev.mure.manager.api.enrolment;

import com.google.protobuf.ByteString;
import dev.mure.trust.NodeIdentity;
import dev.mure.trust.NodeRole;
import dev.mure.v1.IssueCertificateResponse;
import dev.mure.v1.Node;
import dev.mure.v1.NodeEnrolment;
import java.util.Optional;

/**
 * The result of enrolling a node or renewing its enrolment: the identity for its certificate, and the CA that signs it.
 * Signing happens after the commit, off the leader's thread.
 *
 * @param response the response without the certificate
 */
record EnrolmentResult(NodeIdentity identity, ClusterAuthority authority, IssueCertificateResponse response) {

    /**
     * Returns the enrolment to store for the node. A retry with the same key leaves the previous key digest unchanged.
     */
    static NodeEnrolment updatedEnrolment(Optional<Node> existing, NodeRole role, ByteString keyDigest) {
        NodeEnrolment previous = existing.map(Node::getEnrolment).orElseGet(NodeEnrolment::getDefaultInstance);
        NodeEnrolment.Builder next = previous.toBuilder().setRole(ClusterAuthority.role(role)).setKeyDigest(keyDigest);
        return keyDigest.equals(previous.getKeyDigest())
                ? next.build()
                : next.setPreviousKeyDigest(previous.getKeyDigest()).build();
    }
}
