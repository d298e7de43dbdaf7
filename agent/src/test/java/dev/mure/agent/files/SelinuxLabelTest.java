package dev.mure.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SelinuxLabelTest {

    /** The expected label is the one that container policies give to volumes mounted with `:z`. */
    @Test
    void appliesTheSharedVolumeLabel(@TempDir Path directory) throws Exception {
        Assumptions.assumeTrue(System.getProperty("user.name").equals("root"), "only root may label files");
        Path program = Files.createFile(directory.resolve("program"));

        SelinuxLabel.apply(program);

        Process stat = new ProcessBuilder("stat", "--format", "%C", program.toString()).start();
        assertThat(new String(stat.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip())
                .isEqualTo("system_u:object_r:container_file_t:s0");
    }

    @Test
    void namesTheFileThatCannotBeLabeled() {
        assertThatExceptionOfType(IOException.class).isThrownBy(() -> SelinuxLabel.apply(Path.of("/nowhere/program")))
                .withMessageStartingWith("containers may not use /nowhere/program: chcon: ");
    }
}
