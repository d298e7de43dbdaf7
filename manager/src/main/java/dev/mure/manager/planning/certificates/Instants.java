package dev.mure.manager.planning.certificates;

import com.google.protobuf.Timestamp;
import java.time.Instant;

/** Converts and compares wall times. An absent timestamp reads as the epoch, so it is always in the past. */
public final class Instants {

    private Instants() {}

    public static Instant of(Timestamp time) {
        return Instant.ofEpochSecond(time.getSeconds(), time.getNanos());
    }

    public static Timestamp toTimestamp(Instant time) {
        return Timestamp.newBuilder().setSeconds(time.getEpochSecond()).setNanos(time.getNano()).build();
    }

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
