package dev.mure.agent.runtime.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeContract;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.LogRetention;
import dev.mure.agent.runtime.NeighbourContainer;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.task.probe.SampleProbes;
import dev.mure.agent.task.probe.ScriptedServer;
import dev.mure.agent.task.probe.TaskProber;
import dev.mure.node.Directories;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.IngressPort;
import dev.mure.v1.PortConfig;
import dev.mure.v1.TaskSpec;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("long")
@Tag("runtimes")
@Isolated("another thread's new process could keep a new script open for writing, so that it cannot run")
class ProcessRuntimeTest extends ContainerRuntimeContract {

    @TempDir
    Path directory;

    @BeforeEach
    void createImages() throws IOException {
        image("box/1", "{}");
        image("checked/1", "{'config': {'Healthcheck': {'Test': ['CMD-SHELL', '" + HEALTH_CHECK.replace("\"", "\\'")
                + "'], 'Interval': 100000000, 'Retries': 2}}}");
    }

    @Override
    protected ContainerRuntime open(NodeScope node) throws IOException {
        return new ProcessRuntime(directory.resolve("images"), stateDirectory(node), "1.2.3");
    }

    @Override
    protected String image() {
        return "box:1";
    }

    @Override
    protected String imageWithHealthCheck() {
        return "checked:1";
    }

    @Override
    protected String scratchFile() {
        return directory.resolve(UUID.randomUUID().toString()).toString();
    }

    @Override
    protected String missingImage() {
        return "box:2";
    }

    /** Simulates a host that joined as a new node after its data directory was wiped. */
    @Test
    void findsAndRemovesATaskOfAnotherNodeEvenWithoutItsDirectory() throws Exception {
        for (boolean wiped : new boolean[]{true, false}) {
            NodeScope old = new NodeScope(scope.clusterId(), "old-" + UUID.randomUUID());
            ContainerRuntime oldRuntime = openTracked(old);
            ContainerRef leftover =
                    oldRuntime.prepare(old, request("echo ready; " + RUN_UNTIL_STOPPED, ContainerSpec.newBuilder()))
                            .container();
            oldRuntime.start(leftover);
            await().atMost(TIMEOUT).until(() -> oldRuntime.logs(leftover, 1).contains("ready"));
            if (wiped) {
                Directories.deleteTree(stateDirectory(old));
            }
            ContainerRuntime newRuntime = wiped ? runtime : openTracked(old);
            NeighbourContainer found = newRuntime.listNeighbours(scope).stream()
                    .filter(container -> container.nodeId().equals(old.nodeId())).findFirst().orElseThrow();
            assertThat(found.container()).isEqualTo(leftover);
            newRuntime.removeNeighbour(found);
            assertThat(newRuntime.listNeighbours(scope)).doesNotContain(found);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"../images/box:1", "box/../box:1", "box:..", "/box:1", "box:1/../1", "box//1", "Box:1", ""})
    void rejectsAReferenceOutsideTheImageDirectory(String reference) {
        ContainerSpec spec = ContainerSpec.newBuilder().setImage(reference).build();
        assertThatExceptionOfType(ContainerRuntimeException.class)
                .isThrownBy(() -> runtime.prepare(scope, request(spec)))
                .extracting(ContainerRuntimeException::kind)
                .isEqualTo(ContainerRuntimeException.Kind.IMAGE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"web", "web:latest", "library/web", "docker.io/library/web:latest"})
    void normalizesReferencesLikeDocker(String reference) throws Exception {
        image("web/latest", "{'Cmd': ['/bin/echo', 'hello']}");
        assertThat(runAndGetOutput(ContainerSpec.newBuilder().setImage(reference).build())).containsExactly("hello");
    }

    @Test
    void theImageProvidesDefaultsForTheSpec() throws Exception {
        Path image = image("team/web/2",
                "{'config': {'Entrypoint': ['./say'], 'Cmd': ['a'], 'Env': ['WHO=image', 'X=1'], 'WorkingDir': 'sub'}}");
        Files.createDirectories(image.resolve("sub"));
        Path script = image.resolve("sub/say");
        Files.writeString(script, "#!/bin/sh\necho \"$WHO $X $MURE_TASK_SLOT $MURE_SERVICE_NAME $*\"\n");
        assertThat(script.toFile().setExecutable(true)).isTrue();

        ContainerSpec.Builder spec = ContainerSpec.newBuilder().setImage("team/web:2");
        assertThat(runAndGetOutput(spec.build())).containsExactly("image 1 1 web a");
        assertThat(runAndGetOutput(spec.addEnv("WHO=spec").addArgs("b").build())).containsExactly("spec 1 2 web b");
    }

