package dev.mure.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ClusterFolderTest {
    @Test
    void endsItsOwnProcessesAndNoneThatOnlyMentionsIt() throws Exception {
        ClusterFolder folder = ClusterFolder.create("mure-test-");
        Process member = folder.start(new ProcessBuilder("cat"));
        Process task = waiting("MURE_TASK_DIR", folder.folder("a1").toString());
        Process shell = waiting("MURE_HOST", "unix://" + folder.folder("m1"));
        Process neighbour = waiting("MURE_TASK_DIR", folder.path() + "0/a1");

        folder.close();

        assertThat(List.of(member.waitFor(), task.waitFor())).containsOnly(137);
        assertThat(List.of(end(shell), end(neighbour))).containsOnly(0);
        assertThat(folder.path()).doesNotExist();
        assertThatThrownBy(() -> folder.start(new ProcessBuilder("cat"))).hasMessageContaining("was stopped");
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
