package dev.mure.lab;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Optional;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/**
 * Unpacks the manager, agent and CLI from the {@code mure-programs} artifact. They are packaged as a resource, so that
 * none of their libraries is on the class path.
 */
final class BundledPrograms {

    private static final String RESOURCE = "mure-programs.zip";
    private static final int MIN_JDK_VERSION = 25;

    private BundledPrograms() {}

    /** Unpacks into a directory that is deleted when this JVM exits; returns empty if the artifact is absent. */
    static Optional<Distribution> unpack() {
        InputStream resource = BundledPrograms.class.getClassLoader().getResourceAsStream(RESOURCE);
        if (resource == null) {
            return Optional.empty();
        }
        try (ZipInputStream zip = new ZipInputStream(new BufferedInputStream(resource))) {
            Path directory = ClusterFolder.create("mure-programs-").path();
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path file = directory.resolve(entry.getName()).normalize();
                if (!entry.isDirectory() && file.startsWith(directory)) {
                    Files.createDirectories(file.getParent());
                    Files.copy(zip, file);
                }
            }
            Path launcher = Files.setPosixFilePermissions(directory.resolve("bin/mure"),
                    PosixFilePermissions.fromString("rwx------"));
            if (!Files.isExecutable(launcher)) {
                throw new LabFailure("no program may run in " + ClusterFolder.PARENT
                        + ": unpack Mure's archive, and name it with -Dmure.dist=DIR");
            }
            return Optional.of(new Distribution(launcher, jdkEnvironment()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Points the launcher to this JVM's JDK, which may be known only to the build tool. If that JDK is too old, the
     * launcher searches for another.
     */
    private static Map<String, String> jdkEnvironment() {
        return Runtime.version().feature() >= MIN_JDK_VERSION
                ? Map.of("JAVA_HOME", System.getProperty("java.home"))
                : Map.of();
    }
}
