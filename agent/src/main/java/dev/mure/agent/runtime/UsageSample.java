package dev.mure.agent.runtime;

import java.time.Duration;
import java.util.Map;

/**
 * What containers use, as the kernel counts it.
 *
 * @param found
 *            of those that run and could be read in time
 * @param trouble
 *            why some that run are left out, in one line for the user; empty if none is
 */
public record UsageSample(Map<ContainerRef, Reading> found, String trouble) {

    /**
     * One look at a container's counters.
     *
     * @param memoryBytes
     *            without files that the kernel only keeps at hand
     * @param cpuTime
     *            since it started, of all its processes
     * @param at
     *            when they were read, on a clock of which only differences count
     */
    public record Reading(long memoryBytes, Duration cpuTime, Duration at) {}

    public UsageSample {
        found = Map.copyOf(found);
    }
}
