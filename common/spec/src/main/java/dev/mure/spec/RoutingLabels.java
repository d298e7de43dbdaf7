package dev.mure.spec;

import dev.mure.v1.Label;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/** Recognises the labels by which proxies find the services that they route to. */
public final class RoutingLabels {

    /**
     * Matches the label keys of caddy-docker-proxy: {@code caddy}, {@code caddy.reverse_proxy}, {@code caddy_1.tls}.
     */
    private static final Pattern CADDY = Pattern.compile("caddy(_\\d+)?(\\..*)?");
    /** Booleans as Go parses them, in lower case. */
    private static final Set<String> TRUE = Set.of("true", "t", "1");
    private static final Set<String> FALSE = Set.of("false", "f", "0");

    private RoutingLabels() {}

    /** True if the labels make a proxy send HTTP requests. A database behind a TCP router gets none. */
    public static boolean routeRequests(List<Label> labels) {
        boolean http = hasKey(labels, "traefik.http.") || hasKey(labels, "traefik.frontend.");
        boolean byDefaultRule = hasKey(labels, "traefik.enable") && !hasKey(labels, "traefik.tcp.")
                && !hasKey(labels, "traefik.udp.");
        boolean disabled = labels.stream()
                .anyMatch(label -> label.getKey().equalsIgnoreCase("traefik.enable") && hasValueIn(FALSE, label));
        return ((http || byDefaultRule) && !disabled) || isForCaddy(labels) || hasKey(labels, "mure.domain");
    }

    /** True if a proxy polls for the tasks of a service with these labels, and connects to them directly. */
    static boolean isPolled(List<Label> labels) {
        return isPolledByTraefik(labels) || isForCaddy(labels);
    }

    private static boolean isForCaddy(List<Label> labels) {
        return labels.stream().anyMatch(label -> CADDY.matcher(label.getKey()).matches());
    }

    private static boolean hasKey(List<Label> labels, String prefix) {
        return labels.stream().anyMatch(label -> label.getKey().toLowerCase(Locale.ROOT).startsWith(prefix));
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
