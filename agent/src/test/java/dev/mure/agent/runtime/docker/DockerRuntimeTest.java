package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.entry;
import static org.awaitility.Awaitility.await;

import com.github.dockerjava.api.model.HostConfig;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeContract;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.StopSignal;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.images.ImagePuller;
import dev.mure.agent.runtime.docker.images.PulledImages;
import dev.mure.agent.runtime.docker.images.RegistryAccess;
import dev.mure.agent.runtime.docker.images.SharedPulls;
import dev.mure.node.registry.DockerLogins;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.Label;
import dev.mure.v1.ResourceAmounts;
import dev.mure.v1.Resources;
import dev.mure.v1.TaskSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Order(1)
@Tag("long")
@Tag("runtimes")
class DockerRuntimeTest extends ContainerRuntimeContract {

    private static PrivateEngine engine;
    private static FakeRegistry registry;

    @BeforeAll
    static void startEngine() throws Exception {
        engine = PrivateEngine.startOrSkip();
        registry = new FakeRegistry();
    }

    @AfterAll
    static void stopEngine() throws Exception {
        if (engine != null) {
            registry.close();
            engine.stop();
        }
    }

    @Override
    protected ContainerRuntime open(NodeScope node) {
        return new DockerRuntime(engine.address());
    }

    @Override
    protected String image() {
        return PrivateEngine.IMAGE;
    }

    @Override
    protected String imageWithHealthCheck() {
        return PrivateEngine.IMAGE_WITH_HEALTH_CHECK;
    }

    @Override
    protected String scratchFile() {
        return "/scratch";
    }

    @Override
    protected String missingImage() {
        return registry.image("nothing");
    }

    private static DockerRuntime runtimeWithoutPullRetries() {
        return new DockerRuntime(engine.address(), DockerLogins.NONE, DockerFiles.NONE, PulledImages.inMemory(),
                new SharedPulls.RetryPolicy(Duration.ofMillis(10), Duration.ofMillis(10), Duration.ZERO));
    }

    @Test
    void anUnreachableRegistryIsATransientRegistryFailure() {
        ContainerSpec spec = ContainerSpec.newBuilder().setImage("localhost:1/web:1").build();
        try (DockerRuntime dedicated = runtimeWithoutPullRetries()) {
            assertThatExceptionOfType(ContainerRuntimeException.class)
                    .isThrownBy(() -> dedicated.prepare(scope, request(spec)))
                    .withMessageStartingWith("registry localhost:1 is out of reach (")
                    .returns(Code.REGISTRY_UNREACHABLE, failure -> failure.error().code())
                    .extracting(ContainerRuntimeException::kind)
                    .isEqualTo(ContainerRuntimeException.Kind.REGISTRY);
        }
    }

    @Test
    void tasksShareOnePullWhileTheRegistryIsBusy() throws Exception {
        registry.push("team/wanted", "wanted");
        registry.setBusy(true);
        List<String> problems = new CopyOnWriteArrayList<>();
        ContainerSpec spec = ContainerSpec.newBuilder().setImage(registry.image("team/wanted")).build();
        try (DockerRuntime dedicated = new DockerRuntime(engine.address(), DockerLogins.NONE, DockerFiles.NONE,
                PulledImages.inMemory(),
                new SharedPulls.RetryPolicy(Duration.ofMillis(10), Duration.ofMillis(200), Duration.ofHours(1)));
                var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<ExistingContainer>> tasks = Stream.generate(() -> request(spec)).limit(3)
                    .map(request -> threads
                            .submit(() -> dedicated.prepare(scope, request, error -> problems.add(error.text()))))
                    .toList();
            await().atMost(TIMEOUT)
                    .until(() -> problems.stream().filter(problem -> problem.contains(" is busy (toomanyrequests: "))
                            .count() > 2);
            registry.setBusy(false);
            assertThat(tasks).allSatisfy(task -> assertThat(task).succeedsWithin(TIMEOUT));
        } finally {
            registry.setBusy(false);
        }
    }

