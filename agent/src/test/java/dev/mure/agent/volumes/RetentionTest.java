package dev.mure.agent.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.mure.features.ProtoTime;
import dev.mure.v1.BackupRetention;
import dev.mure.v1.VolumeSnapshot;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetentionTest {

    private static final Instant START = Instant.parse("2027-01-04T00:00:00Z");

    /**
     * A snapshot is its hour since a Monday, followed by {@code m} if it is manual, {@code f} if its command has failed,
     * {@code e} if the volume was empty, {@code j} if only another volume was due, and {@code c} if it is the last that
     * its whole group has.
     */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            counts     | last: 2               | 1 2 3 4               | 4    | 3 4
            days       | last: 1 daily: 3      | 1 2 25 26 99 100      | 100  | 2 26 100
            hours      | hourly: 2             | 1 2 3                 | 3    | 2 3
            weeks      | weekly: 2             | 1 167 168 335 336     | 336  | 335 336
            months     | monthly: 12           | 1 671 672 700         | 700  | 671 700
            no policy  | ''                    | 1 2 3                 | 3    | 1 2 3
            manual     | last: 2               | 1m 2 3 4              | 4    | 1m 3 4
            scheduled  | last: 1               | 1 2m 3m 4m            | 4    | 1 4m
            dump       | last: 1               | 1 2 3f 4f             | 4    | 2 4f
            dump ages  | last: 2               | 1 2f 3 4              | 4    | 3 4
            wipe       | last: 1               | 1 2 3e 4e 5e          | 722  | 2 3e 5e
            refilled   | last: 1               | 1m 2e 3 4             | 4    | 1m 2e 4
            month over | last: 1               | 2 3e 5e               | 723  | 5e
            joined     | last: 2               | 1 2j 3 4j 5j 6j       | 6    | 1 3 5j 6j
            complete   | last: 1               | 1 2c 3 4              | 4    | 2c 4
            """)
    void keeps(String name, String counts, String taken, int nowHour, String kept) throws Exception {
        List<VolumeSnapshot> series = new ArrayList<>();
        for (String id : taken.split(" ")) {
            series.add(VolumeSnapshot.newBuilder().setId(id)
                    .setTime(ProtoTime.toTimestamp(hour(Integer.parseInt(id.replaceAll("[a-z]", "")))))
                    .setManual(id.endsWith("m")).setBeforeFailed(id.endsWith("f"))
                    .addAllJoinedVolumes(id.endsWith("j") ? List.of("db") : List.of())
                    .setMoment(id.endsWith("c") ? "complete" : "")
                    .setSizeBytes(id.endsWith("e") ? 99 : 1000).build());
        }

        series.removeAll(Retention.expired(series, TextFormat.parse(counts, BackupRetention.class),
                taken.contains("c") ? "complete" : "", hour(nowHour)));

        assertThat(series).as(name).map(VolumeSnapshot::getId).containsExactly(kept.split(" "));
    }

    private static Instant hour(int hour) {
        return START.plus(Duration.ofHours(hour));
    }
}
