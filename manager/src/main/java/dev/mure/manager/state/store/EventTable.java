package dev.mure.manager.state.store;

import dev.mure.v1.Event;
import java.util.List;
import java.util.stream.Stream;
import org.pcollections.TreePMap;

/**
 * The recent events. Immutable: every change returns a new table.
 *
 * @param byIndex the events by the state index of their transaction, oldest first
 * @param count the total number of events
 * @param horizon the index and time of the newest event that is no longer retained; empty if all are
 */
record EventTable(TreePMap<Long, List<Event>> byIndex, int count, Event horizon) {

    static final EventTable EMPTY = new EventTable(TreePMap.empty(), 0, Event.getDefaultInstance());

    /** Builds the table from the events of a snapshot, oldest first. */
    static EventTable of(List<Event> events, Event horizon) {
        EventTable table = new EventTable(TreePMap.empty(), 0, horizon);
        for (int from = 0; from < events.size();) {
            long index = events.get(from).getIndex();
            int to = from + 1;
            while (to < events.size() && events.get(to).getIndex() == index) {
                to++;
            }
            table = table.plus(index, List.copyOf(events.subList(from, to)));
            from = to;
        }
        return table;
    }

    private static Event positionOf(Event event) {
        return Event.newBuilder().setIndex(event.getIndex()).setAt(event.getAt()).build();
    }

    /** Returns a table with the events of one more transaction. */
    EventTable plus(long index, List<Event> events) {
        return new EventTable(byIndex.plus(index, events), count + events.size(), horizon);
    }

    /**
     * Returns a table without the oldest events beyond {@code maxCount}, and without events before a time. The events
     * of one transaction are evicted together.
     *
     * @param sinceMillis in state time
     */
    EventTable pruned(int maxCount, long sinceMillis) {
        EventTable retained = this;
        while (retained.count > 0) {
            List<Event> oldest = retained.byIndex.firstEntry().getValue();
            if (retained.count <= maxCount && oldest.getFirst().getClockMillis() >= sinceMillis) {
                break;
            }
            retained = new EventTable(retained.byIndex.minusFirstEntry(), retained.count - oldest.size(),
                    positionOf(oldest.getFirst()));
        }
        return retained;
    }

    Stream<Event> all() {
        return byIndex.values().stream().flatMap(List::stream);
    }
}
