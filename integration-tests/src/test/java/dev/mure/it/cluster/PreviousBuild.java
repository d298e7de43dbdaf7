package dev.mure.it.cluster;

import dev.mure.lab.Distribution;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A build that users had before. Made in a worktree of its own under
 * {@code target/previous} and kept there.
 */
public final class PreviousBuild {

    private static final long LIMIT_MINUTES = 15;

    private PreviousBuild() {}

    /** Those that the file {@code previous-builds} names, or the one of the system property {@code mure.previous}. */
    public static List<String> commits() throws IOException {
        String asked = System.getProperty("mure.previous", "");
        return asked.isEmpty() ? Files.readAllLines(Path.of("previous-builds")) : List.of(asked);
    }

    /** Its distribution; built if it is not there, which takes a minute or two and needs git and Maven. */
    public static Distribution distribution(String commit) {
        try {
            Path home = Path.of("target", "previous", commit).toAbsolutePath().normalize();
            Path tree = home.resolve("tree");
            Path built = tree.resolve("cli/target/mure");
            Path complete = home.resolve("complete");
            if (!Files.exists(complete)) {
                Files.createDirectories(home);
                run(List.of("git", "worktree", "prune"));
                if (!Files.exists(tree)) {
                    run(List.of("git", "worktree", "add", "--detach", tree.toString(), commit));
                }
                run(List.of("mvn", "-B", "-q", "-Dmaven.test.skip=true", "-Derror.prone=-g", "-f", tree.resolve("pom.xml").toString(),
                        "-pl", "cli",
                        "-am", "package"));
                Files.createFile(complete);
            }
            // The first release keeps its AOT caches with the user's, and without `off` it may make one while a test runs.
            return Distribution.in(built,
                    Map.of("XDG_CACHE_HOME", home.resolve("aot").toString(), "MURE_AOT", "off"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void run(List<String> command) {
        try {
            Path said = Files.createTempFile("mure-previous-build", ".log");
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(said.toFile()).start();
            if (!process.waitFor(LIMIT_MINUTES, TimeUnit.MINUTES) || process.exitValue() != 0) {
                process.destroyForcibly();
                throw new AssertionError(String.join(" ", command) + ": " + Files.readString(said));
            }
            Files.delete(said);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
