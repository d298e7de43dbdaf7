package dev.mure.manager.replication.raft.disk;

import java.time.Duration;

/**
 * Defines when a snapshot is written and how much of the log is retained. A snapshot is due as soon as one of three
 * limits is reached since the previous snapshot. A start reads the latest snapshot and replays the log after it, so the
 * limits also bound the startup time.
 *
 * @param entries the limit on the number of applied entries
 * @param bytes the limit on the size of the applied entries. It is raised to a quarter of the previous snapshot's size
 *     if that is larger, so that large states are not rewritten constantly, and a start spends most of its time on the
 *     snapshot, which is faster to read than the log
 * @param interval the time limit, provided that anything was applied
 * @param trailingEntries the number of entries retained when the log is purged, so that a briefly absent member needs
 *     no snapshot
 * @param retained the number of snapshot files to retain
 */
public record SnapshotPolicy(long entries, long bytes, Duration interval, long trailingEntries, int retained) {

    /** Snapshots after 10,000 entries, 4 MiB or one hour; retains 5,000 entries and 3 files. */
    public static final SnapshotPolicy DEFAULT = new SnapshotPolicy(10_000, 4L << 20, Duration.ofHours(1), 5_000, 3);

    /**
     * Returns the default policy with a different entry limit; the byte limit and the trailing entries are scaled in
     * proportion.
     */
    public static SnapshotPolicy ofEntries(long entries) {
        return new SnapshotPolicy(entries, Math.max(1, DEFAULT.bytes * entries / DEFAULT.entries), DEFAULT.interval,
                DEFAULT.trailingEntries * entries / DEFAULT.entries, DEFAULT.retained);
    }

    public SnapshotPolicy {
        if (entries < 1 || bytes < 1 || interval.isNegative() || interval.isZero() || trailingEntries < 0
                || retained < 1) {
            throw new IllegalArgumentException("snapshot limits must be positive");
        }
    }

    /**
     * True if a snapshot is due.
     *
     * @param entries the number of entries applied since the previous snapshot
     * @param bytes the size of those entries
     * @param elapsed the time since the previous snapshot
     * @param previousBytes the size of the previous snapshot; 0 if there is none
     */
    public boolean isDue(long entries, long bytes, Duration elapsed, long previousBytes) {
        return entries >= this.entries || bytes >= Math.max(this.bytes, previousBytes / 4)
                || elapsed.compareTo(interval) >= 0;
    }
}
