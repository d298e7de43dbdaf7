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
public record DataNodes(Optional<SortedSet<String>> only, SortedSet<String> never) {

    /** Allows every node. */
    public static final DataNodes ANY = new DataNodes(Optional.empty(), Collections.emptySortedSet());

    public DataNodes {
        only = only.map(Collections::unmodifiableSortedSet);
        never = Collections.unmodifiableSortedSet(never);
    }

    public boolean allows(String nodeId) {
        return only.map(nodes -> nodes.contains(nodeId)).orElse(true) && !never.contains(nodeId);
    }

    /** True if the given node is the only one that has the data. */
    public boolean isOnly(String nodeId) {
        return only.filter(nodes -> nodes.size() == 1 && nodes.contains(nodeId)).isPresent();
    }

    /** Returns the nodes that both allow. */
    DataNodes and(DataNodes other) {
        SortedSet<String> neither = new TreeSet<>(never);
        neither.addAll(other.never);
        return new DataNodes(only.isPresent() && other.only.isPresent()
                ? Optional.of(common(only.get(), other.only.get()))
                : only.or(other::only), neither);
    }

    private static SortedSet<String> common(SortedSet<String> some, SortedSet<String> others) {
        SortedSet<String> common = new TreeSet<>(some);
        common.retainAll(others);
        return common;
    }
}
