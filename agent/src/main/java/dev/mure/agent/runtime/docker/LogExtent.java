package dev.mure.agent.runtime.docker;

import com.google.protobuf.Timestamp;
import dev.mure.agent.runtime.docker.engine.InspectedContainer;
import dev.mure.features.ProtoTime;
import dev.mure.v1.LogLine;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Measures a log as it is read, to estimate whether its start was rotated away. Engines do not record that. */
final class LogExtent {

    /** About what an engine's JSON adds to a chunk. */
    private static final int CHUNK_OVERHEAD_BYTES = 75;
    /** Allows for escapes, which make a file larger than its text. */
    private static final double MARGIN = 0.75;
    /** A single file is emptied when it is full, so a late first line is the only sign of that. */
    private static final Duration LATE_START = Duration.ofSeconds(30);
    private static final Pattern SIZE = Pattern.compile("([0-9]+(?:\\.[0-9]+)?) ?([kmgtp]?)i?b?");

    private Optional<Timestamp> firstChunkAt = Optional.empty();
    private long bytes;

    void add(LogLine chunk) {
        if (firstChunkAt.isEmpty()) {
            firstChunkAt = Optional.of(chunk.getAt());
        }
        bytes += chunk.getText().size() + CHUNK_OVERHEAD_BYTES;
    }

    /** Returns the time of the first line, if the engine may have deleted earlier ones. */
    Optional<Timestamp> rotatedAt(InspectedContainer.Logging config, Instant startedAt) {
        Map<String, String> options = config.options();
        // The other defaults are those of the local driver, which also caches the logs of remote drivers.
        boolean json = config.isJsonFile();
        Matcher size = SIZE.matcher(options.getOrDefault("max-size", json ? "" : "20m").toLowerCase(Locale.ROOT));
        String files = options.getOrDefault("max-file", json ? "1" : "5");
        if (firstChunkAt.isEmpty() || !size.matches() || !files.matches("[0-9]{1,9}")) {
            return Optional.empty();
        }
        int fullFiles = Integer.parseInt(files) - 1;
        if (fullFiles == 0) {
            return firstChunkAt.filter(first -> ProtoTime.toInstant(first).isAfter(startedAt.plus(LATE_START)));
        }
        int exponent = size.group(2).isEmpty() ? 0 : "kmgtp".indexOf(size.group(2)) + 1;
        double fileBytes = Double.parseDouble(size.group(1)) * Math.pow(1000, exponent);
        return firstChunkAt.filter(_ -> bytes >= MARGIN * fileBytes * fullFiles);
    }
}
