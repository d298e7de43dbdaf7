package dev.mure.manager.api.enrolment;

import com.google.protobuf.ByteString;
import com.google.protobuf.util.Durations;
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

/** The authority and the join tokens of the cluster, as its state holds them. */
public record ClusterAuthority(Cluster cluster) {

    /** That of a state. */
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

    /** What a token lets a node be; empty if it is not one of this cluster's present tokens. */
    Optional<NodeRole> roleOf(JoinToken token) throws RejectedException {
        boolean pins = token.pins(root());
        boolean worker = token.hasSecret(trust().getWorkerSecret());
        boolean manager = token.hasSecret(trust().getManagerSecret());
        return !pins || !(worker || manager)
                ? Optional.empty()
                : Optional.of(manager ? NodeRole.MANAGER : NodeRole.WORKER);
    }

    /** Who signs: while the root is replaced that is the new one. */
    public CertificateAuthority authority() throws RejectedException {
        return trust().hasRotation()
                ? parse(trust().getRotation().getRootCertificate(), trust().getRotation().getRootKey())
                : trusted();
    }

    /** The authority that all nodes trust. */
    CertificateAuthority trusted() throws RejectedException {
        return parse(trust().getRootCertificate(), trust().getRootKey());
    }

    private static CertificateAuthority parse(ByteString root, ByteString key) throws RejectedException {
        try {
            return CertificateAuthority.parse(root.toByteArray(), key.toByteArray());
        } catch (GeneralSecurityException e) {
            throw unreadable(e);
        }
    }

    /** The root of who signs, X.509 in DER. */
    public ByteString signingRoot() {
        return trust().hasRotation()
                ? trust().getRotation().getRootCertificate()
                : trust().getRootCertificate();
    }

    /** The root whose place the signing one is taking; empty if there is none. */
    ByteString outgoingRoot() {
        return trust().hasRotation() ? trust().getRootCertificate() : ByteString.EMPTY;
    }

    /** SHA-256 of the roots that nodes may have certificates of. */
    List<ByteString> trustedRoots() {
        return Stream.of(signingRoot(), outgoingRoot())
                .filter(root -> !root.isEmpty())
                .map(root -> ByteString.copyFrom(Certificates.sha256(root.toByteArray())))
                .toList();
    }

    /** What leads from that one to the signing one. */
    ByteString crossCertificate() {
        return trust().getRotation().getCrossCertificate();
    }

    /** How long the next certificates of nodes are good. */
    Duration lifetime() {
        return cluster.hasCertificateLifetime()
                ? Duration.ofMillis(Durations.toMillis(cluster.getCertificateLifetime()))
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

    /** The role in the schema's words. */
    public static CertificateRole role(NodeRole role) {
        return switch (role) {
            case WORKER -> CertificateRole.CERTIFICATE_ROLE_WORKER;
            case MANAGER -> CertificateRole.CERTIFICATE_ROLE_MANAGER;
        };
    }

    /** The role that a client or a stored object names. */
    public static NodeRole role(CertificateRole role) throws RejectedException {
        return switch (role) {
            case CERTIFICATE_ROLE_WORKER -> NodeRole.WORKER;
            case CERTIFICATE_ROLE_MANAGER -> NodeRole.MANAGER;
            case CERTIFICATE_ROLE_UNSPECIFIED, UNRECOGNIZED ->
                    throw new RejectedException(RejectedException.Kind.INVALID, "role: must be WORKER or MANAGER");
        };
    }
}
