package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;

import dev.mure.v1.IngressPort;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ServiceSpec;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/** Validates a service's published ports, in both ingress and host mode. */
final class PortValidation {

    static final int MAX_PORT = 65_535;
    private static final String OCTET = "(?:25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";
    private static final Pattern IPV4 = Pattern.compile(OCTET + "(?:\\." + OCTET + "){3}");
    /** Only a rough check; the node that opens the port parses the address strictly. */
    private static final Pattern IPV6 = Pattern.compile("(?=.*:.*:)[0-9a-fA-F:.]{2,45}");
    /** The kernel's rule for interface names, excluding names that could be mistaken for an address. */
    private static final Pattern INTERFACE = Pattern.compile("(?=.*[^0-9.])[^\\s/:\\p{Cntrl}]{1,15}");

    private final Set<String> published = new HashSet<>();

    private PortValidation() {}

    static void check(ServiceSpec spec, ProblemCollector problems) {
        PortValidation validation = new PortValidation();
        validation.checkHostPorts(spec.getTask().getPortsList(), problems.field("task.ports", "publish"));
        PortScopeLabels.check(spec, problems.field("labels", "labels"));
        validation.checkIngressPorts(PortScopeLabels.apply(spec), problems.field("endpoint.ports", "publish"));
    }

    private void checkHostPorts(List<PortConfig> ports, ProblemCollector parent) {
        Set<PortConfig> seen = new HashSet<>();
        for (PortConfig port : ports) {
            ProblemCollector problems =
                    parent.entry(port.getPublishedPort() == 0 ? port.getTargetPort() : port.getPublishedPort());
            if (checkNumbers(port.getProtocol(), port.getTargetPort(), port.getPublishedPort(), problems)
                    && problems.require(port.getMode() == PortConfig.PublishMode.HOST, "port " + port.getTargetPort()
                            + " needs " + problems.spelling("mode=host", "mode: host")
                            + ": an ingress port belongs to the service, not to the task")) {
                problems.warnIf(!seen.add(SpecDefaults.complete(port)) && port.getPublishedPort() == 0,
                        "target port " + port.getTargetPort() + '/' + protocolName(port.getProtocol())
                                + " is given twice: it is published once");
                checkPublishedOnce(port.getProtocol(), port.getPublishedPort(), problems);
            }
        }
    }

    private void checkIngressPorts(List<IngressPort> ports, ProblemCollector parent) {
        for (IngressPort port : ports) {
            ProblemCollector problems =
                    parent.entry(port.getPublishedPort() == 0 ? port.getTargetPort() : port.getPublishedPort());
            if (checkNumbers(port.getProtocol(), port.getTargetPort(), port.getPublishedPort(), problems)) {
                checkPublishedOnce(port.getProtocol(), port.getPublishedPort(), problems);
            }
            String scope = port.getOnlyAt();
            problems.require(scope.isEmpty() || IPV4.matcher(scope).matches() || IPV6.matcher(scope).matches()
                    || INTERFACE.matcher(scope).matches(),
                    quote(scope) + " is neither an IP address nor the name of a node's interface");
        }
    }

    private static boolean checkNumbers(PortConfig.Protocol protocol, int target, int published,
            ProblemCollector problems) {
        problems.warnIf(target == 0, "a port with the target port 0 is not published: use 1 to " + MAX_PORT);
        return problems.require(protocol != PortConfig.Protocol.UNRECOGNIZED,
                "the protocol is not known to this manager: use TCP or UDP")
                && (target == 0 || checkNumber("target", target, problems))
                && (published == 0 || checkNumber("published", published, problems));
    }

    private static boolean checkNumber(String role, int port, ProblemCollector problems) {
        return problems.require(port >= 1 && port <= MAX_PORT,
                "the " + role + " port " + Integer.toUnsignedString(port) + " is out of range: use 1 to " + MAX_PORT);
    }

    private void checkPublishedOnce(PortConfig.Protocol protocol, int port, ProblemCollector problems) {
        String name = port + "/" + protocolName(protocol);
        problems.require(port == 0 || published.add(name), "duplicate published ports provided: " + name);
    }

    private static String protocolName(PortConfig.Protocol protocol) {
        return protocol == PortConfig.Protocol.PROTOCOL_UNSPECIFIED
                ? "tcp"
                : protocol.name().toLowerCase(Locale.ROOT);
    }
}
