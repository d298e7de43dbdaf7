package dev.mure.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A runnable installation of Mure.
 *
 * @param launcher the path of {@code bin/mure}
 * @param environment environment variables for each of its processes
 */
public record Distribution(Path launcher, Map<String, String> environment) {

    private static final long TRAINING_TIMEOUT_SECONDS = 600;

    /** Cached per JVM, because preparing it takes seconds. */
    private static @Nullable Distribution ofThisBuild;

    /**
     * Returns the distribution in the directory named by the system property {@code mure.dist}, otherwise the one
     * bundled with the testkit, otherwise the one that the cli module assembled in Mure's source tree.
     */
    public static synchronized Distribution ofThisBuild() {
        if (ofThisBuild == null) {
            ofThisBuild = Optional.ofNullable(System.getProperty("mure.dist")).map(Distribution::in)
                    .or(BundledPrograms::unpack).orElseGet(() -> in("../cli/target/mure"));
        }
        return ofThisBuild;
    }

    /**
     * Returns the distribution of the CLI that this JVM is running, whether or not it has AOT caches; empty unless
     * {@code bin/mure} started this JVM.
     */
    public static Optional<Distribution> ofThisProcess() {
        return Optional.ofNullable(System.getProperty("mure.launcher"))
                .map(launcher -> new Distribution(Path.of(launcher), Map.of()));
    }

    private static Distribution in(String directory) {
        return in(Path.of(directory).toAbsolutePath().normalize(), Map.of());
    }

    /** Returns the distribution in a directory, after creating its AOT caches if the directory is writable. */
    public static Distribution in(Path directory, Map<String, String> environment) {
        Path launcher = directory.resolve("bin/mure");
        if (!Files.isExecutable(launcher)) {
            throw new LabFailure(
                    launcher + " is missing: build it with `mvn package`, or name another with -Dmure.dist=DIR");
        }
        Distribution distribution = new Distribution(launcher, environment);
        if (Files.isWritable(launcher.getParent())) {
            distribution.createAotCaches();
        }
        return distribution;
    }

    /**
     * Without AOT caches, process startup would load the host so heavily that other tests fail for no visible reason.
     */
    private void createAotCaches() {
        Path logFile = launcher.resolveSibling("aot-cache.log");
        try {
            ProcessBuilder builder = new ProcessBuilder(List.of(launcher.toString(), "aot-cache"))
                    .redirectErrorStream(true)
                    .redirectOutput(logFile.toFile());
            builder.environment().putAll(environment());
            // Create the caches with the default options, as users do.
            builder.environment().remove("MURE_JAVA_OPTS");
            Process process = builder.start();
            if (!process.waitFor(TRAINING_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly();
                throw new LabFailure("mure aot-cache did not exit within " + TRAINING_TIMEOUT_SECONDS + " s");
            }
            String output = Files.readString(logFile);
            if (output.contains("starts stay slower")) {
                throw new LabFailure("mure aot-cache created no cache: " + output);
            }
            Files.delete(logFile);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
