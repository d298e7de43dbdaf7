package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quoted;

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

    private static final int MAX_PORT = 65_535;
    private static final String BYTE = "(?:25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";
    private static final Pattern IPV4 = Pattern.compile(BYTE + "(?:\\." + BYTE + "){3}");
    /** Only a rough check; the node that opens the port parses the address strictly. */
    private static final Pattern IPV6 = Pattern.compile("(?=.*:.*:)[0-9a-fA-F:.]{2,45}");
    /** The kernel's rule for interface names, excluding names that could be mistaken for an address. */
    private static final Pattern INTERFACE = Pattern.compile("(?=.*[^0-9.])[^\\s/:\\p{Cntrl}]{1,15}");

    private final Set<String> published = new HashSet<>();

    private PortValidation() {}

    static void check(ServiceSpec spec, ProblemCollector check) {
        PortValidation validation = new PortValidation();
        validation.checkHostPorts(spec.getTask().getPortsList(), check.field("task.ports", "publish"));
        PortScopeLabels.check(spec, check.field("labels", "labels"));
        validation.checkIngressPorts(PortScopeLabels.apply(spec), check.field("endpoint.ports", "publish"));
    }

    private void checkHostPorts(List<PortConfig> ports, ProblemCollector all) {
        Set<PortConfig> given = new HashSet<>();
        for (PortConfig port : ports) {
            ProblemCollector check = all.entry(port.getPublishedPort() == 0 ? port.getTargetPort() : port.getPublishedPort());
            if (checkNumbers(port.getProtocol(), port.getTargetPort(), port.getPublishedPort(), check)
                    && check.require(port.getMode() == PortConfig.PublishMode.HOST, "port " + port.getTargetPort()
                            + " needs " + check.term("mode=host", "mode: host")
                            + ": what every node answers on is no port of the task's, but the service's")
                    && check.require(given.add(SpecDefaults.complete(port)), "target port " + port.getTargetPort()
                            + '/' + word(port.getProtocol()) + " is given twice")) {
                checkPublishedOnce(port.getProtocol(), port.getPublishedPort(), check);
            }
        }
    }

    private void checkIngressPorts(List<IngressPort> ports, ProblemCollector all) {
        for (IngressPort port : ports) {
            ProblemCollector check = all.entry(port.getPublishedPort() == 0 ? port.getTargetPort() : port.getPublishedPort());
            if (checkNumbers(port.getProtocol(), port.getTargetPort(), port.getPublishedPort(), check)) {
                checkPublishedOnce(port.getProtocol(), port.getPublishedPort(), check);
            }
            String place = port.getOnlyAt();
            check.require(place.isEmpty() || IPV4.matcher(place).matches() || IPV6.matcher(place).matches()
                    || INTERFACE.matcher(place).matches(),
                    quoted(place) + " is neither an IP address nor the name of a node's interface");
        }
    }

    private static boolean checkNumbers(PortConfig.Protocol protocol, int target, int published, ProblemCollector check) {
        return check.require(protocol != PortConfig.Protocol.UNRECOGNIZED,
                "the protocol is not known to this manager: use TCP or UDP")
                && checkNumber("target", target, check)
                && (published == 0 || checkNumber("published", published, check));
    }

    private static boolean checkNumber(String which, int port, ProblemCollector check) {
        return check.require(port >= 1 && port <= MAX_PORT,
                "the " + which + " port " + Integer.toUnsignedString(port) + " is not possible: use 1 to " + MAX_PORT);
    }

    private void checkPublishedOnce(PortConfig.Protocol protocol, int port, ProblemCollector check) {
        String name = port + "/" + word(protocol);
        check.require(port == 0 || published.add(name), "duplicate published ports provided: " + name);
    }

    private static String word(PortConfig.Protocol protocol) {
        return protocol == PortConfig.Protocol.PROTOCOL_UNSPECIFIED
                ? "tcp"
                : protocol.name().toLowerCase(Locale.ROOT);
    }
}
