package dev.mure.spec;

import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;

/** Formats durations the way Docker does: {@code 1m30s}. */
public final class TimeText {

    private TimeText() {}

    /**
     * Formats a remaining time, rounded up to whole seconds and at least 1s: {@code 8s}, {@code 2m5s}, {@code 1h0m5s}.
     */
    public static String remaining(long millis) {
        return formatSeconds(Math.max(1, (millis + 999) / 1_000));
    }

    /** Formats a duration with millisecond precision: {@code 0s}, {@code 1m30s}, {@code 1.5s}. */
    public static String of(Duration duration) {
        long millis = Durations.toMillis(duration);
        String fraction = millis % 1_000 == 0 ? "" : ("." + "%03d".formatted(millis % 1_000)).replaceAll("0+$", "");
        String whole = formatSeconds(millis / 1_000);
        return whole.substring(0, whole.length() - 1) + fraction + 's';
    }

    private static String formatSeconds(long seconds) {
        if (seconds < 60) {
            return seconds + "s";
        }
        long minutes = seconds / 60;
        String rest = (minutes % 60) + "m" + seconds % 60 + 's';
        return minutes < 60 ? rest : minutes / 60 + "h" + rest;
    }
}
