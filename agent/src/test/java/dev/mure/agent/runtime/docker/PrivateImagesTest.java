package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.ImageStore;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.images.Emulators;
import dev.mure.agent.runtime.docker.images.ImagePuller;
import dev.mure.agent.runtime.docker.images.PulledImages;
import dev.mure.agent.runtime.docker.images.RegistryAccess;
import dev.mure.node.Architecture;
import dev.mure.node.Platform;
import dev.mure.node.registry.DockerLogins;
import dev.mure.node.registry.ImageName;
import dev.mure.node.registry.StoredLogin;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.ImagePlatform;
import dev.mure.v1.TaskSpec;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests images in a registry that requires a login, on an engine that has not pulled any of them. */
@Tag("long")
@Tag("images")
class PrivateImagesTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final StoredLogin LOGIN = new StoredLogin(PasswordRegistry.USER, PasswordRegistry.PASSWORD, "");
    private static final String HOST_ARCHITECTURE = Architecture.normalize(Platform.architecture());
    private static final StoredLogin WRONG_LOGIN = new StoredLogin(PasswordRegistry.USER, "wrong", "");

    @TempDir
    private static Path dockerConfig;
    private static PrivateEngine engine;
    private static PasswordRegistry registry;
    private static DockerRuntime runtime;

    private String repository;

    @BeforeAll
    static void open() throws Exception {
        engine = PrivateEngine.startOrSkip();
        registry = PasswordRegistry.startOrSkip();
        runtime = new DockerRuntime(engine.address());
        engine.docker("--config", dockerConfig.toString(), "login", "-u", PasswordRegistry.USER, "-p",
                PasswordRegistry.PASSWORD,
                registry.name());
    }

    @AfterAll
    static void close() throws Exception {
        if (runtime != null) {
            runtime.close();
        }
        if (registry != null) {
            registry.close();
        }
        if (engine != null) {
            engine.stop();
        }
    }

    @BeforeEach
    void chooseRepository() {
        repository = registry.name() + "/team/" + UUID.randomUUID();
    }

    /** Points the tag `1` to a new image that exists only in the registry, and returns its digest. */
    private String push(String label) throws Exception {
        engine.importImage(repository + ":1", label);
        engine.docker("--config", dockerConfig.toString(), "push", repository + ":1");
        String digest = engine.docker("inspect", "-f", "{{index .RepoDigests 0}}", repository + ":1").strip();
        engine.docker("rmi", repository + ":1");
        return ImageName.parse(digest).digest().orElseThrow();
    }

    private ExistingContainer prepare(DockerRuntime target, Optional<String> digest, Optional<StoredLogin> login)
            throws Exception {
        return target.prepare(new NodeScope("cluster", "node"),
                new ContainerRequest("task" + UUID.randomUUID(), "service",
                        "web", 1, 1,
                        TaskSpec.newBuilder()
                                .setContainer(ContainerSpec.newBuilder().setImage(repository + ":1").addArgs("true"))
                                .build(),
                        digest, List.of(), login, List.of(), NetworkAttachments.NONE));
    }

    @Test
    void pullsWithTheLoginOfTheService() throws Exception {
        String json = "{\"username\":\"me\",\"password\":\"" + PasswordRegistry.PASSWORD + "\"";
        assertThat(Base64.getEncoder().encodeToString(json.getBytes(StandardCharsets.UTF_8))).containsPattern("[+/]");
        String digest = push("first");
        assertThat(prepare(runtime, Optional.empty(), Optional.of(LOGIN)).imageDigest()).contains(digest);
    }

    @Test
    void fallsBackToTheLoginOfTheNode() throws Exception {
        String digest = push("first");
        try (DockerRuntime withNodeLogins =
                new DockerRuntime(engine.address(), DockerLogins.of(Map.of("DOCKER_CONFIG", dockerConfig.toString())),
                        DockerFiles.NONE,
                        PulledImages.inMemory())) {
            assertThat(prepare(withNodeLogins, Optional.empty(), Optional.empty()).imageDigest()).contains(digest);
        }
    }

    @Test
    void reportsAMissingLogin(@TempDir Path brokenConfig) throws Exception {
        push("first");
        String hint = "run 'docker login " + registry.name() + "', then 'mure service update --with-registry-auth'";
        assertFails(runtime, Optional.empty(), Code.REGISTRY_LOGIN_MISSING,
                "no login for registry " + registry.name() + ", which requires one for " + repository + ":1: " + hint);
        Files.writeString(brokenConfig.resolve("config.json"), "{");
        try (DockerRuntime withNodeLogins =
                new DockerRuntime(engine.address(), DockerLogins.of(Map.of("DOCKER_CONFIG", brokenConfig.toString())),
                        DockerFiles.NONE,
                        PulledImages.inMemory())) {
            assertFails(withNodeLogins, Optional.empty(), Code.REGISTRY_LOGIN_MISSING,
                    hint + " (" + brokenConfig.resolve("config.json") + ": it is not a valid Docker config file");
        }
    }

    @Test
    void reportsWhichLoginWasRejected() throws Exception {
        push("first");
        assertFails(runtime, Optional.of(WRONG_LOGIN), Code.REGISTRY_LOGIN_REFUSED,
                "registry " + registry.name() + " refuses " + repository + ":1 to the login of me (");
    }

    @Test
    void reportsAMissingTag() {
        assertFails(runtime, Optional.of(LOGIN), Code.CODE_UNSPECIFIED,
                "No such image: " + repository + ":1 (pull failed: ");
    }

    private void assertFails(DockerRuntime target, Optional<StoredLogin> login, Code code, String message) {
        assertThatExceptionOfType(ContainerRuntimeException.class)
                .isThrownBy(() -> prepare(target, Optional.empty(), login))
                .satisfies(failure -> assertThat(failure.reason()).contains(message)
                        .doesNotContain(PasswordRegistry.PASSWORD, "\n"))
                .returns(code, failure -> failure.error().code())
                .extracting(ContainerRuntimeException::kind)
                .isEqualTo(ContainerRuntimeException.Kind.IMAGE);
    }

    @Test
    void pullsARemovedImageOfARevisionAgain() throws Exception {
        String first = push("first");
        ExistingContainer earlier = prepare(runtime, Optional.of(first), Optional.of(LOGIN));
        String second = push("second");
        assertThat(prepare(runtime, Optional.of(second), Optional.of(LOGIN)).imageDigest()).contains(second);
        runtime.remove(earlier.container());
        engine.docker("rmi", repository + "@" + first);
        assertThat(engine.docker("images", "--digests")).doesNotContain(first);

        assertThat(prepare(runtime, Optional.of(first), Optional.of(LOGIN)).imageDigest()).contains(first);
    }

    /** Only images that this node pulled and that no container uses are removed; tags added by others remain. */
    @Test
    void removesOnlyUnusedImagesThatItPulled(@TempDir Path state) throws Exception {
        String foreignImage = repository + "/others:1";
        engine.importImage(foreignImage, "others");
        String first = push("first");
        ContainerRef container;
        try (DockerRuntime earlier = new DockerRuntime(engine.address(), DockerLogins.NONE, DockerFiles.NONE,
                state.resolve("pulled"), Optional.empty())) {
            container = prepare(earlier, Optional.empty(), Optional.of(LOGIN)).container();
        }
        String byTag = repository + ":1@" + first;
        String second = push("second");
        String byDigest = repository + ":1@" + second;
        try (DockerRuntime later = new DockerRuntime(engine.address(), DockerLogins.NONE, DockerFiles.NONE,
                state.resolve("pulled"), Optional.empty())) {
            later.remove(prepare(later, Optional.of(second), Optional.of(LOGIN)).container());
            ImageStore images = later.images();
            assertThat(images.pulled()).containsExactly(byTag, byDigest);
            assertThat(images.remove(byTag)).isFalse();
            assertThat(images.remove(foreignImage)).isFalse();
            assertThat(images.remove(byDigest)).isTrue();
            engine.docker("tag", engine.docker("inspect", "-f", "{{.Image}}", container.id()).strip(),
                    repository + "/mine:1");
            later.remove(container);
            assertThat(images.remove(byTag)).isTrue();
            assertThat(images.pulled()).isEmpty();
            assertThat(engine.docker("images", "--format", "{{.Repository}}:{{.Tag}}").lines()
                    .filter(line -> line.startsWith(repository)))
                    .containsExactlyInAnyOrder(foreignImage, repository + "/mine:1");
        }
        assertThat(Files.readString(state.resolve("pulled"))).isEmpty();
    }

    @Test
    void resolvesATagAtItsRegistry() throws Exception {
        String first = push("first");
        assertThat(resolveDigest(Optional.of(LOGIN))).contains(first);
        prepare(runtime, Optional.empty(), Optional.of(LOGIN));
        String second = push("second");
        assertThat(second).isNotEqualTo(first);
        assertThat(resolveDigest(Optional.of(LOGIN))).contains(second);
    }

    @Test
    void doesNotResolveALocalImageToADigest() throws Exception {
        push("theirs");
        engine.importImage(repository + ":1", "ours");
        assertThat(resolveDigest(Optional.of(LOGIN))).isEmpty();
    }

    @Test
    void describesARemoteImageWithoutPullingIt() throws Exception {
        pushFor("arm64", "1");
        assertThat(describePushed()).isEqualTo(details("/arm64", "arm64"));
        assertThat(engine.docker("images", "-q", repository)).isEmpty();
    }

    @Test
    void listsAllPlatformsOfAnIndexDespiteALocalCopy() throws Exception {
        pushIndex("s390x", HOST_ARCHITECTURE);
        assertThat(describePushed().getVolumesList()).containsExactly('/' + HOST_ARCHITECTURE);
        engine.docker("--config", dockerConfig.toString(), "pull", repository + ":1");
        try (DockerRuntime uncached = new DockerRuntime(engine.address())) {
            String pinned = repository + ":1@" + resolveDigest(Optional.of(LOGIN)).orElseThrow();
            assertThat(uncached.describeImage(pinned, Optional.of(LOGIN), TIMEOUT).orElseThrow().getPlatformsList())
                    .extracting(ImagePlatform::getArchitecture).containsExactlyInAnyOrder("s390x", HOST_ARCHITECTURE);
        }
    }

    @Test
    void pullsTheRequestedPlatformOfAnIndex() throws Exception {
        pushIndex("s390x", HOST_ARCHITECTURE);
        TaskSpec.Builder task = TaskSpec.newBuilder();
        task.getContainerBuilder().setImage(repository + ":1").addArgs("true").setPlatform("linux/s390x");

        ExistingContainer container = runtime.prepare(new NodeScope("cluster", "node"),
                new ContainerRequest("task" + UUID.randomUUID(), "service", "web", 1, 1, task.build(),
                        resolveDigest(Optional.of(LOGIN)), List.of(), Optional.of(LOGIN), List.of(),
                        NetworkAttachments.NONE));

        assertThat(engine.docker("inspect", "-f", "{{json .Config.Volumes}}", container.container().id()))
                .contains("/s390x");
    }

    @Test
    void describesAManuallyLoadedImage() throws Exception {
        assertThat(runtime.describeImage(repository + ":1", Optional.empty(), TIMEOUT)).isEmpty();
        engine.loadImage(repository + ":1", "s390x", "/data");
        assertThat(runtime.describeImage(repository + ":1", Optional.empty(), TIMEOUT))
                .contains(details("/data", "s390x"));
        ExistingContainer container = prepare(runtime, Optional.empty(), Optional.empty());
        assertThat(runtime.describeImageOf(container.container(), TIMEOUT)).contains(details("/data", "s390x"));
    }

    @Test
    void aNodeWithAnEmulatorPullsTheForeignImageOfAnIndex(@TempDir Path binfmt) throws Exception {
        pushIndex("s390x");
        RegistryAccess access =
                new RegistryAccess(ImageName.parse(repository + ":1"), Optional.of(LOGIN), true, "");
        try (EngineConnection connection = new EngineConnection(engine.address())) {
            ImagePuller puller = new ImagePuller(connection, TIMEOUT, new Emulators(binfmt));
            assertThatExceptionOfType(ContainerRuntimeException.class).isThrownBy(() -> puller.pull(access, _ -> {}))
                    .withMessageContaining("no matching manifest");
            Files.writeString(binfmt.resolve("status"), "enabled\n");
            Files.writeString(binfmt.resolve("qemu-s390x"),
                    "enabled\nflags: F\noffset 0\nmagic 7f454c4602020100000000000000000000020016\n");
            puller.pull(access, _ -> {});
        }
        assertThat(engine.docker("inspect", "-f", "{{.Architecture}}", repository + ":1")).startsWith("s390x");
    }

    /** Pushes an image that declares a volume named after its architecture. */
    private void pushFor(String architecture, String tag) throws Exception {
        engine.loadImage(repository + ':' + tag, architecture, '/' + architecture);
        engine.docker("--config", dockerConfig.toString(), "push", repository + ':' + tag);
        engine.docker("rmi", repository + ':' + tag);
    }

    private void pushIndex(String... architectures) throws Exception {
        for (String architecture : architectures) {
            pushFor(architecture, architecture);
            engine.docker("--config", dockerConfig.toString(), "manifest", "create", "--insecure", "--amend",
                    repository + ":1", repository + ':' + architecture);
        }
        engine.docker("--config", dockerConfig.toString(), "manifest", "push", "--insecure", repository + ":1");
    }

    private ImageDetails describePushed() throws Exception {
        return runtime.describeImage(repository + ":1@" + resolveDigest(Optional.of(LOGIN)).orElseThrow(),
                Optional.of(LOGIN), TIMEOUT).orElseThrow();
    }

    private static ImageDetails details(String volume, String architecture) {
        return ImageDetails.newBuilder().addVolumes(volume)
                .addPlatforms(ImagePlatform.newBuilder().setOs("linux").setArchitecture(architecture)).build();
    }

    private Optional<String> resolveDigest(Optional<StoredLogin> login) throws Exception {
        return Optional.of(runtime.resolveDigest(repository + ":1", login, TIMEOUT).getDigest())
                .filter(digest -> !digest.isEmpty());
    }

    /** Without a login the failure is node-specific, because another node may have its own login. */
    @Test
    void distinguishesImageFailuresFromNodeSpecificOnes() throws Exception {
        assertThatExceptionOfType(ContainerRuntimeException.class).isThrownBy(() -> resolveDigest(Optional.of(LOGIN)))
                .withMessageContaining("No such image: " + repository + ":1")
                .extracting(ContainerRuntimeException::kind).isEqualTo(ContainerRuntimeException.Kind.IMAGE);
        push("first");
        assertThatExceptionOfType(ContainerRuntimeException.class)
                .isThrownBy(() -> resolveDigest(Optional.of(WRONG_LOGIN)))
                .withMessageContaining("refuses " + repository + ":1 to the login of me")
                .extracting(ContainerRuntimeException::kind).isEqualTo(ContainerRuntimeException.Kind.IMAGE);
        assertThatExceptionOfType(ContainerRuntimeException.class).isThrownBy(() -> resolveDigest(Optional.empty()))
                .withMessageContaining("no login for registry " + registry.name())
                .extracting(ContainerRuntimeException::kind).isEqualTo(ContainerRuntimeException.Kind.INFRASTRUCTURE);
    }

    @Test
    void timesOutOnAnUnresponsiveRegistry() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            String image = "127.0.0.1:" + silent.getLocalPort() + "/team/web:1";
            assertThatExceptionOfType(ContainerRuntimeException.class)
                    .isThrownBy(() -> runtime.resolveDigest(image, Optional.empty(), Duration.ofMillis(200)))
                    .withMessageContaining("the registry of " + image + ": no response within")
                    .extracting(ContainerRuntimeException::kind).isEqualTo(ContainerRuntimeException.Kind.UNREACHABLE);
        }
    }
}
