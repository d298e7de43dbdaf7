package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.json.JsonViews;
import dev.mure.agent.runtime.docker.engine.DaemonInfo;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which directories hold the engine's images. */
class EngineDataDirectoriesTest {

    @TempDir
    Path hostRoot;
    private Path docker;
    private Path containerd;

    @BeforeEach
    void createDirectories() throws Exception {
        docker = Files.createDirectory(hostRoot.resolve("docker"));
        containerd = Files.createDirectory(hostRoot.resolve("containerd"));
        Files.writeString(hostRoot.resolve("containerd.toml"), """
                disabled_plugins = ["io.containerd.grpc.v1.cri"]
                root = "%s"
                state = "/run/containerd"
                """.formatted(containerd));
    }

    @Test
    void theClassicImageStoreIsUnderTheEngineRoot() throws Exception {
        assertThat(EngineDataDirectories.directories(engine("[\"Backing Filesystem\", \"extfs\"]")))
                .containsExactly(docker);
    }

    @Test
    void theContainerdImageStoreMayBeOnAnotherDisk() throws Exception {
        assertThat(EngineDataDirectories.directories(engine("[\"driver-type\", \"io.containerd.snapshotter.v1\"]")))
                .containsExactly(docker, containerd);
    }

    private DaemonInfo engine(String driverStatus) throws Exception {
        return new DaemonInfo(JsonViews.of("""
                {"DockerRootDir": "%s", "DriverStatus": [%s], "Containerd": {"Address": "%s/containerd.sock"}}
                """.formatted(docker, driverStatus, hostRoot)));
    }
}
