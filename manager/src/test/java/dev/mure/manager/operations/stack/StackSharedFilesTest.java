package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.job;
import static dev.mure.manager.operations.stack.StackScenario.replicas;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ConfigReference;
import dev.mure.v1.NamedObject.KindCase;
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

    private static ServiceSpec.Builder withSiteConfig(ServiceSpec.Builder spec) {
        spec.getTaskBuilder().getContainerBuilder().addConfigs(ConfigReference.newBuilder().setConfigName("shop_site"));
        return spec;
    }

    @BeforeEach
    void deployStackWithConfig() throws RejectedException {
        shop.service("web", "web:1").config("site", "one", "web").deploySuccessfully();
    }

    /** Returns the config content of each running task of a service. */
    private List<String> configContents(String service) {
        String id = shop.storedService(service).getId();
        return shop.state().tasksOfService(id).stream().filter(TaskStates::isRunning)
                .map(task -> shop.state().revision(id, task.getRevision()).orElseThrow().getTask().getContainer())
                .map(container -> shop.state().object(container.getConfigs(0).getConfigId()).orElseThrow())
                .map(config -> config.getConfig().getData().toStringUtf8())
                .toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "other stack", "omitted", "inactive"})
    void updatesAndRollsBackEveryConsumerOfTheConfig(String kind) throws Exception {
        switch (kind) {
            case "plain" -> shop.createStandalone("user", "app:1", StackSharedFilesTest::withSiteConfig);
            case "omitted" -> shop.service("user", "app:1", StackSharedFilesTest::withSiteConfig).deploySuccessfully()
                    .without("user");
            case "inactive" ->
                    shop.service("user", "app:1", StackSharedFilesTest::withSiteConfig).deploySuccessfully()
                            .deactivate("user");
            default -> {
                StackSpec.Builder other = StackSpec.newBuilder().setName("other");
                other.addServicesBuilder().setSpec(withSiteConfig(SpecSamples.redis("shop_user", "app:1").toBuilder()));
                shop.deploy(false, other.build());
            }
        }

        StackChange change = shop.advance(10).config("site", "two", "web").deploy().getChanges(2);

        assertThat(change).returns("shop_user", StackChange::getName)
                .returns(StackChange.Effect.CHANGED, StackChange::getEffect)
                .returns("it uses config shop_site", StackChange::getReason);
        assertThat(change.getDifferencesList()).singleElement().asString().startsWith("config: ");
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(configContents("user")).containsExactly("two");

        shop.rollBack();
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(configContents("user")).containsExactly("one");
        assertThat(shop.storedService("user").getRevision()).isOne();
    }

    @Test
    void aFailingConsumerRollsBackTheStack() throws Exception {
        shop.createStandalone("user", "app:1", StackSharedFilesTest::withSiteConfig).advance(10)
                .config("site", "two", "web").deploy();
        shop.advance(1).state().tasksOfService(shop.storedService("user").getId()).stream()
                .filter(TaskStates::isRunning)
                .forEach(task -> shop.cluster.observe(task, TaskState.TASK_STATE_FAILED));

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.view().getFailedService()).isEqualTo("shop_user");
        assertThat(shop.state().objectNamed(KindCase.STACK, "shop").orElseThrow().getStack().getHistoryList().getLast()
                .getError()).isEqualTo("a service outside the stack failed");
        assertThat(List.of(configContents("web"), configContents("user"))).containsOnly(List.of("one"));
    }

    @Test
    void aRollbackChangesOnlyTheConfigAndIncludesLaterConsumers() throws Exception {
        shop.createStandalone("user", "app:1", StackSharedFilesTest::withSiteConfig)
                .createStandalone("gone", "app:1", StackSharedFilesTest::withSiteConfig).config("site", "two", "web")
                .deploySuccessfully();
        shop.decide(new RemoveService("shop_gone"));
        shop.createStandalone("late", "app:1", StackSharedFilesTest::withSiteConfig).updateManually("user", spec -> {
            spec.getTaskBuilder().getContainerBuilder().setImage("app:2");
            return replicas(2).apply(spec);
        }).advance(20).rollBack();

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("late=app:1 user=app:2,app:2 web=web:1");
        assertThat(configContents("user")).containsExactly("one", "one");
        assertThat(configContents("late")).containsExactly("one");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSupersedingDeploymentRollsBackToTheLastCompletedOne(boolean listedAgain) throws Exception {
        shop.service("user", "app:1", StackSharedFilesTest::withSiteConfig).deploySuccessfully().without("user")
                .config("site", "two", "web").deploy();
        if (listedAgain) {
            shop.service("user", "app:2", StackSharedFilesTest::withSiteConfig);
        }
        shop.advance(1).service("web", "crash:2").config("site", "three", "web").deploy();

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("user=app:1 web=web:1");
        assertThat(configContents("user")).containsExactly("one");
    }

    @Test
    void aJobOutsideTheFilesGetsTheContentWithoutRunningAgain() throws Exception {
        shop.createStandalone("restore", "job:1", spec -> job().apply(withSiteConfig(spec))).advance(2)
                .completeJob("restore");

        assertThat(shop.config("site", "two", "web").deploy().getChangesList()).extracting(StackChange::getReason)
                .contains("it uses config shop_site; the job is not run again");
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(contentOfNextRun("restore")).isEqualTo("two");

        shop.rollBack();
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(contentOfNextRun("restore")).isEqualTo("one");
        assertThat(shop.state().tasksOfService(shop.storedService("restore").getId())).hasSize(1);
    }

    @Test
    void aRunningJobOutsideTheFilesIsNotInterrupted() throws Exception {
        shop.createStandalone("restore", "job:1", spec -> job().apply(withSiteConfig(spec))).advance(2);

        shop.config("site", "two", "web").deploySuccessfully();

        assertThat(configContents("restore")).containsExactly("one");
        assertThat(contentOfNextRun("restore")).isEqualTo("two");
    }

    private String contentOfNextRun(String job) {
        String id = shop.state().currentRevision(shop.storedService(job)).orElseThrow().getTask().getContainer()
                .getConfigs(0)
                .getConfigId();
        return shop.state().object(id).orElseThrow().getConfig().getData().toStringUtf8();
    }
}
