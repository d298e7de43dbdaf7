package dev.mure.manager.lifecycle.recovery;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.trust.Credentials;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterEncryption;
import dev.mure.v1.EnrolNode;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeEnrolment;
import dev.mure.v1.Transaction;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * What the state of a backup becomes when a cluster is made of it: its former managers are none any more, the manager that has it is
 * enrolled, and the epoch says that history was cut. Services, tasks and sessions stay as they are, so no container stops.
 */
final class RestoredCluster {

    private RestoredCluster() {}

    /**
     * The state that the new cluster begins with.
     *
     * @param saved with a cluster in it
     * @param founder the first manager
     * @param now wall time
     * @param timeout how long, from its first start on, agents that were attached before are waited for
     */
    static ClusterState of(ClusterState saved, Credentials founder, String nodeName, Instant now, Duration timeout) {
        PostRecovery.Remaining left = PostRecovery.withoutManagersBut(saved, "", saved.clockMillis());
        List<Mutation> mutations = new ArrayList<>(left.mutations());
        mutations.add(Mutation.newBuilder()
                .setEnrolNode(EnrolNode.newBuilder()
                        .setNodeId(founder.identity().nodeId())
                        .setName(nodeName)
                        .setEnrolment(NodeEnrolment.newBuilder()
                                .setRole(CertificateRole.CERTIFICATE_ROLE_MANAGER)
                                .setKeyDigest(ByteString.copyFrom(founder.keyDigest()))))
                .build());
        Cluster before = left.cluster().orElseThrow();
        mutations.add(Mutation.newBuilder()
                .setPutCluster(before.toBuilder()
                        .setEpoch(epochAfter(before.getEpoch(), now))
                        .setEncryption(withNewDataKey(before.getEncryption(), saved.clockMillis()))
                        .setAgentsAwaitedUntilClockMillis(saved.clockMillis() + timeout.toMillis()))
                .build());
        return Applier.applyAhead(saved, Transaction.newBuilder()
                .setClockMillis(saved.clockMillis())
                .setWallTime(Timestamp.newBuilder().setSeconds(now.getEpochSecond()))
                .addAllMutations(mutations)
                .build()).state();
    }

    /** The former data keys are in no backup. The unlock key stays: whoever restores a cluster with autolock has it. */
    private static ClusterEncryption withNewDataKey(ClusterEncryption before, long clockMillis) {
        int next = before.getDataKeyId() + 1;
        return before.toBuilder()
                .setDataKeyId(next)
                .setDataKeySinceClockMillis(clockMillis)
                .setSettledDataKeyId(next)
                .build();
    }

    /**
     * Agents take orders of the highest epoch that they have seen only. What was raised between the backup and the end of the old
     * cluster nobody knows, and the same backup may be restored twice: the seconds since 1970 are above all of it.
     */
    private static long epochAfter(long saved, Instant now) {
        return Math.max(saved + 1, now.getEpochSecond());
    }
}
