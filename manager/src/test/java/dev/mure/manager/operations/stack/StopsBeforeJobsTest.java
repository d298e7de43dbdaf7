package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.job;
import static dev.mure.manager.operations.stack.StackScenario.port;
import static dev.mure.manager.operations.stack.StackScenario.replicas;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.StackServiceView;
import dev.mure.v1.StackServiceView.WaitReason;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests deployments that scale a service to 0, and run a job that it depends on. */
class StopsBeforeJobsTest {

    private final StackScenario shop = new StackScenario();

    @BeforeEach
    void deployFirstRelease() throws RejectedException {
        define("job:1", 1, 2).deploy();
        assertThat(shop.advance(2).completeJob("migrate").runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
    }

    /** The API depends on the job only through the cache. */
    private StackScenario define(String migration, int release, int replicas) {
        return shop.service("migrate", migration, job()).service("cache", "cache:" + release, "migrate")
                .service("api", "api:" + release, replicas(replicas), "cache");
    }

    /** Lets the leader work while no agent reports anything. */
    private void waitWithoutAgents(int seconds) {
        for (int i = 0; i < seconds; i++) {
            shop.cluster.advance(1000);
            shop.reconcile();
        }
    }

    private String image(String service) {
        return shop.spec(service).getTask().getContainer().getImage();
    }

    @Test
    void theJobStartsOnceTheTasksHaveTerminated() throws RejectedException {
        define("job:2", 2, 0).deploy();
        waitWithoutAgents(5);

        assertThat(shop.spec("api").getReplicated().getReplicas()).isZero();
        assertThat(image("migrate")).isEqualTo("job:1");
        assertThat(shop.view().getServicesList()).filteredOn(view -> view.getName().equals("shop_migrate"))
                .map(StackServiceView::getMessage).containsExactly("waits for shop_api to stop");
        assertThat(shop.view().getServicesList()).filteredOn(view -> view.getName().equals("shop_migrate"))
                .map(StackServiceView::getWaitReason).containsExactly(WaitReason.DEPENDENT_STOP);

        assertThat(shop.advance(2).runningImages()).isEqualTo("api= cache=cache:1 migrate=job:2");
        assertThat(shop.completeJob("migrate").runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(define("job:2", 2, 2).deploySuccessfully().runningImages())
                .isEqualTo("api=api:2,api:2 cache=cache:2 migrate=");
    }

    @Test
    void aSecondDeploymentWaitsToo() throws RejectedException {
        define("job:2", 2, 0).deploy();
        waitWithoutAgents(2);
        shop.deploy();
        waitWithoutAgents(2);

        assertThat(image("migrate")).isEqualTo("job:1");
    }

    @Test
    void aFailedJobBringsThePreviousReleaseBack() throws RejectedException {
        define("crash:2", 2, 0).deploy();

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("api=api:1,api:1 cache=cache:1 migrate=");
    }

    @Test
    void aRollbackRestartsTheServiceOnlyAfterTheRunningJob() throws RejectedException {
        define("job:2", 2, 0).deploy();
        shop.advance(3).rollBack();

        assertThat(shop.advance(30).runningImages()).isEqualTo("api= cache=cache:1 migrate=job:2");
        assertThat(shop.completeJob("migrate").runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("api=api:1,api:1 cache=cache:1 migrate=");
    }

    @Test
    void aTaskThatNeverStopsFailsTheDeploymentWithoutRunningTheJob() throws RejectedException {
        define("job:2", 2, 0).deploy();
        waitWithoutAgents(660);

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.view().getMessage()).contains("shop_api.", "does not stop");
        assertThat(image("migrate")).isEqualTo("job:1");
    }

    @Test
    void aServiceThatHasNoReplicasAlreadyGetsItsImageAfterTheJob() throws RejectedException {
        define("job:1", 1, 0).deploySuccessfully().advance(2);
        define("job:2", 2, 0).deploy();

        assertThat(shop.advance(5).runningImages()).isEqualTo("api= cache=cache:1 migrate=job:2");
        assertThat(image("api")).isEqualTo("api:1");
    }

    @Test
    void refusesAHandoverForWhichTheStopWouldWait() throws RejectedException {
        shop.service("cache", "cache:1", port(80), "migrate").deploySuccessfully();
        define("job:2", 2, 0).service("api", "api:2", spec -> port(80).apply(replicas(0).apply(spec)), "cache");

        assertThatThrownBy(shop::deploy).hasMessageContainingAll("service shop_api: ", "shop_cache", "deploy");
    }
}
