package dev.mure.manager.api.enrolment;

import com.google.protobuf.ByteString;
import dev.mure.features.ProtoTime;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.trust.CertificateAuthority;
import dev.mure.trust.Certificates;
import dev.mure.trust.JoinToken;
import dev.mure.trust.NodeRole;
import dev.mure.trust.RootCertificate;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterTrust;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The cluster's CA and join tokens, as stored in the state. */
public record ClusterAuthority(Cluster cluster) {

    /** Returns the CA of the given state, or rejects the request if the cluster is not initialised. */
    public static ClusterAuthority of(ClusterState state) throws RejectedException {
        return new ClusterAuthority(state.cluster()
                .filter(Cluster::hasTrust)
                .orElseThrow(() -> new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                        "this cluster is not initialised yet")));
    }

    public String clusterId() {
        return cluster.getId();
    }

    public JoinToken token(NodeRole role) throws RejectedException {
        return JoinToken.of(root(), switch (role) {
            case WORKER -> trust().getWorkerSecret();
            case MANAGER -> trust().getManagerSecret();
        });
    }

    /** Returns the role that a token grants; empty if it is not one of this cluster's current tokens. */
    Optional<NodeRole> roleOf(JoinToken token) throws RejectedException {
        boolean pinsRoot = token.pins(root());
        boolean worker = token.hasSecret(trust().getWorkerSecret());
        boolean manager = token.hasSecret(trust().getManagerSecret());
        return !pinsRoot || !(worker || manager)
                ? Optional.empty()
                : Optional.of(manager ? NodeRole.MANAGER : NodeRole.WORKER);
    }

    /** Returns the CA that signs certificates: during a root rotation, the new one. */
    public CertificateAuthority signingCa() throws RejectedException {
        return trust().hasRotation()
                ? parse(trust().getRotation().getRootCertificate(), trust().getRotation().getRootKey())
                : trustedCa();
    }

    /** Returns the CA that all nodes trust. */
    CertificateAuthority trustedCa() throws RejectedException {
        return parse(trust().getRootCertificate(), trust().getRootKey());
    }

    private static CertificateAuthority parse(ByteString root, ByteString key) throws RejectedException {
        try {
            return CertificateAuthority.parse(root.toByteArray(), key.toByteArray());
        } catch (GeneralSecurityException e) {
            throw unreadable(e);
        }
    }

    /** Returns the root certificate of the signing CA, as DER-encoded X.509. */
    public ByteString signingRoot() {
        return trust().hasRotation()
                ? trust().getRotation().getRootCertificate()
                : trust().getRootCertificate();
    }

    /** Returns the root that is being replaced; empty if no rotation is in progress. */
    ByteString outgoingRoot() {
        return trust().hasRotation() ? trust().getRootCertificate() : ByteString.EMPTY;
    }

    /** Returns the SHA-256 digests of the roots that may have issued a node's certificate. */
    List<ByteString> trustedRootDigests() {
        return Stream.of(signingRoot(), outgoingRoot())
                .filter(root -> !root.isEmpty())
                .map(root -> ByteString.copyFrom(Certificates.sha256(root.toByteArray())))
                .toList();
    }

    /** Returns the cross-signed certificate that links the outgoing root to the signing root. */
    ByteString crossCertificate() {
        return trust().getRotation().getCrossCertificate();
    }

    /** Returns the validity period of newly issued node certificates. */
    Duration nodeCertificateLifetime() {
        return cluster.hasCertificateLifetime()
                ? ProtoTime.toDuration(cluster.getCertificateLifetime())
                : CertificateAuthority.NODE_LIFETIME;
    }

    private RootCertificate root() throws RejectedException {
        try {
            return RootCertificate.parse(trust().getRootCertificate().toByteArray());
        } catch (GeneralSecurityException e) {
            throw unreadable(e);
        }
    }

    private ClusterTrust trust() {
        return cluster.getTrust();
    }

    private static RejectedException unreadable(GeneralSecurityException e) {
        return new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                "the cluster's certificate authority can't be read: " + e.getMessage());
    }

    /** Converts a role to its protobuf value. */
    public static CertificateRole role(NodeRole role) {
        return switch (role) {
            case WORKER -> CertificateRole.CERTIFICATE_ROLE_WORKER;
            case MANAGER -> CertificateRole.CERTIFICATE_ROLE_MANAGER;
        };
    }

    /** Converts the protobuf role of a request or a stored object. */
    public static NodeRole role(CertificateRole role) throws RejectedException {
        return switch (role) {
            case CERTIFICATE_ROLE_WORKER -> NodeRole.WORKER;
            case CERTIFICATE_ROLE_MANAGER -> NodeRole.MANAGER;
            case CERTIFICATE_ROLE_UNSPECIFIED, UNRECOGNIZED ->
                    throw new RejectedException(RejectedException.Kind.INVALID, "role: must be WORKER or MANAGER");
        };
    }
}
