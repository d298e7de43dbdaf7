package dev.mure.manager.planning;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The times at which objects must be reconciled again even if nothing changes. An early wake-up is harmless, so only
 * the earliest time per object is stored, and obsolete entries need not be cancelled.
 *
 * @param times the state time in milliseconds, by object
 */
public record Wakeups(SortedMap<TimerKey, Long> times) {

    /** Sentinel time for an object whose remaining work is deferred to the next round. */
    static final long NEXT_ROUND = Long.MIN_VALUE;

    /** Like {@link #NEXT_ROUND}, but the planner also does not run for any other object in this round. */
    static final long YIELD_ROUND = NEXT_ROUND + 1;

    /** No wake-ups. */
    public static final Wakeups NONE = new Wakeups(Collections.emptySortedMap());

    public Wakeups {
        times = Collections.unmodifiableSortedMap(new TreeMap<>(times));
    }
}
