package dev.mure.agent.task.probe;

import dev.mure.agent.runtime.health.HealthTimings;
import dev.mure.features.ProtoTime;
import dev.mure.v1.HealthConfig;

/** The timings of a probe, in nanoseconds. */
record ProbeTimings(long interval, long timeout, int retries, long startPeriod, long startInterval)
        implements
            HealthTimings {

    /** Reads the timings of a stored spec, in which the managers have filled in the defaults. */
    static ProbeTimings of(HealthConfig health) {
        return new ProbeTimings(ProtoTime.toNanos(health.getInterval()), ProtoTime.toNanos(health.getTimeout()),
                health.getRetries(),
                ProtoTime.toNanos(health.getStartPeriod()), ProtoTime.toNanos(health.getStartInterval()));
    }
}
