package dev.mure.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateDirectoryTest {

    @TempDir
    Path data;

    @Test
    void theMeshKeyIsKeptUntilTheNodeIdChanges() throws IOException {
        Files.writeString(data.resolve("mesh-key"), "old");
        assertThat(StateDirectory.meshKeyFile(data, "n1")).as("no owner is recorded yet").hasContent("old");
        assertThat(StateDirectory.meshKeyFile(data, "n1")).hasContent("old");

        Path key = StateDirectory.meshKeyFile(data, "n2");
        assertThat(key).doesNotExist();

        Files.writeString(key, "new");
        assertThat(StateDirectory.meshKeyFile(data, "n2")).hasContent("new");
    }

    @Test
    void migratesExistingStateFromTheDataDirectory() throws IOException {
        Path state = data.resolveSibling(data.getFileName() + "-agent");
        Files.createDirectories(data.resolve("agent/process/task"));
        Files.writeString(data.resolve("agent/cluster"), "cluster=c\n");

        assertThat(StateDirectory.open(data, state)).isEqualTo(state);
        assertThat(state.resolve("cluster")).hasContent("cluster=c");
        // Writes to the old path, like the shim of a task that was started earlier.
        Files.writeString(data.resolve("agent/process/task/exit"), "0\n");
        assertThat(state.resolve("process/task/exit")).hasContent("0");

        assertThat(StateDirectory.open(data, state).resolve("cluster")).exists();
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(state))).isEqualTo("rwx------");
    }

    @Test
    void staysInTheDataDirectoryByDefault() throws IOException {
        assertThat(StateDirectory.open(data, data.resolve("agent"))).isEqualTo(data.resolve("agent"));
    }
}
