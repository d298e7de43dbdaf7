package dev.mure.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The logs of a cluster's processes. */
public record ClusterLogs(List<MureProcess> processes) {

    private static final int TAIL_LINES = 30;

    /** Returns the last lines of each log. */
    public String tails() {
        StringBuilder tails = new StringBuilder();
        for (MureProcess process : processes) {
            List<String> lines = process.log().lines().toList();
            tails.append("\n=== ").append(process.name()).append(process.isAlive() ? " (runs)" : " (ended)")
                    .append('\n');
            lines.subList(Math.max(0, lines.size() - TAIL_LINES), lines.size())
                    .forEach(line -> tails.append(line).append('\n'));
        }
        return tails.toString();
    }

    /** Copies the complete logs to a directory, for inspection after the test. */
    public void copyTo(Path directory) {
        try {
            Files.createDirectories(directory);
            for (MureProcess process : processes) {
                Files.writeString(directory.resolve(process.logName()), process.log());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
