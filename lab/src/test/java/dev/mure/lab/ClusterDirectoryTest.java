package dev.mure.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
@Tag("long")
@Tag("lab")
class ClusterDirectoryTest {
    @Test
    void killsItsOwnProcessesButNotOnesThatOnlyReferToItsPath() throws Exception {
        ClusterDirectory directory = ClusterDirectory.create("mure-test-");
        Process member = directory.start(new ProcessBuilder("cat"));
        Process task = startWithEnv("MURE_TASK_DIR", directory.subdirectory("a1").toString());
        Process shell = startWithEnv("MURE_HOST", "unix://" + directory.subdirectory("m1"));
        Process neighbour = startWithEnv("MURE_TASK_DIR", directory.path() + "0/a1");

        directory.close();

        assertThat(List.of(member.waitFor(), task.waitFor())).containsOnly(137);
        assertThat(List.of(closeInputAndWait(shell), closeInputAndWait(neighbour))).containsOnly(0);
        assertThat(directory.path()).doesNotExist();
        assertThatThrownBy(() -> directory.start(new ProcessBuilder("cat"))).hasMessageContaining("was stopped");
    }

    @Test
    void keepsItsFilesOnRequest() throws Exception {
        ClusterDirectory failed = ClusterDirectory.create("mure-test-");
        Process killed = failed.start(new ProcessBuilder("cat"));

        failed.leaveFiles();

        assertThat(killed.waitFor()).isEqualTo(137);
        assertThat(failed.path()).exists();
        ClusterDirectory.sweep(failed.path());
        assertThat(failed.path()).doesNotExist();
    }

    private static Process startWithEnv(String variable, String value) throws IOException {
        ProcessBuilder builder = new ProcessBuilder("cat");
        builder.environment().put(variable, value);
        return builder.start();
    }

    private static int closeInputAndWait(Process process) throws IOException, InterruptedException {
        process.getOutputStream().close();
        return process.waitFor();
    }
}
