package dev.mure.manager.api.enrolment;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.trust.CertificateRequest;
import dev.mure.trust.NodeIdentity;
import dev.mure.trust.NodeRole;
import dev.mure.v1.EnrolNode;
import dev.mure.v1.IssueCertificateResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import java.util.List;
import java.util.Optional;

/**
 * Records the next key of a node that has a certificate, unless the node was removed. The role comes from the current
 * state. A node that is missing from the state, because the tail of the history was lost, keeps the role in its
 * certificate.
 */
record RenewEnrolment(CertificateRequest certificateRequest, Caller caller) implements Decision<EnrolmentResult> {

    @Override
    public DecisionResult<EnrolmentResult> decide(ClusterState pending, long nowMillis) throws RejectedException {
        ClusterAuthority authority = ClusterAuthority.of(pending);
        if (pending.isNodeRemoved(caller.nodeId())) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    Statuses.removedMessage(caller.nodeId()));
        }
        Optional<Node> existing = pending.node(caller.nodeId());
        NodeRole role = role(existing);
        Mutation enrolNode = Mutation.newBuilder()
                .setEnrolNode(EnrolNode.newBuilder()
                        .setNodeId(caller.nodeId())
                        .setName(existing.map(Node::getName).orElse(caller.nodeId()))
                        .setEnrolment(EnrolmentResult.updatedEnrolment(existing, role,
                                ByteString.copyFrom(certificateRequest.keyDigest()))))
                .build();
        return new DecisionResult<>(List.of(enrolNode), Optional.empty(),
                new EnrolmentResult(new NodeIdentity(caller.nodeId(), role, authority.clusterId()), authority,
                        IssueCertificateResponse.getDefaultInstance()));
    }

    private NodeRole role(Optional<Node> existing) throws RejectedException {
        Optional<Node> enrolled = existing.filter(Node::hasEnrolment);
        return enrolled.isPresent()
                ? ClusterAuthority.role(enrolled.get().getEnrolment().getRole())
                : caller.role();
    }
}