    @Test
    void readsAnImageConfigWithAByteOrderMark() throws Exception {
        Path file = image("web/3", "").resolve("image.json");
        Files.writeString(file, "\uFEFF{\"Cmd\": [\"/bin/echo\", \"hello\"]}", StandardCharsets.UTF_16LE);
        assertThat(runAndGetOutput(ContainerSpec.newBuilder().setImage("web:3").build())).containsExactly("hello");
    }

    @Test
    void aMalformedImageIsAnImageFailure() throws Exception {
        image("bad/1", "[]");
        assertThatExceptionOfType(ContainerRuntimeException.class)
                .isThrownBy(() -> runtime.prepare(scope, request(ContainerSpec.newBuilder().setImage("bad:1").build())))
                .withMessageContaining("is not an OCI image config")
                .extracting(ContainerRuntimeException::kind)
                .isEqualTo(ContainerRuntimeException.Kind.IMAGE);
    }

    @Test
    void aSignalThatTheShellWouldIgnoreReachesTheCommand() throws Exception {
        for (String signal : List.of("SIGINT", "QUIT", "3")) {
            ContainerRequest request = request("exec sleep 1000", ContainerSpec.newBuilder().setStopSignal(signal));
            ContainerRef container = runtime.prepare(scope, request).container();
            runtime.start(container);
            stop(container);
            assertThat(stateOf(container)).isInstanceOfSatisfying(ContainerState.Exited.class,
                    exit -> assertThat(exit.code()).isIn(130, 131));
        }
    }

    @Test
    void aTaskCanOverrideItsPath() throws Exception {
        ContainerRequest request = request("echo $PATH", ContainerSpec.newBuilder().addEnv("PATH=/nowhere"));
        ContainerRef container = runtime.prepare(scope, request).container();
        runtime.start(container);
        assertThat(runtime.await(container)).isEqualTo(new ContainerState.Exited(0, ""));
        assertThat(runtime.logs(container, 10)).containsExactly("/nowhere");
    }

    @Test
    void anExecutablePathMayContainAnEqualsSign() throws Exception {
        Path program = Files.createDirectories(directory.resolve("a=b")).resolve("run");
        Files.writeString(program, "#!/bin/sh\necho \"$0 $1\"\n");
        assertThat(program.toFile().setExecutable(true)).isTrue();
        assertThat(runAndGetOutput(
                ContainerSpec.newBuilder().setImage(image()).addCommand(program.toString()).addArgs("c=d")
                        .build()))
                .containsExactly(program + " c=d");
    }

    @Test
    void killsChildProcessesWhenTheTaskExits() throws Exception {
        ContainerRef container = start("sleep 1000 & echo $!; exit 0");
        runtime.await(container);
        long leftover = Long.parseLong(runtime.logs(container, 1).getFirst());
        await().atMost(TIMEOUT).until(() -> ProcFiles.startTicks(leftover).isEmpty());
    }

    @Test
    void killsChildrenInOtherProcessGroupsAfterAStop() throws Exception {
        ContainerRef container = start("bash -c 'set -m; sleep 1000 & echo $!'; echo ready; " + RUN_UNTIL_STOPPED);
        awaitOutput(container, "ready");
        long leftover = Long.parseLong(runtime.logs(container, 2).getFirst());
        stop(container);
        await().atMost(TIMEOUT).until(() -> ProcFiles.startTicks(leftover).isEmpty());
    }

    @Test
    void aTaskWhoseShimWasKilledIsLostAndKilled() throws Exception {
        ContainerRef container = start("echo $$; " + RUN_UNTIL_STOPPED);
        await().atMost(TIMEOUT).until(() -> !runtime.logs(container, 1).isEmpty());
        long command = Long.parseLong(runtime.logs(container, 1).getFirst());

        Signals.sendToProcess("KILL", identity(container).pid());

        assertThat(runtime.await(container)).isInstanceOfSatisfying(ContainerState.Lost.class,
                lost -> assertThat(lost.reason()).contains("shim was killed"));
        await().atMost(TIMEOUT).until(() -> ProcFiles.startTicks(command).isEmpty());
    }

