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

/** What the state says of other managers by their certificates, once there is one. Nothing in it depends on a clock. */
public final class KnownPeers {

    private final AtomicReference<@Nullable StateFeed> feed = new AtomicReference<>();

    /** Goes by that state from now on. */
    public void follow(StateFeed state) {
        feed.set(state);
    }

    /** Whether the node was removed, or made a worker. */
    public boolean removed(X509Certificate certificate) {
        return state().filter(state -> state.nodeRemoved(nodeId(certificate)) || state.keyRevoked(key(certificate)))
                .isPresent();
    }

    /** Whether the node is a manager, and this its key: not one that it had before, nor that of a node which the state does not name. */
    public boolean manages(X509Certificate certificate) {
        return !removed(certificate) && state().flatMap(state -> state.node(nodeId(certificate)))
                .map(node -> node.getEnrolment())
                .filter(enrolment -> enrolment.getRole() == CertificateRole.CERTIFICATE_ROLE_MANAGER
                        && enrolment.getKeyDigest().equals(key(certificate)))
                .isPresent();
    }

    private Optional<ClusterState> state() {
        return Optional.ofNullable(feed.get()).map(StateFeed::current);
    }

    private static ByteString key(X509Certificate certificate) {
        return ByteString.copyFrom(Certificates.keyDigest(certificate));
    }

    /** Empty of who is no node, which no state has. */
    private static String nodeId(X509Certificate certificate) {
        try {
            return NodeIdentity.of(certificate).nodeId();
        } catch (CertificateException e) {
            return "";
        }
    }
}
