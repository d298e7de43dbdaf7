package dev.mure.manager.planning.storage;

import java.util.Collections;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The nodes on which a task may run, given the location of its data.
 *
 * @param required the ids of the nodes that have the data; an empty optional if any node is allowed; an empty set if
 *     the data is split across nodes
 * @param excluded the ids of nodes that are about to delete a volume of the same name
 */
public record DataNodes(Optional<SortedSet<String>> required, SortedSet<String> excluded) {

    /** Allows every node. */
    public static final DataNodes ANY = new DataNodes(Optional.empty(), Collections.emptySortedSet());

    public DataNodes {
        required = required.map(Collections::unmodifiableSortedSet);
        excluded = Collections.unmodifiableSortedSet(excluded);
    }

    public boolean allows(String nodeId) {
        return required.map(nodes -> nodes.contains(nodeId)).orElse(true) && !excluded.contains(nodeId);
    }

    /** True if the given node is the only one that has the data. */
    public boolean isOnly(String nodeId) {
        return required.filter(nodes -> nodes.size() == 1 && nodes.contains(nodeId)).isPresent();
    }

    /** Returns the nodes that both allow. */
    DataNodes intersect(DataNodes other) {
        SortedSet<String> allExcluded = new TreeSet<>(excluded);
        allExcluded.addAll(other.excluded);
        return new DataNodes(required.isPresent() && other.required.isPresent()
                ? Optional.of(intersection(required.get(), other.required.get()))
                : required.or(other::required), allExcluded);
    }

    private static SortedSet<String> intersection(SortedSet<String> first, SortedSet<String> second) {
        SortedSet<String> intersection = new TreeSet<>(first);
        intersection.retainAll(second);
        return intersection;
    }
}