    @Test
    void doesNotSignalAProcessThatReusedTheTaskPid() throws Exception {
        ContainerRef container = prepare(RUN_UNTIL_STOPPED).container();
        Process other = new ProcessBuilder("setsid", "sleep", "1000").start();
        try {
            // Simulate files left by a task that exited long ago and whose pid was reused.
            long ticks = ProcFiles.startTicks(other.pid()).orElseThrow() - 1;
            String identity = other.pid() + " " + ticks + " " + ProcFiles.bootId() + "\n";
            Files.writeString(file(container, "identity"), identity);
            Files.writeString(file(container, "command"), identity);

            assertThat(stateOf(container)).isInstanceOf(ContainerState.Lost.class);
            stop(container);
            runtime.remove(container);
            assertThat(other.waitFor(200, TimeUnit.MILLISECONDS)).isFalse();
        } finally {
            other.destroyForcibly();
        }
    }

    @Test
    void aTaskIsLostAfterAReboot() throws Exception {
        ContainerRef container = prepare(RUN_UNTIL_STOPPED).container();
        Files.writeString(file(container, "identity"), ProcessHandle.current().pid() + " 1 another-boot\n");
        assertThat(runtime.await(container))
                .isEqualTo(new ContainerState.Lost("exited when the machine was restarted"));
    }

    /** A power failure or a full disk leaves recently written files empty or filled with zeros. */
    @ParameterizedTest
    @ValueSource(strings = {"exit", "identity", "command", "plan.json", "unhealthy"})
    void aCorruptStateFileAffectsOnlyItsTask(String lost) throws Exception {
        ContainerRef exited = start("exit 0");
        runtime.await(exited);
        ContainerRef other = start(RUN_UNTIL_STOPPED);
        for (byte[] leftover : List.of(new byte[0], new byte[3], new byte[]{(byte) 0xff, '\n'})) {
            Files.write(file(exited, lost), leftover);
            runtime.close();

            runtime = openTracked(scope);

            assertThat(runtime.listContainers(scope)).extracting(ExistingContainer::container)
                    .containsExactlyInAnyOrder(exited, other);
            assertThat(runtime.await(exited)).isInstanceOfAny(ContainerState.Exited.class, ContainerState.Lost.class);
        }
        stop(exited);
        runtime.remove(exited);
        assertThat(runtime.listContainers(scope)).extracting(ExistingContainer::container).containsExactly(other);
    }

    @Test
    void aTaskWithAnEmptyExitFileIsLost() throws Exception {
        ContainerRef container = start("exit 0");
        runtime.await(container);
        Files.write(file(container, "exit"), new byte[0]);
        assertThat(stateOf(container)).isEqualTo(new ContainerState.Lost("its exit code could not be recorded"));
        Files.writeString(file(container, "identity"), "7 1 another-boot\n");
        assertThat(stateOf(container)).isEqualTo(new ContainerState.Lost("exited when the machine was restarted"));
    }

    @Test
    void aPreparedTaskWithoutItsPlanIsLost() throws Exception {
        ContainerRef container = prepare(RUN_UNTIL_STOPPED).container();
        Files.write(file(container, "plan.json"), new byte[0]);
        assertThat(stateOf(container)).isEqualTo(new ContainerState.Lost("its process configuration was lost"));
    }

    @Test
    void onlyOneOfTwoShimsRunsTheCommand() throws Exception {
        ContainerRef container = start("echo once; " + RUN_UNTIL_STOPPED);
        awaitOutput(container, "once");
        // Simulate a shim that an agent launched just before it was killed.
        Process second = new ProcessBuilder("setsid", "/bin/sh", stateDirectory(scope).resolve("shim.sh").toString(),
                stateDirectory(scope).resolve(container.taskId()).toString(), "/bin/echo", "twice").start();
        assertThat(second.waitFor()).isZero();
        stop(container);
        assertThat(runtime.logs(container, 10)).containsOnlyOnce("once").doesNotContain("twice");
    }

    @Test
    void rotatesLongOutput() throws Exception {
        OutputLog output = new OutputLog(directory.resolve("output.log"));
        Files.write(output.file(), new byte[3 * (int) LogRetention.MAX_FILE_BYTES]);
        Files.writeString(output.file(), "last words", StandardOpenOption.APPEND);
        output.rotate();
        assertThat(output.file()).isEmptyFile();
        OutputLog older = new OutputLog(directory.resolve("output.log.1"));
        assertThat(older.file()).hasSize(LogRetention.MAX_FILE_BYTES);
        assertThat(older.tail(1)).singleElement().asString().endsWith("last words");
    }

    @Test
    void rejectsAnotherUser() {
        ContainerSpec spec =
                ContainerSpec.newBuilder().setImage(image()).addCommand("true").setUser("somebody").build();
        assertThatExceptionOfType(ContainerRuntimeException.class)
                .isThrownBy(() -> runtime.prepare(scope, request(spec)))
                .withMessageContaining("user somebody");
    }

