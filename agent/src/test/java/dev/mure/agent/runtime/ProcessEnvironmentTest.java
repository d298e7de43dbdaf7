package dev.mure.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
@Timeout(60)
class ProcessEnvironmentTest {

    @TempDir
    Path dir;

    @Test
    void readsTheEnvironmentWhileTheProcessCallsExec() throws Exception {
        Path script = Files.writeString(dir.resolve("again.sh"), "exec /bin/sh \"$0\"\n");
        ProcessBuilder builder = new ProcessBuilder("/bin/sh", script.toString());
        builder.environment().put("WHOSE", "ours");
        Process process = builder.start();
        try {
            Path procDirectory = Path.of("/proc", Long.toString(process.pid()));
            for (int i = 0; i < 2_000; i++) {
                assertThat(ProcessEnvironment.of(procDirectory)).contains("WHOSE=ours");
            }
        } finally {
            process.destroyForcibly();
        }
    }

    @Test
    void isEmptyForAMissingProcess() {
        assertThat(ProcessEnvironment.of(Path.of("/proc/none"))).isEmpty();
    }
}
