package dev.mure.features;

import dev.mure.v1.LogLine;
import dev.mure.v1.LogRange;
import java.nio.charset.StandardCharsets;
import java.time.Instant;

/** Tests log lines against the {@code until} and {@code grep} of a range. */
public final class LogMatcher {

    public static final int MAX_TEXT_BYTES = 1_024;

    private final Instant until;
    /** One character per byte, because output need not be valid UTF-8. */
    private final String text;

    public LogMatcher(LogRange range) {
        until = range.hasUntil() ? ProtoTime.toInstant(range.getUntil()) : Instant.MAX;
        text = range.getGrepBytes().toString(StandardCharsets.ISO_8859_1);
    }

    public boolean matches(LogLine line) {
        return (text.isEmpty() || line.getText().toString(StandardCharsets.ISO_8859_1).contains(text))
                && !ProtoTime.toInstant(line.getAt()).isAfter(until);
    }
}
