package dev.mure.manager.api.control.stack;

import static dev.mure.manager.api.control.stack.StackScenario.job;
import static dev.mure.manager.api.control.stack.StackScenario.replicas;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.api.control.service.RemoveService;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ConfigReference;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackChange;
import dev.mure.v1.StackSpec;
import dev.mure.v1.TaskState;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a stack config that is also used by services outside the stack's files. */
class StackSharedFilesTest {

    private final StackScenario shop = new StackScenario();

    private static ServiceSpec.Builder withSite(ServiceSpec.Builder spec) {
        spec.getTaskBuilder().getContainerBuilder().addConfigs(ConfigReference.newBuilder().setConfigName("shop_site"));
        return spec;
    }

    @BeforeEach
    void aStackWithAConfig() throws RejectedException {
        shop.service("web", "web:1").config("site", "one", "web").deployed();
    }

    /** Returns the config content of each running task of a service. */
    private List<String> contents(String service) {
        String id = shop.stored(service).getId();
        return shop.state().tasksOfService(id).stream().filter(TaskStates::isRunning)
                .map(task -> shop.state().revision(id, task.getRevision()).orElseThrow().getTask().getContainer())
                .map(container -> shop.state().object(container.getConfigs(0).getConfigId()).orElseThrow())
                .map(config -> config.getConfig().getData().toStringUtf8())
                .toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "other stack", "omitted", "inactive"})
    void eachUserRollsAndRollsBack(String kind) throws Exception {
        switch (kind) {
            case "plain" -> shop.plain("user", "app:1", StackSharedFilesTest::withSite);
            case "omitted" -> shop.service("user", "app:1", StackSharedFilesTest::withSite).deployed().without("user");
            case "inactive" ->
                    shop.service("user", "app:1", StackSharedFilesTest::withSite).deployed().inactive("user");
            default -> {
                StackSpec.Builder other = StackSpec.newBuilder().setName("other");
                other.addServicesBuilder().setSpec(withSite(SpecSamples.redis("shop_user", "app:1").toBuilder()));
                shop.deploy(false, other.build());
            }
        }

        StackChange change = shop.pass(10).config("site", "two", "web").deploy().getChanges(2);

        assertThat(change).returns("shop_user", StackChange::getName)
                .returns(StackChange.Effect.CHANGED, StackChange::getEffect)
                .returns("it uses config shop_site", StackChange::getReason);
        assertThat(change.getDifferencesList()).singleElement().asString().startsWith("task.container.configs: ");
        assertThat(shop.end()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(contents("user")).containsExactly("two");

        shop.rollBack();
        assertThat(shop.end()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(contents("user")).containsExactly("one");
        assertThat(shop.stored("user").getRevision()).isOne();
    }

    @Test
    void aUserThatFailsRollsTheStackBack() throws Exception {
        shop.plain("user", "app:1", StackSharedFilesTest::withSite).pass(10).config("site", "two", "web").deploy();
        shop.pass(1).state().tasksOfService(shop.stored("user").getId()).stream().filter(TaskStates::isRunning)
                .forEach(task -> shop.cluster.observe(task, TaskState.TASK_STATE_FAILED));

        assertThat(shop.end()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.view().getFailedService()).isEqualTo("shop_user");
        assertThat(List.of(contents("web"), contents("user"))).containsOnly(List.of("one"));
    }

    @Test
    void aRollbackChangesNothingElseAndCoversLaterUsers() throws Exception {
        shop.plain("user", "app:1", StackSharedFilesTest::withSite)
                .plain("gone", "app:1", StackSharedFilesTest::withSite).config("site", "two", "web").deployed();
        shop.decide(new RemoveService("shop_gone"));
        shop.plain("late", "app:1", StackSharedFilesTest::withSite).byHand("user", spec -> {
            spec.getTaskBuilder().getContainerBuilder().setImage("app:2");
            return replicas(2).apply(spec);
        }).pass(20).rollBack();

        assertThat(shop.end()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.running()).isEqualTo("late=app:1 user=app:2,app:2 web=web:1");
        assertThat(contents("user")).containsExactly("one", "one");
        assertThat(contents("late")).containsExactly("one");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSecondDeploymentRollsBackToWhereTheFirstBegan(boolean namedAgain) throws Exception {
        shop.service("user", "app:1", StackSharedFilesTest::withSite).deployed().without("user")
                .config("site", "two", "web").deploy();
        if (namedAgain) {
            shop.service("user", "app:2", StackSharedFilesTest::withSite);
        }
        shop.pass(1).service("web", "crash:2").config("site", "three", "web").deploy();

        assertThat(shop.end()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.running()).isEqualTo("user=app:1 web=web:1");
        assertThat(contents("user")).containsExactly("one");
    }

    @Test
    void aJobOutsideTheFilesGetsTheContentWithoutRunningAgain() throws Exception {
        shop.plain("restore", "job:1", spec -> job().apply(withSite(spec))).pass(2).finish("restore");

        assertThat(shop.config("site", "two", "web").deploy().getChangesList()).extracting(StackChange::getReason)
                .contains("it uses config shop_site; the job is not run again");
        assertThat(shop.end()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(contentOfNextRun("restore")).isEqualTo("two");

        shop.rollBack();
        assertThat(shop.end()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(contentOfNextRun("restore")).isEqualTo("one");
        assertThat(shop.state().tasksOfService(shop.stored("restore").getId())).hasSize(1);
    }

    @Test
    void aRunningJobOutsideTheFilesIsNotDisturbed() throws Exception {
        shop.plain("restore", "job:1", spec -> job().apply(withSite(spec))).pass(2);

        shop.config("site", "two", "web").deployed();

        assertThat(contents("restore")).containsExactly("one");
        assertThat(contentOfNextRun("restore")).isEqualTo("two");
    }

    private String contentOfNextRun(String job) {
        String id = shop.state().currentRevision(shop.stored(job)).orElseThrow().getTask().getContainer().getConfigs(0)
                .getConfigId();
        return shop.state().object(id).orElseThrow().getConfig().getData().toStringUtf8();
    }
}
