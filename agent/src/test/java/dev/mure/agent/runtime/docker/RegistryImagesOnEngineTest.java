package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.mure.agent.TmpfsDisk;
import dev.mure.agent.files.SampleFiles;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.docker.images.PulledImages;
import dev.mure.agent.runtime.docker.images.SharedPulls;
import dev.mure.agent.runtime.images.BlobDigest;
import dev.mure.agent.runtime.images.ImageFiles;
import dev.mure.agent.runtime.images.ImageFiles.BlobFile;
import dev.mure.node.Architecture;
import dev.mure.node.Platform;
import dev.mure.node.registry.DockerLogins;
import dev.mure.node.registry.ImageName;
import dev.mure.node.registry.StoredLogin;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.TaskSpec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the cases in which the two image stores report registry images differently, with a real engine and registry.
 * Every image shares its layer with a pushed image.
 */
@Tag("long")
@Tag("images")
class RegistryImagesOnEngineTest {

    private static final NodeScope SCOPE = new NodeScope("cluster", "node");
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String ARCHITECTURE = Architecture.normalize(Platform.architecture());
    private static final Optional<StoredLogin> LOGIN =
            Optional.of(new StoredLogin(PasswordRegistry.USER, PasswordRegistry.PASSWORD, ""));

    @TempDir
    private static Path directory;
    private static TmpfsDisk sharedDisk;
    private static PrivateEngine engine;
    private static PasswordRegistry registry;
    private static DockerRuntime runtime;
    private static byte[] layer;

    private ImageName image;

    @BeforeAll
    static void start() throws Exception {
        PrivateEngine.skipIfImpossible();
        // The newer engine has its own mount namespace, which must receive the agent's tmpfs for secrets.
        sharedDisk = TmpfsDisk.mount(directory.resolve("shared"));
        sharedDisk.makeShared();
        engine = PrivateEngine.startWithSelectedStoreOrSkip(directory);
        registry = PasswordRegistry.startOrSkip();
        runtime = new DockerRuntime(engine.address(),
                DockerFiles.in(directory.resolve("shared/files"), directory.resolve("programs")));
        engine.docker("--config", directory.toString(), "login", "-u", PasswordRegistry.USER, "-p",
                PasswordRegistry.PASSWORD, registry.name());
        layer = Files.readAllBytes(engine.imageLayer());
        runtime.imageLoader().orElseThrow()
                .load(new ImageFiles(blob(config("pushed").getBytes(StandardCharsets.UTF_8)), List.of(blob(layer))));
    }

    @BeforeEach
    void chooseImage() {
        image = ImageName.parse(registry.name() + "/team/" + UUID.randomUUID() + ":latest");
    }

    @AfterEach
    void removeContainers() throws Exception {
        for (ExistingContainer existing : runtime.listContainers(SCOPE)) {
            runtime.remove(existing.container());
        }
        assertThat(engine.docker("ps", "--all", "--quiet")).as("leaked containers").isEmpty();
        assertThat(engine.docker("volume", "ls", "--quiet")).as("leaked volumes").isEmpty();
    }

    @AfterAll
    static void stop() throws Exception {
        if (runtime != null) {
            runtime.close();
        }
        if (registry != null) {
            registry.close();
        }
        if (engine != null) {
            engine.stop();
        }
        if (sharedDisk != null) {
            sharedDisk.close();
        }
    }

