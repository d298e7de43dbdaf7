package dev.mure.node.template;

import java.math.BigDecimal;
import java.time.Duration;

/**
 * Parses and formats durations in the notation of Go, and therefore of Docker: {@code 10s}, {@code 1m30s},
 * {@code 1.5h}, {@code 500ms}.
 */
public final class GoDuration {
    /** Description of the accepted format, for error messages. */
    public static final String EXPECTED = "a duration such as 10s, 1m30s, 1.5h or 500ms";

    private static final long NANOS_PER_SECOND = 1_000_000_000L;

    private GoDuration() {}

    /**
     * Parses a non-negative duration.
     *
     * @throws IllegalArgumentException if the string is not such a duration
     */
    public static Duration parse(String text) {
        if (text.equals("0")) {
            return Duration.ZERO;
        }
        if (text.isEmpty()) {
            throw new IllegalArgumentException("empty");
        }
        BigDecimal nanos = BigDecimal.ZERO;
        int position = 0;
        while (position < text.length()) {
            int numberStart = position;
            while (position < text.length() && isPartOfNumber(text.charAt(position))) {
                position++;
            }
            int unit = position;
            while (position < text.length() && !isPartOfNumber(text.charAt(position))) {
                position++;
            }
            // BigDecimal rejects a lone dot or two dots.
            BigDecimal count = new BigDecimal(text.substring(numberStart, unit));
            nanos = nanos.add(count.multiply(BigDecimal.valueOf(nanosOf(text.substring(unit, position)))));
        }
        try {
            return Duration.ofNanos(nanos.toBigInteger().longValueExact());
        } catch (ArithmeticException e) {
            throw new IllegalArgumentException("too long", e);
        }
    }

    private static boolean isPartOfNumber(char character) {
        return (character >= '0' && character <= '9') || character == '.';
    }

    private static long nanosOf(String unit) {
        return switch (unit) {
            case "ns" -> 1L;
            case "us", "µs", "μs" -> 1_000L;
            case "ms" -> 1_000_000L;
            case "s" -> NANOS_PER_SECOND;
            case "m" -> 60 * NANOS_PER_SECOND;
            case "h" -> 3600 * NANOS_PER_SECOND;
            default -> throw new IllegalArgumentException("unknown unit: " + unit);
        };
    }

    /**
     * Formats a duration as Go does: {@code 10s}, {@code 1m30s}, {@code 1h0m0s}, {@code 1.5s}, {@code 500ms},
     * {@code 0s}.
     */
    public static String format(Duration duration) {
        long nanos = duration.toNanos();
        if (nanos == 0) {
            return "0s";
        }
        String sign = nanos < 0 ? "-" : "";
        nanos = Math.abs(nanos);
        if (nanos < 1_000) {
            return sign + nanos + "ns";
        }
        if (nanos < 1_000_000) {
            return sign + decimal(nanos, 1_000) + "µs";
        }
        if (nanos < NANOS_PER_SECOND) {
            return sign + decimal(nanos, 1_000_000) + "ms";
        }
        long minutes = nanos / (60 * NANOS_PER_SECOND);
        String seconds = decimal(nanos % (60 * NANOS_PER_SECOND), NANOS_PER_SECOND) + "s";
        if (minutes == 0) {
            return sign + seconds;
        }
        if (minutes < 60) {
            return sign + minutes + "m" + seconds;
        }
        return sign + minutes / 60 + "h" + minutes % 60 + "m" + seconds;
    }

    public static String formatMillis(long millis) {
        return format(Duration.ofMillis(millis));
    }

    /** Formats a countdown, rounded up to whole seconds and at least 1s: {@code 8s}, {@code 2m5s}. */
    public static String formatRemaining(long millis) {
        return formatMillis(Math.max(1, (millis + 999) / 1_000) * 1_000);
    }

    private static String decimal(long value, long unit) {
        if (value % unit == 0) {
            return Long.toString(value / unit);
        }
        return BigDecimal.valueOf(value).divide(BigDecimal.valueOf(unit)).stripTrailingZeros().toPlainString();
    }
}
