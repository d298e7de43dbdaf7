package dev.mure.features;

import com.google.protobuf.Timestamp;
import java.time.Duration;
import java.time.Instant;

/**
 * Converts between the schema's times and {@code java.time}, for which {@code protobuf-java-util} has no methods. An
 * absent timestamp reads as the epoch, and an absent duration as zero.
 */
public final class ProtoTime {

    private ProtoTime() {}

    public static Instant toInstant(Timestamp time) {
        return Instant.ofEpochSecond(time.getSeconds(), time.getNanos());
    }

    public static Timestamp toTimestamp(Instant time) {
        return Timestamp.newBuilder().setSeconds(time.getEpochSecond()).setNanos(time.getNano()).build();
    }

    public static Duration toDuration(com.google.protobuf.Duration duration) {
        return Duration.ofSeconds(duration.getSeconds(), duration.getNanos());
    }

    public static long toNanos(com.google.protobuf.Duration duration) {
        return toDuration(duration).toNanos();
    }

    public static com.google.protobuf.Duration toProto(Duration duration) {
        // In protobuf both fields carry the sign; in java.time only the seconds do.
        int sign = duration.isNegative() ? -1 : 1;
        return com.google.protobuf.Duration.newBuilder().setSeconds(sign * duration.abs().toSeconds())
                .setNanos(sign * duration.abs().toNanosPart()).build();
    }
}
