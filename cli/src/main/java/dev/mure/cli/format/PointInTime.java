package dev.mure.cli.format;

import dev.mure.node.template.GoDuration;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses a point in time in the syntax of Docker's flags: a date, a timestamp, seconds since 1970, or a duration before
 * now. Also accepts days in a duration, a space before the time of day, {@code today} and {@code yesterday}.
 */
public final class PointInTime {
    public static final String EXPECTED =
            "a time such as 2026-01-02T13:23:37Z, seconds since 1970, or how long ago, such as 42m or 2d";
    private static final BigDecimal NANOS_PER_SECOND = BigDecimal.valueOf(1_000_000_000L);
    private static final Pattern DAYS = Pattern.compile("([0-9]{1,4})d(.*)");

    private PointInTime() {}

    /**
     * Parses the text.
     *
     * @param zone the zone for dates and times that specify none
     * @throws IllegalArgumentException if the text is not a point in time
     */
    public static Instant parse(String text, Instant now, ZoneId zone) {
        if (text.equals("today") || text.equals("yesterday")) {
            LocalDate today = LocalDate.ofInstant(now, zone);
            return (text.equals("today") ? today : today.minusDays(1)).atStartOfDay(zone).toInstant();
        }
        String timestamp = text.replace(' ', 'T');
        try {
            if (text.matches("[0-9]{5,}(\\.[0-9]{1,9})?")) {
                BigDecimal nanos = new BigDecimal(text).multiply(NANOS_PER_SECOND);
                return Instant.EPOCH.plusNanos(nanos.longValueExact());
            }
            if (text.matches("[0-9]{4}-[0-9]{2}-[0-9]{2}")) {
                return LocalDate.parse(text).atStartOfDay(zone).toInstant();
            }
            if (timestamp.matches("[0-9]{4}-.*T.*([zZ]|[+-][0-9]{2}:[0-9]{2})")) {
                return OffsetDateTime.parse(timestamp).toInstant();
            }
            if (timestamp.matches("[0-9]{4}-.*T.*")) {
                return LocalDateTime.parse(timestamp).atZone(zone).toInstant();
            }
        } catch (DateTimeException | ArithmeticException e) {
            throw new IllegalArgumentException(text, e);
        }
        Matcher days = DAYS.matcher(text);
        String duration = days.matches() ? 24 * Integer.parseInt(days.group(1)) + "h" + days.group(2) : text;
        return now.minus(GoDuration.parse(duration));
    }
}
