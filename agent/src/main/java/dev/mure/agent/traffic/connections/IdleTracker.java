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

    private final int limit;
    /** The time of each member's last activity, oldest first. */
    private final LinkedHashMap<T, Long> heard = new LinkedHashMap<>();

    public IdleTracker(int limit) {
        this.limit = limit;
    }

    /** Records activity of a new or existing member. Returns the evicted member, if any. */
    public synchronized Optional<T> add(T member) {
        heard.putLast(member, System.nanoTime());
        return heard.size() > limit
                ? Optional.ofNullable(heard.pollFirstEntry()).map(Map.Entry::getKey)
                : Optional.empty();
    }

    public synchronized void remove(T member) {
        heard.remove(member);
    }

    /** Removes and returns the members that have been idle for at least the timeout. */
    public synchronized List<T> takeThoseFor(Duration silence) {
        long now = System.nanoTime();
        List<T> taken = new ArrayList<>();
        for (Iterator<Map.Entry<T, Long>> members = heard.entrySet().iterator(); members.hasNext();) {
            Map.Entry<T, Long> oldest = members.next();
            if (now - oldest.getValue() < silence.toNanos()) {
                break;
            }
            taken.add(oldest.getKey());
            members.remove();
        }
        return taken;
    }
}
