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

    private final NodeKeyManager keys;

    /** Creates an instance with its initial credentials. */
    public NodeTls(Credentials credentials) {
        keys = new NodeKeyManager(credentials);
    }

    public Credentials credentials() {
        return keys.current();
    }

    /** Replaces the credentials for all future handshakes. */
    public void adopt(Credentials credentials) {
        keys.adopt(credentials);
    }

    /** Returns the key manager that presents this node's certificate. */
    public X509ExtendedKeyManager keyManager() {
        return keys;
    }

    /** Returns a trust manager that accepts only nodes of this cluster with one of these roles. */
    public X509ExtendedTrustManager accepting(Set<NodeRole> roles) {
        return accepting(roles, _ -> false);
    }

    /**
     * Returns a trust manager that accepts only nodes of this cluster with one of these roles, and ignores the validity
     * period for known peers.
     *
     * @param knownPeer tests if the cluster has recorded exactly this key for the certificate's node; called only for
     *     certificates outside their validity period
     */
    public X509ExtendedTrustManager accepting(Set<NodeRole> roles, Predicate<X509Certificate> known) {
        return new ClusterTrust(roles, EnumSet.noneOf(OperatorRole.class), known);
    }

    /**
     * Returns a trust manager that accepts all nodes and operators of this cluster, for a server that authorizes each
     * call.
     */
    public X509ExtendedTrustManager acceptingCallers() {
        return new ClusterTrust(EnumSet.allOf(NodeRole.class), EnumSet.allOf(OperatorRole.class), _ -> false);
    }

    /**
     * Returns the server context for listeners that use the JDK's TLS. Callers must present a certificate of this
     * cluster.
     */
    public SSLContext callersContext() {
        try {
            SSLContext context = SSLContext.getInstance(PROTOCOL);
            context.init(new KeyManager[]{keys}, new TrustManager[]{acceptingCallers()}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has " + PROTOCOL, e);
        }
    }

    /**
     * Returns a trust manager that accepts managers of the token's cluster, for a node that has no root certificate
     * yet.
     */
    public static X509ExtendedTrustManager pinnedBy(JoinToken token) {
        return new TokenTrust(token);
    }

    private final class ClusterTrust extends PeerTrust {

        private final Set<NodeRole> nodes;
        private final Set<OperatorRole> operators;
        private final Predicate<X509Certificate> known;

        ClusterTrust(Set<NodeRole> nodes, Set<OperatorRole> operators, Predicate<X509Certificate> known) {
            this.nodes = Set.copyOf(nodes);
            this.operators = Set.copyOf(operators);
            this.known = known;
        }

        @Override
        boolean isKnown(X509Certificate peer) {
            return known.test(peer);
        }

        @Override
        List<RootCertificate> rootsFor(X509Certificate[] chain) {
            return credentials().trusted();
        }

        @Override
        Rule rule() {
            return peer -> {
                if (!peer.clusterId().equals(credentials().identity().clusterId())) {
                    return Optional.of(named(peer) + " belongs to another cluster");
                }
                return switch (peer) {
                    case NodeIdentity node when nodes.contains(node.role()) -> Optional.empty();
                    case OperatorIdentity operator when operators.contains(operator.role()) -> Optional.empty();
                    default -> Optional.of(named(peer) + " has no business here");
                };
            };
        }

        private static String named(PeerIdentity peer) {
            return switch (peer) {
                case NodeIdentity node -> "node " + node.nodeId() + " (" + node.role().unit() + ")";
                case OperatorIdentity operator ->
                        "operator " + operator.name() + " (" + operator.role().unit() + ")";
            };
        }
    }

    private static final class TokenTrust extends PeerTrust {

        private final JoinToken token;

        TokenTrust(JoinToken token) {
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
        Rule rule() {
            return peer -> peer instanceof NodeIdentity node && node.role() == NodeRole.MANAGER
                    ? Optional.empty()
                    : Optional.of("who answers is no manager");
        }
    }
}
