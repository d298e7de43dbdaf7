package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.effects;
import static dev.mure.manager.operations.stack.StackScenario.job;
import static dev.mure.manager.operations.stack.StackScenario.port;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_PAUSED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
import static dev.mure.v1.RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.api.control.stack.StackViews;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.Explanation;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.RollBackStackResponse;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackSpec;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateConfig.FailureAction;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a stack's rollback leaves other people's software alone once it has upgraded on its data. */
class KeptUpgradesTest extends DeployerFixture {
    private static final UnaryOperator<ServiceSpec.Builder> DATA = mount(Mount.Type.VOLUME, "data", 1);
    private static final String STAYS =
            "service shop_db stays on db:2, because its earlier image may not read the upgraded data in volume data"
                    + " (add :ro to a mount that it only reads)";
    private static final String RETURNS =
            "service shop_db returns to an earlier image (db:1), which may not read the data that db:2 has written";

    private void deployFirst() throws RejectedException {
        shop.service("db", "db:1", DATA).service("web", "web:1", "db").deploySuccessfully();
    }

    private void deployWithTypo() throws RejectedException {
        shop.service("web", "crash:2", "db");
        deployAndFail();
    }

    private void deployAndFail() throws RejectedException {
        shop.deploy(true);
        assertThat(shop.runToEnd()).as(shop.view().getMessage()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
    }

    private void upgradeWithTypo() throws RejectedException {
        deployFirst();
        shop.service("db", "db:2", DATA);
        deployWithTypo();
    }

    private Explanations explanations() {
        return new Explanations(shop.state(), shop.cluster.now(), ManagerObservations.HEALTHY);
    }

    private void crashTasks(String service, long revision) {
        for (Task task : shop.state().tasksOfService(shop.storedService(service).getId())) {
            if (task.getRevision() == revision && TaskStates.isRunning(task)) {
                shop.cluster.crash(task, ErrorReason.getDefaultInstance().getCode());
            }
        }
    }

    @Test
    void theOutcomeTheHistoryAndExplainSayWhatStayed() throws RejectedException {
        upgradeWithTypo();

        assertThat(shop.runningImages()).isEqualTo("db=db:2 web=web:1");
        assertThat(shop.view().getWarningsList()).containsExactly(STAYS);
        assertThat(new StackViews(shop.state(), 0).history("shop").getDeployments(0).getDeployment()
                .getKeptServicesList()).containsExactly("shop_db");
        assertThat(explanations().all()).flatMap(Explanation::getDetailsList).contains(STAYS);

        DeployStackResponse fixed = shop.service("web", "web:2", "db").deploy();
        assertThat(effects(fixed)).contains("shop_db UNCHANGED");
        assertThat(fixed.getWarningsList()).noneMatch(warning -> warning.contains("by hand"));
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        assertThat(explanations().all()).isEmpty();

        assertThat(shop.rollBack().getWarningsList()).isEmpty();
        assertThat(shop.advance(20).runningImages()).isEqualTo("db=db:2 web=web:1");
    }

    @ParameterizedTest
    @CsvSource({"VOLUME, data, false, PAUSE, db:2", "BIND, /srv/db, false, CONTINUE, db:2",
        "VOLUME, data, false, ROLLBACK, db:1", "VOLUME, data, true, PAUSE, db:1", "VOLUME, '', false, PAUSE, db:1",
        "BIND, /srv/db, true, PAUSE, db:1", "BIND, /run/app.sock, false, PAUSE, db:1", "TMPFS, '', false, PAUSE, db:1"})
    void onlyWritableDataWithoutTheRollbackActionCounts(Mount.Type type, String source, boolean readOnly,
            FailureAction action, String expected) throws RejectedException {
        UnaryOperator<ServiceSpec.Builder> settings = spec -> container(
                c -> c.addMountsBuilder().setType(type).setSource(source).setTarget("/data").setReadOnly(readOnly))
                .apply(spec).setUpdate(UpdateConfig.newBuilder().setFailureAction(action));
        shop.service("db", "db:1", settings).deploySuccessfully().service("db", "db:2", settings);

        deployWithTypo();

        assertThat(shop.runningImages()).isEqualTo("db=" + expected + " web=web:1");
    }

    @Test
    void aMovedTagIsAnUpgradeButOtherSettingsAreNot() throws RejectedException {
        shop.pushImage("db", digest('a'));
        deployFirst();
        shop.service("db", "db:1", spec -> container(c -> c.addEnv("A=1")).apply(DATA.apply(spec)));

        deployWithTypo();
        assertThat(shop.spec("db").getTask().getContainer().getEnvList()).doesNotContain("A=1");

        shop.pushImage("db", digest('b'));
        deployWithTypo();
        assertThat(shop.spec("db").getTask().getContainer().getEnvList()).contains("A=1");
    }

    @ParameterizedTest
    @CsvSource({"db:2, crash:2, db:2", "crash:2, web:2, db:1", "crash:2, crash-too:2, db:1", "bad:2, crash:2, db:1"})
    void anUnfinishedUpgradeStaysIfItHasStartedAndNotFailed(String db, String app, String expected)
            throws RejectedException {
        shop.service("db", "db:1", DATA).service("app", "app:1").deploySuccessfully();
        shop.service("db", db, DATA).service("app", app);

        deployAndFail();

        assertThat(shop.runningImages()).isEqualTo("app=app:1 db=" + expected + " web=web:1");
    }

    @Test
    void anUpgradeThatCrashesAfterItsStepIsRolledBack() throws RejectedException {
        deployFirst();
        shop.service("db", "db:2", DATA).service("web", "hang:2", "db").deploy();
        shop.advance(20);

        crashTasks("db", 2);
        shop.decide(new RemoveService("shop_web"));
        shop.reconcile();

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.view().getFailedService()).isEqualTo("shop_web");
        assertThat(shop.runningImages()).isEqualTo("db=db:1 web=web:1");
    }

