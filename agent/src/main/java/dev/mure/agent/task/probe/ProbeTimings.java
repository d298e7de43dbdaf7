package dev.mure.agent.task.probe;

import dev.mure.agent.runtime.health.HealthTimings;
import dev.mure.v1.HealthConfig;
import java.time.Duration;

/** The timings of a probe, in nanoseconds. */
record ProbeTimings(long interval, long timeout, int retries, long startPeriod, long startInterval)
        implements
            HealthTimings {

    /** Reads the timings of a stored spec, in which the managers have filled in the defaults. */
    static ProbeTimings of(HealthConfig health) {
        return new ProbeTimings(nanos(health.getInterval()), nanos(health.getTimeout()), health.getRetries(),
                nanos(health.getStartPeriod()), nanos(health.getStartInterval()));
    }

    private static long nanos(com.google.protobuf.Duration duration) {
        return Duration.ofSeconds(duration.getSeconds(), duration.getNanos()).toNanos();
    }
}
