package dev.mure.agent.images;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;

/**
 * Reports the usage of the fullest disk that holds one of the given directories.
 *
 * @param directories empty while they are unknown, or if they are on another host
 */
public record DataDisks(Supplier<List<Path>> directories) implements ImageCleanup.Disk {

    @Override
    public int percentFull() throws IOException {
        int max = 0;
        for (Path directory : directories.get()) {
            max = Math.max(max, percentFull(Files.getFileStore(directory)));
        }
        return max;
    }

    /** Computes the usage as {@code df} does: blocks reserved for root count as neither used nor free. */
    private static int percentFull(FileStore disk) throws IOException {
        long used = disk.getTotalSpace() - disk.getUnallocatedSpace();
        long total = used + disk.getUsableSpace();
        return total == 0 ? 0 : (int) Math.ceilDiv(100 * (used >> 10), Math.max(1, total >> 10));
    }
}
