package dev.mure.manager.simulator;

import java.util.PriorityQueue;

/** Event queue in virtual time. Events run in time order, and in insertion order at equal times. */
public final class Timeline {

    private record Event(long at, long sequence, Runnable action) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return at != other.at ? Long.compare(at, other.at) : Long.compare(sequence, other.sequence);
        }
    }

    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private long now;
    private long sequence;

    public long now() {
        return now;
    }

    public void after(long delayMillis, Runnable action) {
        events.add(new Event(now + Math.max(0, delayMillis), sequence++, action));
    }

    /** Runs all events up to {@code end}, including those that they schedule. */
    public void runUntil(long end) {
        while (step(end)) {
            // Each step runs one event.
        }
    }

    /** Runs the next event if it is due by {@code end}; returns false if there is none. */
    public boolean step(long end) {
        Event next = events.peek();
        if (next == null || next.at() > end) {
            now = Math.max(now, end);
            return false;
        }
        events.remove();
        now = next.at();
        next.action().run();
        return true;
    }
}
