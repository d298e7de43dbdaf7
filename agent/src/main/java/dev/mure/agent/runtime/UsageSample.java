package dev.mure.agent.runtime;

import java.time.Duration;
import java.util.Map;

/**
 * The resource usage of containers, from the kernel's counters.
 *
 * @param readings for the containers that are running and could be read in time
 * @param problem a one-line, human-readable reason why some running containers are missing; empty if none is
 */
public record UsageSample(Map<ContainerRef, Reading> readings, String problem) {

    /**
     * One reading of a container's counters.
     *
     * @param memoryBytes excludes reclaimable page cache
     * @param cpuTime the total of all its processes since the container started
     * @param at the time of the reading, on a clock with an arbitrary origin
     */
    public record Reading(long memoryBytes, Duration cpuTime, Duration at) {}

    public UsageSample {
        readings = Map.copyOf(readings);
    }
}
