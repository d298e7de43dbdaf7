package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.StackScenario.job;
import static dev.mure.manager.operations.stack.StackScenario.port;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.images.ImageOrigins;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.planning.notifications.NotifiedScenario;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.ImageContent;
import dev.mure.v1.ImageOrigin;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the notifications of deployments and scheduled jobs. */
class StackNotificationsTest {
    private final StackScenario shop = new StackScenario().service("db", "db:1").service("web", "web:1", "db");

    private NotifiedScenario addReceiver() {
        return new NotifiedScenario(shop.cluster, shop::advance);
    }

    private static ServiceSpec.Builder withoutRetries(ServiceSpec.Builder spec) {
        spec.getTaskBuilder().getRestartBuilder().setCondition(RestartPolicy.Condition.NONE);
        return job().apply(spec);
    }

    @Test
    void eachRollbackOfAStackIsOneMessage() throws Exception {
        shop.deploySuccessfully();
        NotifiedScenario notified = addReceiver();

        for (String version : List.of("2", "3")) {
            shop.service("db", "db:" + version).service("web", "crash:" + version, "db").deploy();
            assertThat(notified.run(300)).containsExactly("ROLLBACK shop deployment-rolled-back");
        }
        assertThat(notified.last().getStep()).isEqualTo("fix shop_web, then deploy again");
        assertThat(notified.last().getCommand()).isEqualTo("mure stack deploy -c FILE shop");

        shop.service("web", "web:4", "db").deploy();
        assertThat(notified.run(300)).isEmpty();
        shop.rollBack();
        assertThat(notified.run(300)).containsExactly("ROLLBACK shop deployment-rolled-back");
        assertThat(notified.last().getSummary()).isEqualTo("its deployment is rolled back by admin alice");
    }

    @Test
    void aRollbackNamesTheReleaseAndRepeatsItsBuild() throws Exception {
        shop.deploySuccessfully();
        NotifiedScenario notified = addReceiver();
        String digest = "sha256:" + "a".repeat(64);
        shop.cluster.put(ImageOrigins.withBuild(
                PushedImages.newVersion("crash:2", ImageContent.newBuilder().setDigest(digest).build(), List.of()),
                ImageOrigin.newBuilder().addStacks("shop").build()));
        shop.service("web", "crash:2", spec -> {
            spec.getTaskBuilder().getContainerBuilder().setPushedImage(digest);
            return spec;
        });

        shop.decide(new DeployStack(
                DeployStackRequest.newBuilder().setStack(shop.stackSpec()).setMessage("A mistake").build(), Map.of(),
                () -> "unused", "admin alice"));

        assertThat(notified.run(300)).containsExactly("ROLLBACK shop deployment-rolled-back");
        assertThat(notified.last().getDetailsList()).containsExactly("rolled back from release: A mistake");
        assertThat(notified.last().getCommand()).isEqualTo("mure stack deploy --build -c FILE shop");
    }

    @Test
    void aFailedMigrationIsOneMessage() throws Exception {
        shop.service("migrate", "migrate:1", StackNotificationsTest::withoutRetries).service("web", "web:1", "migrate")
                .deploy();
        shop.advance(20).completeJob("migrate").runToEnd();
        NotifiedScenario notified = addReceiver();

        shop.service("migrate", "crash:2", StackNotificationsTest::withoutRetries).service("web", "web:2", "migrate")
                .deploy();

        assertThat(notified.run(600)).containsExactly("ROLLBACK shop deployment-rolled-back");
    }

    @Test
    void theFirstReceiverIsNotToldOfPastRollbacks() throws Exception {
        shop.deploySuccessfully().service("web", "crash:2", "db").deploy();
        shop.runToEnd();

        assertThat(addReceiver().run(120)).isEmpty();
    }

    @Test
    void aBlockedRollbackOfAStackDoesNotHideLaterOnesOfItsServices() throws Exception {
        shop.service("web", "web:1", port(80)).deploySuccessfully().service("web", "web:2").deploySuccessfully();
        shop.createStandalone("other", "other:1", port(80));
        NotifiedScenario notified = addReceiver();
        shop.rollBack();
        assertThat(notified.run(300)).containsExactly("ROLLBACK shop deployment-rolled-back",
                "PROBLEM shop deployment-rollback-failed");

        shop.updateManually("db", spec -> {
            spec.getTaskBuilder().getContainerBuilder().setImage("crash:2");
            spec.getUpdateBuilder().setFailureAction(UpdateConfig.FailureAction.ROLLBACK);
            return spec;
        });
        assertThat(notified.run(300)).containsExactly("ROLLBACK shop_db rolled-back");
    }

    @Test
    void aJobThatFailsWithANodeIsListedInItsMessage() throws Exception {
        NotifiedScenario notified = addReceiver();
        shop.cluster.nodeDown("n1");
        shop.createStandalone("report", "crash:1", spec -> {
            spec.getScheduleBuilder().setCron("* * * * *");
            return withoutRetries(spec);
        });

        assertThat(notified.run(900)).containsOnly("PROBLEM n1 node-down").hasSizeBetween(1, 2);
        assertThat(notified.last().getDetailsList()).contains("affected: shop_report");
    }

    @Test
    void aJobThatFailsEveryMinuteIsAnnouncedAtOnceAndThenRarely() throws Exception {
        NotifiedScenario notified = new NotifiedScenario(shop.cluster, seconds -> {
            shop.cluster.advance(seconds * 1000L).settle();
            shop.completeJob("report");
        });
        shop.createStandalone("report", "crash:1", spec -> {
            spec.getScheduleBuilder().setCron("* * * * *");
            return withoutRetries(spec);
        });

        assertThat(notified.run(70)).containsExactly("PROBLEM shop_report run-failed");
        assertThat(new Explanations(shop.state(), shop.cluster.now(), ManagerObservations.HEALTHY).all().getFirst()
                .getSummary()).endsWith("; not retried before the next scheduled run: the restart condition is none");
        assertThat(notified.run(3400)).isEmpty();
        assertThat(notified.run(600)).containsExactly("PROBLEM shop_report run-failed");
        assertThat(notified.last().getDetailsList()).anyMatch(line -> line.startsWith("failures since the last"));

        shop.updateManually("report", spec -> {
            spec.getTaskBuilder().getContainerBuilder().setImage("report:2");
            return spec;
        });
        assertThat(notified.run(300)).containsExactly("RESOLVED shop_report run-failed");
    }
}
