package dev.mure.agent.volumes;

import dev.mure.features.ProtoTime;
import dev.mure.v1.BackupRetention;
import dev.mure.v1.VolumeSnapshot;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Decides which snapshots of a series to delete. The counts mean what they do in {@code restic forget} 0.14, which
 * cannot spare single snapshots.
 */
final class Retention {

    private static final Duration KEPT_AFTER_SHRINKING = Duration.ofDays(30);

    /**
     * The reason for a snapshot. Each is counted separately, so that the frequent schedule of one volume does not
     * displace the snapshots that another in its group takes rarely.
     */
    private record Occasion(boolean manual, List<String> joinedVolumes) {

        static Occasion of(VolumeSnapshot snapshot) {
            return new Occasion(snapshot.getManual(),
                    snapshot.getManual() ? List.of() : List.copyOf(snapshot.getJoinedVolumesList()));
        }
    }

    private Retention() {}

    /**
     * Returns the snapshots that nothing keeps. An empty retention keeps all.
     *
     * @param series oldest first
     * @param completeMoment the last moment to which the volume's whole group can be restored; empty if there is none
     */
    static List<VolumeSnapshot> expired(List<VolumeSnapshot> series, BackupRetention keep, String completeMoment,
            Instant now) {
        if (keep.equals(BackupRetention.getDefaultInstance())) {
            return List.of();
        }
        Set<VolumeSnapshot> kept = new HashSet<>();
        series.stream().filter(snapshot -> !completeMoment.isEmpty() && snapshot.getMoment().equals(completeMoment))
                .forEach(kept::add);
        for (List<VolumeSnapshot> group : series.stream().collect(Collectors.groupingBy(Occasion::of)).values()) {
            kept.addAll(select(group, keep));
            // A snapshot with a failed dump displaces no sound one.
            kept.addAll(select(group.stream().filter(snapshot -> !snapshot.getBeforeFailed()).toList(), keep));
        }
        for (int i = 1; i < series.size(); i++) {
            if (hasShrunk(series.get(i - 1), series.get(i))
                    && now.isBefore(ProtoTime.toInstant(series.get(i).getTime()).plus(KEPT_AFTER_SHRINKING))) {
                // The small one stays too, because it is the only record of when the volume shrank.
                kept.addAll(series.subList(i - 1, i + 1));
            }
        }
        return series.stream().filter(snapshot -> !kept.contains(snapshot)).toList();
    }

    static boolean hasShrunk(VolumeSnapshot before, VolumeSnapshot after) {
        return after.getSizeBytes() * 10 < before.getSizeBytes();
    }

    private static List<VolumeSnapshot> select(List<VolumeSnapshot> group, BackupRetention keep) {
        List<VolumeSnapshot> kept =
                new ArrayList<>(group.reversed().stream().limit(Math.max(1, keep.getLast())).toList());
        kept.addAll(newestPerPeriod(group, keep.getHourly(), time -> time.truncatedTo(ChronoUnit.HOURS)));
        kept.addAll(newestPerPeriod(group, keep.getDaily(), LocalDateTime::toLocalDate));
        kept.addAll(newestPerPeriod(group, keep.getWeekly(), time -> time.toLocalDate().with(DayOfWeek.MONDAY)));
        kept.addAll(newestPerPeriod(group, keep.getMonthly(), YearMonth::from));
        return kept;
    }

    private static List<VolumeSnapshot> newestPerPeriod(List<VolumeSnapshot> group, int count,
            Function<LocalDateTime, Object> period) {
        List<VolumeSnapshot> kept = new ArrayList<>();
        Set<Object> periods = new HashSet<>();
        for (VolumeSnapshot snapshot : group.reversed()) {
            LocalDateTime time = LocalDateTime.ofInstant(ProtoTime.toInstant(snapshot.getTime()), ZoneOffset.UTC);
            if (kept.size() < count && periods.add(period.apply(time))) {
                kept.add(snapshot);
            }
        }
        return kept;
    }
}
