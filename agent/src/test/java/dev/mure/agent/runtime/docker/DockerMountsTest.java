package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.google.protobuf.TextFormat;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NeighbourContainer;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.SlotKey;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.VolumeTakeover;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests mounts as seen from inside a container. */
@Tag("long")
@Tag("runtimes")
class DockerMountsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final NodeScope SCOPE = new NodeScope("cluster", "node");
    private static final String WRITE = "echo kept > /data/file && echo written || echo refused";
    private static final String READ = "read line < /data/file && echo $line || echo nothing";

    private static PrivateEngine engine;
    private static DockerRuntime runtime;

    @BeforeAll
    static void startEngine() throws Exception {
        engine = PrivateEngine.startOrSkip();
        runtime = new DockerRuntime(engine.address());
    }

    @AfterAll
    static void stopEngine() throws Exception {
        if (engine != null) {
            runtime.close();
            engine.stop();
        }
    }

    @Test
    void aNamedVolumeOutlivesItsTasksAndAnAnonymousOneDoesNot() throws Exception {
        String named = "mounts { type: VOLUME source: 'named' target: '/data' }";
        assertThat(runAndGetOutput(WRITE, named)).containsExactly("written");
        assertThat(runAndGetOutput(READ, named)).containsExactly("kept");
        assertThat(runAndGetOutput(WRITE, named.replace("target", "read_only: true target"))).contains("refused");

        int before = volumes().size();
        String anonymous = "mounts { type: VOLUME target: '/data' }";
        assertThat(runAndGetOutput(WRITE, anonymous)).containsExactly("written");
        assertThat(runAndGetOutput(READ, anonymous)).contains("nothing");
        assertThat(volumes()).hasSize(before).contains("named");
    }

    @Test
    void findsAndRemovesLeftoverContainersOfAnotherNodeButKeepsVolumes() throws Exception {
        String leftoverSpec =
                "mounts { type: VOLUME source: 'left' target: '/data' } mounts { type: VOLUME target: '/x' }"
                        + " stop_grace_period { seconds: 60 }";
        ContainerRef running = run(new NodeScope("cluster", "old"),
                "trap 'echo ended in time >/data/file; exit' TERM; echo ready; while :; do sleep 0.1; done",
                leftoverSpec);
        await().atMost(TIMEOUT).until(() -> runtime.logs(running, 1).contains("ready"));
        ContainerRef foreign = run(new NodeScope("elsewhere", "old"), "sleep 1000", "");
        List<NeighbourContainer> found = runtime.listNeighbours(SCOPE);
        assertThat(found).singleElement().satisfies(container -> {
            assertThat(container.nodeId()).isEqualTo("old");
            assertThat(container.container()).isEqualTo(running);
            assertThat(container.slot()).isEqualTo(SlotKey.newBuilder().setServiceId("service-1").setSlot(1).build());
            assertThat(container.volumes()).containsExactly("left");
        });
        assertThat(runtime.listVolumes()).contains("left").allMatch(name -> name.length() < 64);

        runtime.removeNeighbour(found.getFirst());
        runtime.removeNeighbour(found.getFirst());
        assertThat(runtime.listNeighbours(SCOPE)).isEmpty();
        assertThat(runAndGetOutput(READ, "mounts { type: VOLUME source: 'left' target: '/data' }"))
                .containsExactly("ended in time");
        runtime.remove(foreign);
    }

    @ParameterizedTest
    @CsvSource({"db:1, '', true", "db:2, /data, true", "db:2, '', false"})
    void aTaskTakesOverAnAnonymousVolumeWhichLeavesWithItsLastContainer(String image, String lastingPath,
            boolean takenOver) throws Exception {
        engine.loadImage("db:1", "amd64", "/data");
        engine.loadImage("db:2", "amd64", "/data/");
        List<String> before = volumes();
        ContainerRef first =
                runtime.prepare(SCOPE, request("db:1", "echo kept >/data/file", VolumeTakeover.newBuilder()))
                        .container();
        ExistingContainer second = runtime.prepare(SCOPE, request(image, READ,
                VolumeTakeover.newBuilder().setTaskId(first.taskId()).addPaths("/data").addLastingPaths(lastingPath)));
        assertThat(second.imageVolumes()).as("before the task starts").singleElement().asString().startsWith("/data");

        runtime.start(first);
        runtime.await(first);
        runtime.remove(first);
        runtime.start(second.container());
        runtime.await(second.container());

        assertThat(runtime.logs(second.container(), 10)).contains(takenOver ? "kept" : "nothing");
        runtime.remove(second.container());
        assertThat(volumes()).containsExactlyInAnyOrderElementsOf(before);
    }

    private static ContainerRequest request(String image, String script, VolumeTakeover.Builder takeover)
            throws Exception {
        ContainerRequest plain = request(script, "mounts { type: TMPFS target: '/scratch' }");
        return new ContainerRequest(plain.taskId(), plain.serviceId(), plain.serviceName(), 1, 1,
                plain.withSpec(plain.spec().toBuilder().setImage(image).build()).task(), Optional.empty(), List.of(),
                Optional.empty(), List.of(), NetworkAttachments.NONE, plain.name(), Optional.empty(), takeover.build());
    }

    @Test
    void followsTheNamesOfTheEnginesVolumes() throws Exception {
        await().atMost(TIMEOUT).until(() -> runtime.knownVolumes().isPresent());

        String _ = engine.docker("volume", "create", "watched");
        await().atMost(TIMEOUT).until(() -> runtime.knownVolumes().orElseThrow().contains("watched"));

        runtime.deleteVolume("watched");
        await().atMost(TIMEOUT).until(() -> !runtime.knownVolumes().orElseThrow().contains("watched"));
    }

    @Test
    void aBindMountUsesTheHostDirectoryAndDoesNotCreateIt(@TempDir Path directory) throws Exception {
        String bind = "mounts { type: BIND source: '" + directory + "' target: '/data' }";
        assertThat(runAndGetOutput(WRITE, bind)).containsExactly("written");
        assertThat(directory.resolve("file")).hasContent("kept");

        Path missing = directory.resolve("missing");
        assertThatExceptionOfType(ContainerRuntimeException.class)
                .isThrownBy(() -> runAndGetOutput(READ, bind.replace(directory.toString(), missing.toString())))
                .withMessageContaining("bind source path does not exist: " + missing)
                .extracting(ContainerRuntimeException::kind)
                .isEqualTo(ContainerRuntimeException.Kind.INFRASTRUCTURE);
        assertThat(Files.exists(missing)).isFalse();
    }

    @Test
    void createsTheBindSourceOnRequestIfTheEngineSupportsIt(@TempDir Path directory) throws Exception {
        assumeFalse(
                runtime.describe().support().unsupported().contains("container.mounts.bind_options.create_mountpoint"),
                "the engine is too old to create a bind source");
        Path missing = directory.resolve("missing");
        assertThat(runAndGetOutput(WRITE, "mounts { type: BIND source: '" + missing + "' target: '/data'"
                + " bind_options { create_mountpoint: true } }")).containsExactly("written");
        assertThat(missing.resolve("file")).hasContent("kept");
    }

    @Test
    void aTmpfsHasTheRequestedSizeAndMode() throws Exception {
        String mounts = "while read device place type options; do [ $place = /data ] && echo $type $options; done"
                + " < /proc/mounts";
        assertThat(runAndGetOutput(mounts,
                "mounts { type: TMPFS target: '/data' tmpfs_options { size_bytes: 1048576 mode: 448 } }"))
                .singleElement()
                .asString()
                .startsWith("tmpfs ")
                .contains("size=1024k", "mode=700");
    }

    @Test
    void passesDriverOptionsToAVolume(@TempDir Path directory) throws Exception {
        assertThat(runAndGetOutput(WRITE, "mounts { type: VOLUME source: 'elsewhere' target: '/data' volume_options {"
                + " labels { key: 'for' value: 'test' } driver_config { name: 'local' options { key: 'type' value: 'none' }"
                + " options { key: 'o' value: 'bind' } options { key: 'device' value: '" + directory + "' } } } }"))
                .containsExactly("written");
        assertThat(directory.resolve("file")).hasContent("kept");
    }

    /** The engine would silently reuse the volume's existing directory. */
    @Test
    void rejectsAnExistingVolumeWithDifferentOptions(@TempDir Path directory) throws Exception {
        Path other = Files.createDirectory(directory.resolve("other"));
        assertThat(runAndGetOutput(WRITE, bindVolume(directory))).containsExactly("written");
        assertThatExceptionOfType(ContainerRuntimeException.class)
                .isThrownBy(() -> runAndGetOutput(READ, bindVolume(other)))
                .withMessage("volume bound is there with device=" + directory + ", not device=" + other
                        + ": give the new one another name")
                .returns(Code.VOLUME_DIFFERS, failure -> failure.error().code())
                .returns("bound", failure -> failure.error().subject())
                .extracting(ContainerRuntimeException::kind)
                .isEqualTo(ContainerRuntimeException.Kind.APPLICATION);
        assertThat(runAndGetOutput(READ, bindVolume(directory))).containsExactly("kept");
        assertThat(runAndGetOutput(READ, "mounts { type: VOLUME source: 'bound' target: '/data' }"))
                .containsExactly("kept");
    }

    private static String bindVolume(Path directory) {
        return "mounts { type: VOLUME source: 'bound' target: '/data' volume_options { driver_config {"
                + " options { key: 'type' value: 'none' } options { key: 'o' value: 'bind' }"
                + " options { key: 'device' value: '" + directory + "' } } } }";
    }

    @Test
    void deletesAVolumeOnlyOnceNoContainerUsesIt() throws Exception {
        String mount = "mounts { type: VOLUME source: 'old' target: '/data' }";
        ContainerRef holder = runtime.prepare(SCOPE, request("exit 0", mount)).container();
        assertThatExceptionOfType(ContainerRuntimeException.class).isThrownBy(() -> runtime.deleteVolume("old"))
                .withMessageContaining("volume is in use");
        runtime.remove(holder);
        assertThat(volumes()).contains("old");
        runtime.deleteVolume("old");
        runtime.deleteVolume("old");
        assertThat(volumes()).doesNotContain("old");
    }

    /** An engine before API 1.45 would mount the whole volume. */
    @Test
    void rejectsAVolumeSubpathThatIsMissingOrUnsupported() throws Exception {
        assertThat(
                runAndGetOutput("echo inner > /data/file; echo done",
                        "mounts { type: VOLUME source: 'parts' target: '/data' }"))
                .containsExactly("done");
        String subpathMount =
                "mounts { type: VOLUME source: 'parts' target: '/data' volume_options { subpath: 'sub' } }";
        boolean supported =
                !runtime.describe().support().unsupported().contains("container.mounts.volume_options.subpath");
        assertThatExceptionOfType(ContainerRuntimeException.class).isThrownBy(() -> runAndGetOutput(READ, subpathMount))
                .withMessageContaining(
                        supported ? "sub" : "container.mounts.volume_options.subpath is not known to this");
    }

    private static ContainerRef run(NodeScope scope, String script, String mounts) throws Exception {
        ContainerRef container = runtime.prepare(scope, request(script, mounts)).container();
        runtime.start(container);
        return container;
    }

    /** Runs a script in a container with the given mounts, removes the container, and returns its output. */
    private static List<String> runAndGetOutput(String script, String mounts) throws Exception {
        ContainerRef container = runtime.prepare(SCOPE, request(script, mounts)).container();
        try {
            runtime.start(container);
            runtime.await(container);
            return runtime.logs(container, 10);
        } finally {
            runtime.remove(container);
        }
    }

    private static ContainerRequest request(String script, String mounts) throws Exception {
        ContainerSpec spec = TextFormat.parse(mounts, ContainerSpec.class)
                .toBuilder()
                .setImage(PrivateEngine.IMAGE)
                .addAllCommand(List.of("/bin/sh", "-c", script))
                .build();
        return new ContainerRequest("task" + UUID.randomUUID(), "service-1", "db", 1, 1,
                TaskSpec.newBuilder().setContainer(spec).build(), Optional.empty());
    }

    private static List<String> volumes() throws Exception {
        try (EngineConnection connection = new EngineConnection(engine.address())) {
            return connection.call("volumes", TIMEOUT,
                    docker -> docker.listVolumesCmd().exec().getVolumes().stream().map(volume -> volume.getName())
                            .toList());
        }
    }
}
