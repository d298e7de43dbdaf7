package dev.mure.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** A file system in memory, which a test can fill. Needs root. */
public final class TmpfsDisk implements AutoCloseable {

    private static final int BYTES = 8 << 20;

    private final Path directory;

    private TmpfsDisk(Path directory) {
        this.directory = directory;
    }

    /** Whether this process may make one. */
    public static boolean isPossible() {
        return System.getProperty("user.name", "").equals("root");
    }

    /** What is in that directory from now on lies on it. */
    public static TmpfsDisk mount(Path directory) throws IOException {
        Files.createDirectories(directory);
        run("mount", "-t", "tmpfs", "-o", "mode=700,size=" + BYTES, "tmpfs", directory.toString());
        return new TmpfsDisk(directory);
    }

    /** Leaves no room on it. */
    public void fill() {
        try (OutputStream out = Files.newOutputStream(ballast())) {
            for (int written = 0; written <= BYTES; written += 4096) {
                out.write(new byte[4096]);
            }
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("No space left on device");
        }
    }

    /** Makes the room free again. */
    public void free() throws IOException {
        Files.delete(ballast());
    }

    private Path ballast() {
        return directory.resolve("ballast");
    }

    /** What lies on it is gone. */
    @Override
    public void close() throws IOException {
        // Lazily: what runs there may not have ended yet.
        run("umount", "-l", directory.toString());
    }

    private static void run(String... command) throws IOException {
        assertThat(new ProcessBuilder(command).inheritIO().start().onExit().join().exitValue())
                .as(String.join(" ", command)).isZero();
    }
}
