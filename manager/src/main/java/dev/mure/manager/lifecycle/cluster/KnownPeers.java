package dev.mure.manager.lifecycle.cluster;

import com.google.protobuf.ByteString;
import dev.mure.manager.replication.raft.feed.StateFeed;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.trust.Certificates;
import dev.mure.trust.NodeIdentity;
import dev.mure.v1.CertificateRole;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Looks up other managers in the state by their certificates, once the state is available. Does not depend on a clock.
 */
public final class KnownPeers {

    private final AtomicReference<@Nullable StateFeed> feed = new AtomicReference<>();

    /** Uses this state feed from now on. */
    public void follow(StateFeed state) {
        feed.set(state);
    }

    /** True if the certificate's node was removed or demoted. */
    public boolean isRemoved(X509Certificate certificate) {
        return state()
                .filter(state -> state.isNodeRemoved(nodeId(certificate)) || state.isKeyRevoked(keyDigest(certificate)))
                .isPresent();
    }

    /**
     * True if the certificate's node is a manager and this is its current key. False for an earlier key, and for a node
     * that is missing from the state.
     */
    public boolean isManager(X509Certificate certificate) {
        return !isRemoved(certificate) && state().flatMap(state -> state.node(nodeId(certificate)))
                .map(node -> node.getEnrolment())
                .filter(enrolment -> enrolment.getRole() == CertificateRole.CERTIFICATE_ROLE_MANAGER
                        && enrolment.getKeyDigest().equals(keyDigest(certificate)))
                .isPresent();
    }

    private Optional<ClusterState> state() {
        return Optional.ofNullable(feed.get()).map(StateFeed::current);
    }

    private static ByteString keyDigest(X509Certificate certificate) {
        return ByteString.copyFrom(Certificates.keyDigest(certificate));
    }

    /** Returns an empty string, which matches no node, if this is not a node's certificate. */
    private static String nodeId(X509Certificate certificate) {
        try {
            return NodeIdentity.of(certificate).nodeId();
        } catch (CertificateException e) {
            return "";
        }
    }
}
