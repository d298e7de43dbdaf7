package dev.mure.manager.replication.raft.voters;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Finds the followers that are stalled: their process runs, but they stay at one position behind the leader. Works on
 * samples, which the leader takes whenever a follower's process responds. Thread-safe.
 */
public final class FollowerProgress {

    /** Longer than a slow disk or the retry delay after a broken connection holds a follower up. */
    public static final Duration STALL_TIMEOUT = Duration.ofSeconds(8);

    /** A follower that was behind, at this position, in every sample from the first to the last. */
    private record Behind(long term, long position, long firstNanos, long lastNanos) {}

    private final Map<String, Behind> behind = new ConcurrentHashMap<>();

    /**
     * @param position the follower's commit index
     * @param committed the leader's commit index
     */
    public void sample(String peerId, long term, long position, long committed, long nowNanos) {
        if (position >= committed) {
            forget(peerId);
            return;
        }
        behind.merge(peerId, new Behind(term, position, nowNanos, nowNanos),
                (old, latest) -> old.term == term && old.position == position
                        ? new Behind(term, position, old.firstNanos, nowNanos)
                        : latest);
    }

    /** Discards the samples of a follower whose process does not respond, so that it has time after its return. */
    public void forget(String peerId) {
        behind.remove(peerId);
    }

    /** Returns the stalled followers, except those that have moved since their last sample. */
    public Set<String> stalled(long term, Supplier<Map<String, Long>> positions) {
        Set<String> stalled = new TreeSet<>();
        behind.forEach((peerId, follower) -> {
            if (follower.term == term && follower.lastNanos - follower.firstNanos >= STALL_TIMEOUT.toNanos()
                    && positions.get().getOrDefault(peerId, -1L) == follower.position) {
                stalled.add(peerId);
            }
        });
        return stalled;
    }
}