    @Test
    void aPushedImageIsRolledBack() throws RejectedException {
        deployFirst();
        push("db:2", 'b');
        shop.service("db", "db:2", spec -> pushed('b').apply(DATA.apply(spec)));

        deployWithTypo();

        assertThat(shop.runningImages()).isEqualTo("db=db:1 web=web:1");
    }

    @ParameterizedTest
    @CsvSource({"service, db:1", "job, db:1", "waiting, db:1", "with data, db:2"})
    void servicesWithOneImageEndOnOneVersion(String other, String expected) throws RejectedException {
        for (String image : List.of("db:1", "db:2")) {
            switch (other) {
                case "service" -> shop.service("other", image);
                case "job" -> shop.service("other", image, job());
                case "waiting" -> shop.service("other", image, "web");
                default -> shop.service("other", image, mount(Mount.Type.VOLUME, "more", 1));
            }
            shop.service("db", image, DATA).service("web", image.equals("db:1") ? "web:1" : "crash:2", "db").deploy();
            if (other.equals("job")) {
                shop.advance(2).completeJob("other");
            }
            shop.runToEnd();
        }

        assertThat(List.of("db", "other")).map(name -> shop.spec(name).getTask().getContainer().getImage())
                .containsOnly(expected);
    }

    @Test
    void keepsItsConfigItsBackupPolicyAndTheNewServiceThatItDependsOn() throws Exception {
        shop.cluster.reportVolumeSupport("n1", "").reportVolumeSupport("n2", "");
        shop.service("db", "db:1", DATA).config("settings", "one", "db").deploySuccessfully();
        shop.service("cache", "cache:1").config("size", "1", "cache").service("extra", "extra:1")
                .service("db", "db:2", DATA, "cache").config("settings", "two", "db").service("web", "crash:2", "db");
        StackSpec.Builder stack = shop.stackSpec().toBuilder();
        stack.addVolumesBuilder().setName("data").setBackupPolicy(BackupFixture.policy("0 3 * * *"));

        shop.deploy(false, stack.build());

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.runningImages()).isEqualTo("cache=cache:1 db=db:2 web=web:1");
        assertThat(shop.storedService("db").getRevision()).isEqualTo(2);
        assertThat(shop.configContent("settings")).isEqualTo("two");
        assertThat(shop.configContent("size")).isEqualTo("1");
        assertThat(BackupRecords.find(shop.state(), "data").flatMap(BackupRecords::policy)).isPresent();

