package dev.mure.manager.api.enrolment;

import com.google.protobuf.ByteString;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterTrust;
import dev.mure.v1.Node;
import dev.mure.v1.NodeEnrolment;
import dev.mure.v1.NodeStanding;
import dev.mure.v1.RootStanding;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** What the cluster wants of its nodes. */
public final class DesiredMembership {

    private DesiredMembership() {}

    /** That of a node; empty if the state does not know it. */
    public static Optional<NodeStanding> of(ClusterState state, String nodeId) {
        return state.node(nodeId).map(node -> {
            NodeStanding.Builder standing = NodeStanding.newBuilder()
                    .setRole(node.getEnrolment().getRole())
                    .setLeaving(node.getLeaving())
                    .addAllRevokedKeyDigests(revokedKeys(state, node.getEnrolment()));
            state.cluster().filter(Cluster::hasTrust).map(Cluster::getTrust)
                    .ifPresent(trust -> standing.setRoot(root(trust, node)));
            return standing.build();
        });
    }

    private static RootStanding root(ClusterTrust trust, Node node) {
        return RootStanding.newBuilder()
                .setDigest(RootViews.digest(trust))
                .setExchanging(trust.hasRotation())
                .setKnownDigest(node.getEnrolment().getRootDigest())
                .build();
    }

    /** The gRPC addresses of all managers, in an order that does not change by itself. */
    public static List<String> managers(ClusterState state) {
        return state.nodes()
                .stream()
                .filter(Node::hasManager)
                .map(node -> node.getManager().getGrpcAddress())
                .filter(address -> !address.isEmpty())
                .sorted()
                .toList();
    }

    /** The newest comes last: builds that know of one only go by that. */
    private static List<ByteString> revokedKeys(ClusterState state, NodeEnrolment enrolment) {
        return Stream.of(enrolment.getPreviousKeyDigest(), enrolment.getKeyDigest()).filter(state::keyRevoked).toList();
    }
}
