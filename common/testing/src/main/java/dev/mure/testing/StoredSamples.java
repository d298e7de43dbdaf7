package dev.mure.testing;

import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** The data that earlier releases have stored, in the test resources of the module under test. */
public final class StoredSamples {

    private static final Path DIRECTORY = Path.of("src/test/resources/stored");
    private static final Path BASELINES = Path.of("../integration-tests/previous-builds");
    private static final String WRITE_PROPERTY = "mure.expected.write";

    private StoredSamples() {}

    /** Returns the names that {@code store-samples} gives to the samples of the baselines, without an extension. */
    public static List<String> baselines() throws IOException {
        return Files.readAllLines(BASELINES).stream().map(commit -> "baseline-" + commit.substring(0, 9)).toList();
    }

    /** Returns the sorted names of all files. */
    public static List<String> names() throws IOException {
        try (Stream<Path> files = Files.list(DIRECTORY)) {
            return files.map(file -> file.getFileName().toString()).sorted().toList();
        }
    }

    public static Path path(String name) {
        return DIRECTORY.resolve(name);
    }

    public static void unpack(String name, Path directory) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(path(name)))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path target = directory.resolve(entry.getName());
                if (entry.isDirectory()) {
                    Files.createDirectories(target);
                } else {
                    Files.createDirectories(target.getParent());
                    Files.write(target, zip.readAllBytes());
                }
            }
        }
    }

    /**
     * Asserts that what was read from a sample is the text of the file {@code NAME.txt}. Writes that file instead if
     * the system property {@code mure.expected.write} is true.
     */
    public static void assertText(String name, List<String> lines) throws IOException {
        Path expected = path(name + ".txt");
        if (Boolean.getBoolean(WRITE_PROPERTY)) {
            Files.write(expected, lines);
        }
        assertIterableEquals(Files.readAllLines(expected), lines,
                expected + " differs: run the test with -D" + WRITE_PROPERTY + "=true, and review the changes");
    }
}
