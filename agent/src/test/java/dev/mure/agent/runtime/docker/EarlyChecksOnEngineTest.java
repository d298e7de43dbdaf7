package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.TextFormat;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.FailedCheck;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.TaskSpec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests early health checks. Unless a test sets an interval, the engine's first check comes after its timeout. */
@Timeout(180)
@Tag("long")
@Tag("runtimes")
class EarlyChecksOnEngineTest {

    @RegisterExtension
    static final BridgedRuntime DOCKER = new BridgedRuntime();

    /** Contains PostgreSQL and BusyBox. */
    private static final String IMAGE = "mure-test/postgres:1";
    private static final String SERVER = "exec httpd -f -p 8080";
    private static final ContainerHealth STARTING = new ContainerHealth.Starting();
    private static final ContainerHealth PASSING = new ContainerHealth.Provisional(true);
    private static final ContainerHealth FAILING = new ContainerHealth.Provisional(false);

    private final DockerRuntime runtime = DOCKER.runtime();

    @BeforeAll
    static void importImage(@TempDir Path directory) throws Exception {
        Path archive = directory.resolve("image.tar");
        int exitCode = new ProcessBuilder("../integration-tests/postgres-image").redirectOutput(archive.toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT).start().waitFor();
        assumeTrue(exitCode == 0 || "required".equals(System.getProperty("mure.docker")),
                "needs postgresql and busybox");
        docker("import", "-c", "HEALTHCHECK --interval=20m CMD [\"pg_isready\"]", archive.toString(), IMAGE);
    }

    /** The script does what the official image does. In a network, the engine's name server listens from the start. */
    @Test
    void theTemporaryServerOfPostgresDoesNotPassTheCheckOfItsImage() throws Exception {
        ContainerRef container = prepare("""
                set -e
                initdb --no-sync --auth=trust
                for addresses in '' 127.0.0.1; do
                    postgres -c listen_addresses=$addresses &
                    until pg_isready; do sleep 0.1; done
                    psql -c 'select pg_sleep(1.5)'
                    kill -INT $!; wait
                done
                touch /tmp/initialized
                exec postgres -c listen_addresses='*'
                """, "user: 'postgres' env: 'PGDATA=/tmp/data'");
        docker("network", "create", "--internal", "database");
        try {
            docker("network", "connect", "database", container.id());
            runtime.start(container);

            assertThat(runtime.awaitHealth(container, STARTING)).contains(PASSING);

            assertThat(exec(container, "ls /tmp; netstat -ltn")).contains("initialized", "127.0.0.11:", "0.0.0.0:5432");
        } finally {
            runtime.remove(container);
            docker("network", "rm", "database");
        }
    }

    @Test
    void anEarlyFailureIsKnownBeforeTheEngineChecks() throws Exception {
        ContainerRef container = start(SERVER, "health { test: ['CMD-SHELL', '[ -e /tmp/up ] || exit 3'] }");
        FutureTask<Optional<ContainerHealth>> health = new FutureTask<>(() -> runtime.awaitHealth(container, STARTING));
        Thread.ofVirtual().start(health);

        await().untilAsserted(() -> assertThat(runtime.lastFailedCheck(container)).contains(FailedCheck.exited(3, "")));
        exec(container, "touch /tmp/up");

        assertThat(health.get()).contains(PASSING);
        assertThat(runtime.lastFailedCheck(container)).isEmpty();
    }

    @Test
    void earlyFailuresDoNotCount() throws Exception {
        ContainerRef container = start(SERVER, """
                health { test: ['CMD-SHELL', 'echo >>/tmp/checks; seq 100000 && [ $(wc -l </tmp/checks) = 4 ]']
                         retries: 1 }""");

        assertThat(runtime.awaitHealth(container, STARTING)).contains(PASSING);

        assertThat(docker("inspect", "-f", "{{.State.Health.Status}} {{.State.Health.FailingStreak}}", container.id()))
                .isEqualTo("starting 0");
    }

    @Test
    void checksGoOnAfterAPassEvenIfNothingListensAnyMore() throws Exception {
        ContainerRef container = start("httpd -f -p 8080 & echo $! >/tmp/pid; wait; exec sleep 1000",
                "health { test: ['CMD-SHELL', 'netstat -ltn | grep :8080'] retries: 1 }");
        assertThat(runtime.awaitHealth(container, STARTING)).contains(PASSING);

        exec(container, "kill $(cat /tmp/pid)");
        assertThat(runtime.awaitHealth(container, PASSING)).contains(FAILING);

        docker("exec", container.id(), "httpd", "-p", "8080");
        assertThat(runtime.awaitHealth(container, FAILING)).contains(PASSING);
    }

    /** The interval leaves no time for early checks. */
    @Test
    void theEngineFailsAndConfirmsAProvisionalPassAlsoInTheStartPeriod() throws Exception {
        ContainerRef container = start(SERVER,
                "health { test: ['CMD', 'ls', '/tmp/up'] interval { seconds: 1 } start_period { seconds: 600 }"
                        + " start_interval { seconds: 1 } }");
        assertThat(runtime.awaitHealth(container, PASSING)).contains(FAILING);

        exec(container, "touch /tmp/up");

        assertThat(runtime.awaitHealth(container, FAILING)).contains(new ContainerHealth.Healthy());
    }

