package dev.mure.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Released classes keep working under their old names. */
@SuppressWarnings("deprecation")
@Tag("long")
@Tag("lab")
class DeprecatedNamesTest {

    @Test
    void directoriesAreCreatedAndRemoved() {
        Path clusterData;
        Path testData;
        try (ClusterFolder cluster = ClusterFolder.create("mure-test-"); TestFolder test = TestFolder.create()) {
            clusterData = cluster.folder("data");
            testData = test.folder("data");
            assertThat(clusterData).isDirectory().hasParent(cluster.path());
            assertThat(testData).isDirectory().hasParent(test.path());
        }
        assertThat(clusterData.getParent()).doesNotExist();
        assertThat(testData.getParent()).doesNotExist();
    }

    @Test
    void steeringControlsTheSameTasks(@TempDir Path directory) throws IOException {
        TaskControl control = new TaskControl(directory);
        Steering steering = new Steering(control);
        Files.createFile(directory.resolve("stopping.t1"));

        steering.end("t2", 3);
        steering.holdStopping();

        assertThat(steering.toldToStop()).containsExactly("t1");
        assertThat(directory.resolve("end.t2")).hasContent("3");
        assertThat(directory.resolve("hold")).exists();
        control.release();
        assertThat(directory.resolve("hold")).doesNotExist();
    }
}
