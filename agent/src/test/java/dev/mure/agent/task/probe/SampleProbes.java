package dev.mure.agent.task.probe;

import com.google.protobuf.Duration;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.HealthProbe;

/** Health configs with a probe of port 80 every 10 ms. */
public final class SampleProbes {

    private static final Duration INTERVAL = Duration.newBuilder().setNanos(10_000_000).build();

    private SampleProbes() {}

    /** Returns a config under which a starting task may fail for an hour, and a healthy one never. */
    public static HealthConfig withStartPeriod(String httpPath) {
        return HealthConfig.newBuilder()
                .setProbe(HealthProbe.newBuilder().setPort(80).setHttpPath(httpPath))
                .setInterval(INTERVAL)
                .setStartInterval(INTERVAL)
                .setStartPeriod(Duration.newBuilder().setSeconds(3600))
                .setTimeout(Duration.newBuilder().setSeconds(60))
                .setRetries(1)
                .build();
    }
}
