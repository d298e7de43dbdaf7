package dev.mure.manager.lifecycle.recovery;

import static dev.mure.manager.NodeMutations.manager;
import static dev.mure.manager.NodeMutations.node;
import static dev.mure.manager.NodeMutations.session;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.trust.Credentials;
import dev.mure.trust.NodeRole;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterEncryption;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.Transaction;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class RestoredClusterTest {

    private static final Credentials FOUNDER = InMemoryManager.TRUST.credentials("new", NodeRole.MANAGER);
    private static final Instant NOW = Instant.ofEpochSecond(1_800_000_000);

    @Test
    void theStateStaysAndItsManagersGo() {
        ClusterState saved = saved(4);
        ClusterState restored = RestoredCluster.of(saved, FOUNDER, "host", NOW, Duration.ofSeconds(10));

        assertThat(restored.nodes()).extracting(Node::getId).containsExactly("agent", "both", "new");
        assertThat(restored.nodes()).noneMatch(Node::hasManager);
        assertThat(restored.node("agent")).isEqualTo(saved.node("agent"));
        assertThat(restored.node("new").orElseThrow().getEnrolment().getKeyDigest().toByteArray())
                .isEqualTo(FOUNDER.keyDigest());
        assertThat(restored.services()).isEqualTo(saved.services());
        assertThat(restored.clockMillis()).isEqualTo(saved.clockMillis());
        Cluster cluster = restored.cluster().orElseThrow();
        assertThat(cluster.getTrust()).isEqualTo(saved.cluster().orElseThrow().getTrust());
        assertThat(cluster.getAgentsAwaitedUntilClockMillis()).isEqualTo(saved.clockMillis() + 10_000);
    }

    /** Agents would not accept an epoch that they have already seen at a higher index. */
    @Test
    void theEpochIsAboveWhateverCameAfterTheBackup() {
        assertThat(epoch(saved(4), NOW)).isEqualTo(NOW.getEpochSecond());
        assertThat(epoch(saved(4), NOW.plusSeconds(1))).isGreaterThan(epoch(saved(4), NOW));
        assertThat(epoch(saved(NOW.getEpochSecond() + 7), NOW)).isEqualTo(NOW.getEpochSecond() + 8);
    }

    /** The former data keys were lost with the former managers. */
    @Test
    void itBeginsWithADataKeyOfItsOwnAndTheFormerUnlockKey() {
        ClusterEncryption before = ClusterEncryption.newBuilder().setDataKeyId(4).setSettledDataKeyId(3)
                .setUnlockKey(ByteString.copyFromUtf8("unlock")).build();
        ClusterState saved = Applier.applyAhead(saved(1), Transaction.newBuilder().setClockMillis(78_000)
                .addMutations(Mutation.newBuilder().setPutCluster(
                        saved(1).cluster().orElseThrow().toBuilder().setEncryption(before)))
                .build()).state();

        Cluster cluster = RestoredCluster.of(saved, FOUNDER, "host", NOW, Duration.ZERO).cluster().orElseThrow();

        assertThat(cluster.getEncryption()).isEqualTo(before.toBuilder().setDataKeyId(5).setSettledDataKeyId(5)
                .setDataKeySinceClockMillis(saved.clockMillis()).build());
    }

    private static long epoch(ClusterState saved, Instant now) {
        return RestoredCluster.of(saved, FOUNDER, "host", now, Duration.ZERO).cluster().orElseThrow().getEpoch();
    }

    private static ClusterState saved(long epoch) {
        return Applier.applyAhead(ClusterState.empty(), Transaction.newBuilder().setClockMillis(77_000)
                .addAllMutations(List.of(
                        Mutation.newBuilder()
                                .setPutCluster(Cluster.newBuilder().setId(InMemoryManager.CLUSTER_ID).setEpoch(epoch)
                                        .setTrust(InMemoryManager.TRUST.inState()))
                                .build(),
                        node("gone"), manager("gone"),
                        node("both"), manager("both"), session("both", "both"),
                        node("agent"), session("agent", "both"),
                        Mutation.newBuilder().setPutService(Service.newBuilder().setId("s").setName("web")).build()))
                .build()).state();
    }
}
