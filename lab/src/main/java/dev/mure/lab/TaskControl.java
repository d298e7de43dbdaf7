package dev.mure.lab;

import dev.mure.lab.internal.TestDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Controls the tasks of the {@link ProcessImages} through files, so that a test can hold them at the point under test.
 */
public class TaskControl {

    private static final String STOPPING_PREFIX = "stopping.";

    private final Path directory;

    TaskControl(Path directory) {
        this.directory = directory;
    }

    /** Makes a task of {@code ending:1} exit by itself. */
    public void exit(String taskId, int exitCode) {
        try {
            Path temporary = directory.resolve("new");
            Files.writeString(temporary, exitCode + "\n");
            Files.move(temporary, directory.resolve("end." + taskId));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Makes {@code redis:bad} behave like the other {@code redis} images from now on. */
    public void repairBadImage() {
        touch("repaired");
    }

    /** Prevents tasks that are asked to stop from exiting until {@link #release}. */
    public void holdStopping() {
        touch("hold");
    }

    /** Undoes {@link #holdStopping}. */
    public void release() {
        try {
            Files.deleteIfExists(directory.resolve("hold"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Restores the initial state. No task may be running. */
    void reset() {
        TestDirectory.empty(directory);
    }

    /** Returns the ids of all tasks that have been asked to stop. */
    public SortedSet<String> stoppingTasks() {
        SortedSet<String> ids = new TreeSet<>();
        try (var entries = Files.newDirectoryStream(directory, STOPPING_PREFIX + "*")) {
            entries.forEach(entry -> ids.add(entry.getFileName().toString().substring(STOPPING_PREFIX.length())));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return ids;
    }

    private void touch(String name) {
        try {
            Files.writeString(directory.resolve(name), "");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
