package dev.mure.manager;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecoverCommandTest {

    @Test
    void doesNotCreateAMissingDirectory(@TempDir Path dir) {
        Path missing = dir.resolve("nosuch");
        int code = ManagerRun.of(List.of("recover", "--data-dir", missing.toString())).exitCode();
        assertThat(code).isNotZero();
        assertThat(missing).doesNotExist();
    }
}
