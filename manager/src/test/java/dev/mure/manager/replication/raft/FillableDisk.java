package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.lab.SmallDisk;
import dev.mure.node.Directories;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A small tmpfs that can run out of blocks or inodes, so that the kernel itself fails the writes. Requires root. */
public final class FillableDisk implements AutoCloseable {

    /** The resource that a full disk lacks. */
    public enum Lack {
        BLOCKS, INODES
    }

    public static final boolean IS_SUPPORTED = SmallDisk.isPossible();

    private static final int BLOCK_BYTES = 4096;

    private final Path directory;
    private final Path ballast;
    private int fileCount;

    private FillableDisk(Path directory) {
        this.directory = directory;
        ballast = directory.resolve("ballast");
    }

    /** Mounts a disk on the directory, which it creates. */
    public static FillableDisk mount(Path directory) {
        try {
            Files.createDirectories(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        run("mount", "-t", "tmpfs", "-o", "mode=700,size=8m,nr_inodes=1000", "tmpfs", directory.toString());
        return new FillableDisk(directory);
    }

    /**
     * Uses up the blocks or inodes, including those that were freed since the last call.
     *
     * @param spare the number to leave free, which decides how many more writes succeed
     */
    public void fill(Lack lack, int spare) throws IOException {
        Files.createDirectories(ballast);
        if (lack == Lack.BLOCKS) {
            fillBlocks(spare);
        } else {
            fillInodes(spare);
        }
    }

    private void fillBlocks(int spare) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(ballast.resolve("blocks").toFile(), "rw")) {
            file.seek(file.length());
            byte[] blocks = new byte[64 * BLOCK_BYTES];
            repeatUntilFull(() -> file.write(blocks));
            file.setLength(Math.max(0, file.length() - (long) spare * BLOCK_BYTES));
        }
    }

    private void fillInodes(int spare) throws IOException {
        repeatUntilFull(() -> {
            Files.createFile(ballast.resolve(String.valueOf(fileCount)));
            fileCount++;
        });
        for (int i = 0; i < spare && fileCount > 0; i++) {
            Files.delete(ballast.resolve(String.valueOf(--fileCount)));
        }
    }

    public void free() throws IOException {
        // Truncated first: a child process that is just starting may still hold the file open.
        if (Files.exists(ballast.resolve("blocks"))) {
            Files.write(ballast.resolve("blocks"), new byte[0]);
        }
        Directories.deleteTree(ballast);
        fileCount = 0;
    }

    @Override
    public void close() {
        run("umount", "--lazy", directory.toString());
    }

    private interface Write {
        void run() throws IOException;
    }

    private static void repeatUntilFull(Write write) {
        try {
            while (true) {
                write.run();
            }
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("No space left on device");
        }
    }

    private static void run(String... command) {
        try {
            Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
            byte[] output = process.getInputStream().readAllBytes();
            assertThat(output).as(String.join(" ", command)).asString().isEmpty();
            assertThat(process.onExit().join().exitValue()).as(String.join(" ", command)).isZero();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