        shop.rollBackTo(1);
        assertThat(shop.advance(20).runningImages()).isEqualTo("db=db:1 web=web:1");
        assertThat(shop.configContent("settings")).isEqualTo("one");
    }

    @Test
    void keepsItsVersionOfAConfigThatIsRolledBackForOthers() throws RejectedException {
        shop.service("db", "db:1", DATA).config("site", "one", "db").config("site", "one", "web").deploySuccessfully();
        ServiceSpec web = shop.spec("web");
        shop.service("db", "db:2", DATA).service("web", "crash:2", "db").config("site", "two", "db")
                .config("site", "two", "web");

        deployAndFail();

        assertThat(shop.storedService("db").getRevision()).isEqualTo(2);
        assertThat(shop.spec("web")).isEqualTo(web);
        assertThat(shop.configContent("site")).isEqualTo("one");
    }

    @ParameterizedTest
    @ValueSource(strings = {"one", "three"})
    void itsVersionOfAConfigDoesNotReachOthersInALaterRollback(String laterContent) throws RejectedException {
        shop.service("db", "db:1", DATA).service("web", "web:1", "db").config("site", "one", "db")
                .config("site", "one", "web").deploySuccessfully();
        shop.service("db", "db:2", DATA).service("web", "crash:2", "db").config("site", "two", "db")
                .config("site", "two", "web");
        deployAndFail();
        // A pipeline does not send content, so each service keeps its version.
        shop.service("web", "web:3", "db").config("site", "one", "web");
        assertThat(deployFromCi()).isEqualTo(ROLLOUT_STATE_COMPLETED);
        List<ServiceSpec> deployed = List.of(shop.spec("db"), shop.spec("web"));
        shop.service("web", "web:4", "db").config("site", laterContent, "web").deploySuccessfully();

        shop.rollBackTo(3);

        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);
        assertThat(shop.configContent("site")).isEqualTo("one");
        assertThat(List.of(shop.spec("db"), shop.spec("web"))).isEqualTo(deployed);
    }

    @Test
    void keepsThePortAndTheVolumeThatItTookOver() throws RejectedException {
        shop.service("db", "db:1").service("old", "old:1", DATA).service("proxy", "proxy:1", port(81))
                .deploySuccessfully();
        shop.without("old").service("proxy", "proxy:2").service("db", "db:2", spec -> port(81).apply(DATA.apply(spec)));

        deployWithTypo();

        assertThat(shop.runningImages()).isEqualTo("db=db:2 proxy=proxy:1 web=web:1");
        assertThat(shop.view().getWarningsList()).containsExactlyInAnyOrder(STAYS,
                "service shop_old stays removed, because shop_db has its port or volume",
                "service shop_proxy does not get back the ports that shop_db has now");
    }

    @Test
    void namesThePortThatItGaveToAServiceWhichIsRemoved() throws RejectedException {
        shop.service("db", "db:1", spec -> port(81).apply(DATA.apply(spec))).deploySuccessfully();
        shop.service("db", "db:2", DATA).service("proxy", "crash:1", port(81), "db");

        deployAndFail();

        assertThat(shop.view().getWarningsList()).containsExactly(STAYS + "; it does not get back port 81");
    }

    @Test
    void aPipelinesRollbackLeavesItAloneAlsoAsARetry() throws RejectedException {
        deployFirst();
        shop.service("db", "db:2", DATA).service("web", "web:2", "db");
        deployFromCi(request());
        for (int i = 0; i < 120 && shop.isInProgress(); i++) {
            crashTasks("web", 2);
            if (!shop.view().getFailedService().isEmpty()) {
                crashTasks("web", 1);
            }
            shop.advance(1);
        }
        assertThat(shop.view().getState()).isEqualTo(ROLLOUT_STATE_ROLLBACK_PAUSED);
        assertThat(shop.view().getAdvice()).isEmpty();

        assertThat(rollBackFromCi()).isEqualTo(ROLLOUT_STATE_ROLLBACK_COMPLETED);

        assertThat(shop.runningImages()).isEqualTo("db=db:2 web=web:1");
    }

    @ParameterizedTest
    @CsvSource({"web, db:2", "db, db:1"})
    void aRollbackAtACanaryKeepsOnlyAFinishedUpgrade(String paused, String expected) throws RejectedException {
        shop.service("db", "db:1", mount(Mount.Type.VOLUME, "data{{.Task.Slot}}", 2))
                .service("web", "web:1", StackScenario.replicas(2), "db").deploySuccessfully();
        StackSpec.Builder stack = shop.stackSpec().toBuilder();
        for (int i = 0; i < 2; i++) {
            ServiceSpec.Builder spec = stack.getServicesBuilder(i).getSpecBuilder();
            String name = spec.getName().replace("shop_", "");
            spec.getTaskBuilder().getContainerBuilder().setImage(name + ":2");
            if (name.equals(paused)) {
                spec.getUpdateBuilder().getCanaryBuilder().setCount(1);
            }
        }
        shop.deploy(false, stack.build());
        assertThat(shop.runToEnd()).isEqualTo(ROLLOUT_STATE_PAUSED);

        assertThat(shop.rollBack().getWarningsList()).containsExactly(
                paused.equals("db") ? RETURNS : STAYS.replace("volume data", "volume data{{.Task.Slot}}"));

        assertThat(shop.advance(20).runningImages()).isEqualTo("db=%s,%s web=web:1,web:1", expected, expected);
    }

    @Test
    void onlyAnExplicitTargetRevertsItAfterAWarning() throws RejectedException {
        upgradeWithTypo();

        RollBackStackResponse plain = shop.rollBack();
        assertThat(plain.getUnchanged()).isTrue();
        assertThat(plain.getWarningsList()).containsExactly(STAYS);

        assertThat(shop.rollBackTo(1).getWarningsList()).containsExactly(RETURNS);
        assertThat(shop.advance(20).runningImages()).isEqualTo("db=db:1 web=web:1");
        assertThat(shop.view().getWarningsList()).isEmpty();
    }

    @Test
    void afterARollbackThatFailedOnDataAllAdviceIsToDeployForwardOrRestore() throws RejectedException {
        shop.service("db", "db:0", DATA).deploySuccessfully();
        deployFirst();
        shop.service("db", "db:2", DATA).deploySuccessfully();

        assertThat(shop.rollBack().getWarningsList()).containsExactly(RETURNS);
        for (int i = 0; i < 120; i++) {
            shop.advance(1);
            crashTasks("db", 2);
        }

        String advice = "the earlier image of shop_db may not read the data that db:2 has written: restore the data"
                + " from a backup, or deploy forward to db:2: mure stack deploy -c FILE shop";
        assertThat(shop.view().getState()).isEqualTo(ROLLOUT_STATE_ROLLBACK_PAUSED);
        assertThat(shop.view().getAdvice()).isEqualTo(advice);
        assertThat(explanations().ofStack(shop.state().objectNamed(KindCase.STACK, "shop"),
                List.of(shop.storedService("db")))).hasSizeGreaterThan(1)
                .map(found -> found.getStep() + ": " + found.getCommand()).containsOnly(advice);
        assertThat(shop.deploySuccessfully().runningImages()).isEqualTo("db=db:2 web=web:1");
    }
}
