package dev.mure.spec;

import static dev.mure.spec.SpecValidation.plain;
import static dev.mure.spec.SpecValidation.quoted;

import com.google.protobuf.util.Durations;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.IngressPort;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.UpdateConfig;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Applies defaults to, and validates, a service's network attachments and endpoint. */
final class NetworkValidation {

    private static final Pattern ALIAS = Pattern.compile("(?=.{1,253}$)[a-zA-Z0-9](?:[a-zA-Z0-9_-]{0,61}[a-zA-Z0-9])?"
            + "(?:\\.[a-zA-Z0-9](?:[a-zA-Z0-9_-]{0,61}[a-zA-Z0-9])?)*");
    /** Prefixed to a service name, resolves to the addresses of the service's tasks. */
    private static final String TASKS = "tasks.";

    private NetworkValidation() {}

    /** Sorts the attachments and their aliases, because equivalent specs must be equal. */
    static List<NetworkAttachment> complete(List<NetworkAttachment> networks) {
        return networks.stream()
                .map(network -> network.toBuilder()
                        .clearAliases()
                        .addAllAliases(new TreeSet<>(network.getAliasesList()))
                        .build())
                .sorted(Comparator.comparing(NetworkAttachment::getTarget))
                .toList();
    }

    static void check(ServiceSpec spec, ProblemCollector check) {
        List<NetworkAttachment> attachments = spec.getTask().getNetworksList();
        ProblemCollector networks = check.field("task.networks", "network");
        networks.atMost(attachments.size(), SpecLimits.NETWORKS);
        Set<String> given = new HashSet<>();
        for (NetworkAttachment network : attachments) {
            String target = network.getTarget();
            networks.require(!target.isEmpty(), "say which one, by its name");
            networks.named("").require(given.add(target),
                    "network " + plain(target) + " is given twice: give all its aliases at once");
            checkAliases(network, networks.named("network " + plain(target)));
        }
        boolean several = given.size() > 1;
        networks.named("network host").require(!several || !given.contains(BuiltInNetworks.HOST),
                "tasks in the network of their node are in no other one: leave the others out");
        networks.named("network bridge").warnIf(several && given.contains(BuiltInNetworks.BRIDGE),
                "tasks in other networks do not join the engine's bridge as well: leave it out");
        if (given.contains(BuiltInNetworks.NONE)) {
            ProblemCollector none = networks.named("network none");
            none.require(!several, "tasks without a network are in no other one: leave the others out");
            none.require(spec.getTask().getPortsCount() + spec.getEndpoint().getPortsCount() == 0,
                    "tasks without a network cannot be reached: leave out the published ports");
        }
        checkEndpoint(spec, check.field("endpoint"));
    }

    private static void checkAliases(NetworkAttachment network, ProblemCollector check) {
        check.require(network.getAliasesCount() == 0 || !BuiltInNetworks.contains(network.getTarget()),
                "no names are looked up there: leave out the aliases");
        for (String alias : network.getAliasesList()) {
            check.entry(alias).require(ALIAS.matcher(alias).matches(), "alias " + quoted(alias)
                    + " is not a valid name: use letters, digits, '-' and '_', first and last a letter or digit");
            check.entry(alias).require(!alias.toLowerCase(Locale.ROOT).startsWith(TASKS), "alias " + plain(alias)
                    + ": names that begin with " + TASKS + " lead to single tasks: use another one");
        }
    }

    private static void checkEndpoint(ServiceSpec spec, ProblemCollector check) {
        EndpointSpec endpoint = spec.getEndpoint();
        check.field("mode", "endpoint-mode").require(endpoint.getMode() != EndpointSpec.Mode.UNRECOGNIZED,
                "not known to this manager: use VIP or DNSRR");
        if (endpoint.getMode() == EndpointSpec.Mode.DNSRR && endpoint.getPortsCount() > 0) {
            IngressPort port = endpoint.getPorts(0);
            int number = port.getPublishedPort() == 0 ? port.getTargetPort() : port.getPublishedPort();
            check.field("ports").entry(number).fail("port " + number + ": ingress needs a virtual IP; use "
                    + check.term("--endpoint-mode vip or mode=host", "endpoint_mode: vip, or mode: host for the port"));
        }
        check.field("shutdown_delay", "shutdown-delay").duration(endpoint.getShutdownDelay());
        ProblemCollector drain = check.field("drain_period", "drain-period");
        UpdateConfig.Order order = spec.getUpdate().getOrder();
        drain.warnIf(drain.duration(endpoint.getDrainPeriod()) && Durations.isPositive(endpoint.getDrainPeriod())
                && order != UpdateConfig.Order.START_FIRST && order != UpdateConfig.Order.AUTO,
                "during an update nobody serves new clients in place of a task that drains: use "
                        + check.term("--update-order", "deploy.update_config.order:") + " start-first, or auto");
    }
}
