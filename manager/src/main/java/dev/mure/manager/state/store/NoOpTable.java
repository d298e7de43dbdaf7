package dev.mure.manager.state.store;

import com.google.protobuf.ByteString;
import dev.mure.v1.NoOpRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.pcollections.TreePMap;

/**
 * The retained outcomes of requests that changed nothing. They are kept apart from the {@link RequestTable}, because a
 * client that polls produces them without end. Immutable: every change returns a new table.
 *
 * @param byIndex by the state index at which each request was decided, oldest first
 */
record NoOpTable(TreePMap<Key, NoOpRecord> byKey, TreePMap<Long, NoOpRecord> byIndex) {

    static final NoOpTable EMPTY = new NoOpTable(TreePMap.empty(Key.ORDER), TreePMap.empty());

    /** Identifies a request: its id may have been used for others, too. */
    record Key(String id, ByteString digest) {
        static final Comparator<Key> ORDER = Comparator.comparing(Key::id)
                .thenComparing(Key::digest, ByteString.unsignedLexicographicalComparator());

        static Key of(NoOpRecord record) {
            return new Key(record.getId(), record.getRequestDigest());
        }
    }

    /**
     * A record's rank for eviction.
     *
     * @param repetitions the number of records of the same request, under any id, from this one to the newest
     * @param fromSource the number of records of the same source, from this one to the newest
     */
    private record Candidate(NoOpRecord record, int repetitions, int fromSource) {}

    Optional<NoOpRecord> find(String id, ByteString digest) {
        return Optional.ofNullable(byKey.get(new Key(id, digest)));
    }

    /** Returns a table with the record, unless its request already has an outcome. */
    NoOpTable plus(NoOpRecord record) {
        Key key = Key.of(record);
        return byKey.containsKey(key)
                ? this
                : new NoOpTable(byKey.plus(key, record), byIndex.plus(record.getIndex(), record));
    }

    /**
     * Returns a table with at most {@code maxCount} records, and none from before a time.
     *
     * @param sinceMillis in state time
     */
    NoOpTable pruned(int maxCount, long sinceMillis) {
        NoOpTable retained = this;
        for (NoOpRecord oldest : byIndex.values()) {
            if (oldest.getClockMillis() >= sinceMillis) {
                break;
            }
            retained = retained.minus(oldest);
        }
        // Evicts a tenth at once, because ranking visits all records.
        return retained.byIndex.size() > maxCount ? retained.evict(Math.ceilDiv(maxCount, 10)) : retained;
    }

    /**
     * Evicts the oldest records of the most repeated requests, and then those of the busiest sources. A client that
     * polls thus displaces its own records.
     */
    private NoOpTable evict(int count) {
        Map<Key, Integer> repetitions = new HashMap<>();
        Map<String, Integer> fromSource = new HashMap<>();
        List<Candidate> candidates = new ArrayList<>();
        for (NoOpRecord record : byIndex.descendingMap().values()) {
            Key request = new Key(record.getSource(), record.getRequestDigest());
            candidates.add(new Candidate(record, repetitions.merge(request, 1, Integer::sum),
                    fromSource.merge(record.getSource(), 1, Integer::sum)));
        }
        candidates.sort(
                Comparator.comparingInt(Candidate::repetitions).thenComparingInt(Candidate::fromSource).reversed());
        NoOpTable retained = this;
        for (Candidate candidate : candidates.subList(0, count)) {
            retained = retained.minus(candidate.record());
        }
        return retained;
    }

    private NoOpTable minus(NoOpRecord record) {
        return new NoOpTable(byKey.minus(Key.of(record)), byIndex.minus(record.getIndex()));
    }
}
