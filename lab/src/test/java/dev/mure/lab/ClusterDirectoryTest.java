package dev.mure.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ClusterDirectoryTest {
    @Test
    void endsItsOwnProcessesAndNoneThatOnlyMentionsIt() throws Exception {
        ClusterFolder directory = ClusterFolder.create("mure-test-");
        Process member = directory.start(new ProcessBuilder("cat"));
        Process task = waiting("MURE_TASK_DIR", directory.folder("a1").toString());
        Process shell = waiting("MURE_HOST", "unix://" + directory.folder("m1"));
        Process neighbour = waiting("MURE_TASK_DIR", directory.path() + "0/a1");

        directory.close();

        assertThat(List.of(member.waitFor(), task.waitFor())).containsOnly(137);
        assertThat(List.of(end(shell), end(neighbour))).containsOnly(0);
        assertThat(directory.path()).doesNotExist();
        assertThatThrownBy(() -> directory.start(new ProcessBuilder("cat"))).hasMessageContaining("was stopped");
    }

    @Test
    void leavesItsFilesIfItIsToldTo() throws Exception {
        ClusterFolder failed = ClusterFolder.create("mure-test-");
        Process killed = failed.start(new ProcessBuilder("cat"));

        failed.leaveFiles();

        assertThat(killed.waitFor()).isEqualTo(137);
        assertThat(failed.path()).exists();
        ClusterFolder.sweep(failed.path());
        assertThat(failed.path()).doesNotExist();
    }

    private static Process waiting(String variable, String value) throws IOException {
        ProcessBuilder builder = new ProcessBuilder("cat");
        builder.environment().put(variable, value);
        return builder.start();
    }

    private static int end(Process process) throws IOException, InterruptedException {
        process.getOutputStream().close();
        return process.waitFor();
    }
}
