package dev.mure.manager.state.store;

import java.util.Comparator;

/**
 * A discrete resource of a node: a generic resource such as GPUs, or a service's allowance of replicas per node.
 *
 * @param name the kind of a generic resource, or {@code /} followed by a service id
 * @param perNode the amount that every node has; 0 if each node declares its own amount
 */
public record CountedResource(String name, long perNode) implements Comparable<CountedResource> {

    private static final Comparator<CountedResource> ORDER =
            Comparator.comparing(CountedResource::name).thenComparingLong(CountedResource::perNode);

    /** Returns the resource that limits a service to {@code perNode} replicas on a node. */
    static CountedResource replicaLimit(String serviceId, long perNode) {
        return new CountedResource('/' + serviceId, perNode);
    }

    /** True for a service's replica limit; false for a resource that nodes declare. */
    public boolean isReplicaLimit() {
        return perNode > 0;
    }

    @Override
    public int compareTo(CountedResource other) {
        return ORDER.compare(this, other);
    }
}
