package dev.mure.spec;

import static dev.mure.spec.SpecValidation.checkDuration;
import static dev.mure.spec.SpecValidation.quoted;
import static dev.mure.spec.SpecValidation.require;

import dev.mure.v1.EndpointSpec;
import dev.mure.v1.IngressPort;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.ServiceSpec;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** The networks of a service, and how it is found there: defaults and checks. */
final class NetworkValidation {

    private static final Pattern ALIAS = Pattern.compile("(?=.{1,253}$)[a-zA-Z0-9](?:[a-zA-Z0-9_-]{0,61}[a-zA-Z0-9])?"
            + "(?:\\.[a-zA-Z0-9](?:[a-zA-Z0-9_-]{0,61}[a-zA-Z0-9])?)*");
    /** Before any name of a service, it leads to the addresses of its tasks. */
    private static final String TASKS = "tasks.";

    private NetworkValidation() {}

    /** Sorted, since two specs that mean the same must be equal. */
    static List<NetworkAttachment> complete(List<NetworkAttachment> networks) {
        return networks.stream()
                .map(network -> network.toBuilder()
                        .clearAliases()
                        .addAllAliases(new TreeSet<>(network.getAliasesList()))
                        .build())
                .sorted(Comparator.comparing(NetworkAttachment::getTarget))
                .toList();
    }

    static void check(ServiceSpec spec) throws InvalidSpecException {
        int count = spec.getTask().getNetworksCount();
        require(count <= SpecLimits.NETWORKS, "network: " + count + " are too many: at most " + SpecLimits.NETWORKS);
        Set<String> given = new HashSet<>();
        for (NetworkAttachment network : spec.getTask().getNetworksList()) {
            String target = network.getTarget();
            require(!target.isEmpty(), "network: say which one, by its name");
            require(given.add(target), "network " + target + " is given twice: give all its aliases at once");
            checkAliases(network);
        }
        require(!given.contains(BuiltInNetworks.HOST) || given.size() == 1,
                "network host: tasks in the network of their node are in no other one: leave the others out");
        checkMode(spec.getEndpoint());
        checkDuration("drain-period", spec.getEndpoint().getDrainPeriod());
        checkDuration("shutdown-delay", spec.getEndpoint().getShutdownDelay());
    }

    private static void checkAliases(NetworkAttachment network) throws InvalidSpecException {
        require(network.getAliasesCount() == 0 || !network.getTarget().equals(BuiltInNetworks.HOST),
                "network host: no names are looked up there: leave out the aliases");
        for (String alias : network.getAliasesList()) {
            require(ALIAS.matcher(alias).matches(), "network " + network.getTarget() + ": alias " + quoted(alias)
                    + " is not a valid name: use letters, digits, '-' and '_', first and last a letter or digit");
            require(!alias.toLowerCase(Locale.ROOT).startsWith(TASKS), "network " + network.getTarget() + ": alias "
                    + alias + ": names that begin with " + TASKS + " lead to single tasks: use another one");
        }
    }

    private static void checkMode(EndpointSpec endpoint) throws InvalidSpecException {
        require(endpoint.getMode() != EndpointSpec.Mode.UNRECOGNIZED,
                "endpoint-mode: not known to this manager: use VIP or DNSRR");
        if (endpoint.getMode() == EndpointSpec.Mode.DNSRR && endpoint.getPortsCount() > 0) {
            IngressPort port = endpoint.getPorts(0);
            throw new InvalidSpecException(
                    "port " + (port.getPublishedPort() == 0 ? port.getTargetPort() : port.getPublishedPort())
                            + ": ingress needs a virtual IP; use --endpoint-mode vip or mode=host");
        }
    }
}
