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

/**
 * Builds the changes that demote a manager to a worker: the node is removed from the list of managers, its next
 * certificate is a worker's, and its current key is revoked.
 */
public final class Demotion {

    /** Longer than the lifetime of any node certificate. */
    private static final Duration REVOCATION_RETENTION = Duration.ofDays(91);

    private Demotion() {}

    /** Returns the mutations of the node. */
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
     * Returns the cluster with the node's keys revoked, and without revoked keys whose certificates have expired. Keys
     * are recorded rather than the node, so that a lagging manager can rely on the list: no later change makes a
     * revoked key valid again.
     *
     * @param nowMillis the state clock
     */
    public static Cluster withKeysRevoked(Cluster cluster, Node node, long nowMillis) {
        List<RevokedKey> retained = cluster.getRevokedKeysList()
                .stream()
                .filter(revoked -> nowMillis - revoked.getClockMillis() <= REVOCATION_RETENTION.toMillis())
                .toList();
        Set<ByteString> keys = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
        Stream.of(node.getEnrolment().getKeyDigest(), node.getEnrolment().getPreviousKeyDigest())
                .filter(key -> !key.isEmpty())
                .forEach(keys::add);
        retained.forEach(revoked -> keys.remove(revoked.getKeyDigest()));
        return cluster.toBuilder()
                .clearRevokedKeys()
                .addAllRevokedKeys(retained)
                .addAllRevokedKeys(keys.stream()
                        .map(key -> RevokedKey.newBuilder().setKeyDigest(key).setClockMillis(nowMillis).build())
                        .toList())
                .build();
    }
}
