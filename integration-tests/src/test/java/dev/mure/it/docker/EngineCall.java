package dev.mure.it.docker;

import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An API call that an engine received, parsed from its log.
 *
 * @param path the path, including the query
 * @param timeNanos the time since the Unix epoch by the engine's clock, as in {@link ContainerEvent}
 */
public record EngineCall(String method, String path, long timeNanos) {

    private static final Pattern LINE =
            Pattern.compile("time=\"(?<time>[^\"]+)\" level=debug msg=\"Calling (?<method>[A-Z]+) (?<path>[^ \"]+).*");

    /** Parses a log line; returns empty if the line is not about an API call. */
    static Optional<EngineCall> parse(String line) {
        Matcher call = LINE.matcher(line);
        if (!call.matches()) {
            return Optional.empty();
        }
        Instant time = Instant.parse(call.group("time"));
        return Optional.of(new EngineCall(call.group("method"), call.group("path"),
                TimeUnit.SECONDS.toNanos(time.getEpochSecond()) + time.getNano()));
    }

    /** Returns true if this call stops a container. */
    public boolean isStop() {
        return method.equals("POST") && path.replaceFirst("\\?.*", "").matches(".*/(stop|kill)");
    }
}