    @Test
    void aCheckThatHangsIsKilledBeforeTheNextBegins() throws Exception {
        ContainerRef container = start(SERVER, """
                health { test: ['CMD-SHELL', 'if mkdir /tmp/first; then sleep 1000; true; else ps >/tmp/processes; fi']
                         timeout { seconds: 2 } }""");

        assertThat(runtime.awaitHealth(container, STARTING)).contains(PASSING);

        assertThat(exec(container, "cat /tmp/processes").lines()).noneMatch(line -> line.endsWith("sleep 1000"));
    }

    /** The engine's check takes two seconds, during which the agent looks for checks that it has abandoned. */
    @Test
    void aCheckOfTheEngineIsNeverKilled() throws Exception {
        ContainerRef container = start("exec sleep 1000",
                "health { test: ['CMD', 'sleep', '2'] interval { seconds: 1 } retries: 1 }");

        assertThat(runtime.awaitHealth(container, STARTING)).containsInstanceOf(ContainerHealth.Healthy.class);
    }

    /** Only the first check passes. Each records its circumstances. */
    @Test
    void theEngineRunsTheSameCommandAndStillDecidesAlsoAfterARestartOfTheAgent() throws Exception {
        ContainerRef container = start(SERVER, """
                user: 'postgres' dir: '/tmp' env: 'COLOR=red'
                health { test: ['CMD-SHELL', 'echo $0 $(id) $(tty) $(env | sort) >>checks; mkdir first 2>/dev/null']
                         interval { seconds: 12 } retries: 1 }""");
        assertThat(runtime.awaitHealth(container, STARTING)).contains(PASSING);

        try (DockerRuntime restarted = new DockerRuntime(DOCKER.engine().address());
                var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<Optional<ContainerHealth>> adopted =
                    threads.submit(() -> restarted.awaitHealth(container, STARTING));

            assertThat(runtime.awaitHealth(container, FAILING)).contains(new ContainerHealth.Unhealthy(""));
            assertThat(adopted.get()).contains(new ContainerHealth.Unhealthy(""));
        }
        assertThat(exec(container, "sort -u checks")).hasLineCount(1).contains("uid=999", "COLOR=red");
    }

    @Test
    void someContainersWaitForTheEngineAndReportThat() throws Exception {
        String health = "health { test: ['CMD-SHELL', '%s'] interval { seconds: 7 } start_interval { seconds: %d } }";
        Map<String, ContainerRef> containers = Map.of(
                "loopback", prepare("exec httpd -f -p 127.0.0.1:8080", health.formatted("true", 5)),
                "kill", prepare(SERVER, health.formatted("true || kill 1", 5)),
                "opted out", prepare(SERVER, health.formatted("true", 7)));
        Map<String, Future<Optional<ContainerHealth>>> results = new HashMap<>();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            containers.forEach((name, container) -> results.put(name,
                    threads.submit(() -> runtime.awaitHealth(runtime.start(container).container(), STARTING))));
        }

        assertThat(results).allSatisfy((name, result) -> assertThat(result.resultNow()).as(name).get()
                .isInstanceOfSatisfying(ContainerHealth.Healthy.class,
                        healthy -> assertThat(healthy.checkWait()).isGreaterThanOrEqualTo(Duration.ofSeconds(7))));
    }

    @Test
    void theListenersOfTheHostSayNothingAboutAContainerOnItsNetwork() throws Exception {
        for (String network : List.of("bridge", "host")) {
            String id = docker("run", "-d", "--network", network, IMAGE, "sleep", "1000").lines().toList().getLast();
            try (EngineConnection engine = new EngineConnection(DOCKER.engine().address())) {
                ContainerInspection inspection = ContainerInspection.of(
                        engine.query(Duration.ofMinutes(1)).container(id),
                        false, false);

                assertThat(new EarlyChecker(engine, new ContainerRef("task", id)).appliesTo(inspection))
                        .isEqualTo(network.equals("bridge"));
            } finally {
                docker("rm", "-f", id);
            }
        }
    }

    private ContainerRef start(String script, String settings) throws Exception {
        return runtime.start(prepare(script, settings)).container();
    }

    private ContainerRef prepare(String script, String settings) throws Exception {
        ContainerSpec.Builder spec = TextFormat.parse(settings, ContainerSpec.class).toBuilder().setImage(IMAGE)
                .addAllCommand(List.of("sh", "-c", script));
        return runtime.prepare(DOCKER.scope(), new ContainerRequest("task" + UUID.randomUUID(), "service-1", "web", 1,
                1, TaskSpec.newBuilder().setContainer(spec).build(), Optional.empty())).container();
    }

    private static String exec(ContainerRef container, String script) throws Exception {
        return docker("exec", container.id(), "sh", "-c", script);
    }

    private static String docker(String... arguments) throws Exception {
        return DOCKER.engine().docker(arguments).strip();
    }
}
