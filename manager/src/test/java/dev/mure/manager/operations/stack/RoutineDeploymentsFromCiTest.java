package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.job;
import static dev.mure.manager.operations.stack.StackScenario.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.control.stack.StackViews;
import dev.mure.manager.operations.access.DeployerImages;
import dev.mure.manager.planning.access.StackIsolation;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Domain;
import dev.mure.v1.FileVersion;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Schedule;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackView;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Tests that a deploy certificate is not refused for what a CI job ordinarily does. */
class RoutineDeploymentsFromCiTest extends DeployerFixture {

    private void deployMigration(UnaryOperator<ServiceSpec.Builder> job) throws RejectedException {
        shop.service("migrate", "job:1", job).deploy();
        assertThat(shop.advance(10).completeJob("migrate").runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
    }

    private void failMigration() {
        shop.advance(10).state().tasksOfService(shop.storedService("migrate").getId()).stream()
                .filter(TaskStates::isRunning).toList()
                .forEach(task -> shop.cluster.observe(task, TaskState.TASK_STATE_FAILED));
    }

    @Test
    void setsAPrimaryCommandAndKeepsUnhealthyTasksWithoutReplacingAny() throws RejectedException {
        shop.deploySuccessfully();
        List<Task> before = shop.state().tasksOfService(shop.storedService("web").getId());
        UnaryOperator<ServiceSpec.Builder> member = spec -> spec.setTask(
                spec.getTaskBuilder().addPrimaryCommand("leads").setUnhealthyAction(TaskSpec.UnhealthyAction.KEEP));

        shop.service("web", "web:1", member);

        assertThat(deployFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(shop.state().tasksOfService(shop.storedService("web").getId())).isEqualTo(before);
        TaskSpec assigned = ExpandedSpec.of(shop.state(), before.getFirst());
        assertThat(assigned.getPrimaryCommandList()).containsExactly("leads");
        assertThat(assigned.getUnhealthyAction()).isEqualTo(TaskSpec.UnhealthyAction.KEEP);

        shop.cluster.reportContainer(before.getFirst(), container -> container.setPrimary(true));
        shop.service("web", "web:2", member);
        assertThat(deployFromCi(request()).getChanges(0).getPrimarySlotsList()).containsExactly(1);
    }

    @Test
    void rollsBackTwoFailedMigrationsInARow() throws RejectedException {
        deployMigration(job());
        for (String image : List.of("job:2", "job:3")) {
            shop.service("migrate", image, job());
            deployFromCi(request());
            failMigration();
            assertThat(rollBackFromCi()).as(image).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        }

        shop.service("migrate", "job:4", job()).service("web", "web:2");
        deployFromCi(request());
        assertThat(shop.advance(10).completeJob("migrate").runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(rollBackFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).contains("web=web:1");
        assertThat(shop.spec("migrate").getTask().getContainer().getImage()).isEqualTo("job:1");
    }

    @Test
    void leavesAJobAloneThatOnlyAnAdminCouldRemove() throws RejectedException {
        shop.deploySuccessfully().service("migrate", "job:2", job()).deploy();
        failMigration();
        shop.rollBack();
        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        shop.service("migrate", "job:3", job());
        deployFromCi(request());
        failMigration();
        assertThat(rollBackFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        shop.service("migrate", "job:4", job()).service("web", "web:2");
        deployFromCi(request());
        assertThat(shop.advance(10).completeJob("migrate").runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);

        assertThat(rollBackFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);

        assertThat(shop.runningImages()).isEqualTo("migrate= web=web:1");
        assertThat(shop.spec("migrate").getTask().getContainer().getImage()).isEqualTo("job:4");
    }

    @Test
    void repeatsAMigrationThatSharesAVolumeAndNeverStarted() throws RejectedException {
        UnaryOperator<ServiceSpec.Builder> volume = mount(Mount.Type.VOLUME, "data", 1);
        UnaryOperator<ServiceSpec.Builder> migration = spec -> job().apply(volume.apply(spec));
        shop.service("web", "web:1", volume);
        deployMigration(migration);
        shop.cluster.availability("n1", Node.Availability.PAUSE).availability("n2", Node.Availability.PAUSE);
        shop.service("migrate", "job:2", migration);
        deployFromCi(request());
        rollBackFromCi();
        assertThat(shop.spec("migrate").getReplicatedJob().getTotalCompletions()).isZero();

        shop.cluster.availability("n1", Node.Availability.ACTIVE).availability("n2", Node.Availability.ACTIVE);
        deployFromCi(request());
        assertThat(shop.advance(10).completeJob("migrate").runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);

        shop.updateManually("migrate",
                spec -> spec.setReplicatedJob(spec.getReplicatedJob().toBuilder().setTotalCompletions(0)));
        assertDenied(this::deployFromCi, "more tasks would write to data");
    }

    @Test
    void keepsTheReplicasOfAnAdminIfTheFileHasNone() throws RejectedException {
        UnaryOperator<ServiceSpec.Builder> volume = spec -> mount(Mount.Type.VOLUME, "data", 1).apply(spec).clearMode();
        shop.service("web", "web:1", volume).service("worker", "worker:1", volume).deploySuccessfully();
        shop.updateManually("worker", replicas(0)).updateManually("web", replicas(6)).advance(30);

        shop.service("web", "web:2", volume).service("worker", "worker:2", volume);

        assertThat(deployFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(shop.spec("worker").getReplicated().getReplicas()).isZero();
        assertThat(shop.spec("web").getReplicated().getReplicas()).isEqualTo(6);
    }

    @Test
    void deploysAndRollsBackADomainAnExternalSecretAndASchedule() throws RejectedException {
        shop.cluster.put(NamedObject.newBuilder().setId("users1").setName("users").setSecret(
                FileVersion.newBuilder().setData(ByteString.copyFromUtf8("ann:$2y$05$" + "a".repeat(53)))).build());
        UnaryOperator<ServiceSpec.Builder> site = spec -> {
            spec.getEndpointBuilder().addDomains(Domain.newBuilder().setName("Shop.example.com").setTarget(80)
                    .setTls(Domain.Tls.INTERNAL).setBasicAuth("users"));
            return spec;
        };
        UnaryOperator<ServiceSpec.Builder> nightly =
                spec -> container(c -> c.addSecretsBuilder().setSecretName("users"))
                        .apply(job().apply(spec)).setSchedule(Schedule.newBuilder().setCron("17 3 * * *"));
        shop.service("web", "web:1", site).service("report", "report:1", nightly).deploy();
        assertThat(shop.runToEndListening()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(deployFromCi(request()).getRolloutIndex()).as("unchanged").isZero();

        shop.service("web", "web:2", site).service("report", "report:2", nightly);
        deployFromCi(request().setMessage("release 2"));
        assertThat(shop.runToEndListening()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);

        shop.decide(new RollBackStack("shop", 0, shop::nextId, "deployer ci", Optional.of(SCOPE)));
        assertThat(shop.runToEndListening()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.spec("report").getTask().getContainer().getImage()).isEqualTo("report:1");
    }

    @Test
    void showsTheCauseOfAFailureAndPushesAgainAfterItsRollback() throws RejectedException {
        push("web:1", 'a', "shop");
        shop.service("web", "web:1", pushed('a')).deploySuccessfully();
        push("web:1", 'b', "shop");
        shop.service("web", "web:1", pushed('b'));
        deployFromCi(request());
        for (int i = 0; i < 100 && shop.view().getState() == RolloutState.ROLLOUT_STATE_UPDATING; i++) {
            shop.advance(1).state().tasksOfService(shop.storedService("web").getId()).stream()
                    .filter(task -> task.getRevision() == 2 && TaskStates.isRunning(task)).toList()
                    .forEach(task -> shop.cluster.observe(task, TaskState.TASK_STATE_FAILED));
        }
        assertThat(shop.runToEnd()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);

        StackView seen = new StackViews(StackIsolation.of(shop.state(), "shop"), shop.cluster.now()).view("shop");
        assertThat(seen).isEqualTo(shop.view());
        assertThat(seen.getMessage()).startsWith("shop_web");
        assertThat(seen.getFailure().getTaskId()).isNotEmpty();

        new DeployerImages(shop.state(), "shop").requirePushable("web:1");
        push("web:1", 'c', "shop");
        shop.service("web", "web:1", pushed('c'));
        assertThat(deployFromCi()).isEqualTo(RolloutState.ROLLOUT_STATE_COMPLETED);
    }
}
