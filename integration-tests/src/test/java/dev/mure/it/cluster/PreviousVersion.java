package dev.mure.it.cluster;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.lab.Distribution;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** An earlier release, built from the git history and cached in {@code target/previous}. */
public final class PreviousVersion {

    private static final long TIMEOUT_MINUTES = 15;

    private PreviousVersion() {}

    /** Returns the releases in the file {@code previous-builds}, oldest first. */
    public static List<String> commits() throws IOException {
        return Files.readAllLines(Path.of("previous-builds"));
    }

    /**
     * Returns a commit's distribution, and builds it first if necessary. Skips the test in a checkout without that
     * commit.
     */
    public static Distribution distribution(String commit) {
        try {
            Path home = Path.of("target", "previous", commit).toAbsolutePath().normalize();
            Path worktree = home.resolve("tree");
            Path completionMarker = home.resolve("complete");
            if (!Files.exists(completionMarker)) {
                Files.createDirectories(worktree);
                Path log = home.resolve("build.log");
                String sources = home.resolve("sources.tar").toString();
                assumeTrue(run(log, "git", "-C", "..", "archive", "--output", sources, commit),
                        "this checkout lacks the commit " + commit + ": run 'git fetch --unshallow'");
                if (!run(log, "tar", "-xf", sources, "-C", worktree.toString())
                        || !run(log, "mvn", "-B", "-q", "-Dmaven.test.skip=true", "-Derror.prone=-g", "-f",
                                worktree.resolve("pom.xml").toString(), "-pl", "cli", "-am", "package")) {
                    throw new AssertionError("cannot build " + commit + ": " + Files.readString(log));
                }
                Files.createFile(completionMarker);
            }
            // The first release stores AOT caches in the user's cache directory, and without `off` may create one
            // during a test.
            return Distribution.in(worktree.resolve("cli/target/mure"),
                    Map.of("XDG_CACHE_HOME", home.resolve("aot").toString(), "MURE_AOT", "off"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns true if the command succeeds in time. */
    private static boolean run(Path log, String... command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
        try {
            return process.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES) && process.exitValue() == 0;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        } finally {
            process.destroyForcibly();
        }
    }
}
