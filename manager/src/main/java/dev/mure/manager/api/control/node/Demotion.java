package dev.mure.manager.api.control.node;

import com.google.protobuf.ByteString;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.Cluster;
import dev.mure.v1.EnrolNode;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.RevokedKey;
import dev.mure.v1.SetManagerRole;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** How a manager becomes a worker: off the list of managers, with a worker's next certificate, and the present one without power. */
public final class Demotion {

    /** Longer than any certificate is good. */
    private static final Duration KEPT = Duration.ofDays(91);

    private Demotion() {}

    /** What changes of the node. */
    public static List<Mutation> of(Node node) {
        return List.of(
                Mutation.newBuilder().setSetManagerRole(SetManagerRole.newBuilder().setNodeId(node.getId())).build(),
                Mutation.newBuilder()
                        .setEnrolNode(EnrolNode.newBuilder()
                                .setNodeId(node.getId())
                                .setName(node.getName())
                                .setEnrolment(node.getEnrolment()
                                        .toBuilder()
                                        .setRole(CertificateRole.CERTIFICATE_ROLE_WORKER)))
                        .build());
    }

    /**
     * The cluster with the node's keys revoked, and without those whose certificates have expired by now. The keys are noted and not the
     * node, so that a manager that lags behind can go by it: what it does not know yet never makes a revoked key good again.
     *
     * @param nowMillis the state clock
     */
    public static Cluster revoking(Cluster cluster, Node node, long nowMillis) {
        List<RevokedKey> kept = cluster.getRevokedKeysList()
                .stream()
                .filter(revoked -> nowMillis - revoked.getClockMillis() <= KEPT.toMillis())
                .toList();
        Set<ByteString> keys = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
        Stream.of(node.getEnrolment().getKeyDigest(), node.getEnrolment().getPreviousKeyDigest())
                .filter(key -> !key.isEmpty())
                .forEach(keys::add);
        kept.forEach(revoked -> keys.remove(revoked.getKeyDigest()));
        return cluster.toBuilder()
                .clearRevokedKeys()
                .addAllRevokedKeys(kept)
                .addAllRevokedKeys(keys.stream()
                        .map(key -> RevokedKey.newBuilder().setKeyDigest(key).setClockMillis(nowMillis).build())
                        .toList())
                .build();
    }
}
