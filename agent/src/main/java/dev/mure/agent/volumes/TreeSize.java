package dev.mure.agent.volumes;

import dev.mure.features.ProtoTime;
import dev.mure.node.Deadline;
import dev.mure.v1.VolumeMeasured;
import java.io.IOException;
import java.io.InterruptedIOException;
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
    private long changedAtMillis;

    private TreeSize() {}

    static VolumeMeasured.Builder of(Path directory, ToolProcess.Check check) throws IOException, InterruptedException {
        TreeSize size = new TreeSize();
        size.walk(directory, check);
        return size.result();
    }

    /** Measures as much as the time allows. */
    static VolumeMeasured.Builder until(Path directory, Deadline deadline) throws IOException, InterruptedException {
        TreeSize size = new TreeSize();
        try {
            size.walk(directory, () -> {
                if (deadline.isExpired()) {
                    throw new InterruptedIOException();
                }
            });
            return size.result();
        } catch (InterruptedIOException e) {
            return size.result().setPartial(true);
        }
    }

    private void walk(Path directory, ToolProcess.Check check) throws IOException, InterruptedException {
        try (ToolProcess find = ToolProcess.start(directory,
                List.of("find", ".", "-xdev", "-ignore_readdir_race", "-printf", "%y %b %n %s %C@ %T@ %d\\n"))) {
            int _ = find.readOutput(this::add, check);
        }
    }

    private synchronized VolumeMeasured.Builder result() {
        VolumeMeasured.Builder measured = VolumeMeasured.newBuilder().setExists(true).setSizeBytes(bytes)
                .setFiles(files).setChangingBytes(changingBytes);
        if (changedAtMillis > 0) {
            measured.setChangedAt(ProtoTime.toTimestamp(Instant.ofEpochMilli(changedAtMillis)));
        }
        return measured;
    }

    private synchronized void add(String line) {
        String[] fields = line.split(" ", -1);
        long allocated = Long.parseLong(fields[1]) * BLOCK_BYTES;
        // A copy of old data keeps its modification times, except that of its root. A wrong clock wrote future ones.
        long modifiedMillis = Math.round(Double.parseDouble(fields[5]) * 1_000);
        if (!fields[6].equals("0") && modifiedMillis <= System.currentTimeMillis()) {
            changedAtMillis = Math.max(changedAtMillis, modifiedMillis);
        }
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
