package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.lifecycle.cluster.AppliedIndexQuery;
import dev.mure.manager.lifecycle.cluster.StateSampler;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.KeyRing;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.disk.SnapshotDirectory;
import dev.mure.manager.replication.raft.workarounds.PeerOnlyFilter;
import dev.mure.node.Directories;
import dev.mure.v1.Batch;
import dev.mure.v1.BeginDataKey;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterEncryption;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Mutation;
import dev.mure.v1.SampleStateRequest;
import dev.mure.v1.SetManagerRole;
import dev.mure.v1.StateSample;
import dev.mure.v1.Transaction;
import io.grpc.Status;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a new data key reaches every member, whether it is online or returns later, and that no plaintext reaches
 * the disk.
 */
@Order(1)
@Timeout(120)
@Tag("long")
@Tag("security")
class DataKeyRotationTest {

    private static final String SECRET = "a value that must not lie on a disk";

    @TempDir
    Path dir;

    @Test
    void onlineMembersSwitchToTheNewKeyAndTakeASnapshot() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 3)) {
            initCluster(cluster, 1);
            cluster.commit("a", SECRET);
            rotate(cluster, 2);
            cluster.commit("b", SECRET);
            cluster.awaitConvergence();
            for (RaftMember member : cluster.members()) {
                assertThat(cluster.keysOf(cluster.settingsOf(member)).ring().newestId()).isEqualTo(2);
                TestCluster.awaitTrue("a snapshot of " + member.peerId(), () -> snapshotCount(cluster, member) > 0);
            }
        }
        assertNoPlaintextOnDisk();
    }

    @Test
    void anOfflineMemberGetsTheKeyFromTheLog() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 3)) {
            initCluster(cluster, 1);
            RaftMember offline = cluster.followers().getFirst();
            cluster.stop(offline);
            rotate(cluster, 2);
            rotate(cluster, 3);
            cluster.commitWithRetry("a", SECRET);
            RaftMember restarted = cluster.restart(offline);
            cluster.awaitConvergence();
            assertThat(cluster.keysOf(cluster.settingsOf(restarted)).ring().newestId()).isEqualTo(3);
            assertThat(restarted.feed().current().node("a")).isPresent();
        }
    }

    @Test
    void anOfflineMemberGetsTheKeyFromTheLeadersSnapshot() throws Exception {
        try (TestCluster cluster = BoundedLogTest.cluster(dir).grow(3)) {
            initCluster(cluster, 1);
            RaftMember offline = cluster.followers().getFirst();
            cluster.stop(offline);
            rotate(cluster, 2);
            rotate(cluster, 3);
            purgeLog(cluster, offline);
            RaftMember restarted = cluster.restart(offline);
            cluster.awaitConvergence();
            assertThat(cluster.keysOf(cluster.settingsOf(restarted)).ring().newestId()).isEqualTo(3);
            cluster.stop(restarted);
            assertThat(cluster.restart(restarted).feed().current().cluster()).isPresent();
        }
        assertNoPlaintextOnDisk();
    }

    @Test
    void aSettledKeyIsNotDistributedAndAMemberWithoutItStops() throws Exception {
        try (TestCluster cluster = BoundedLogTest.cluster(dir).grow(3)) {
            initCluster(cluster, 1);
            RaftMember offline = cluster.followers().getFirst();
            cluster.stop(offline);
            rotate(cluster, 2);
            commit(cluster, Mutation.newBuilder().setPutCluster(clusterWithKey(2, 2)).build());
            purgeLog(cluster, offline);
            RaftMember restarted = cluster.restart(offline);
            FatalReason reason = restarted.fatalError().join();
            assertThat(reason.kind()).isEqualTo(FatalReason.Kind.UNREADABLE);
            assertThat(reason.message()).contains(
                    "the snapshot is encrypted with data key 2, and this manager has only 1", "join as a new manager");
        }
    }

    @Test
    void anUnencryptedClusterEnablesEncryptionAndReadsItsOldEntries() throws Exception {
        try (TestCluster cluster = new TestCluster(dir).withoutKeys().grow(3)) {
            initCluster(cluster, 0);
            cluster.commit("a", "alpha");
            rotate(cluster, 1);
            cluster.commit("b", SECRET);
            cluster.awaitConvergence();
            RaftMember restarted = cluster.followers().getFirst();
            cluster.stop(restarted);
            cluster.restart(restarted);
            cluster.awaitConvergence();
        }
        assertNoPlaintextOnDisk();
    }

    @Test
    void aMemberWithoutItsKeysDoesNotStart() throws Exception {
        RaftSettings settings;
        try (TestCluster cluster = TestCluster.of(dir, 1)) {
            initCluster(cluster, 1);
            rotate(cluster, 2);
            cluster.commit("a", "alpha");
            settings = cluster.settingsOf(cluster.leader());
            RaftMember leader = cluster.leader();
            TestCluster.awaitTrue("a snapshot", () -> snapshotCount(cluster, leader) > 0);
        }
        RaftEnvironment keyless = new RaftEnvironment(System::nanoTime, new PeerOnlyFilter(certificate -> false),
                properties -> {}, TestKeys.of(KeyRing.empty(TestCluster.CLUSTER_ID)), Optional.empty());
        assertThatThrownBy(() -> RaftBootstrap.restart(settings, keyless)).isInstanceOf(RaftStartException.class)
                .hasMessageContaining("is encrypted with data key 2, and this manager has none");
    }

    /** A follower reports an entry as committed before it applies it. */
    @Test
    void aKeyDoesNotCountAsStoredOnAMemberThatFailedToStoreIt() throws Exception {
        try (TestCluster cluster = new TestCluster(dir, TestCluster::withLongTimeouts, _ -> {}).grow(3)) {
            initCluster(cluster, 1);
            for (RaftMember member : cluster.members()) {
                listAsManager(cluster, member);
            }
            RaftMember leader = cluster.leader();
            RaftMember follower = cluster.followers().getFirst();
            List<String> sampled = new CopyOnWriteArrayList<>();
            AppliedIndexQuery query = new AppliedIndexQuery(leader, (manager, request) -> {
                sampled.add(manager.getRaftPeerId());
                return sample(cluster, manager.getRaftPeerId(), request);
            });
            DataKeys keys = cluster.keysOf(cluster.settingsOf(follower));
            Object store = Reflection.read(keys, "store");
            CompletableFuture<Boolean> failure = new CompletableFuture<>();
            Reflection.write(keys, "store", (DataKeys.Store) (_, _) -> {
                failure.join();
                throw new IOException("No space left on device");
            });

            long keyIndex;
            try {
                rotate(cluster, 2);
                keyIndex = leader.feed().logIndex();
                TestCluster.awaitTrue("the key is committed", () -> leader.voterHealth().isCommittedByAll(keyIndex));
                assertThat(query.isAppliedByAll(keyIndex)).as("while it writes the key").isFalse();
            } finally {
                failure.complete(true);
            }
            assertThat(follower.fatalError()).succeedsWithin(TestCluster.TIMEOUT);
            cluster.stop(follower);
            assertThat(query.isAppliedByAll(keyIndex)).as("after its exit").isFalse();

            Reflection.write(keys, "store", store);
            cluster.restart(follower);
            await().atMost(TestCluster.TIMEOUT).until(() -> query.isAppliedByAll(keyIndex));
            assertThat(keys.ring().newestId()).isEqualTo(2);

            sampled.clear();
            assertThat(query.isAppliedByAll(keyIndex)).isTrue();
            assertThat(sampled).as("samples after all have responded").isEmpty();
        }
    }

    private static void listAsManager(TestCluster cluster, RaftMember member) throws Exception {
        cluster.commitWithRetry(member.peerId(), member.peerId());
        commit(cluster, Mutation.newBuilder().setSetManagerRole(SetManagerRole.newBuilder().setNodeId(member.peerId())
                .setRole(ManagerRole.newBuilder().setRaftPeerId(member.peerId()))).build());
    }

    /** Responds as a member's manager would. */
    private static StateSample sample(TestCluster cluster, String peerId, SampleStateRequest request) {
        RaftMember member = cluster.members().stream()
                .filter(running -> running.peerId().equals(peerId) && !running.fatalError().isDone())
                .findAny().orElseThrow(Status.UNAVAILABLE::asRuntimeException);
        return new StateSampler(peerId, "test", member.feed(), _ -> ByteString.EMPTY, Duration.ZERO)
                .take(request.getClockMillis());
    }

    /** Adds a cluster object to the state, as a real manager's state has one. */
    private static void initCluster(TestCluster cluster, int key) throws Exception {
        commit(cluster, Mutation.newBuilder().setPutCluster(clusterWithKey(key, key)).build());
    }

    private static Cluster clusterWithKey(int key, int settled) {
        return Cluster.newBuilder()
                .setId(TestCluster.CLUSTER_ID)
                .setEncryption(ClusterEncryption.newBuilder().setDataKeyId(key).setSettledDataKeyId(settled))
                .build();
    }

    private static void rotate(TestCluster cluster, int id) throws Exception {
        byte[] key = new byte[32];
        Arrays.fill(key, (byte) id);
        commit(cluster, Mutation.newBuilder()
                .setBeginDataKey(BeginDataKey.newBuilder().setId(id).setKey(ByteString.copyFrom(key)))
                .build());
    }

    private static void commit(TestCluster cluster, Mutation mutation) throws Exception {
        LeaderTerm term = cluster.leader().openTerm().orElseThrow();
        assertThat(TestCluster.awaitOutcome(term.submit(Batch.newBuilder()
                .setTerm(term.number())
                .setFeatureLevel(FeatureLevel.MINIMUM)
                .addTransactions(Transaction.newBuilder().addMutations(mutation))
                .build()))).isInstanceOf(CommitOutcome.Applied.class);
    }

    /** Writes until the log is purged, so that a returning member receives a snapshot. */
    private static void purgeLog(TestCluster cluster, RaftMember offline) {
        for (int i = 0; i < 150; i++) {
            cluster.commitWithRetry("n" + i % 20, "value " + i);
        }
        cluster.members().stream().filter(member -> member != offline).forEach(member -> {
            Path groupDir = member.identity().groupDir(cluster.settingsOf(member));
            BoundedLogTest.awaitPurge(cluster, groupDir, 50);
        });
    }

    private static long snapshotCount(TestCluster cluster, RaftMember member) {
        try {
            return Directories.list(member.identity().groupDir(cluster.settingsOf(member)).resolve("sm")).stream()
                    .filter(path -> SnapshotDirectory.position(path).isPresent())
                    // A snapshot without its digest would be dropped at the next start.
                    .filter(path -> Files.exists(Path.of(path + ".md5")))
                    .count();
        } catch (IOException e) {
            return -1;
        }
    }

    private void assertNoPlaintextOnDisk() throws IOException {
        try (Stream<Path> files = Files.walk(dir)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                assertThat(new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1)).as(file.toString())
                        .doesNotContain(SECRET);
            }
        }
    }
}
