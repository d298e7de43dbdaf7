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
 */
record EventTable(TreePMap<Long, List<Event>> byIndex, int count) {

    static final EventTable EMPTY = new EventTable(TreePMap.empty(), 0);

    /** Builds the table from a snapshot's events. */
    static EventTable of(List<Event> events) {
        EventTable table = EMPTY;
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

    /** Returns a table with the events of one more transaction. */
    EventTable plus(long index, List<Event> events) {
        return new EventTable(byIndex.plus(index, events), count + events.size());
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
            retained = new EventTable(retained.byIndex.minusFirstEntry(), retained.count - oldest.size());
        }
        return retained;
    }

    Stream<Event> all() {
        return byIndex.values().stream().flatMap(List::stream);
    }
}
