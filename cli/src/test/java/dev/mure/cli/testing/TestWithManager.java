package dev.mure.cli.testing;

import java.io.IOException;
import java.nio.file.Path;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Base class for tests that run whole commands against one stub manager. */
public abstract class TestWithManager {
    @TempDir
    protected Path directory;
    protected StubHttpManager manager;

    @BeforeEach
    final void startManager() throws IOException {
        manager = StubHttpManager.onUnixSocket(directory.resolve("mure.sock"));
    }

    @AfterEach
    final void stopManager() throws IOException {
        manager.close();
    }

    /** Runs {@code mure}. */
    protected CliRun mure(String... arguments) {
        return CliRun.of(manager, arguments);
    }
}
