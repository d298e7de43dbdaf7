package dev.mure.it.services;

import static dev.mure.lab.ClusterHarness.CONVERGENCE_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedCluster;
import dev.mure.it.docker.HostImages;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.lab.MureProcess;
import dev.mure.lab.RunningCli;
import dev.mure.v1.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Deploys programs whose first early health check passes although they cannot be relied on. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "has an engine on each host")
@Tag("long")
@Tag("runtimes")
class ProvisionalHealthIT {

    private static final EngineHosts HOSTS = new EngineHosts("a1");
    private static final Duration TIMEOUT = CONVERGENCE_TIMEOUT.multipliedBy(2);
    private static final int ROLLED_BACK = 11;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster
            .of(ClusterShape.of(3, 1).withElectionTimeout(Duration.ofMillis(1500)), HOSTS::start, HOSTS::network);

    private final ClusterHarness cluster = SHARED.get();
    private final MureCli mure = cluster.cli();

    /** The engine's verdict ends one update, and the start deadline the other. */
    @Test
    void aReleaseThatBreaksAfterItsFirstCheckIsRolledBackWhileTheOldTasksServe() {
        HostImages.createImagesForManual(HOSTS.engine("a1").api());
        ObservedService plain = createWebServer("plain", 8080, "0s");
        ObservedService patient = createWebServer("patient", 8081, "5m");
        List<String> oldTasks = runningOldTasks(plain, patient);

        RunningCli plainUpdate = updateToBadRelease(plain, "5m");
        RunningCli patientUpdate = updateToBadRelease(patient, "45s");
        awaitOutput(plainUpdate, "fails its health check");
        awaitOutput(patientUpdate, "fails its health check");
        MureProcess leader = cluster.awaitLeader().process();
        leader.kill();
        cluster.awaitLeader();
        leader.start();

        assertRolledBack(plainUpdate, "unhealthy container");
        assertRolledBack(patientUpdate, "its health check passed at first, and then failed");
        assertThat(runningOldTasks(plain, patient)).hasSize(4).hasSameElementsAs(oldTasks);
    }

    /** The ping passes as soon as Erlang runs, before the broker opens its port. The job connects only once. */
    @Test
    void aJobWaitsUntilRabbitMqHasBooted() throws IOException {
        HostImages.createRabbitMq(HOSTS.engine("a1").api());
        Path file = Files.writeString(cluster.directory().resolve("mq.yml"), """
                services:
                  broker:
                    image: rabbitmq:3
                    healthcheck: {test: rabbitmq-diagnostics -q ping, interval: 2m}
                    deploy:
                      update_config: {monitor: 1ms}
                      restart_policy: {condition: none}
                  setup:
                    image: rabbitmq:3
                    command: [sh, -c, "echo version? | nc broker 5672 | grep AMQP"]
                    depends_on:
                      broker: {condition: service_healthy}
                    deploy:
                      mode: replicated-job
                      restart_policy: {condition: none}
                """);

        RunningCli deployment = mure.start("stack", "deploy", "--resolve-image", "never", "-c", file.toString(), "mq");

        assertThat(deployment.await(TIMEOUT).succeeded()).endsWith("Stack mq is deployed\n")
                .contains("waits for mq_broker to pass a regular health check");
    }

    private ObservedService createWebServer(String name, int port, String startPeriod) {
        mure.run("service", "create", "--name", name, "--no-resolve-image", "--replicas", "2", "--publish",
                port + ":80", "--health-cmd", "wget -qO- 127.0.0.1/tag && rm -f /${BREAKS:-nothing}",
                "--health-interval", "20s", "--health-start-period", startPeriod, "--stop-grace-period", "1s",
                "busybox", "httpd", "-f").succeeded();
        return new ObservedService(cluster, name);
    }

    /** The min-healthy time leaves a busy host time for the second check. */
    private RunningCli updateToBadRelease(ObservedService service, String startDeadline) {
        return mure.start("service", "update", "--env-add", "BREAKS=tag", "--update-order", "start-first",
                "--update-failure-action", "rollback", "--update-min-healthy", "15s", "--update-start-deadline",
                startDeadline, service.name());
    }

    private static List<String> runningOldTasks(ObservedService... services) {
        return Stream.of(services).flatMap(service -> service.runningTasks(1).stream()).map(Task::getId).toList();
    }

    private static void awaitOutput(RunningCli command, String text) {
        await().atMost(TIMEOUT).until(() -> !command.isAlive() || command.output().contains(text));
        assertThat(command.output()).contains(text);
    }

    private static void assertRolledBack(RunningCli update, String reason) {
        CliResult result = update.await(TIMEOUT);
        assertThat(result.exitCode()).as("%s", result).isEqualTo(ROLLED_BACK);
        assertThat(result.out() + result.err()).contains(reason);
    }
}
