package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerRuntimeException.Kind;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.images.BlobDigest;
import dev.mure.agent.runtime.images.ImageFiles;
import dev.mure.agent.runtime.images.ImageFiles.BlobFile;
import dev.mure.agent.runtime.images.ImageLoader;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.TaskSpec;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Loads pushed images into a real engine: the one that is first in the PATH, with its configured image store. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("long")
@Tag("images")
class PushedImagesOnEngineTest {

    private static final NodeScope SCOPE = new NodeScope("cluster", "node");
    /** Nothing listens there, so a pull would fail with another kind of error. */
    private static final String NAME = "127.0.0.1:1/app:1";

    @TempDir
    static Path directory;

    private PrivateEngine engine;
    private DockerRuntime runtime;
    private ImageLoader loader;
    private BlobFile shell;
    private String architecture;

    @BeforeAll
    void start() throws Exception {
        engine = PrivateEngine.startWithSelectedStoreOrSkip(directory);
        connect();
        shell = blob(Files.readAllBytes(engine.imageLayer()));
        architecture = engine.docker("version", "-f", "{{.Server.Arch}}").strip();
    }

    private void connect() {
        runtime = new DockerRuntime(engine.address());
        loader = runtime.imageLoader().orElseThrow();
    }

    @AfterEach
    void removeContainersAndImages() throws Exception {
        for (ExistingContainer existing : runtime.listContainers(SCOPE)) {
            runtime.remove(existing.container());
        }
        for (String image : loader.loaded()) {
            assertThat(loader.unload(image)).isTrue();
        }
    }

    @AfterAll
    void stop() throws Exception {
        if (engine != null) {
            runtime.close();
            engine.stop();
        }
    }

    @Test
    void runsALoadedImageWithoutTaggingOrPullingItsName() throws Exception {
        ImageFiles image = image(shell, layer("exit 7"));
        assertNotLoaded(image);

        loader.load(image);

        assertThat(loader.loaded()).containsExactly(image.digest());
        assertThat(runtime.prepare(SCOPE, request(image)).imageDigest()).isEmpty();
        assertThat(exitCode(image)).isEqualTo(7);
        assertThat(runtime.listContainers(SCOPE)).allMatch(existing -> existing.imageDigest().isEmpty());
        assertThat(engine.docker("images", "-q", NAME)).isEmpty();
        assertThat(runtime.images().pulled()).isEmpty();
        assertThat(runtime.describe().support().unsupported()).doesNotContain("container.pushed_image");
    }

    @Test
    void doesNotReadTheLayersThatTheEngineHas() throws Exception {
        loader.load(image(shell, layer("exit 1")));
        BlobFile unreadable = new BlobFile(shell.digest(), directory.resolve("absent"), shell.size());
        ImageFiles changed = image(unreadable, layer("exit 2"));

        loader.load(changed);

        assertThat(exitCode(changed)).isEqualTo(2);
    }

    @Test
    void loadsAnImageThatRepeatsALayer() throws Exception {
        BlobFile repeated = layer("exit 3");
        ImageFiles image = image(shell, repeated, layer("exit 4"), repeated);

        loader.load(image);

        assertThat(exitCode(image)).isEqualTo(3);
    }

    @Test
    void loadsAgainAfterAPruneAndARestartOfTheEngine() throws Exception {
        ImageFiles image = image(shell, layer("exit 5"));
        loader.load(image);
        engine.docker("image", "prune", "--all", "--force");
        runtime.close(); // The restart breaks its pooled connections; only a task's supervisor retries such calls.
        engine.restart();
        connect();
        assertNotLoaded(image);

        loader.load(image);

        assertThat(exitCode(image)).isEqualTo(5);
    }

    @Test
    void doesNotUnloadTheImageOfAContainer() throws Exception {
        ImageFiles image = image(shell, layer("exit 6"));
        loader.load(image);
        ExistingContainer created = runtime.prepare(SCOPE, request(image));

        assertThat(loader.unload(image.digest())).isFalse();
        runtime.remove(created.container());
        assertThat(loader.unload(image.digest())).isTrue();

        assertNotLoaded(image);
        assertThat(loader.unload(image.digest())).isTrue();
    }

