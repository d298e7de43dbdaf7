package dev.mure.manager.api.enrolment;

import com.google.protobuf.ByteString;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.node.RootRotationRule;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.trust.CertificateAuthority;
import dev.mure.trust.Certificates;
import dev.mure.trust.JoinToken;
import dev.mure.trust.OutgoingRoot;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.RootRotation;
import dev.mure.v1.RotateRootResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * Starts a root rotation. A rotation that is already in progress is replaced: nodes trust the current root until a
 * rotation completes, so its progress does not matter.
 *
 * @param suppliedCa the new CA; if empty, one is generated
 * @param absentGrace how long to wait for nodes that are down
 * @param random a secure source of keys and secrets
 * @param now wall-clock time
 */
public record RotateRoot(Optional<CertificateAuthority> suppliedCa, Duration absentGrace, RandomGenerator random,
        Instant now)
        implements
            Decision<RotateRootResponse> {

    @Override
    public DecisionResult<RotateRootResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        ClusterAuthority current = ClusterAuthority.of(pending);
        requireRotationSupport(pending);
        CertificateAuthority next =
                suppliedCa.orElseGet(() -> CertificateAuthority.create(current.clusterId(), random, now));
        ByteString root = ByteString.copyFrom(next.root().encoded());
        RequestChecks.require(!root.equals(current.signingRoot()) && !root.equals(current.outgoingRoot()),
                "root certificate: is already the cluster's root");
        OutgoingRoot outgoing = current.trustedCa().crossSign(next.root(), random, now);
        Cluster.Builder cluster = current.cluster().toBuilder();
        cluster.getTrustBuilder()
                .setRotation(RootRotation.newBuilder()
                        .setRootCertificate(root)
                        .setRootKey(ByteString.copyFrom(next.encodedKey()))
                        .setRootDigest(ByteString.copyFrom(next.root().digest()))
                        .setCrossCertificate(ByteString.copyFrom(Certificates.encoded(outgoing.crossCertificate())))
                        .setWorkerSecret(JoinToken.newSecret(random))
                        .setManagerSecret(JoinToken.newSecret(random))
                        .setBegunClockMillis(nowMillis)
                        .setAbsentUntilClockMillis(nowMillis + absentGrace.toMillis()));
        List<ClientCertificate> certificates = cluster.getClientCertificatesList()
                .stream()
                .map(certificate -> certificate.toBuilder().setOutgoing(true).build())
                .toList();
        cluster.clearClientCertificates().addAllClientCertificates(certificates);
        List<Mutation> mutations = List.of(Mutation.newBuilder().setPutCluster(cluster).build());
        return new DecisionResult<>(mutations, Optional.empty(),
                RotateRootResponse.newBuilder().setIndex(NextState.index(pending, mutations)).build());
    }

    /** A node that never reports its root may be too old to trust any certificate issued by the new one. */
    private static void requireRotationSupport(ClusterState state) throws RejectedException {
        Optional<Node> unconfirmed = state.nodes()
                .stream()
                .filter(RootRotationRule::isMember)
                .filter(node -> node.hasManager() || node.getState() == NodeState.NODE_STATE_READY)
                .filter(node -> node.getEnrolment().getRootDigest().isEmpty())
                .findFirst();
        if (unconfirmed.isPresent()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "node "
                    + unconfirmed.get().getName()
                    + " has not yet confirmed that it supports root rotation: if it has just joined, try again in a"
                    + " moment; otherwise update Mure there first, or remove the node if it is gone");
        }
    }
}
