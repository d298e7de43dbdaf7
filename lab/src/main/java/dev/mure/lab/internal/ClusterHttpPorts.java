package dev.mure.lab.internal;

import dev.mure.lab.Distribution;
import dev.mure.lab.FreePorts;
import dev.mure.lab.Network;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The ports on which the agents of a cluster serve domains. Agents on one host share them: the first to listen serves
 * for all. They are passed in the environment.
 */
@Internal
public record ClusterHttpPorts(int http, int https) {

    public static final String HTTP_VARIABLE = "MURE_HTTP_PORT";
    public static final String HTTPS_VARIABLE = "MURE_HTTPS_PORT";

    private static final ClusterHttpPorts STANDARD = new ClusterHttpPorts(80, 443);

    /** Returns the ports that the distribution's environment sets, or else ports that no other cluster uses. */
    public static ClusterHttpPorts choose(Distribution distribution, Network network) {
        ClusterHttpPorts fallback =
                network.hasSeparateHosts() ? STANDARD : new ClusterHttpPorts(FreePorts.next(), FreePorts.next());
        return new ClusterHttpPorts(port(distribution, HTTP_VARIABLE).orElse(fallback.http),
                port(distribution, HTTPS_VARIABLE).orElse(fallback.https));
    }

    private static Optional<Integer> port(Distribution distribution, String variable) {
        return Optional.ofNullable(distribution.environment().get(variable)).map(Integer::valueOf);
    }

    /** Returns a copy of the distribution whose clusters use these ports. */
    public Distribution applyTo(Distribution distribution) {
        Map<String, String> environment = new HashMap<>(distribution.environment());
        environment.putAll(environment());
        return new Distribution(distribution.launcher(), environment);
    }

    /** Returns the variables that make an agent use these ports. */
    public Map<String, String> environment() {
        return Map.of(HTTP_VARIABLE, Integer.toString(http), HTTPS_VARIABLE, Integer.toString(https));
    }
}
