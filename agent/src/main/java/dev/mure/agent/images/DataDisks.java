package dev.mure.agent.images;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;

/**
 * The disks that directories are on: the fullest counts.
 *
 * @param directories none as long as they are not known, and where they are on another machine
 */
public record DataDisks(Supplier<List<Path>> directories) implements ImageCleanup.Disk {

    @Override
    public int percentFull() throws IOException {
        int most = 0;
        for (Path directory : directories.get()) {
            most = Math.max(most, percentFull(Files.getFileStore(directory)));
        }
        return most;
    }

    /** As {@code df} counts: what is kept for root is neither used nor free. */
    private static int percentFull(FileStore disk) throws IOException {
        long used = disk.getTotalSpace() - disk.getUnallocatedSpace();
        long all = used + disk.getUsableSpace();
        return all == 0 ? 0 : (int) Math.ceilDiv(100 * (used >> 10), Math.max(1, all >> 10));
    }
}
