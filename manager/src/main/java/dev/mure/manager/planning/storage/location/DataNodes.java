package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.node.PlacementFailure;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The nodes on which a task may run, given the location of its data.
 *
 * @param required the ids of the nodes that have the data; an empty optional if any node is allowed; an empty set if
 *     the data is split across nodes
 * @param excluded the ids of the nodes that are closed to the task, each with the reason
 */
public record DataNodes(Optional<SortedSet<String>> required, SortedMap<String, PlacementFailure> excluded) {

    /** Allows every node. */
    public static final DataNodes ANY = new DataNodes(Optional.empty(), Collections.emptySortedMap());

    public DataNodes {
        required = required.map(Collections::unmodifiableSortedSet);
        excluded = Collections.unmodifiableSortedMap(excluded);
    }

    public boolean allows(String nodeId) {
        return required.map(nodes -> nodes.contains(nodeId)).orElse(true) && !excluded.containsKey(nodeId);
    }

    static DataNodes only(String nodeId) {
        return among(new TreeSet<>(Set.of(nodeId)));
    }

    static DataNodes among(SortedSet<String> nodeIds) {
        return new DataNodes(Optional.of(nodeIds), Collections.emptySortedMap());
    }

    /** Allows no node. The target is required and closed, so that the move is reported as the reason for the wait. */
    static DataNodes noneUntilMovedTo(String targetId) {
        return only(targetId).without(targetId, PlacementFailure.VOLUME_MOVING);
    }

    /** Returns these nodes with one more excluded. */
    DataNodes without(String nodeId, PlacementFailure reason) {
        return intersect(new DataNodes(Optional.empty(), new TreeMap<>(Map.of(nodeId, reason))));
    }

    /** True if the given node is the only one that has the data. */
    public boolean isOnly(String nodeId) {
        return required.filter(nodes -> nodes.size() == 1 && nodes.contains(nodeId)).isPresent();
    }

    /** Returns the nodes that both allow. */
    DataNodes intersect(DataNodes other) {
        SortedMap<String, PlacementFailure> allExcluded = new TreeMap<>(excluded);
        allExcluded.putAll(other.excluded);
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
