package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;
import static dev.mure.spec.SpecValidation.quoteIfNeeded;

import com.google.protobuf.util.Durations;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.IngressPort;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.UpdateConfig;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Applies defaults to, and validates, a service's network attachments and endpoint. */
final class NetworkValidation {

    private static final Pattern ALIAS = Pattern.compile("(?=.{1,253}$)[a-zA-Z0-9](?:[a-zA-Z0-9_-]{0,61}[a-zA-Z0-9])?"
            + "(?:\\.[a-zA-Z0-9](?:[a-zA-Z0-9_-]{0,61}[a-zA-Z0-9])?)*");
    /** Prefixed to a service name, resolves to the addresses of the service's tasks. */
    private static final String TASKS_PREFIX = "tasks.";

    private NetworkValidation() {}

    /**
     * Sorts the attachments and their aliases, because equivalent specs must be equal. Merges the attachments to one
     * network, and drops aliases that have no effect.
     */
    static List<NetworkAttachment> complete(List<NetworkAttachment> networks) {
        Map<String, NetworkAttachment> byTarget = new TreeMap<>();
        networks.forEach(network -> byTarget.merge(network.getTarget(), network,
                (first, second) -> first.toBuilder().mergeFrom(second).build()));
        return byTarget.values().stream().map(NetworkValidation::withEffectiveAliases).toList();
    }

    private static NetworkAttachment withEffectiveAliases(NetworkAttachment network) {
        Set<String> aliases =
                BuiltInNetworks.contains(network.getTarget()) ? Set.of() : new TreeSet<>(network.getAliasesList());
        return network.toBuilder().clearAliases().addAllAliases(aliases).build();
    }

    static void check(ServiceSpec spec, ProblemCollector problems) {
        List<NetworkAttachment> attachments = spec.getTask().getNetworksList();
        ProblemCollector networks = problems.field("task.networks", "network");
        networks.requireAtMost(attachments.size(), SpecLimits.NETWORKS);
        Set<String> targets = new HashSet<>();
        for (NetworkAttachment network : attachments) {
            String target = network.getTarget();
            networks.require(!target.isEmpty(), "a name is required");
            networks.withSubject("").warnIf(!targets.add(target),
                    "network " + quoteIfNeeded(target) + " is given twice: it is joined once, with all aliases");
            checkAliases(network, networks.withSubject("network " + quoteIfNeeded(target)));
        }
        boolean several = targets.size() > 1;
        networks.withSubject("network host").require(!several || !targets.contains(BuiltInNetworks.HOST),
                "tasks in the host network can't join other networks: leave the others out");
        networks.withSubject("network bridge").warnIf(several && targets.contains(BuiltInNetworks.BRIDGE),
                "tasks in other networks do not join the engine's bridge as well: leave it out");
        if (hasNoNetwork(spec)) {
            ProblemCollector none = networks.withSubject("network none");
            none.require(!several, "tasks without a network can't join other networks: leave the others out");
            none.require(spec.getTask().getPortsCount() + spec.getEndpoint().getPortsCount() == 0,
                    "tasks without a network cannot be reached: leave out the published ports");
            none.require(!spec.getTask().getContainer().getHealth().hasProbe(),
                    "tasks without a network cannot be probed: use a health check command");
        }
        checkEndpoint(spec, problems.field("endpoint"));
    }

    static boolean hasNoNetwork(ServiceSpec spec) {
        return spec.getTask().getNetworksList().stream()
                .anyMatch(network -> network.getTarget().equals(BuiltInNetworks.NONE));
    }

    private static void checkAliases(NetworkAttachment network, ProblemCollector problems) {
        problems.warnIf(network.getAliasesCount() > 0 && BuiltInNetworks.contains(network.getTarget()),
                "names are not resolved in that network: leave out the aliases");
        for (String alias : network.getAliasesList()) {
            problems.entry(alias).checkNoNul(List.of(alias));
            problems.entry(alias).warnIf(!ALIAS.matcher(alias).matches(), "alias " + quote(alias)
                    + " may not resolve: use letters, digits, '-' and '_', first and last a letter or digit");
            problems.entry(alias).warnIf(alias.toLowerCase(Locale.ROOT).startsWith(TASKS_PREFIX),
                    "alias " + quoteIfNeeded(alias) + " hides the tasks of a service with that name: use one that does"
                            + " not begin with " + quote(TASKS_PREFIX));
        }
    }

    private static void checkEndpoint(ServiceSpec spec, ProblemCollector problems) {
        EndpointSpec endpoint = spec.getEndpoint();
        problems.field("mode", "endpoint-mode").require(endpoint.getMode() != EndpointSpec.Mode.UNRECOGNIZED,
                "not known to this manager: use VIP or DNSRR");
        if (endpoint.getMode() == EndpointSpec.Mode.DNSRR && endpoint.getPortsCount() > 0) {
            IngressPort port = endpoint.getPorts(0);
            int number = port.getPublishedPort() == 0 ? port.getTargetPort() : port.getPublishedPort();
            problems.field("ports").entry(number).fail("port " + number + ": ingress needs a virtual IP; use "
                    + problems.spelling("--endpoint-mode vip or mode=host",
                            "endpoint_mode: vip, or mode: host for the port"));
        }
        problems.field("shutdown_delay", "shutdown-delay").checkDuration(endpoint.getShutdownDelay());
        ProblemCollector drain = problems.field("drain_period", "drain-period");
        UpdateConfig.Order order = spec.getUpdate().getOrder();
        drain.warnIf(drain.checkDuration(endpoint.getDrainPeriod()) && Durations.isPositive(endpoint.getDrainPeriod())
                && order != UpdateConfig.Order.START_FIRST && order != UpdateConfig.Order.AUTO,
                "during an update no task serves new clients in place of a draining task: use "
                        + problems.spelling("--update-order", "deploy.update_config.order:") + " start-first, or auto");
    }
}
