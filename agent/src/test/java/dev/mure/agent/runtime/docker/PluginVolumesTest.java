package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Mount;
import dev.mure.v1.TaskSpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a volume plugin receives a volume's name unchanged, whatever the name would mean in a URL. */
@Tag("long")
@Tag("volumes")
class PluginVolumesTest {

    private static final NodeScope SCOPE = new NodeScope("cluster", "node");
    private static final String DRIVER = "shares";

    private static DirectoryVolumePlugin plugin;
    private static PrivateEngine engine;
    private static DockerRuntime runtime;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        plugin = new DirectoryVolumePlugin(directory);
        Path configuration = directory.resolve("configuration");
        Path plugins = Files.createDirectories(configuration.resolve("plugins"));
        Files.writeString(plugins.resolve(DRIVER + ".spec"), plugin.address());
        engine = PrivateEngine.startWithConfigurationOrSkip(configuration);
        runtime = new DockerRuntime(engine.address());
    }

    @AfterAll
    static void stop() throws Exception {
        if (engine != null) {
            runtime.close();
            engine.stop();
        }
        plugin.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"nas/share$?a=%2F#b c", "../info", "nas//a/../b"})
    void mountsTheVolumeAndDetectsOtherOptions(String name) throws Exception {
        writeFile(volume(name, "small"));

        assertThat(plugin.directoryOf(name).resolve("file")).hasContent("written");
        assertThatExceptionOfType(ContainerRuntimeException.class).isThrownBy(() -> writeFile(volume(name, "large")))
                .withMessageStartingWith("volume " + name + " is there with size=small, not size=large");
    }

    /** A compose file declares such a volume as external. */
    @Test
    void mountsAnExistingVolumeWithoutNamingItsDriver() throws Exception {
        String name = "nas/external";
        String _ = engine.docker("volume", "create", "--driver", DRIVER, name);

        writeFile(volume(name, "small").toBuilder().clearVolumeOptions().build());

        assertThat(plugin.directoryOf(name).resolve("file")).hasContent("written");
    }

    private static Mount volume(String name, String size) {
        Mount.Builder mount = Mount.newBuilder().setType(Mount.Type.VOLUME).setSource(name).setTarget("/data");
        mount.getVolumeOptionsBuilder().getDriverConfigBuilder().setName(DRIVER)
                .addOptionsBuilder().setKey("size").setValue(size);
        return mount.build();
    }

    private static void writeFile(Mount mount) throws Exception {
        ContainerSpec spec = ContainerSpec.newBuilder().setImage(PrivateEngine.IMAGE).addMounts(mount)
                .addAllCommand(List.of("/bin/sh", "-c", "echo written > /data/file")).build();
        ContainerRequest request = new ContainerRequest("task" + UUID.randomUUID(), "service-1", "db", 1, 1,
                TaskSpec.newBuilder().setContainer(spec).build(), Optional.empty());
        ContainerRef container = runtime.prepare(SCOPE, request).container();
        try {
            runtime.start(container);
            runtime.await(container);
        } finally {
            runtime.remove(container);
        }
    }
}