    @Test
    void aPullCanBeInterrupted() throws Exception {
        ContainerSpec spec = ContainerSpec.newBuilder().setImage(registry.image("slow")).build();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            CompletableFuture<Thread> puller = new CompletableFuture<>();
            Future<Boolean> interrupted = threads.submit(() -> {
                puller.complete(Thread.currentThread());
                try {
                    runtime.prepare(scope, request(spec));
                    return false;
                } catch (InterruptedException e) {
                    return true;
                }
            });
            registry.awaitSlowRequest();
            puller.get().interrupt();
            assertThat(interrupted).succeedsWithin(TIMEOUT).isEqualTo(true);
        }
    }

    @Test
    void abortsAPullWithoutProgress() throws Exception {
        try (EngineConnection connection = new EngineConnection(engine.address())) {
            ImagePuller puller = new ImagePuller(connection, Duration.ofMillis(300));
            assertThatExceptionOfType(ContainerRuntimeException.class)
                    .isThrownBy(() -> puller.pull(RegistryAccess.of(
                            ImageName.parse(registry.image("slow")), Optional.empty(), DockerLogins.NONE), _ -> {}))
                    .withMessageContaining("no progress for ")
                    .extracting(ContainerRuntimeException::kind)
                    .isEqualTo(ContainerRuntimeException.Kind.REGISTRY);
        }
    }

    @Test
    void aMissingEngineIsUnreachable() {
        try (DockerRuntime unreachable = new DockerRuntime("unix:///nonexistent/docker.sock")) {
            assertThatExceptionOfType(ContainerRuntimeException.class).isThrownBy(unreachable::describe)
                    .withMessageContaining("unix:///nonexistent/docker.sock")
                    .extracting(ContainerRuntimeException::kind)
                    .isEqualTo(ContainerRuntimeException.Kind.UNREACHABLE);
        }
    }

    @Test
    void theContainerIsNamedAndLabelled() throws Exception {
        ContainerSpec.Builder spec = ContainerSpec.newBuilder()
                .addLabels(Label.newBuilder().setKey("team").setValue("a"))
                .addLabels(Label.newBuilder().setKey(ContainerLabels.NODE).setValue("forged"))
                .setHostname("box")
                .setUser("0:0");
        ContainerRequest request = request("exit 0", spec);
        ExistingContainer prepared = runtime.prepare(scope, request);
        try (EngineConnection connection = new EngineConnection(engine.address())) {
            var inspection = connection.call("inspect", TIMEOUT,
                    docker -> docker.inspectContainerCmd(prepared.container().id()).exec());
            assertThat(inspection.getName()).isEqualTo("/web." + request.slot() + "." + request.taskId());
            assertThat(inspection.getConfig().getLabels()).containsEntry("team", "a")
                    .containsEntry("dev.mure.cluster", scope.clusterId())
                    .containsEntry("dev.mure.node", "node-1")
                    .containsEntry("dev.mure.task", request.taskId())
                    .containsEntry("dev.mure.revision", "1")
                    .containsEntry("dev.mure.service.id", "service-1")
                    .containsEntry("dev.mure.service.name", "web")
                    .containsEntry("dev.mure.slot", Integer.toString(request.slot()))
                    .containsEntry("com.docker.swarm.service.name", "web")
                    .containsEntry("com.docker.swarm.task.name", request.name());
            assertThat(inspection.getConfig().getHostName()).isEqualTo("box");
            assertThat(inspection.getConfig().getUser()).isEqualTo("0:0");
        }
    }

    @Test
    void aContainerNameConflictIsAnInfrastructureFailure() throws Exception {
        ContainerRequest request = request("exit 0", ContainerSpec.newBuilder());
        NodeScope other = new NodeScope(scope.clusterId(), "node-2");
        ExistingContainer conflicting = runtime.prepare(other, request);
        try {
            assertThatExceptionOfType(ContainerRuntimeException.class).isThrownBy(() -> runtime.prepare(scope, request))
                    .withMessageContaining("already in use")
                    .extracting(ContainerRuntimeException::kind)
                    .isEqualTo(ContainerRuntimeException.Kind.INFRASTRUCTURE);
        } finally {
            runtime.remove(conflicting.container());
        }
    }

    /** The exit code is 0, as on completion, so a service that restarts only on failure would lose the task. */
    @Test
    void anExternallyStoppedContainerIsLostNotCompleted() throws Exception {
        ContainerRef container = start("trap 'exit 0' TERM; echo ready; while :; do sleep 0.1; done");
        awaitOutput(container, "ready");
        try (EngineConnection connection = new EngineConnection(engine.address());
                var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<ContainerState> exit = threads.submit(() -> runtime.await(container));
            connection.run("restart", TIMEOUT, docker -> docker.restartContainerCmd(container.id()).exec());
            assertThat(exit).succeedsWithin(TIMEOUT)
                    .isEqualTo(new ContainerState.Lost("its container was stopped outside Mure"));
        }
    }

    @ParameterizedTest
    @CsvSource({"'', USR1, false", "'', HUP, false", "SIGUSR2, USR1, false", "SIGUSR2, USR2, true",
        "SIGIOT, ABRT, true",
        "SIGUSR2, TERM, true", "'', INT, true", "'', KILL, true"})
    void onlyASignalThatStopsAContainerMakesItLost(String stopSignal, String signal, boolean lost) throws Exception {
        ContainerRef container = runtime.prepare(scope,
                request("trap 'exit 0' HUP INT ABRT USR1 USR2 TERM; echo ready; sleep 1000 & wait",
                        ContainerSpec.newBuilder().setStopSignal(stopSignal)))
                .container();
        runtime.start(container);
        awaitOutput(container, "ready");
        String _ = engine.docker("kill", "--signal", signal, container.id());
        assertThat(runtime.await(container)).isEqualTo(lost
                ? new ContainerState.Lost("its container was stopped outside Mure")
                : new ContainerState.Exited(0, ""));
    }

    @Test
    void anotherSignalIsNotTakenForTheStopSignal() throws Exception {
        ContainerRef container = start("trap '' HUP TERM; echo ready; sleep 1000");
        awaitOutput(container, "ready");
        StopSignal signal = runtime.stopSignal(container).orElseThrow();
        String _ = engine.docker("kill", "--signal", "HUP", container.id());
        assertThat(signal.wasSent(Duration.ofHours(1))).isFalse();
        signal.send();
        assertThat(signal.wasSent(Duration.ofHours(1))).isTrue();
    }

    @Test
    void startingAPrunedContainerFailsWithNoSuchContainer() throws Exception {
        ContainerRef container = prepare("exit 0").container();
        String _ = engine.docker("container", "prune", "--force");
        assertThatExceptionOfType(ContainerRuntimeException.class).isThrownBy(() -> runtime.start(container))
                .extracting(ContainerRuntimeException::kind)
                .isEqualTo(ContainerRuntimeException.Kind.NO_SUCH_CONTAINER);
    }

    @Test
    void detectsAnExternalRestart() throws Exception {
        ContainerRef container = start("exit 0");
        assertThat(runtime.await(container)).isEqualTo(new ContainerState.Exited(0, ""));
        try (EngineConnection connection = new EngineConnection(engine.address());
                var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            ContainerRef running = start(RUN_UNTIL_STOPPED);
            stop(running);
            Future<Boolean> restarted = threads.submit(() -> runtime.awaitRestart(running));
            connection.run("restart", TIMEOUT, docker -> docker.restartContainerCmd(running.id()).exec());
            assertThat(restarted).succeedsWithin(TIMEOUT).isEqualTo(true);
            assertThat(stateOf(running)).isInstanceOf(ContainerState.Running.class);
        }
        runtime.remove(container);
        assertThat(runtime.awaitRestart(container)).isFalse();
    }

    @Test
    void waitsForManyContainersConcurrently() throws Exception {
        int count = 30;
        List<ContainerRef> containers = new java.util.ArrayList<>();
        for (int i = 0; i < count; i++) {
            containers.add(prepare("trap 'exit 1' TERM; while :; do sleep 1; done").container());
        }
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<ContainerState>> exits = containers.stream().map(container -> threads.submit(() -> {
                runtime.start(container);
                return runtime.await(container);
            })).toList();
            for (ContainerRef container : containers) {
                org.awaitility.Awaitility.await().atMost(TIMEOUT)
                        .until(() -> stateOf(container) instanceof ContainerState.Running);
                var _ = threads.submit(() -> {
                    runtime.kill(container);
                    return true;
                });
            }
            for (Future<ContainerState> exit : exits) {
                assertThat(exit).succeedsWithin(Duration.ofSeconds(60)).isInstanceOf(ContainerState.Exited.class);
            }
        }
    }

    @Test
    void limitsAndReservationsReachTheEngine() throws Exception {
        ContainerRequest request = withTask(request("exit 0", ContainerSpec.newBuilder()), task -> task
                .setResources(Resources.newBuilder()
                        .setLimits(ResourceAmounts.newBuilder().setNanoCpus(500_000_000).setMemoryBytes(64 << 20))
                        .setReservations(ResourceAmounts.newBuilder().setNanoCpus(1_000_000_000)
                                .setMemoryBytes(32 << 20))));
        ExistingContainer prepared = runtime.prepare(scope, request);
        try (EngineConnection connection = new EngineConnection(engine.address())) {
            HostConfig hostConfig = connection.call("inspect", TIMEOUT,
                    docker -> docker.inspectContainerCmd(prepared.container().id()).exec().getHostConfig());
            assertThat(hostConfig.getNanoCPUs()).isEqualTo(500_000_000);
            assertThat(hostConfig.getMemory()).isEqualTo(64 << 20);
            assertThat(hostConfig.getMemoryReservation()).isEqualTo(32 << 20);
        }
    }

    /**
     * The options also apply to the first container, with which the runtime detects that this engine does not rotate
     * logs.
     */
    @Test
    void appliesTerminalGroupsAndReadOnlyRootFilesystem() throws Exception {
        ContainerSpec.Builder spec =
                ContainerSpec.newBuilder().setTty(true).addGroups("4711").setReadOnly(true).setInit(true);
        String script = """
                test -t 1 || exit 9
                while read key value; do test $key = Groups: && echo $value; done </proc/self/status
                echo text >/file || exit 3""";
        ContainerRef container = runtime.prepare(scope, request(script, spec)).container();
        runtime.start(container);

        assertThat(runtime.await(container)).isEqualTo(new ContainerState.Exited(3, ""));
        assertThat(runtime.logs(container, 10)).hasSize(2)
                .satisfies(lines -> assertThat(lines.getFirst().split(" ")).contains("4711"))
                .satisfies(lines -> assertThat(lines.getLast()).containsIgnoringCase("read-only"));
    }

    @Test
    void limitsTheLogSizeByDefault() throws Exception {
        for (int i = 0; i < 2; i++) {
            ExistingContainer prepared = prepare("exit 0");
            assertThat(logConfig(engine, prepared)).containsEntry("max-size", "16777216").containsEntry("max-file",
                    "2");
            assertThat(runtime.listContainers(scope)).hasSize(i + 1);
        }
    }

    @Test
    void keepsTheLogOptionsOfTheEngine() throws Exception {
        PrivateEngine dedicated = PrivateEngine.startOrSkip("--log-opt", "max-size=1m");
        try (DockerRuntime other = new DockerRuntime(dedicated.address())) {
            for (int i = 0; i < 2; i++) {
                ExistingContainer prepared = other.prepare(scope, request("exit 0", ContainerSpec.newBuilder()));
                assertThat(logConfig(dedicated, prepared)).containsExactly(entry("max-size", "1m"));
            }
        } finally {
            dedicated.stop();
        }
    }

    private static Map<String, String> logConfig(PrivateEngine engine, ExistingContainer existing) throws Exception {
        try (EngineConnection connection = new EngineConnection(engine.address())) {
            return connection.call("inspect", TIMEOUT,
                    docker -> docker.inspectContainerCmd(existing.container().id()).exec()
                            .getHostConfig().getLogConfig().getConfig());
        }
    }

    @ParameterizedTest(name = "{1}")
    @CsvSource(delimiter = '|', textBlock = """
            x=aaaaaaaa; while :; do x=$x$x; done           | 137 | out of memory
            (x=aaaaaaaa; while :; do x=$x$x; done); exit 5 | 5   | one of its processes was killed for lack of memory
            """)
    void reportsAnOutOfMemoryKill(String script, int code, String cause) throws Exception {
        ContainerRequest request = withTask(
                request(script, ContainerSpec.newBuilder()),
                task -> task.setResources(Resources.newBuilder()
                        .setLimits(ResourceAmounts.newBuilder().setMemoryBytes(16 << 20))));
        ContainerRef container = runtime.prepare(scope, request).container();
        runtime.start(container);
        ContainerState exit = new ContainerState.Exited(code, cause, code == 137);
        assertThat(runtime.await(container)).isEqualTo(exit);
        assertThat(stateOf(container)).isEqualTo(exit);
    }

    @Test
    void aLimitBeyondTheHostCapacityIsAnInfrastructureFailure() {
        ContainerRequest request = withTask(request("exit 0", ContainerSpec.newBuilder()),
                task -> task.setResources(Resources.newBuilder()
                        .setLimits(ResourceAmounts.newBuilder().setNanoCpus(100_000_000_000_000L))));
        assertThatExceptionOfType(ContainerRuntimeException.class).isThrownBy(() -> runtime.prepare(scope, request))
                .extracting(ContainerRuntimeException::kind)
                .isEqualTo(ContainerRuntimeException.Kind.INFRASTRUCTURE);
    }

    @Test
    void anUnknownUserIsAnApplicationFailure() throws Exception {
        ContainerRef container =
                runtime.prepare(scope, request("exit 0", ContainerSpec.newBuilder().setUser("nobody-here")))
                        .container();
        assertThatExceptionOfType(ContainerRuntimeException.class).isThrownBy(() -> runtime.start(container))
                .withMessageContaining("nobody-here")
                .extracting(ContainerRuntimeException::kind)
                .isEqualTo(ContainerRuntimeException.Kind.APPLICATION);
    }

    /** The engine reports a paused container as unhealthy, because it cannot run the check. */
    @Test
    void aPausedContainerIsNotUnhealthy() throws Exception {
        ContainerRef container = startHealthy();
        assertThat(runtime.awaitHealth(container, new ContainerHealth.Starting()))
                .contains(new ContainerHealth.Healthy());
        try (EngineConnection connection = new EngineConnection(engine.address())) {
            connection.run("pause", TIMEOUT, docker -> docker.pauseContainerCmd(container.id()).exec());
            assertThat(runtime.find(scope, container.taskId())).get().satisfies(existing -> {
                assertThat(existing.state()).isInstanceOf(ContainerState.Running.class);
                assertThat(existing.health()).isNotInstanceOf(ContainerHealth.Unhealthy.class);
            });
            connection.run("unpause", TIMEOUT, docker -> docker.unpauseContainerCmd(container.id()).exec());
        }
    }

    private ContainerRef startHealthy() throws Exception {
        ContainerSpec.Builder spec = ContainerSpec.newBuilder()
                .setHealth(HealthConfig.newBuilder()
                        .addAllTest(List.of("CMD-SHELL", "exit 0"))
                        // A long interval avoids pausing during the next check: the engine does not respond about a
                        // container while it starts a check in it.
                        .setInterval(com.google.protobuf.Duration.newBuilder().setSeconds(1)));
        ContainerRef container = runtime.prepare(scope, request(RUN_UNTIL_STOPPED, spec)).container();
        runtime.start(container);
        return container;
    }

    @Test
    void reportsTheDigestOfAPulledImage() throws Exception {
        String digest = registry.push("team/web", "first");
        ContainerRequest request = request(ContainerSpec.newBuilder().setImage(registry.image("team/web")).build());
        ExistingContainer prepared = runtime.prepare(scope, request);
        assertThat(prepared.imageDigest()).contains(digest);
        assertThat(runtime.listContainers(scope)).containsExactly(prepared);
    }

    @Test
    void aLocalImageHasNoDigest() throws Exception {
        assertThat(prepare("exit 0").imageDigest()).isEmpty();
    }

    @Test
    void aDigestPinsTheImageEvenIfTheTagMoves() throws Exception {
        String first = registry.push("team/moved", "first");
        runtime.prepare(scope, request(ContainerSpec.newBuilder().setImage(registry.image("team/moved")).build()));
        String second = registry.push("team/moved", "second");
        int requestsBefore = registry.requestCount();

        ExistingContainer local = runtime.prepare(scope, pinned("team/moved", first));
        assertThat(local.imageDigest()).contains(first);
        assertThat(labelOf(local)).isEqualTo("first");
        assertThat(registry.requestCount()).isEqualTo(requestsBefore);

        ExistingContainer pulled = runtime.prepare(scope, pinned("team/moved", second));
        assertThat(labelOf(pulled)).isEqualTo("second");
        assertThat(runtime.find(scope, pulled.container().taskId())).contains(pulled);
        assertThat(pulled.imageDigest()).contains(second);
        assertThat(labelOf(runtime.prepare(scope, pinned("team/moved", first)))).isEqualTo("first");
    }

    @Test
    void anUnknownDigestIsAnImageFailure() {
        assertThatExceptionOfType(ContainerRuntimeException.class)
                .isThrownBy(() -> runtime.prepare(scope, pinned("team/none", "sha256:" + "0".repeat(64))))
                .withMessageContaining("team/none:1@sha256:000")
                .extracting(ContainerRuntimeException::kind)
                .isEqualTo(ContainerRuntimeException.Kind.IMAGE);
    }

    private ContainerRequest pinned(String repository, String digest) {
        ContainerRequest base = request(ContainerSpec.newBuilder().setImage(registry.image(repository)).build());
        return new ContainerRequest(base.taskId(), base.serviceId(), base.serviceName(), base.revision(),
                base.slot(), base.task(), Optional.of(digest));
    }

    private static String labelOf(ExistingContainer existing) throws Exception {
        try (EngineConnection connection = new EngineConnection(engine.address())) {
            return connection.call("inspect", TIMEOUT, docker -> Objects.requireNonNull(
                    docker.inspectContainerCmd(existing.container().id()).exec().getConfig().getLabels())
                    .getOrDefault("label", ""));
        }
    }

    private static ContainerRequest withTask(ContainerRequest base, UnaryOperator<TaskSpec.Builder> change) {
        return new ContainerRequest(base.taskId(), base.serviceId(), base.serviceName(), base.revision(),
                base.slot(), change.apply(base.task().toBuilder()).build(), base.imageDigest());
    }
}
