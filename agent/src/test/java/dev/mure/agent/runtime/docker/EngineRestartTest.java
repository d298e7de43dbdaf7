package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.TaskSpec;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests containers whose engine restarts (as in an upgrade or a reboot), crashes or hangs. Uses a dedicated engine,
 * because an engine that has run many containers starts slowly after a crash.
 */
@Order(1)
@Timeout(180)
@Tag("long")
@Tag("runtimes")
class EngineRestartTest {

    private static final String RUN_UNTIL_STOPPED = "trap 'exit 0' TERM; while :; do sleep 0.1; done";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration DETECTION_TIMEOUT = Duration.ofSeconds(20);
    private static final ContainerState LOST_WITH_ENGINE =
            new ContainerState.Lost("exited when the container engine was restarted");

    @RegisterExtension
    static final BridgedRuntime DOCKER = new BridgedRuntime();

    private final DockerRuntime runtime = DOCKER.runtime();
    private final NodeScope scope = DOCKER.scope();

    /**
     * On SIGTERM a server may exit with 0, 143 or any other code; none of them indicates its own failure or success.
     */
    @Test
    void containersStoppedByAnEngineRestartAreLost() throws Exception {
        ContainerRef exitsWithZero = start(RUN_UNTIL_STOPPED);
        ContainerRef exitsWithError = start("trap 'exit 143' TERM; while :; do sleep 0.1; done");
        ContainerRef exitedBefore = start("exit 3");
        assertThat(runtime.await(exitedBefore)).isEqualTo(new ContainerState.Exited(3, ""));
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<ContainerState>> exits = List.of(threads.submit(() -> awaitExit(exitsWithZero)),
                    threads.submit(() -> awaitExit(exitsWithError)));

            DOCKER.engine().restart();

            assertThat(exits).allSatisfy(exit -> assertThat(exit).succeedsWithin(TIMEOUT).isEqualTo(LOST_WITH_ENGINE));
        }
    }

    @Test
    void aRestartedAgentDetectsContainersLostWithTheEngine() throws Exception {
        ContainerRef stopped = start(RUN_UNTIL_STOPPED);
        DOCKER.engine().restart();
        ContainerRef lost = start("while :; do sleep 0.1; done");
        DOCKER.engine().crashAndRestart();
        ContainerRef exited = start("exit 0");
        await().atMost(TIMEOUT).ignoreExceptionsInstanceOf(ContainerRuntimeException.class).untilAsserted(
                () -> assertThat(runtime.await(exited)).isEqualTo(new ContainerState.Exited(0, "")));

        try (DockerRuntime restarted = new DockerRuntime(DOCKER.engine().address())) {
            assertThat(restarted.listContainers(scope))
                    .extracting(ExistingContainer::container, ExistingContainer::state)
                    .containsExactlyInAnyOrder(org.assertj.core.api.Assertions.tuple(stopped, LOST_WITH_ENGINE),
                            org.assertj.core.api.Assertions.tuple(lost, LOST_WITH_ENGINE),
                            org.assertj.core.api.Assertions.tuple(exited, new ContainerState.Exited(0, "")));
        }
    }

    @Test
    void reconnectsAfterAnEngineCrash() throws Exception {
        ContainerRef running = start(RUN_UNTIL_STOPPED);
        ContainerRef prepared = runtime.prepare(scope, request("exit 6", ContainerSpec.newBuilder())).container();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<ContainerState> exit = threads.submit(() -> runtime.await(running));
            DOCKER.engine().crashAndRestart();
            assertThat(exit).failsWithin(DETECTION_TIMEOUT).withThrowableThat().havingCause().isInstanceOfSatisfying(
                    ContainerRuntimeException.class,
                    failure -> assertThat(failure.kind()).isEqualTo(ContainerRuntimeException.Kind.UNREACHABLE));
        }

        assertThat(eventually(() -> runtime.listContainers(scope))).hasSize(2);
        // Without live-restore the engine kills containers that still run, but their final state is still known.
        assertThat(eventually(() -> runtime.await(running))).isInstanceOfAny(ContainerState.Exited.class,
                ContainerState.Lost.class);
        eventually(() -> runtime.start(prepared));
        assertThat(eventually(() -> runtime.await(prepared))).isEqualTo(new ContainerState.Exited(6, ""));
    }

    @Test
    void reportsHealthAgainAfterAnEngineCrash() throws Exception {
        assertThat(runtime.awaitHealth(startHealthy(), new ContainerHealth.Starting()))
                .contains(new ContainerHealth.Healthy());
        DOCKER.engine().crashAndRestart();
        ContainerRef second = startHealthy();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            assertThat(
                    threads.submit(() -> eventually(() -> runtime.awaitHealth(second, new ContainerHealth.Starting()))))
                    .succeedsWithin(DETECTION_TIMEOUT)
                    .isEqualTo(Optional.of(new ContainerHealth.Healthy()));
        }
    }

    /**
     * The engine counts checks that it could not run as failed, and reports unhealthy until the first check after it
     * recovers.
     */
    @Test
    void aHangingEngineDoesNotMakeATaskUnhealthy() throws Exception {
        ContainerRef container = start(request(RUN_UNTIL_STOPPED, ContainerSpec.newBuilder()
                .setHealth(HealthConfig.newBuilder()
                        .addAllTest(List.of("CMD-SHELL", "[ ! -e /sick ]"))
                        .setInterval(com.google.protobuf.Duration.newBuilder().setSeconds(2))
                        .setTimeout(com.google.protobuf.Duration.newBuilder().setSeconds(5))
                        .setRetries(1))));
        assertThat(runtime.awaitHealth(container, new ContainerHealth.Starting()))
                .contains(new ContainerHealth.Healthy());
        DOCKER.engine().hang();
        try {
            await().atMost(TIMEOUT).until(() -> engineReports("unhealthy", container));
        } finally {
            DOCKER.engine().resume();
        }
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<Optional<ContainerHealth>> healthChange =
                    threads.submit(
                            () -> eventually(() -> runtime.awaitHealth(container, new ContainerHealth.Healthy())));
            assertThat(runtime.find(scope, container.taskId())).get()
                    .extracting(ExistingContainer::health).isNotInstanceOf(ContainerHealth.Unhealthy.class);
            await().atMost(TIMEOUT).until(() -> engineReports("healthy", container));
            assertThat(healthChange).isNotDone();

            DOCKER.engine().docker("exec", container.id(), "sh", "-c", ">/sick");

            assertThat(healthChange).succeedsWithin(TIMEOUT).isEqualTo(Optional.of(new ContainerHealth.Unhealthy("")));
        }
    }

    private static boolean engineReports(String health, ContainerRef container) throws Exception {
        return DOCKER.engine().docker("inspect", "--format", "{{.State.Health.Status}}", container.id()).strip()
                .equals(health);
    }

    private ContainerRef startHealthy() {
        return start(request(RUN_UNTIL_STOPPED, ContainerSpec.newBuilder()
                .setHealth(HealthConfig.newBuilder()
                        .addAllTest(List.of("CMD-SHELL", "exit 0"))
                        .setInterval(com.google.protobuf.Duration.newBuilder().setNanos(100_000_000)))));
    }

    /** Waits for the exit and retries on engine errors, as task supervision does. */
    private ContainerState awaitExit(ContainerRef container) {
        return eventually(() -> runtime.await(container));
    }

    private ContainerRef start(String script) {
        return start(request(script, ContainerSpec.newBuilder()));
    }

    private ContainerRef start(ContainerRequest request) {
        return eventually(() -> {
            ContainerRef container = runtime.prepare(scope, request).container();
            runtime.start(container);
            return container;
        });
    }

    private static ContainerRequest request(String script, ContainerSpec.Builder spec) {
        spec.setImage(PrivateEngine.IMAGE).addAllCommand(List.of("/bin/sh", "-c", script));
        return new ContainerRequest("task" + UUID.randomUUID(), "service-1", "web", 1, 1,
                TaskSpec.newBuilder().setContainer(spec).build(), Optional.empty());
    }

    /** Retries the call, because each connection from before a restart fails once. */
    private static <T> T eventually(Callable<T> call) {
        return await().atMost(TIMEOUT).ignoreExceptionsInstanceOf(ContainerRuntimeException.class).until(call,
                _ -> true);
    }
}
