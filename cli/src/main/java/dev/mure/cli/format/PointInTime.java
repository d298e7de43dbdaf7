package dev.mure.cli.format;

import dev.mure.node.template.GoDuration;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;

/**
 * Parses a point in time in the syntax of Docker's flags: a date, a timestamp, seconds since 1970, or a duration before
 * now.
 */
public final class PointInTime {
    public static final String EXPECTED =
            "a time such as 2026-01-02T13:23:37Z, seconds since 1970, or how long ago, such as 42m";
    private static final BigDecimal NANOS_PER_SECOND = BigDecimal.valueOf(1_000_000_000L);

    private PointInTime() {}

    /**
     * Parses the text.
     *
     * @param zone the zone for dates and times that specify none
     * @throws IllegalArgumentException if the text is not a point in time
     */
    public static Instant parse(String text, Instant now, ZoneId zone) {
        try {
            if (text.matches("[0-9]{5,}(\\.[0-9]{1,9})?")) {
                BigDecimal nanos = new BigDecimal(text).multiply(NANOS_PER_SECOND);
                return Instant.EPOCH.plusNanos(nanos.longValueExact());
            }
            if (text.matches("[0-9]{4}-[0-9]{2}-[0-9]{2}")) {
                return LocalDate.parse(text).atStartOfDay(zone).toInstant();
            }
            if (text.matches("[0-9]{4}-.*T.*([zZ]|[+-][0-9]{2}:[0-9]{2})")) {
                return OffsetDateTime.parse(text).toInstant();
            }
            if (text.matches("[0-9]{4}-.*T.*")) {
                return LocalDateTime.parse(text).atZone(zone).toInstant();
            }
        } catch (DateTimeException | ArithmeticException e) {
            throw new IllegalArgumentException(text, e);
        }
        return now.minus(GoDuration.parse(text));
    }
}
