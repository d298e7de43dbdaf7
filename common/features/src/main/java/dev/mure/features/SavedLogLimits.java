package dev.mure.features;

import dev.mure.v1.LogLimits;
import java.time.Duration;

/** The effective limits of the logs that a node saves. */
public record SavedLogLimits(Duration maxAge, long maxBytes) {

    public static final Duration MAX_AGE = Duration.ofDays(366);

    private static final Duration DEFAULT_MAX_AGE = Duration.ofDays(7);
    private static final long DEFAULT_MAX_BYTES = 1L << 30;

    /** Applies the defaults. */
    public static SavedLogLimits of(LogLimits limits) {
        return new SavedLogLimits(limits.hasMaxAge() ? ProtoTime.toDuration(limits.getMaxAge()) : DEFAULT_MAX_AGE,
                limits.hasMaxBytes() ? limits.getMaxBytes() : DEFAULT_MAX_BYTES);
    }

    public boolean isOff() {
        return maxAge.isZero() || maxBytes == 0;
    }
}
