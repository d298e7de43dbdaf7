package dev.mure.manager.api.enrolment;

import com.google.protobuf.ByteString;
import dev.mure.trust.NodeIdentity;
import dev.mure.trust.NodeRole;
import dev.mure.v1.IssueCertificateResponse;
import dev.mure.v1.Node;
import dev.mure.v1.NodeEnrolment;
import java.util.Optional;

/**
 * A node that was let in, or goes on being so: what its certificate is to say, and who is to sign it. The signature is made after the
 * commit and not on the leader's thread.
 *
 * @param answer without the certificate
 */
record EnrolmentResult(NodeIdentity identity, ClusterAuthority authority, IssueCertificateResponse answer) {

    /** What is noted of it. A request that is repeated leaves the key before the first one where it is. */
    static NodeEnrolment noted(Optional<Node> known, NodeRole role, ByteString key) {
        NodeEnrolment before = known.map(Node::getEnrolment).orElseGet(NodeEnrolment::getDefaultInstance);
        NodeEnrolment.Builder next = before.toBuilder().setRole(ClusterAuthority.role(role)).setKeyDigest(key);
        return key.equals(before.getKeyDigest())
                ? next.build()
                : next.setPreviousKeyDigest(before.getKeyDigest()).build();
    }
}
