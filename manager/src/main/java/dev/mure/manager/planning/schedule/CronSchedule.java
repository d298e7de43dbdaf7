package dev.mure.manager.planning.schedule;

import static dev.mure.spec.SpecValidation.quote;

import com.cronutils.model.Cron;
import com.cronutils.model.CronType;
import com.cronutils.model.definition.CronDefinitionBuilder;
import com.cronutils.model.field.CronFieldName;
import com.cronutils.model.time.ExecutionTime;
import com.cronutils.parser.CronParser;
import dev.mure.features.CronShorthands;
import dev.mure.spec.InvalidSpecException;
import dev.mure.v1.Schedule;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Computes the due times of a schedule. This is the only user of the cron library, which is therefore loaded only where
 * a schedule exists.
 *
 * <p>The library sees only local times; the rules for daylight saving are those of Vixie cron. A time that the change
 * skips is due when the clocks change. A time that the change repeats is due once, unless the schedule runs every hour.
 */
public final class CronSchedule {

    private static final CronParser PARSER = new CronParser(CronDefinitionBuilder.instanceDefinitionFor(CronType.UNIX));
    private static final String PARSER_PREFIX = "Failed to parse cron expression. ";
    private static final Set<String> EVERY_HOUR = Set.of("*", "*/1", "0-23");
    /** The library reads this name as 7, and would reject {@code sun-thu} as a descending range. */
    private static final Pattern SUNDAY_AS_START = Pattern.compile("(?i)\\bsun(?=-(?!sun))");

    private final ExecutionTime localTimes;
    private final boolean everyHour;
    private final ZoneRules zone;

    private CronSchedule(Cron cron, ZoneId zone) {
        this.localTimes = ExecutionTime.forCron(cron);
        this.everyHour = EVERY_HOUR.contains(cron.retrieve(CronFieldName.HOUR).getExpression().asString());
        this.zone = zone.getRules();
    }

    /**
     * Parses a schedule.
     *
     * @throws InvalidSpecException if the expression is malformed or the time zone is unknown
     */
    public static CronSchedule parse(Schedule schedule) throws InvalidSpecException {
        try {
            ZoneId zone = schedule.getTimeZone().isEmpty() ? ZoneOffset.UTC : ZoneId.of(schedule.getTimeZone());
            String expression = SUNDAY_AS_START.matcher(CronShorthands.expand(schedule.getCron())).replaceAll("0");
            return new CronSchedule(PARSER.parse(expression), zone);
        } catch (DateTimeException e) {
            throw new InvalidSpecException("schedule-timezone: " + quote(schedule.getTimeZone()) + " is not known");
        } catch (IllegalArgumentException e) {
            throw new InvalidSpecException("schedule: " + quote(schedule.getCron()) + " is not valid ("
                    + String.valueOf(e.getMessage()).replace(PARSER_PREFIX, "") + "): write minute 0-59, hour 0-23,"
                    + " day 1-31, month 1-12 and weekday 0-7");
        }
    }

    /**
     * Validates a schedule.
     *
     * @throws InvalidSpecException if it cannot be parsed, or is never due
     */
    public static void check(Schedule schedule) throws InvalidSpecException {
        if (parse(schedule).next(Instant.EPOCH).isEmpty()) {
            throw new InvalidSpecException("schedule: " + quote(schedule.getCron())
                    + " is never due: name a day that exists in its months");
        }
    }

    /** Returns the first due time after the given time; empty if there is none. */
    Optional<Instant> next(Instant after) {
        Optional<Instant> regular = nextLocal(latestLocalTime(after)).map(this::firstOccurrence);
        return everyHour
                ? Stream.concat(regular.stream(), nextRepetition(after).stream()).min(Comparator.naturalOrder())
                : regular;
    }

    /**
     * Returns the last due time that is not after {@code end}, by bisection: an outage may have lasted for years.
     *
     * @param first a due time that is not after {@code end}
     */
    Instant last(Instant first, Instant end) {
        Instant last = first;
        Instant limit = end;
        while (last.getEpochSecond() < limit.getEpochSecond()) {
            Instant middle = Instant.ofEpochSecond(Math.floorDiv(last.getEpochSecond() + limit.getEpochSecond(), 2));
            Optional<Instant> later = next(middle).filter(due -> !due.isAfter(end));
            if (later.isPresent()) {
                last = later.get();
            } else {
                limit = middle;
            }
        }
        return last;
    }

    private Optional<LocalDateTime> nextLocal(LocalDateTime after) {
        return localTimes.nextExecution(after.truncatedTo(ChronoUnit.MINUTES).atZone(ZoneOffset.UTC))
                .map(ZonedDateTime::toLocalDateTime);
    }

    /** Returns the latest time that the zone's clocks have shown. It stands still while an hour is repeated. */
    private LocalDateTime latestLocalTime(Instant now) {
        ZoneOffset offset = zone.getOffset(now);
        LocalDateTime local = LocalDateTime.ofInstant(now, offset);
        ZoneOffsetTransition change = zone.getTransition(local);
        return change != null && offset.equals(change.getOffsetAfter())
                ? change.getDateTimeBefore().minusSeconds(1)
                : local;
    }

    private Instant firstOccurrence(LocalDateTime local) {
        ZoneOffsetTransition change = zone.getTransition(local);
        if (change == null) {
            return local.toInstant(zone.getOffset(local));
        }
        return change.isGap() ? change.getInstant() : local.toInstant(change.getOffsetBefore());
    }

    /** Returns the next second occurrence of a local time, if the given time lies in an hour that occurs twice. */
    private Optional<Instant> nextRepetition(Instant after) {
        ZoneOffsetTransition change = zone.getTransition(LocalDateTime.ofInstant(after, zone.getOffset(after)));
        if (change == null) {
            return Optional.empty();
        }
        LocalDateTime from = after.isBefore(change.getInstant())
                ? change.getDateTimeAfter().minusSeconds(1)
                : LocalDateTime.ofInstant(after, change.getOffsetAfter());
        return nextLocal(from).filter(local -> local.isBefore(change.getDateTimeBefore()))
                .map(local -> local.toInstant(change.getOffsetAfter()));
    }
}
