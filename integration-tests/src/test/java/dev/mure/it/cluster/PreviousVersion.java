package dev.mure.it.cluster;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.mure.lab.Distribution;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** An earlier release, which the script {@code build-previous} builds from the git history. */
public final class PreviousVersion {

    private static final long TIMEOUT_MINUTES = 15;
    private static final int EXIT_UNKNOWN_COMMIT = 3;

    private PreviousVersion() {}

    /** Returns the commit of the previous release. */
    public static String commit() {
        try {
            return Files.readAllLines(Path.of("previous-builds")).getLast();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Returns a commit's distribution, and builds it first if necessary. Skips the test in a checkout without that
     * commit.
     */
    public static Distribution distribution(String commit) {
        try {
            Path directory = build(commit);
            // Other runs share the directory, and older releases create their AOT caches without a lock.
            try (FileChannel lockFile = FileChannel.open(directory.resolveSibling("aot.lock"), CREATE, WRITE);
                    FileLock _ = lockFile.lock()) {
                // The first release stores AOT caches in the user's cache directory, and without `off` may create one
                // during a test.
                return Distribution.in(directory,
                        Map.of("XDG_CACHE_HOME", directory.resolveSibling("aot").toString(), "MURE_AOT", "off"));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private static Path build(String commit) throws IOException, InterruptedException {
        Path log = Path.of("target", "build-previous.log");
        Process script = new ProcessBuilder("./build-previous", commit).redirectError(log.toFile()).start();
        try {
            boolean exited = script.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES);
            String errors = Files.readString(log);
            assumeFalse(exited && script.exitValue() == EXIT_UNKNOWN_COMMIT, errors);
            assertThat(exited && script.exitValue() == 0).as("%s was built: %s", commit, errors).isTrue();
            return Path.of(script.inputReader().readLine());
        } finally {
            script.descendants().forEach(ProcessHandle::destroyForcibly);
            script.destroyForcibly();
        }
    }
}
