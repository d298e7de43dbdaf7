package dev.mure.manager.state.store;

import dev.mure.v1.GenericResource;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ResourceAmounts;
import dev.mure.v1.TaskSpec;
import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongBinaryOperator;

/**
 * The resources that a task requires exclusively on its node: its reservations and its ports.
 *
 * @param nanoCpus billionths of a CPU
 * @param ports only ports with a fixed number, because a port that the runtime chooses never collides
 * @param counted the amount of each discrete resource
 */
public record ResourceDemand(long nanoCpus, long memoryBytes, SortedSet<HostPort> ports,
        SortedMap<CountedResource, Long> counted) {

    public static final ResourceDemand NONE =
            new ResourceDemand(0, 0, Collections.emptySortedSet(), Collections.emptySortedMap());

    public ResourceDemand {
        ports = Collections.unmodifiableSortedSet(ports);
        counted = Collections.unmodifiableSortedMap(counted);
    }

    /** Returns the demand of one task of a service. */
    public static ResourceDemand of(String serviceId, TaskSpec spec) {
        ResourceAmounts reserved = spec.getResources().getReservations();
        SortedSet<HostPort> ports = Collections.emptySortedSet();
        if (spec.getPortsCount() > 0) {
            ports = new TreeSet<>();
            for (PortConfig port : spec.getPortsList()) {
                if (port.getPublishedPort() != 0) {
                    ports.add(HostPort.of(port));
                }
            }
        }
        SortedMap<CountedResource, Long> counted = countedResources(serviceId, spec);
        return reserved.getNanoCpus() == 0 && reserved.getMemoryBytes() == 0 && ports.isEmpty() && counted.isEmpty()
                ? NONE
                : new ResourceDemand(reserved.getNanoCpus(), reserved.getMemoryBytes(), ports, counted);
    }

    private static SortedMap<CountedResource, Long> countedResources(String serviceId, TaskSpec spec) {
        int perNode = spec.getPlacement().getMaxReplicas();
        ResourceAmounts reserved = spec.getResources().getReservations();
        if (perNode == 0 && reserved.getGenericResourcesCount() == 0) {
            return Collections.emptySortedMap();
        }
        SortedMap<CountedResource, Long> counted = new TreeMap<>();
        if (perNode != 0) {
            counted.put(CountedResource.replicaLimit(serviceId, Integer.toUnsignedLong(perNode)), 1L);
        }
        for (GenericResource resource : reserved.getGenericResourcesList()) {
            if (resource.hasNamedResourceSpec()) {
                counted.merge(new CountedResource(resource.getNamedResourceSpec().getKind(), 0), 1L, Long::sum);
            } else {
                counted.merge(new CountedResource(resource.getDiscreteResourceSpec().getKind(), 0),
                        resource.getDiscreteResourceSpec().getValue(), Long::sum);
            }
        }
        return Collections.unmodifiableSortedMap(counted);
    }

    /** Returns the demand of running both concurrently. */
    public ResourceDemand plus(ResourceDemand other) {
        return new ResourceDemand(nanoCpus + other.nanoCpus, memoryBytes + other.memoryBytes, unionOfPorts(other),
                mergeCounted(other, Long::sum));
    }

    /** Returns this demand without another that is part of it. */
    public ResourceDemand minus(ResourceDemand part) {
        SortedSet<HostPort> remaining = new TreeSet<>(ports);
        remaining.removeAll(part.ports);
        return new ResourceDemand(nanoCpus - part.nanoCpus, memoryBytes - part.memoryBytes, remaining,
                mergeCounted(part, (total, subtracted) -> total - subtracted));
    }

    /** Returns the demand of running one after the other, never concurrently. */
    public ResourceDemand max(ResourceDemand other) {
        return new ResourceDemand(Math.max(nanoCpus, other.nanoCpus), Math.max(memoryBytes, other.memoryBytes),
                unionOfPorts(other),
                mergeCounted(other, Math::max));
    }

    private SortedSet<HostPort> unionOfPorts(ResourceDemand other) {
        SortedSet<HostPort> union = new TreeSet<>(ports);
        union.addAll(other.ports);
        return union;
    }

    private SortedMap<CountedResource, Long> mergeCounted(ResourceDemand other, LongBinaryOperator operator) {
        if (counted.isEmpty() && other.counted.isEmpty()) {
            return counted;
        }
        SortedMap<CountedResource, Long> merged = new TreeMap<>(counted);
        other.counted.keySet().forEach(resource -> merged.putIfAbsent(resource, 0L));
        merged.replaceAll((resource, count) -> operator.applyAsLong(count, other.counted.getOrDefault(resource, 0L)));
        return merged;
    }
}
