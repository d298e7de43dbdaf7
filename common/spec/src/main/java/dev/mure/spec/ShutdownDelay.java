package dev.mure.spec;

import com.google.protobuf.util.Durations;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.Label;
import dev.mure.v1.Service;
import java.util.List;

/**
 * Computes the shutdown delay of a service: the value in its spec, otherwise a default derived from its labels. The
 * default is never stored, so clients read back the spec that they sent.
 */
public final class ShutdownDelay {

    /** Traefik polls every 15 s, and may take 2 s more to apply the result. */
    public static final long POLLING_PROXY_MILLIS = 20_000;

    private ShutdownDelay() {}

    public static long millis(Service service) {
        return millis(service.getEndpoint(), service.getLabelsList());
    }

    /** Computes the delay from the parts of a spec. The labels are the service's, not its containers'. */
    public static long millis(EndpointSpec endpoint, List<Label> labels) {
        if (endpoint.hasShutdownDelay()) {
            return Durations.toMillis(endpoint.getShutdownDelay());
        }
        return RoutingLabels.isPolled(labels) ? POLLING_PROXY_MILLIS : 0;
    }
}
