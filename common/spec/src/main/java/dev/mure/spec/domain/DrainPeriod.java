package dev.mure.spec.domain;

import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import dev.mure.v1.EndpointSpec;

/**
 * Computes the drain period of a service: the value in its spec, otherwise a default that lets the requests to its
 * domains finish. The default is never stored, so it ends with the last domain. Managers give single
 * tasks another default, depending on their successors.
 */
public final class DrainPeriod {

    private static final Duration WITH_DOMAIN = Duration.newBuilder().setSeconds(30).build();

    private DrainPeriod() {}

    public static Duration of(EndpointSpec endpoint) {
        return endpoint.hasDrainPeriod() || endpoint.getDomainsCount() == 0 ? endpoint.getDrainPeriod() : WITH_DOMAIN;
    }

    public static long millis(EndpointSpec endpoint) {
        return Durations.toMillis(of(endpoint));
    }
}
