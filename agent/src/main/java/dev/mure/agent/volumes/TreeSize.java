package dev.mure.agent.volumes;

import dev.mure.v1.VolumeMeasured;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Measures a directory tree in constant memory. The result is approximate while the tree changes. */
final class TreeSize {

    private static final int BLOCK_BYTES = 512;
    private static final Duration RECENT = Duration.ofMinutes(1);

    private final double recentSince = Instant.now().minus(RECENT).getEpochSecond();
    private long bytes;
    private long files;
    private long changingBytes;

    private TreeSize() {}

    static VolumeMeasured.Builder of(Path directory, ToolProcess.Check check) throws IOException, InterruptedException {
        TreeSize size = new TreeSize();
        try (ToolProcess find = ToolProcess.start(directory,
                List.of("find", ".", "-xdev", "-ignore_readdir_race", "-printf", "%y %b %n %s %C@\\n"))) {
            int _ = find.readOutput(size::add, check);
        }
        return VolumeMeasured.newBuilder().setExists(true).setSizeBytes(size.bytes).setFiles(size.files)
                .setChangingBytes(size.changingBytes);
    }

    private void add(String line) {
        String[] fields = line.split(" ", -1);
        long allocated = Long.parseLong(fields[1]) * BLOCK_BYTES;
        if (fields[0].equals("d")) {
            bytes += allocated;
            return;
        }
        long links = Math.max(1, Long.parseLong(fields[2]));
        files++;
        bytes += allocated / links;
        if (Double.parseDouble(fields[4]) >= recentSince) {
            changingBytes += Long.parseLong(fields[3]) / links;
        }
    }
}