    @Test
    void theHealthCheckUsesTheTaskEnvironmentAndDirectory() throws Exception {
        ContainerSpec.Builder spec = ContainerSpec.newBuilder()
                .addEnv("GREETING=hello")
                .setDir("/proc")
                .setHealth(HealthConfig.newBuilder()
                        .addAllTest(List.of("CMD", "sh", "-c", "echo $GREETING; pwd; echo $MURE_TASK_SLOT; exit 1"))
                        .setRetries(1)
                        .setInterval(com.google.protobuf.Duration.newBuilder().setNanos(50_000_000)));
        ContainerRequest request = request(RUN_UNTIL_STOPPED, spec);
        ContainerRef container = runtime.prepare(scope, request).container();
        runtime.start(container);
        assertThat(runtime.awaitHealth(container, new ContainerHealth.Starting()))
                .contains(new ContainerHealth.Unhealthy("hello /proc " + request.slot()));
    }

    @Test
    void aHealthCheckWithAMissingExecutableFails() throws Exception {
        ContainerSpec.Builder spec = ContainerSpec.newBuilder()
                .setHealth(HealthConfig.newBuilder()
                        .addAllTest(List.of("CMD", "not-there"))
                        .setRetries(1)
                        .setInterval(com.google.protobuf.Duration.newBuilder().setNanos(50_000_000)));
        ContainerRef container = runtime.prepare(scope, request(RUN_UNTIL_STOPPED, spec)).container();
        runtime.start(container);
        assertThat(runtime.awaitHealth(container, new ContainerHealth.Starting()))
                .contains(new ContainerHealth.Unhealthy("exec: \"not-there\": executable file not found in $PATH"));
    }

    @Test
    void anInvalidHealthCheckIsAnApplicationFailure() {
        ContainerSpec.Builder spec = ContainerSpec.newBuilder().setHealth(HealthConfig.newBuilder().addTest("CMD"));
        assertThatExceptionOfType(ContainerRuntimeException.class)
                .isThrownBy(() -> runtime.prepare(scope, request(RUN_UNTIL_STOPPED, spec)))
                .withMessage(
                        "Invalid health check [CMD] (expected: NONE, CMD and a command, or CMD-SHELL and one line)")
                .extracting(ContainerRuntimeException::kind)
                .isEqualTo(ContainerRuntimeException.Kind.APPLICATION);
    }

    @Test
    void rejectsAPushedImageByName() throws Exception {
        ContainerRequest base = request(RUN_UNTIL_STOPPED, ContainerSpec.newBuilder());
        ContainerRequest pushed =
                base.withSpec(base.spec().toBuilder().setPushedImage("sha256:" + "a".repeat(64)).build());

        assertThat(runtime.describe().support().unsupported()).contains("container.pushed_image");
        assertThatExceptionOfType(ContainerRuntimeException.class).isThrownBy(() -> runtime.prepare(scope, pushed))
                .withMessageContaining("container.pushed_image");
    }

    @Test
    void declaredPortsAreReportedWhileTheTaskRuns() throws Exception {
        PortConfig port = PortConfig.newBuilder()
                .setProtocol(PortConfig.Protocol.UDP)
                .setTargetPort(53)
                .setPublishedPort(5300)
                .setMode(PortConfig.PublishMode.HOST)
                .build();
        ContainerRequest base = request(RUN_UNTIL_STOPPED, ContainerSpec.newBuilder());
        ContainerRequest request = new ContainerRequest(base.taskId(), base.serviceId(), base.serviceName(), 1, 1,
                base.task().toBuilder().addPorts(port).addPorts(PortConfig.newBuilder().setTargetPort(80)).build(),
                Optional.empty());
        ExistingContainer prepared = runtime.prepare(scope, request);
        assertThat(prepared.ports()).isEmpty();
        assertThat(runtime.start(prepared.container()).ports()).containsExactly(port);
        stop(prepared.container());
        assertThat(runtime.find(scope, base.taskId()).orElseThrow().ports()).isEmpty();
    }

    @Test
    void aTaskGetsItsPortInAVariableAndKeepsIt() throws Exception {
        ContainerRef container = prepareWithPort("echo at $PORT; " + RUN_UNTIL_STOPPED);
        runtime.start(container);
        InetSocketAddress endpoint = runtime.endpoint(container, PortConfig.Protocol.TCP, 80).orElseThrow();
        assertThat(endpoint.getAddress().isLoopbackAddress()).isTrue();
        awaitOutput(container, "at " + endpoint.getPort());
        assertThat(runtime.endpoint(container, PortConfig.Protocol.TCP, 81)).isEmpty();
        assertThat(openTracked(scope).endpoint(container, PortConfig.Protocol.TCP, 80)).contains(endpoint);
    }

