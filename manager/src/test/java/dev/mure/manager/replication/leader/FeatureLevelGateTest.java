package dev.mure.manager.replication.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.operations.object.CreateNetwork;
import dev.mure.manager.operations.receiver.AddReceiver;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AddReceiverRequest;
import dev.mure.v1.Cluster;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.CreateNetworkRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.Network;
import dev.mure.v1.Receiver;
import dev.mure.v1.Revision;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.Transaction;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class FeatureLevelGateTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    /** Applies each decision synchronously. */
    private static final class SynchronousDecisions implements Decisions {
        private ClusterState state = Applier.applyAhead(ClusterState.empty(), Transaction.newBuilder()
                .addMutations(Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId("c").setFeatureLevel(1)))
                .build()).state();

        @Override
        public boolean isLeader() {
            return true;
        }

        @Override
        public <R> R commit(Decision<R> decision, Duration timeout) throws RejectedException {
            DecisionResult<R> result = decision.decide(state, 0);
            if (!result.mutations().isEmpty()) {
                ApplyResult applied = Applier.applyAhead(state,
                        Transaction.newBuilder().addAllMutations(result.mutations()).build());
                state = applied.state();
            }
            return result.response();
        }
    }

    private final SynchronousDecisions decisions = new SynchronousDecisions();

    private String commitRevision(ContainerSpec.Builder container, ManagerLevel... managers) throws Exception {
        Revision revision = Revision.newBuilder()
                .setServiceId("web")
                .setNumber(1)
                .setTask(TaskSpec.newBuilder().setContainer(container))
                .build();
        return new FeatureLevelGate(decisions, () -> List.of(managers)).commit(
                (pending, now) -> new DecisionResult<>(List.of(Mutation.newBuilder().setPutRevision(revision).build()),
                        Optional.empty(), "index " + (pending.index() + 1)),
                TIMEOUT);
    }

    @Test
    void theFirstUseRaisesTheClustersLevelInTheSameTransaction() throws Exception {
        long before = decisions.state.index();
        assertThat(commitRevision(ContainerSpec.newBuilder().setReadOnly(true), ManagerLevel.of("m2", 2)))
                .isEqualTo("index " + (before + 1));
        assertThat(decisions.state.featureLevel()).isEqualTo(2);
        assertThat(decisions.state.index()).isEqualTo(before + 1);
        assertThat(decisions.state.revision("web", 1)).isPresent();
    }

    @Test
    void aBaselineFeatureQueriesNoManagerAndStillAllowsADowngrade() throws Exception {
        commitRevision(ContainerSpec.newBuilder().setImage("web"), ManagerLevel.unreachable("m2"));
        assertThat(decisions.state.featureLevel()).isEqualTo(FeatureLevel.FIRST);
    }

    @Test
    void doesNotQueryManagersOnceTheLevelIsRaised() throws Exception {
        commitRevision(ContainerSpec.newBuilder().setReadOnly(true), ManagerLevel.of("m2", 2));
        commitRevision(ContainerSpec.newBuilder().setInit(true), ManagerLevel.unreachable("m2"));
        assertThat(decisions.state.featureLevel()).isEqualTo(2);
    }

    @Test
    void theRejectionNamesOlderAndUnresponsiveManagers() {
        assertThatThrownBy(() -> commitRevision(ContainerSpec.newBuilder().setReadOnly(true).setInit(true),
                ManagerLevel.of("m2", 0), ManagerLevel.of("m3", 2), ManagerLevel.unreachable("m4")))
                .isInstanceOf(RejectedException.class)
                .hasMessage("init, read_only: needs a newer version on m2; m4 does not answer, and the first use of"
                        + " a feature checks every manager's version: start or remove it");
        assertThat(decisions.state.revision("web", 1)).isEmpty();
        assertThat(decisions.state.featureLevel()).isEqualTo(FeatureLevel.FIRST);
    }

    /** The leader tasks of notifications rely on this, because they write without the gate. */
    @ParameterizedTest
    @EnumSource(names = {"JSON", "HEARTBEAT"})
    void aReceiverExistsOnlyOnceAllManagersKnowNotifications(Receiver.Format format) throws Exception {
        AddReceiver add = new AddReceiver(AddReceiverRequest.newBuilder().setName("ops").setFormat(format)
                .setUrl("https://a.test/secret").build());

        assertThatThrownBy(
                () -> new FeatureLevelGate(decisions, () -> List.of(ManagerLevel.of("m2", 14))).commit(add, TIMEOUT))
                .hasMessageContaining("needs a newer version on m2").hasMessageNotContaining("secret");
        assertThat(decisions.state.objects()).isEmpty();

        var _ = new FeatureLevelGate(decisions, () -> List.of(ManagerLevel.of("m2", 15))).commit(add, TIMEOUT);
        assertThat(decisions.state.featureLevel()).isEqualTo(15);
    }

    private Network createNetwork(String name, ManagerLevel manager) throws Exception {
        var _ = new FeatureLevelGate(decisions, () -> List.of(manager))
                .commit(new CreateNetwork(name, CreateNetworkRequest.newBuilder().setName(name).build()), TIMEOUT);
        return decisions.state.object(name).orElseThrow().getNetwork();
    }

    @Test
    void omitsAnOptionalFeatureWhileAManagerIsOlderOrUnresponsive() throws Exception {
        assertThat(createNetwork("a", ManagerLevel.of("m2", 9)).hasLayout()).isFalse();
        assertThat(createNetwork("b", ManagerLevel.unreachable("m2")).hasLayout()).isFalse();
        assertThat(decisions.state.featureLevel()).isEqualTo(4);

        assertThat(createNetwork("c", ManagerLevel.of("m2", 10)).hasLayout()).isTrue();
        assertThat(decisions.state.featureLevel()).isEqualTo(10);
    }
}
