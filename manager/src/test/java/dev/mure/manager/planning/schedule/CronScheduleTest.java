package dev.mure.manager.planning.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.spec.InvalidSpecException;
import dev.mure.v1.Schedule;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** All times in the tables are UTC. Berlin changes its clocks at 01:00 UTC on 2027-03-28 and 2027-10-31. */
class CronScheduleTest {

    private static Schedule schedule(String cron, String zone) {
        return Schedule.newBuilder().setCron(cron).setTimeZone(zone).build();
    }

    private static Instant utc(String time) {
        return LocalDateTime.parse("2027-" + time).toInstant(ZoneOffset.UTC);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            daily                 | 17 3 * * *   | ''               | 01-01T03:17    | 01-02T03:17 01-03T03:17
            just before           | 17 3 * * *   | ''               | 01-01T03:16:59 | 01-01T03:17
            in a zone             | 17 3 * * *   | Asia/Kolkata     | 01-01T00:00    | 01-01T21:47
            day or weekday        | 0 0 13 * fri | ''               | 01-02T00:00    | 01-08T00:00 01-13T00:00 01-15T00:00
            Sunday is 0           | 0 0 * * 0    | ''               | 01-01T00:00    | 01-03T00:00
            Sunday is 7           | 0 0 * * 7    | ''               | 01-01T00:00    | 01-03T00:00
            from Sunday | 0 0 * * SUN-mon | '' | 01-01T00:00 | 01-03T00:00 01-04T00:00 01-10T00:00
            until Sunday | 0 0 * * sat-sun | '' | 01-01T00:00 | 01-02T00:00 01-03T00:00 01-09T00:00
            day step or weekday | 0 0 */9 * 1 | '' | 01-02T00:00 | 01-04T00:00 01-10T00:00 01-11T00:00
            hourly macro  | @hourly   | '' | 01-01T00:30 | 01-01T01:00 01-01T02:00
            daily macro   | @daily    | Europe/Berlin | 01-01T00:00 | 01-01T23:00 01-02T23:00
            midnight      | @midnight | '' | 01-01T00:00 | 01-02T00:00 01-03T00:00
            weekly macro  | @weekly   | '' | 01-01T00:00 | 01-03T00:00 01-10T00:00
            monthly macro | @monthly  | '' | 01-01T00:00 | 02-01T00:00 03-01T00:00
            yearly macro  | @yearly   | America/Lima | 01-01T00:00 | 01-01T05:00
            annually      | @annually | Asia/Tokyo   | 01-01T00:00 | 12-31T15:00
            any day       | 0 0 ? * fri | '' | 01-02T00:00 | 01-08T00:00 01-15T00:00
            any weekday   | 0 0 13 * ?  | '' | 01-02T00:00 | 01-13T00:00 02-13T00:00
            any with step | ?/30 ? ? ? ? | '' | 01-01T00:00 | 01-01T00:30 01-01T01:00
            60 minutes    | */60 * * * * | '' | 01-01T00:00 | 01-01T01:00 01-01T02:00
            90 minutes    | */90 * * * * | '' | 01-01T00:00 | 01-01T01:00 01-01T02:00
            24 hours      | 0 */24 * * * | '' | 01-01T00:00 | 01-02T00:00 01-03T00:00
            long steps in a list | 5/60,7-50/60 3 * * * | '' | 01-01T00:00 | 01-01T03:05 01-01T03:07 01-02T03:05
            long day step   | 0 0 */32 * *       | '' | 01-01T00:00 | 02-01T00:00 03-01T00:00
            long named step | 0 0 1 mar-dec/13 * | '' | 01-01T00:00 | 03-01T00:00
            long weekday step | 0 0 * * */8      | '' | 01-01T00:00 | 01-03T00:00 01-10T00:00
            longest plain steps | */59 */23 */31 */12 */7 | '' | 01-01T00:00 | 01-01T00:59 01-01T23:00 01-01T23:59 01-03T00:00
            short months          | 0 0 31 * *   | ''               | 01-01T00:00    | 01-31T00:00 03-31T00:00
            skipped time          | 30 2 * * *   | Europe/Berlin    | 03-27T00:00    | 03-27T01:30 03-28T01:00 03-29T00:30
            skipped times as one  | */20 2 * * * | Europe/Berlin    | 03-27T12:00    | 03-28T01:00 03-29T00:00
            skipped and following | 0 2,3 * * *  | Europe/Berlin    | 03-27T12:00    | 03-28T01:00 03-29T00:00
            skipped midnight      | 0 0 * * *    | America/Santiago | 09-04T12:00    | 09-05T04:00 09-06T03:00
            repeated time         | 30 2 * * *   | Europe/Berlin    | 10-30T12:00    | 10-31T00:30 11-01T01:30
            during the repetition | 30 2 * * *   | Europe/Berlin    | 10-31T01:10    | 11-01T01:30
            hourly in autumn      | 30 * * * *   | Europe/Berlin    | 10-30T23:40    | 10-31T00:30 10-31T01:30 10-31T02:30
            on the hour in autumn | 0 * * * *    | Europe/Berlin    | 10-30T23:40    | 10-31T00:00 10-31T01:00 10-31T02:00
            hourly macro, autumn  | @hourly      | Europe/Berlin    | 10-30T23:40    | 10-31T00:00 10-31T01:00 10-31T02:00
            hourly in spring      | 0 * * * *    | Europe/Berlin    | 03-27T23:40    | 03-28T00:00 03-28T01:00 03-28T02:00
            """)
    void computesDueTimes(String description, String cron, String zone, String after, String expected)
            throws InvalidSpecException {
        CronSchedule schedule = CronSchedule.parse(schedule(cron, zone));
        List<Instant> dueTimes = Stream.of(expected.split(" ")).map(CronScheduleTest::utc).toList();

        assertThat(Stream.iterate(utc(after), time -> schedule.next(time).orElseThrow()).skip(1).limit(dueTimes.size()))
                .as(description).containsExactlyElementsOf(dueTimes);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            17 3 * * * | 01-01T03:17 | 01-01T03:17    | 01-01T03:17
            17 3 * * * | 01-01T03:17 | 01-09T03:16:59 | 01-08T03:17
            17 3 * * * | 01-01T03:17 | 01-09T03:17    | 01-09T03:17
            * * * * *  | 01-01T00:00 | 12-31T23:59:30 | 12-31T23:59
            * * * 1 *  | 01-01T00:00 | 12-31T23:59    | 01-31T23:59
            """)
    void findsTheLastMissedTime(String cron, String first, String now, String last) throws InvalidSpecException {
        assertThat(CronSchedule.parse(schedule(cron, "")).last(utc(first), utc(now))).isEqualTo(utc(last));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0 0 30 2 *   | is never due: name a day that exists in its months
            0 0 31 4,6 * | is never due
            60 * * * *   | is not valid (Value 60 not in range [0, 59]): write minute 0-59
            */0 * * * *  | is not valid
            60/60 * * * * | is not valid
            5-70/60 * * * * | is not valid
            0 22-2 * * * | is not valid
            a b c d e    | is not valid
            1,,2 * * * * | is not valid
            - / , * *    | is not valid
            """)
    void rejectsAnInvalidExpressionInOneLine(String cron, String message) {
        assertThatThrownBy(() -> CronSchedule.check(schedule(cron, ""))).isInstanceOf(InvalidSpecException.class)
                .hasMessageStartingWith("schedule: \"" + cron + "\" " + message).hasMessageNotContaining("\n");
    }
}
