package dev.mure.manager.lifecycle.recovery;

import static dev.mure.manager.NodeMutations.manager;
import static dev.mure.manager.NodeMutations.node;
import static dev.mure.manager.NodeMutations.session;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.images.ImageCopies;
import dev.mure.manager.planning.images.ImageScenario;
import dev.mure.manager.planning.node.RefusedAgents;
import dev.mure.manager.planning.notifications.NotificationPlanner;
import dev.mure.manager.planning.notifications.NotificationQueue;
import dev.mure.manager.planning.notifications.NotifiedScenario;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.trust.Credentials;
import dev.mure.trust.NodeRole;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterEncryption;
import dev.mure.v1.EnrolNode;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeEnrolment;
import dev.mure.v1.Receiver;
import dev.mure.v1.RefusedAgent;
import dev.mure.v1.Schedule;
import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.Service;
import dev.mure.v1.Transaction;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RestoredClusterTest {

    private static final Credentials FOUNDER = InMemoryManager.TRUST.credentials("new", NodeRole.MANAGER);
    private static final Instant NOW = Instant.ofEpochSecond(1_800_000_000);

    @Test
    void keepsTheStateButRemovesItsManagers() {
        ClusterState backup = backupState(4);
        ClusterState restored = RestoredCluster.of(backup, FOUNDER, "host", NOW, Duration.ofSeconds(10));

        assertThat(restored.nodes()).extracting(Node::getId).containsExactly("agent", "both", "new");
        assertThat(restored.nodes()).noneMatch(Node::hasManager);
        assertThat(restored.node("agent")).isEqualTo(backup.node("agent"));
        assertThat(restored.node("new").orElseThrow().getEnrolment().getKeyDigest().toByteArray())
                .isEqualTo(FOUNDER.keyDigest());
        assertThat(restored.services()).isEqualTo(backup.services());
        assertThat(restored.clockMillis()).isEqualTo(backup.clockMillis());
        Cluster cluster = restored.cluster().orElseThrow();
        assertThat(cluster.getTrust()).isEqualTo(backup.cluster().orElseThrow().getTrust());
        assertThat(cluster.getAgentsAwaitedUntilClockMillis()).isEqualTo(backup.clockMillis() + 10_000);
    }

    /** Agents would not accept an epoch that they have already seen at a higher index. */
    @Test
    void theEpochExceedsAnyEpochReachedAfterTheBackup() {
        assertThat(restoredEpoch(backupState(4), NOW)).isEqualTo(NOW.getEpochSecond());
        assertThat(restoredEpoch(backupState(4), NOW.plusSeconds(1))).isGreaterThan(restoredEpoch(backupState(4), NOW));
        assertThat(restoredEpoch(backupState(NOW.getEpochSecond() + 7), NOW)).isEqualTo(NOW.getEpochSecond() + 8);
    }

    /** The former data keys were lost with the former managers. */
    @Test
    void startsWithANewDataKeyAndTheFormerUnlockKey() {
        ClusterEncryption before = ClusterEncryption.newBuilder().setDataKeyId(4).setSettledDataKeyId(3)
                .setUnlockKey(ByteString.copyFromUtf8("unlock")).build();
        ClusterState backup = Applier.applyAhead(backupState(1), Transaction.newBuilder().setClockMillis(78_000)
                .addMutations(Mutation.newBuilder().setPutCluster(
                        backupState(1).cluster().orElseThrow().toBuilder().setEncryption(before)))
                .build()).state();

        Cluster cluster = RestoredCluster.of(backup, FOUNDER, "host", NOW, Duration.ZERO).cluster().orElseThrow();

        assertThat(cluster.getEncryption()).isEqualTo(before.toBuilder().setDataKeyId(5).setSettledDataKeyId(5)
                .setDataKeySinceClockMillis(backup.clockMillis()).build());
    }

    @Test
    void scheduledJobsForgetTheirNextDueTimeButNotTheirRuns() {
        ScheduleStatus runs = ScheduleStatus.newBuilder().addRuns(ScheduledRun.newBuilder().setNumber(7)).build();
        Service job = Service.newBuilder().setId("j").setName("backup")
                .setSchedule(Schedule.newBuilder().setCron("17 3 * * *"))
                .setScheduleStatus(runs.toBuilder().setNextDue(Timestamp.newBuilder().setSeconds(1_700_000_000)))
                .build();
        ClusterState backup = Applier.applyAhead(backupState(1),
                Transaction.newBuilder().addMutations(Mutation.newBuilder().setPutService(job)).build()).state();

        ClusterState restored = RestoredCluster.of(backup, FOUNDER, "host", NOW, Duration.ZERO);

        assertThat(restored.service("j").orElseThrow().getScheduleStatus()).isEqualTo(runs);
    }

    @Test
    void notificationsContinueWithTheQueueAndTheOpenProblemsOfTheBackup() {
        Scenario cluster = Scenario.nodes(2);
        NotifiedScenario notified = new NotifiedScenario(cluster, seconds -> cluster.advance(seconds * 1000L));
        cluster.nodeDown("n1");
        assertThat(notified.run(70)).containsExactly("PROBLEM n1 node-down");
        Receiver receiver = NotificationQueue.receiver(cluster.state(), "ops").orElseThrow().getReceiver();

        ClusterState restored = RestoredCluster.of(cluster.state(), FOUNDER, "host", NOW, Duration.ZERO);

        assertThat(NotificationQueue.next(restored, receiver)).isPresent()
                .isEqualTo(NotificationQueue.next(cluster.state(), receiver));
        long later = restored.clockMillis() + 120_000;
        assertThat(NotificationPlanner.plan(restored, later,
                NotificationPlanner.findings(restored, later, ManagerObservations.HEALTHY), restored.clockMillis(),
                () -> "new")).as("neither resolved nor announced again").isEmpty();
    }

    /** Since the backup, the image may have moved from its keepers to n4, which must not delete the last copy. */
    @Test
    void theCopiesInABackupDoNotReleaseAnotherCopy() {
        Scenario cluster = new ImageScenario(4).push(1, "n1", "n2", "n3").cluster;
        cluster.commit(Mutation.newBuilder().setPutCluster(
                backupState(1).cluster().orElseThrow()));
        List<String> copies = List.of(ImageScenario.digest(1));
        assertThat(ImageCopies.keptBy(cluster.state(), "n4", Set.copyOf(copies))).isEmpty();

        ClusterState restored = RestoredCluster.of(cluster.state(), FOUNDER, "host", NOW, Duration.ZERO);

        assertThat(ImageCopies.keptBy(restored, "n4", Set.copyOf(copies))).isEqualTo(copies);
        assertThat(ImageCopies.keptBy(restored, "n1", Set.of())).as("still a keeper").isEqualTo(copies);
    }

    @Test
    void aRestoreAndAForcedRecoveryKeepTheQuota() throws RejectedException {
        ClusterState state = Scenario.nodes(1).updateCluster(cluster -> cluster.setStateQuotaBytes(1 << 30)).state();
        List<Mutation> recovery = PostRecovery.decision("m1", false, NOW).decide(state, 0).mutations();

        assertThat(List.of(RestoredCluster.of(state, FOUNDER, "host", NOW, Duration.ZERO),
                Applier.applyAhead(state, Transaction.newBuilder().addAllMutations(recovery).build()).state()))
                .allMatch(after -> after.cluster().orElseThrow().getStateQuotaBytes() == 1 << 30);
    }

    @Test
    void aForcedRecoveryAlsoClearsTheRecordedCopies() throws RejectedException {
        ClusterState state = new ImageScenario(3).push(1, "n1", "n2", "n3").cluster.state();

        List<Mutation> mutations = PostRecovery.decision("m1", false, NOW).decide(state, 0).mutations();

        ClusterState recovered =
                Applier.applyAhead(state, Transaction.newBuilder().addAllMutations(mutations).build()).state();
        assertThat(ImageCopies.sources(recovered, ImageScenario.digest(1))).isEmpty();
    }

    /** Since the backup, the refused agent may have been given the node, and the other one remembers its refusal. */
    @Test
    void forgetsRefusedAgents() {
        Transaction.Builder refusals = Transaction.newBuilder();
        for (String id : List.of("agent", "both")) {
            refusals.addMutations(Mutation.newBuilder().setEnrolNode(EnrolNode.newBuilder().setNodeId(id)
                    .setEnrolment(NodeEnrolment.newBuilder().addRefusedAgents(RefusedAgent.newBuilder().setId("x")))));
        }
        ClusterState backup = Applier.applyAhead(backupState(1), refusals.build()).state();
        assertThat(backup.nodes()).filteredOn(node -> RefusedAgents.isRefused(node, "x", false)).hasSize(2);

        ClusterState restored = RestoredCluster.of(backup, FOUNDER, "host", NOW, Duration.ZERO);

        assertThat(restored.nodes()).noneMatch(node -> RefusedAgents.isRefused(node, "x", false));
    }

    private static long restoredEpoch(ClusterState backup, Instant now) {
        return RestoredCluster.of(backup, FOUNDER, "host", now, Duration.ZERO).cluster().orElseThrow().getEpoch();
    }

    private static ClusterState backupState(long epoch) {
        return Applier.applyAhead(ClusterState.empty(), Transaction.newBuilder().setClockMillis(77_000)
                .addAllMutations(List.of(
                        Mutation.newBuilder()
                                .setPutCluster(Cluster.newBuilder().setId(InMemoryManager.CLUSTER_ID).setEpoch(epoch)
                                        .setTrust(InMemoryManager.TRUST.toClusterTrust()))
                                .build(),
                        node("gone"), manager("gone"),
                        node("both"), manager("both"), session("both", "both"),
                        node("agent"), session("agent", "both"),
                        Mutation.newBuilder().setPutService(Service.newBuilder().setId("s").setName("web")).build()))
                .build()).state();
    }
}
