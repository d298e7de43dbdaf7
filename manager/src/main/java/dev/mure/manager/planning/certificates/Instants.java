package dev.mure.manager.planning.certificates;

import com.google.protobuf.Timestamp;
import java.time.Instant;

/** Formats and compares wall times. */
public final class Instants {

    private Instants() {}

    /** Formats a time for a message, in whole seconds. */
    public static String format(Timestamp time) {
        return Instant.ofEpochSecond(time.getSeconds()).toString();
    }

    static Instant min(Instant first, Instant second) {
        return first.isBefore(second) ? first : second;
    }

    static Instant max(Instant first, Instant second) {
        return first.isAfter(second) ? first : second;
    }
}
