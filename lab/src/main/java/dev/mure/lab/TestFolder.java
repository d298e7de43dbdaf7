package dev.mure.lab;

import dev.mure.lab.internal.TestDirectory;
import java.nio.file.Path;

/** @deprecated Internal; see {@link TestDirectory}. */
@Deprecated
public record TestFolder(Path path) implements AutoCloseable {

    public static TestFolder create() {
        return new TestFolder(TestDirectory.create().path());
    }

    public Path folder(String name) {
        return new TestDirectory(path).subdirectory(name);
    }

    @Override
    public void close() {
        delete(path);
    }

    public static void empty(Path directory) {
        TestDirectory.empty(directory);
    }

    public static void delete(Path directory) {
        TestDirectory.delete(directory);
    }
}