    @Test
    void attributesALayerThatIsNoArchiveToTheImage() throws Exception {
        ImageFiles image = image(shell, blob("no tar archive".repeat(100).getBytes(StandardCharsets.UTF_8)));

        assertThatThrownBy(() -> loader.load(image)).hasMessageStartingWith("the engine can't load the pushed image")
                .isInstanceOfSatisfying(ContainerRuntimeException.class,
                        failure -> assertThat(failure.kind()).as(failure.reason()).isEqualTo(Kind.IMAGE));
        assertNotLoaded(image);
    }

    @Test
    void rejectsACorruptLayerAndAcceptsTheIntactOneAfterwards() throws Exception {
        BlobFile intact = layer("exit 8");
        BlobFile corrupt = new BlobFile(intact.digest(), layer("exit 9").path(), intact.size());
        assertThatThrownBy(() -> loader.load(image(shell, corrupt))).isInstanceOf(ContainerRuntimeException.class);

        loader.load(image(shell, intact));

        assertThat(exitCode(image(shell, intact))).isEqualTo(8);
    }

    @Test
    void refusesAnImageThatFitsOnTheEnginesDiskOnlyOnce() throws Exception {
        long size = directory.toFile().getUsableSpace() / 4 * 3;
        ImageFiles image = image(new BlobFile(shell.digest(), directory.resolve("absent"), size));

        assertThatThrownBy(() -> loader.load(image)).hasMessageStartingWith("no space left in /")
                .isInstanceOfSatisfying(ContainerRuntimeException.class, failure -> {
                    assertThat(failure.kind()).isEqualTo(Kind.INFRASTRUCTURE);
                    assertThat(failure.error().code()).isEqualTo(Code.DISK_FULL);
                });
    }

    private void assertNotLoaded(ImageFiles image) {
        assertThatThrownBy(() -> runtime.prepare(SCOPE, request(image))).isInstanceOfSatisfying(
                ContainerRuntimeException.class,
                failure -> assertThat(failure.kind()).as(failure.reason()).isEqualTo(Kind.IMAGE_NOT_LOADED));
    }

    private int exitCode(ImageFiles image) throws Exception {
        ExistingContainer created = runtime.prepare(SCOPE, request(image));
        runtime.start(created.container());
        return ((ContainerState.Exited) runtime.await(created.container())).code();
    }

    private static ContainerRequest request(ImageFiles image) {
        TaskSpec task = TaskSpec.newBuilder()
                .setContainer(ContainerSpec.newBuilder().setImage(NAME).setPushedImage(image.digest()))
                .build();
        return new ContainerRequest("task" + UUID.randomUUID(), "service", "web", 1, 1, task, Optional.empty());
    }

    private ImageFiles image(BlobFile... layers) throws IOException {
        String diffIds = Stream.of(layers).map(layer -> '"' + layer.digest() + '"').collect(Collectors.joining(","));
        String config = """
                {"architecture":"%s","os":"linux","config":{"Cmd":["/bin/sh","/script"]},
                 "rootfs":{"type":"layers","diff_ids":[%s]}}""".formatted(architecture, diffIds);
        return new ImageFiles(blob(config.getBytes(StandardCharsets.UTF_8)), List.of(layers));
    }

    /** Creates a layer with the script that the images run. */
    private static BlobFile layer(String script) throws IOException {
        ByteArrayOutputStream archive = new ByteArrayOutputStream();
        try (TarArchiveOutputStream tar = new TarArchiveOutputStream(archive)) {
            TarArchiveEntry entry = new TarArchiveEntry("script");
            entry.setSize(script.length());
            tar.putArchiveEntry(entry);
            tar.write(script.getBytes(StandardCharsets.UTF_8));
            tar.closeArchiveEntry();
        }
        return blob(archive.toByteArray());
    }

    private static BlobFile blob(byte[] content) throws IOException {
        String digest = BlobDigest.of(content);
        return new BlobFile(digest, Files.write(directory.resolve(BlobDigest.toHex(digest)), content), content.length);
    }
}
