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
 * A build of Mure that can be run.
 *
 * @param launcher
 *            {@code bin/mure}
 * @param environment
 *            that every process of it gets
 */
public record Distribution(Path launcher, Map<String, String> environment) {

    private static final long TRAINING_LIMIT_SECONDS = 600;

    /** Made once per JVM, since it takes seconds. */
    private static @Nullable Distribution ofThisBuild;

    /**
     * The one in the directory that the system property {@code mure.dist} names, else the one that came with the testkit, else the one that the
     * module cli has laid out in Mure's source tree.
     */
    public static synchronized Distribution ofThisBuild() {
        if (ofThisBuild == null) {
            ofThisBuild = Optional.ofNullable(System.getProperty("mure.dist")).map(Distribution::in)
                    .or(BundledPrograms::unpack).orElseGet(() -> in("../cli/target/mure"));
        }
        return ofThisBuild;
    }

    /** That of the command line which this JVM is, with or without caches; empty unless {@code bin/mure} started it. */
    public static Optional<Distribution> ofThisProcess() {
        return Optional.ofNullable(System.getProperty("mure.launcher"))
                .map(launcher -> new Distribution(Path.of(launcher), Map.of()));
    }

    private static Distribution in(String directory) {
        return in(Path.of(directory).toAbsolutePath().normalize(), Map.of());
    }

    /** The one in a directory, its AOT caches made unless it is somebody else's. */
    public static Distribution in(Path directory, Map<String, String> environment) {
        Path launcher = directory.resolve("bin/mure");
        if (!Files.isExecutable(launcher)) {
            throw new LabFailure(
                    launcher + " is missing: build it with `mvn package`, or name another with -Dmure.dist=FOLDER");
        }
        Distribution distribution = new Distribution(launcher, environment);
        if (Files.isWritable(launcher.getParent())) {
            distribution.train();
        }
        return distribution;
    }

    /** Without caches the machine would be so busy with starts that other tests fail, and nobody would see why. */
    private void train() {
        Path output = launcher.resolveSibling("aot-cache.log");
        try {
            ProcessBuilder builder = new ProcessBuilder(List.of(launcher.toString(), "aot-cache"))
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile());
            builder.environment().putAll(environment());
            // As users make them.
            builder.environment().remove("MURE_JAVA_OPTS");
            Process process = builder.start();
            if (!process.waitFor(TRAINING_LIMIT_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly();
                throw new LabFailure("mure aot-cache did not end within " + TRAINING_LIMIT_SECONDS + " s");
            }
            String said = Files.readString(output);
            if (said.contains("starts stay slower")) {
                throw new LabFailure("mure aot-cache made none: " + said);
            }
            Files.delete(output);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
