package dev.mure.manager.operations.stack;

import static dev.mure.v1.RolloutState.ROLLOUT_STATE_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.StackFile;
import dev.mure.v1.StackSpec;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests deployments and rollbacks while the state is at its quota. */
class StackQuotaTest {

    private final StackScenario shop = new StackScenario();

    @BeforeEach
    void deploy() throws RejectedException {
        shop.service("web", "web:1").service("db", "db:1").config("site", "one", "web").deploySuccessfully();
    }

    private void reachQuota() {
        shop.cluster.updateCluster(cluster -> cluster.setStateQuotaBytes(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"service", "config", "secret"})
    void aDeploymentWithANewObjectChangesNothing(String kind) {
        reachQuota();
        shop.service("db", "db:2");
        StackFile file = StackFile.newBuilder().setName("shop_new").setData(ByteString.copyFromUtf8("x")).build();
        StackSpec stack = switch (kind) {
            case "service" -> shop.service("new", "new:1").stackSpec();
            case "config" -> shop.stackSpec().toBuilder().addConfigs(file).build();
            default -> shop.stackSpec().toBuilder().addSecrets(file).build();
        };
        ClusterState before = shop.state();

        assertThatThrownBy(() -> shop.deploy(false, stack)).isInstanceOf(RejectedException.class)
                .hasMessageStartingWith(kind + " shop_new can't be created, because the cluster's state has reached");
        assertThat(shop.state()).isSameAs(before);
    }

    @Test
    void updatesOfServicesAndContentGoOn() throws RejectedException {
        reachQuota();

        shop.advance(10).service("db", "db:2", StackScenario.replicas(5)).config("site", "two", "web")
                .deploySuccessfully();

        assertThat(shop.configContent("site")).isEqualTo("two");
        shop.rollBack();
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.configContent("site")).isEqualTo("one");
    }

    @Test
    void aRollbackBringsARemovedServiceBack() throws RejectedException {
        reachQuota();
        shop.advance(10).without("db").deploy(true);
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(shop.state().serviceByName("shop_db")).isEmpty();

        shop.rollBack();

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.state().serviceByName("shop_db")).isPresent();
    }

    @Test
    void anAdmittedDeploymentCreatesItsLaterServices() throws RejectedException {
        shop.advance(10).service("db", "db:2").service("worker", "worker:1", "db").deploy();
        assertThat(shop.state().serviceByName("shop_worker")).isEmpty();

        reachQuota();

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(shop.state().serviceByName("shop_worker")).isPresent();
    }

    @Test
    void removalsShrinkTheState() throws RejectedException {
        reachQuota();
        long before = shop.state().sizeBytes();

        shop.remove();

        assertThat(shop.advance(60).state().sizeBytes()).isLessThan(before / 2);
    }
}
