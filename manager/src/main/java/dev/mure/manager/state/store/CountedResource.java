package dev.mure.manager.state.store;

import java.util.Comparator;

/**
 * Something of which a node has a whole number: GPUs, or places for the tasks of a service.
 *
 * @param name the kind of a generic resource, or {@code /} and the id of a service
 * @param perNode how many any node has; 0: as many as it declares
 */
public record CountedResource(String name, long perNode) implements Comparable<CountedResource> {

    private static final Comparator<CountedResource> ORDER =
            Comparator.comparing(CountedResource::name).thenComparingLong(CountedResource::perNode);

    /** A place on a node of which the service may have so many. */
    static CountedResource placeFor(String serviceId, long perNode) {
        return new CountedResource('/' + serviceId, perNode);
    }

    /** Whether it is a place of a service. Else nodes declare it. */
    public boolean isPlace() {
        return perNode > 0;
    }

    @Override
    public int compareTo(CountedResource other) {
        return ORDER.compare(this, other);
    }
}
