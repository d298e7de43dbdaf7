package dev.mure.agent.traffic.connections;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Tracks a bounded set of members by their last activity. When the set is full, the member that has been idle longest
 * is evicted. Thread-safe.
 */
public final class IdleTracker<T> {

    private final int capacity;
    /** The time of each member's last activity, oldest first. */
    private final LinkedHashMap<T, Long> lastActiveNanos = new LinkedHashMap<>();

    public IdleTracker(int capacity) {
        this.capacity = capacity;
    }

    /** Records activity of a new or existing member. Returns the evicted member, if any. */
    public synchronized Optional<T> touch(T member) {
        lastActiveNanos.putLast(member, System.nanoTime());
        return lastActiveNanos.size() > capacity
                ? Optional.ofNullable(lastActiveNanos.pollFirstEntry()).map(Map.Entry::getKey)
                : Optional.empty();
    }

    public synchronized void remove(T member) {
        lastActiveNanos.remove(member);
    }

    /** Removes and returns the members that have been idle for at least the timeout. */
    public synchronized List<T> removeIdle(Duration idleTimeout) {
        long now = System.nanoTime();
        List<T> expired = new ArrayList<>();
        for (Iterator<Map.Entry<T, Long>> members = lastActiveNanos.entrySet().iterator(); members.hasNext();) {
            Map.Entry<T, Long> oldest = members.next();
            if (now - oldest.getValue() < idleTimeout.toNanos()) {
                break;
            }
            expired.add(oldest.getKey());
            members.remove();
        }
        return expired;
    }
}
