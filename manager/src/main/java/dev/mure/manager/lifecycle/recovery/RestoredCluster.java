package dev.mure.manager.lifecycle.recovery;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import dev.mure.manager.planning.images.ImageCopies;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.state.history.History;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.trust.Credentials;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterEncryption;
import dev.mure.v1.EnrolNode;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeEnrolment;
import dev.mure.v1.Service;
import dev.mure.v1.SetScheduleStatus;
import dev.mure.v1.Transaction;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Turns the state of a backup into the state of a restored cluster: the former managers are removed, the restoring
 * manager is enrolled, and the epoch is raised to mark the truncated history. Services, tasks and sessions are
 * unchanged, so no container stops.
 */
final class RestoredCluster {

    private RestoredCluster() {}

    /**
     * Returns the initial state of the restored cluster.
     *
     * @param saved the backup's state, which must contain a cluster
     * @param founder the first manager's credentials
     * @param now wall-clock time
     * @param timeout how long after its first start the cluster waits for previously connected agents
     */
    static ClusterState of(ClusterState saved, Credentials founder, String nodeName, Instant now, Duration timeout) {
        PostRecovery.ManagerRemoval removal = PostRecovery.removeManagersExcept(saved, "", saved.clockMillis());
        List<Mutation> mutations = new ArrayList<>(ImageCopies.clearAll(saved));
        mutations.addAll(removal.mutations());
        mutations.add(Mutation.newBuilder()
                .setEnrolNode(EnrolNode.newBuilder()
                        .setNodeId(founder.identity().nodeId())
                        .setName(nodeName)
                        .setEnrolment(NodeEnrolment.newBuilder()
                                .setRole(CertificateRole.CERTIFICATE_ROLE_MANAGER)
                                .setKeyDigest(ByteString.copyFrom(founder.keyDigest()))))
                .build());
        mutations.addAll(skipMissedRuns(saved));
        Cluster previous = removal.cluster().orElseThrow();
        mutations.add(Mutation.newBuilder()
                .setPutCluster(previous.toBuilder()
                        .setEpoch(History.nextEpoch(previous.getEpoch(), now))
                        .setEncryption(withNewDataKey(previous.getEncryption(), saved.clockMillis()))
                        .setAgentsAwaitedUntilClockMillis(saved.clockMillis() + timeout.toMillis()))
                .build());
        return Applier.applyAhead(saved, Transaction.newBuilder()
                .setClockMillis(saved.clockMillis())
                .setWallTime(Timestamp.newBuilder().setSeconds(now.getEpochSecond()))
                .addAllMutations(mutations)
                .build()).state();
    }

    /**
     * The old cluster may have started any due time since the backup, so scheduled jobs make up for none. A late backup
     * job would also overwrite its last good copy before the data is restored.
     */
    private static List<Mutation> skipMissedRuns(ClusterState saved) {
        return saved.services().stream()
                .filter(Service::hasSchedule)
                .map(job -> SetScheduleStatus.newBuilder().setServiceId(job.getId())
                        .setStatus(ScheduledRuns.withoutNextDue(job.getScheduleStatus())))
                .map(status -> Mutation.newBuilder().setSetScheduleStatus(status).build())
                .toList();
    }

    /**
     * Backups contain no data keys. The unlock key is retained, because an operator who restores an autolocked cluster
     * has it.
     */
    private static ClusterEncryption withNewDataKey(ClusterEncryption previous, long clockMillis) {
        int next = previous.getDataKeyId() + 1;
        return previous.toBuilder()
                .setDataKeyId(next)
                .setDataKeySinceClockMillis(clockMillis)
                .setSettledDataKeyId(next)
                .build();
    }
}
