package dev.mure.manager.planning;

import com.google.protobuf.ByteString;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ClientCertificate;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterTrust;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.RootRotation;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * When the cluster's old root can go: once every node that is there uses a certificate of the new one. Nodes that are down are waited for as
 * long as the rotation says, so none of them can hold it up for ever. All that decides is in the state, but for which managers answer.
 */
public final class RootRotationRule {

    /** So long a new leader has to hear from the other managers before it takes one that is silent for dead. */
    static final long LEADER_SETTLES_MILLIS = 5_000;

    private RootRotationRule() {}

    /** Nodes that are to get a certificate of another root and don't use it yet, by name; none while the root is not replaced. */
    public static List<Node> awaited(ClusterState state) {
        return rotation(state).stream()
                .flatMap(rotation -> state.nodes()
                        .stream()
                        .filter(RootRotationRule::belongs)
                        .filter(node -> !usesCertificateOf(node, rotation.getRootDigest())))
                .sorted(Comparator.comparing(Node::getName).thenComparing(Node::getId))
                .toList();
    }

    /** Whether a node counts: one that has left for good does not. */
    public static boolean belongs(Node node) {
        return node.hasEnrolment() && !(node.getLeaving() && node.getState() == NodeState.NODE_STATE_DOWN);
    }

    /** Whether a node said that its certificate is of that root. */
    public static boolean usesCertificateOf(Node node, ByteString rootDigest) {
        return node.getEnrolment().getRootDigest().equals(rootDigest);
    }

    /**
     * What makes the new root the only one; empty while there is none, or a node is waited for.
     *
     * @param nowMillis the state clock
     * @param reachablePeers Raft ids of the managers heard from lately
     */
    public static Optional<Mutation> end(ClusterState state, long nowMillis, Set<String> reachablePeers) {
        return rotation(state).filter(rotation -> {
            List<Node> awaited = awaited(state);
            return awaited.isEmpty() || (nowMillis >= rotation.getAbsentUntilClockMillis()
                    && nowMillis - leaderSince(state) >= LEADER_SETTLES_MILLIS
                    && awaited.stream().noneMatch(node -> isThere(node, reachablePeers)));
        }).flatMap(_ -> state.cluster()).map(cluster -> Mutation.newBuilder().setPutCluster(ended(cluster)).build());
    }

    private static Optional<RootRotation> rotation(ClusterState state) {
        return state.cluster()
                .map(Cluster::getTrust)
                .filter(ClusterTrust::hasRotation)
                .map(ClusterTrust::getRotation);
    }

    private static long leaderSince(ClusterState state) {
        return state.cluster().map(Cluster::getLeaderSinceClockMillis).orElse(0L);
    }

    private static boolean isThere(Node node, Set<String> reachablePeers) {
        return node.getState() == NodeState.NODE_STATE_READY
                || (node.hasManager() && reachablePeers.contains(node.getManager().getRaftPeerId()));
    }

    /** The certificates of operators that the old root signed go with it. */
    private static Cluster ended(Cluster cluster) {
        RootRotation rotation = cluster.getTrust().getRotation();
        return cluster.toBuilder()
                .setTrust(ClusterTrust.newBuilder()
                        .setRootCertificate(rotation.getRootCertificate())
                        .setRootKey(rotation.getRootKey())
                        .setWorkerSecret(rotation.getWorkerSecret())
                        .setManagerSecret(rotation.getManagerSecret()))
                .clearClientCertificates()
                .addAllClientCertificates(cluster.getClientCertificatesList()
                        .stream()
                        .map(RootRotationRule::withoutOldRoot)
                        .toList())
                .build();
    }

    private static ClientCertificate withoutOldRoot(ClientCertificate certificate) {
        return certificate.getOutgoing()
                ? certificate.toBuilder().setRevoked(true).clearOutgoing().build()
                : certificate;
    }
}
