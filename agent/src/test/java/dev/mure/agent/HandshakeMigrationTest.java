package dev.mure.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Plain files stand in for the kernel's settings. */
class HandshakeMigrationTest {
    private static final String BOOT_ID = "5d1c6a3e-7b0f-4c52-9a41-2f8e6d0b7c19";

    @TempDir
    Path state;
    @TempDir
    Path sysctls;
    private Path setting;

    @BeforeEach
    void createSettings() throws IOException {
        setting = Files.createDirectories(sysctls.resolve("net/ipv4")).resolve("tcp_migrate_req");
        Files.writeString(setting, "0\n");
        Files.writeString(Files.createDirectories(sysctls.resolve("kernel/random")).resolve("boot_id"), BOOT_ID + "\n");
    }

    private HandshakeMigration newAgent() {
        return new HandshakeMigration(state, sysctls, Duration.ZERO);
    }

    @Test
    void theNextAgentUndoesTheChangeOfOneThatWasKilled() {
        newAgent().enable();
        assertThat(setting).hasContent("1");

        newAgent().undo();

        assertThat(setting).hasContent("0");
        assertThat(state).isEmptyDirectory();
    }

    @Test
    void keepsTheValueThatTheAdminHasSet() throws IOException {
        Files.writeString(setting, "1\n");
        HandshakeMigration migration = newAgent();

        migration.enable();
        migration.undo();

        assertThat(setting).hasContent("1");
    }

    @Test
    void changesNothingThatItCannotRecord() throws IOException {
        Files.delete(state);

        newAgent().enable();

        assertThat(setting).hasContent("0");
    }

    @ParameterizedTest
    @CsvSource({BOOT_ID + ", 0", "0b9e44f2-31d7-4e8a-b6c3-7a5f90d1e268, 1", "'', 1"})
    void aStoredRecordCountsOnlyUntilAReboot(String recordedBootId, String expected) throws IOException {
        Files.writeString(setting, "1\n");
        Files.writeString(state.resolve("handshake-migration"), recordedBootId + "\n");

        newAgent().undo();

        assertThat(setting).hasContent(expected);
        assertThat(state).isEmptyDirectory();
    }
}
