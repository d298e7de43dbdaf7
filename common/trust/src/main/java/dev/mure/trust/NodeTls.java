package dev.mure.trust;

import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Adapts a node's credentials to the JDK's TLS interfaces. The credentials can be replaced at any time: new connections
 * use the new ones, and open connections are unaffected. Thread-safe.
 */
public final class NodeTls {

    /** The only supported protocol version. */
    public static final String PROTOCOL = "TLSv1.3";

    private final NodeKeyManager keyManager;

    /** Creates an instance with its initial credentials. */
    public NodeTls(Credentials credentials) {
        keyManager = new NodeKeyManager(credentials);
    }

    public Credentials credentials() {
        return keyManager.current();
    }

    /** Replaces the credentials for all future handshakes. */
    public void adopt(Credentials credentials) {
        keyManager.adopt(credentials);
    }

    /** Returns the key manager that presents this node's certificate. */
    public X509ExtendedKeyManager keyManager() {
        return keyManager;
    }

    /** Returns a trust manager that accepts only nodes of this cluster with one of these roles. */
    public X509ExtendedTrustManager trustManager(Set<NodeRole> roles) {
        return trustManager(roles, _ -> false);
    }

    /**
     * Returns a trust manager that accepts only nodes of this cluster with one of these roles, and ignores the validity
     * period for known peers.
     *
     * @param knownPeer tests if the cluster has recorded exactly this key for the certificate's node; called only for
     *     certificates outside their validity period
     */
    public X509ExtendedTrustManager trustManager(Set<NodeRole> roles, Predicate<X509Certificate> knownPeer) {
        return new ClusterTrustManager(roles, EnumSet.noneOf(OperatorRole.class), knownPeer);
    }

    /**
     * Returns a trust manager that accepts all nodes and operators of this cluster, for a server that authorizes each
     * call.
     */
    public X509ExtendedTrustManager callersTrustManager() {
        return new ClusterTrustManager(EnumSet.allOf(NodeRole.class), EnumSet.allOf(OperatorRole.class), _ -> false);
    }

    /**
     * Returns the server context for listeners that use the JDK's TLS. Callers must present a certificate of this
     * cluster.
     */
    public SSLContext serverContext() {
        try {
            SSLContext context = SSLContext.getInstance(PROTOCOL);
            context.init(new KeyManager[]{keyManager}, new TrustManager[]{callersTrustManager()}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has " + PROTOCOL, e);
        }
    }

    /**
     * Returns a trust manager that accepts managers of the token's cluster, for a node that has no root certificate
     * yet.
     */
    public static X509ExtendedTrustManager trustManagerPinnedBy(JoinToken token) {
        return new TokenTrustManager(token);
    }

    private final class ClusterTrustManager extends PeerTrustManager {

        private final Set<NodeRole> nodeRoles;
        private final Set<OperatorRole> operatorRoles;
        private final Predicate<X509Certificate> knownPeer;

        ClusterTrustManager(Set<NodeRole> nodeRoles, Set<OperatorRole> operatorRoles,
                Predicate<X509Certificate> knownPeer) {
            this.nodeRoles = Set.copyOf(nodeRoles);
            this.operatorRoles = Set.copyOf(operatorRoles);
            this.knownPeer = knownPeer;
        }

        @Override
        boolean isKnown(X509Certificate peer) {
            return knownPeer.test(peer);
        }

        @Override
        List<RootCertificate> rootsFor(X509Certificate[] chain) {
            return credentials().trustedRoots();
        }

        @Override
        PeerPolicy policy() {
            return peer -> {
                if (!peer.clusterId().equals(credentials().identity().clusterId())) {
                    return Optional.of(describe(peer) + " belongs to another cluster");
                }
                return switch (peer) {
                    case NodeIdentity node when nodeRoles.contains(node.role()) -> Optional.empty();
                    case OperatorIdentity operator when operatorRoles.contains(operator.role()) -> Optional.empty();
                    default -> Optional.of(describe(peer) + " is not allowed on this endpoint");
                };
            };
        }

        private static String describe(PeerIdentity peer) {
            return switch (peer) {
                case NodeIdentity node -> "node " + node.nodeId() + " (" + node.role().unit() + ")";
                case OperatorIdentity operator ->
                        "operator " + operator.name() + " (" + operator.role().unit() + ")";
            };
        }
    }

    private static final class TokenTrustManager extends PeerTrustManager {

        private final JoinToken token;

        TokenTrustManager(JoinToken token) {
            this.token = token;
        }

        @Override
        boolean isKnown(X509Certificate peer) {
            return false;
        }

        /** The peer's chain includes its roots; the root that matches the token's digest is trusted. */
        @Override
        List<RootCertificate> rootsFor(X509Certificate[] chain) throws CertificateException {
            return List.of(Arrays.stream(chain)
                    .map(RootCertificate::new)
                    .filter(token::pins)
                    .findFirst()
                    .orElseThrow(WrongAuthorityException::new));
        }

        @Override
        PeerPolicy policy() {
            return peer -> peer instanceof NodeIdentity node && node.role() == NodeRole.MANAGER
                    ? Optional.empty()
                    : Optional.of("the peer is not a manager");
        }
    }
}
