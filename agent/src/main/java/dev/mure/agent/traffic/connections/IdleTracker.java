package dev.mure.agent.traffic.connections;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Those who say nothing just now. There are only so many: whoever has kept silent longest makes room. Thread-safe. */
public final class IdleTracker<T> {

    private final int limit;
    /** With the times at which they were heard, the oldest first. */
    private final LinkedHashMap<T, Long> heard = new LinkedHashMap<>();

    public IdleTracker(int limit) {
        this.limit = limit;
    }

    /** It was heard just now, for the first time or again. Answers with the one that has to go. */
    public synchronized Optional<T> add(T member) {
        heard.putLast(member, System.nanoTime());
        return heard.size() > limit
                ? Optional.ofNullable(heard.pollFirstEntry()).map(Map.Entry::getKey)
                : Optional.empty();
    }

    public synchronized void remove(T member) {
        heard.remove(member);
    }

    /** Lets those go that have been silent for so long. */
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
