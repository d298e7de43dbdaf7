package dev.mure.manager.state.store;

import static java.util.stream.Collectors.collectingAndThen;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toCollection;

import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collector;
import org.pcollections.PSortedSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * A persistent multimap from a key to an ordered set; keys without values are removed.
 *
 * @param <V> the values, in their natural order
 */
record MultimapIndex<V extends Comparable<V>>(TreePMap<String, TreePSet<V>> sets) {

    static <V extends Comparable<V>> MultimapIndex<V> empty() {
        return new MultimapIndex<>(TreePMap.empty());
    }

    /** Returns a collector that builds an index in bulk, much faster than adding the values one by one. */
    static <T, V extends Comparable<V>> Collector<T, ?, MultimapIndex<V>> toIndex(Function<T, String> key,
            Function<T, V> value) {
        Collector<V, ?, TreeSet<V>> sorted = toCollection(TreeSet::new);
        return collectingAndThen(
                groupingBy(key, TreeMap::new, mapping(value, collectingAndThen(sorted, TreePSet::fromSortedSet))),
                sets -> new MultimapIndex<>(TreePMap.fromSortedMap(sets)));
    }

    PSortedSet<V> get(String key) {
        return Objects.requireNonNullElseGet(sets.get(key), TreePSet::<V>empty);
    }

    MultimapIndex<V> plus(String key, V value) {
        TreePSet<V> set = Objects.requireNonNullElseGet(sets.get(key), TreePSet::<V>empty);
        return new MultimapIndex<>(sets.plus(key, set.plus(value)));
    }

    MultimapIndex<V> minus(String key, V value) {
        TreePSet<V> remaining = Objects.requireNonNullElseGet(sets.get(key), TreePSet::<V>empty).minus(value);
        return new MultimapIndex<>(remaining.isEmpty() ? sets.minus(key) : sets.plus(key, remaining));
    }
}