    @ParameterizedTest(name = "started: {0}")
    @ValueSource(booleans = {false, true})
    void aPortIsLockedUntilItsTaskExitsOrIsRemoved(boolean started) throws Exception {
        ContainerRef container = prepareWithPort("true");
        int lock = runtime.endpoint(container, PortConfig.Protocol.TCP, 80).orElseThrow().getPort() + 1;
        ThrowingCallable bind = () -> new DatagramSocket(lock, InetAddress.getLoopbackAddress()).close();
        assertThatExceptionOfType(BindException.class).isThrownBy(bind);

        if (started) {
            runtime.start(container);
            var _ = runtime.await(container);
        } else {
            runtime.remove(container);
        }

        await().atMost(TIMEOUT).untilAsserted(() -> assertThatNoException().isThrownBy(bind));
    }

    private ContainerRef prepareWithPort(String script) throws Exception {
        ContainerRequest base = request(script, ContainerSpec.newBuilder());
        return runtime.prepare(scope, new ContainerRequest(base.taskId(), base.serviceId(), base.serviceName(), 1, 1,
                base.task(), Optional.empty(), List.of(), Optional.empty(),
                List.of(IngressPort.newBuilder().setTargetPort(80).build()), NetworkAttachments.NONE)).container();
    }

    /** The test's server stands in for the process, at the port that the process would listen on. */
    @ParameterizedTest(name = "in host mode: {0}")
    @ValueSource(booleans = {false, true})
    void aProbeReachesThePortOfTheProcessAndReplacesTheCheckOfTheImage(boolean hostMode) throws Exception {
        HealthConfig health = SampleProbes.withStartPeriod("/up");
        Semaphore changes = new Semaphore(0);
        TaskProber prober = new TaskProber(scope, runtime, Duration.ofMillis(10), changes::release);
        try (ScriptedServer server = new ScriptedServer(ScriptedServer.OK)) {
            ContainerRequest base = request(RUN_UNTIL_STOPPED, ContainerSpec.newBuilder());
            TaskSpec.Builder task = base.task().toBuilder();
            task.getContainerBuilder().setImage("checked:1").setHealth(health);
            if (hostMode) {
                task.addPortsBuilder().setTargetPort(80).setPublishedPort(server.address().getPort());
            } else {
                task.getContainerBuilder().addEnv("PORT=" + server.address().getPort());
            }
            ContainerRef container = runtime.prepare(scope, TaskProber.adapt(new ContainerRequest(base.taskId(),
                    base.serviceId(), base.serviceName(), 1, 1, task.build(), Optional.empty()))).container();
            assertThat(runtime.start(container).health()).isEqualTo(new ContainerHealth.None());

            prober.start(container, health, false);
            changes.acquire();

            assertThat(prober.health()).isEqualTo(new ContainerHealth.Healthy());
        } finally {
            prober.stop();
        }
    }

    @Test
    void adoptsATaskFromAVersionWithoutHealthChecks() throws Exception {
        ContainerRef container = start(RUN_UNTIL_STOPPED);
        Path plan = file(container, "plan.json");
        String old = Files.readString(plan).replaceAll(",\"health\":\\{[^}]*}", "").replaceAll(",\"ports\":\\[]", "");
        assertThat(old).doesNotContain("health", "ports");
        Files.writeString(plan, old);
        assertThat(runtime.listContainers(scope)).singleElement().satisfies(existing -> {
            assertThat(existing.health()).isEqualTo(new ContainerHealth.None());
            assertThat(existing.ports()).isEmpty();
        });
    }

    private List<String> runAndGetOutput(ContainerSpec spec) throws Exception {
        ContainerRequest request = request(spec);
        ContainerRef container = runtime.prepare(scope, request).container();
        runtime.start(container);
        runtime.await(container);
        return runtime.logs(container, 100);
    }

    private Path image(String path, String json) throws IOException {
        Path image = Files.createDirectories(directory.resolve("images").resolve(path));
        Files.writeString(image.resolve("image.json"), json.replace('\'', '"'));
        return image;
    }

    private Path stateDirectory(NodeScope node) {
        return directory.resolve(node.clusterId()).resolve(node.nodeId());
    }

    private Path file(ContainerRef container, String name) {
        return stateDirectory(scope).resolve(container.taskId()).resolve(name);
    }

    private ProcessIdentity identity(ContainerRef container) throws IOException {
        return ProcessIdentity.parse(Files.readString(file(container, "identity"))).orElseThrow();
    }
}