    @Test
    void pullsAheadByDigestAndLeavesTheImageToTheCleanup() throws Exception {
        String digest = push("ahead");
        push("moved");

        runtime.pullIfMissing(image.pinnedTo(digest), "", LOGIN);

        assertThat(runtime.images().pulled()).contains(image.pinnedTo(digest).reference());
        registry.delete(image, digest);
        runtime.pullIfMissing(image.pinnedTo(digest), "", LOGIN);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            PULL_LIMIT,       latest,  right, REGISTRY, REGISTRY_BUSY
            OUTAGE,           latest,  right, REGISTRY, REGISTRY_BUSY
            OUTAGE_WITH_CODE, latest,  right, REGISTRY, REGISTRY_BUSY
            CLOSED,           latest,  right, REGISTRY, REGISTRY_UNREACHABLE
            DENIED_PULL,      latest,  right, IMAGE,    REGISTRY_LOGIN_REFUSED
            EXPIRED_TOKEN,    latest,  right, IMAGE,    REGISTRY_LOGIN_REFUSED
            NONE,             latest,  wrong, IMAGE,    REGISTRY_LOGIN_REFUSED
            NONE,             latest,  none,  IMAGE,    REGISTRY_LOGIN_MISSING
            NONE,             unknown, right, IMAGE,    CODE_UNSPECIFIED
            """)
    void bothStoresClassifyTheFaultsOfARegistryAlike(RegistryFront.Fault fault, String tag, String password,
            ContainerRuntimeException.Kind kind, ErrorReason.Code code) throws Exception {
        push("faults");
        Optional<StoredLogin> login = password.equals("right")
                ? LOGIN
                : Optional.of(new StoredLogin(PasswordRegistry.USER, password, ""))
                        .filter(_ -> !password.equals("none"));
        try (RegistryFront front = new RegistryFront(registry.port(), fault);
                DockerRuntime impatient = new DockerRuntime(engine.address(), DockerLogins.NONE, DockerFiles.NONE,
                        PulledImages.inMemory(),
                        new SharedPulls.RetryPolicy(Duration.ofMillis(10), Duration.ofMillis(10), Duration.ZERO))) {
            ImageName behindFront = ImageName.parse(front.name() + '/' + image.path() + ':' + tag);

            ContainerRuntimeException failure = catchThrowableOfType(ContainerRuntimeException.class,
                    () -> impatient.pullIfMissing(behindFront, "", login));

            assertThat(failure).as(failure.reason()).returns(kind, ContainerRuntimeException::kind)
                    .returns(code, thrown -> thrown.error().code());
        }
    }

    @Test
    void followsATagAfterTheRegistryDeletedThePulledImage() throws Exception {
        String oldDigest = push("old");
        pull();
        String newDigest = push("new");
        registry.delete(image, oldDigest);

        assertThat(resolveDigest()).contains(newDigest);
        assertThat(runWithSecret(ContainerSpec.newBuilder())).containsExactly("new default secret");
    }

    @Test
    void usesAPulledImageWhoseTagWasDeletedOnlyInTheContainerdStore() throws Exception {
        String digest = push("deleted");
        pull();
        registry.delete(image, digest);

        if (PrivateEngine.isContainerdStoreSelected()) {
            assertThat(resolveDigest()).isEmpty();
        } else {
            assertThatThrownBy(this::resolveDigest).hasMessageContaining("No such image: " + image.reference());
        }
    }

    @Test
    void prefersALocalBuildToTheRegistrysImage(@TempDir Path context) throws Exception {
        Files.writeString(context.resolve("Dockerfile"), """
                FROM %s
                CMD echo built $PW
                """.formatted(PrivateEngine.IMAGE));
        engine.docker("build", "--tag", image.reference(), context.toString());
        assertThat(resolveDigest()).isEmpty();

        push("unrelated");

        assertThat(resolveDigest()).isEmpty();
        assertThat(runWithSecret(ContainerSpec.newBuilder())).containsExactly("built secret");
    }

    @Test
    void treatsAnImageFromAnotherRepositoryAsLocal() throws Exception {
        push("renamed");
        pull();
        String otherName = image.name() + "-copy";
        engine.docker("tag", image.reference(), otherName);
        registry.push(ImageName.parse(otherName), config("unrelated"), layer);

        assertThat(runtime.resolveDigest(otherName, LOGIN, TIMEOUT).getDigest()).isEmpty();
    }

    @Test
    void aTaskWithASecretVariableInheritsTheEntrypoint() throws Exception {
        push("entrypoint");

        assertThat(runWithSecret(ContainerSpec.newBuilder())).containsExactly("entrypoint default secret");
        assertThat(runWithSecret(ContainerSpec.newBuilder().addArgs("own"))).containsExactly("entrypoint own secret");
        assertThat(runWithSecret(ContainerSpec.newBuilder().addAllCommand(List.of("/bin/sh", "-c", "echo $0 $PW"))))
                .containsExactly("/bin/sh secret");
    }

    @Test
    void aTaskWithAPlatformInheritsTheEntrypoint() throws Exception {
        push("platform");

        assertThat(runWithSecret(ContainerSpec.newBuilder().setPlatform("linux/" + ARCHITECTURE).addArgs("own")))
                .containsExactly("platform own secret");
    }

    @Test
    void aTaskInheritsTheVolumesAndTheHealthCheck() throws Exception {
        push("inherited");

        ContainerRef container = runtime.prepare(SCOPE, request(ContainerSpec.newBuilder())).container();

        assertThat(runtime.find(SCOPE, container.taskId()).orElseThrow().imageVolumes()).containsExactly("/data");
        assertThat(engine.docker("inspect", "-f", "{{.Config.Healthcheck.Test}}", container.id())).contains("exit 0");
    }

    @Test
    void describesTheVolumesAndTheHealthCheckOfAPulledImage() throws Exception {
        String digest = push("described");
        pull();

        ImageDetails details = runtime.describeImage(image.pinnedTo(digest).reference(), LOGIN, TIMEOUT).orElseThrow();

        assertThat(details.getVolumesList()).containsExactly("/data");
        assertThat(details.getHealthCheck()).isTrue();
    }

    private String push(String version) throws Exception {
        return registry.push(image, config(version), layer);
    }

    private void pull() throws Exception {
        engine.docker("--config", directory.toString(), "pull", image.reference());
    }

    private Optional<String> resolveDigest() throws Exception {
        return Optional.of(runtime.resolveDigest(image.reference(), LOGIN, TIMEOUT).getDigest())
                .filter(digest -> !digest.isEmpty());
    }

    /** Runs a task to completion and returns its output. */
    private List<String> runWithSecret(ContainerSpec.Builder spec) throws Exception {
        ContainerRequest request = request(spec);
        ContainerRef container = runtime.prepare(SCOPE, request).container();
        runtime.start(container, request.files(), NetworkAttachments.NONE);
        runtime.await(container);
        return runtime.logs(container, 10);
    }

    private ContainerRequest request(ContainerSpec.Builder spec) throws Exception {
        TaskSpec task = TaskSpec.newBuilder().setContainer(spec.setImage(image.reference())).build();
        return new ContainerRequest("task" + UUID.randomUUID(), "service", "web", 1, 1, task, resolveDigest(),
                List.of(SampleFiles.envSecret("pw", "PW", "secret")), LOGIN, List.of(), NetworkAttachments.NONE);
    }

    /** Returns the config of an image that prints its version, its argument and the variable PW. */
    private static String config(String version) {
        return """
                {"architecture": "%s", "os": "linux", "rootfs": {"type": "layers", "diff_ids": ["%s"]},
                 "config": {"Entrypoint": ["/bin/sh", "-c", "echo %s $0 $PW"], "Cmd": ["default"],
                            "Volumes": {"/data": {}}, "Healthcheck": {"Test": ["CMD-SHELL", "exit 0"]}}}
                """.formatted(ARCHITECTURE, BlobDigest.of(layer), version);
    }

    private static BlobFile blob(byte[] content) throws IOException {
        Path file = Files.write(Files.createTempFile(directory, "blob", ""), content);
        return new BlobFile(BlobDigest.of(content), file, content.length);
    }
}
