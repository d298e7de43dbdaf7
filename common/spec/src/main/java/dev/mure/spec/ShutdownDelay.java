package dev.mure.spec;

import com.google.protobuf.util.Durations;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.Label;
import dev.mure.v1.Service;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Computes the shutdown delay of a service: the value in its spec, otherwise a default derived from its labels. The
 * default is never stored, so clients read back the spec that they sent.
 */
public final class ShutdownDelay {

    /** Traefik polls every 15 s, and may take 2 s more to apply the result. */
    public static final long POLLING_PROXY_MILLIS = 20_000;

    /**
     * Matches the label keys of caddy-docker-proxy: {@code caddy}, {@code caddy.reverse_proxy}, {@code caddy_1.tls}.
     */
    private static final Pattern CADDY = Pattern.compile("caddy(_\\d+)?(\\..*)?");
    /** Booleans as Go parses them, in lower case. */
    private static final Set<String> TRUE = Set.of("true", "t", "1");
    private static final Set<String> FALSE = Set.of("false", "f", "0");

    private ShutdownDelay() {}

    public static long millis(Service service) {
        return millis(service.getEndpoint(), service.getLabelsList());
    }

    /** Computes the delay from the parts of a spec. The labels are the service's, not its containers'. */
    public static long millis(EndpointSpec endpoint, List<Label> labels) {
        if (endpoint.hasShutdownDelay()) {
            return Durations.toMillis(endpoint.getShutdownDelay());
        }
        boolean polled = isPolledByTraefik(labels)
                || labels.stream().anyMatch(label -> CADDY.matcher(label.getKey()).matches());
        return polled ? POLLING_PROXY_MILLIS : 0;
    }

    /** With {@code lbswarm} Traefik connects to the virtual IP, and so follows Mure's own routes. */
    private static boolean isPolledByTraefik(List<Label> labels) {
        boolean labelled = false;
        for (Label label : labels) {
            String key = label.getKey().toLowerCase(Locale.ROOT);
            boolean optsOut = switch (key) {
                case "traefik.enable" -> hasValueIn(FALSE, label);
                case "traefik.swarm.lbswarm", "traefik.docker.lbswarm" -> hasValueIn(TRUE, label);
                default -> false;
            };
            if (optsOut) {
                return false;
            }
            labelled |= key.startsWith("traefik.");
        }
        return labelled;
    }

    private static boolean hasValueIn(Set<String> values, Label label) {
        return values.contains(label.getValue().toLowerCase(Locale.ROOT));
    }
}
