package dev.mure.cli.command.service.flags;

import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.ListFlags;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.docker.DockerText;
import dev.mure.docker.PortEntry;
import dev.mure.docker.PortText;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceSpecOrBuilder;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Applies flag changes to published ports. */
final class PortEdits implements ListFlags.Rule<PortEntry> {

    /** Reads and writes the ports of a {@link ServiceSpec}. */
    static final ListFlags.Accessor<PortEntry> IN_SPEC = new ListFlags.Accessor<>() {
        @Override
        public List<String> paths() {
            return List.of("endpoint.ports", "task.ports");
        }

        @Override
        public List<PortEntry> read(MessageOrBuilder message) {
            return PortEntry.of((ServiceSpecOrBuilder) message);
        }

        @Override
        public void write(Message.Builder message, List<PortEntry> ports) {
            PortEntry.write((ServiceSpec.Builder) message, ports);
        }
    };

    private static final Comparator<PortEntry> BY_PROTOCOL_AND_PORT = Comparator.comparing(PortEntry::protocol)
            .thenComparingInt(PortEntry::published)
            .thenComparingInt(PortEntry::target);
    private static final String EXPECTED_PORT = "a port, 80 or 80/udp, or as it was published: 8080:80";

    /**
     * Returns the changed ports, sorted. A port that is already published identically is not added again.
     *
     * @param removed in the syntax of {@link #matchingPorts}
     * @param added in the syntax of {@code --publish}
     */
    @Override
    public List<PortEntry> change(List<PortEntry> ports, List<String> removed, List<String> added,
            String removeFlag, String addFlag, CliEnvironment environment) {
        Set<PortEntry> result = new HashSet<>(ports);
        for (String text : removed) {
            result.removeAll(matchingPorts(removeFlag, text, result));
        }
        Map<Binding, PortEntry> byBinding = new HashMap<>();
        result.forEach(port -> byBinding.put(Binding.of(port), port));
        for (String text : added) {
            for (PortEntry port : Flags.parse(addFlag, text, PortText::parse)) {
                if (result.add(port) && port.published() != 0) {
                    PortEntry other = byBinding.putIfAbsent(Binding.of(port), port);
                    if (other != null) {
                        throw Flags.invalid(addFlag, text, "another published port: " + port.published()
                                + " maps to port " + other.target() + " already"
                                + (ports.contains(other)
                                        ? "; to move it, add " + removeFlag + ' ' + removalArgument(other)
                                        : ""));
                    }
                }
            }
        }
        return result.stream().sorted(BY_PROTOCOL_AND_PORT).toList();
    }

    /** A published port number with its protocol, which can map to only one target port. */
    private record Binding(PortConfig.Protocol protocol, int published) {
        static Binding of(PortEntry port) {
            return new Binding(port.protocol(), port.published());
        }
    }

    @Override
    public boolean matchesAny(List<PortEntry> ports, String removed, String removeFlag) {
        return !matchingPorts(removeFlag, removed, ports).isEmpty();
    }

    @Override
    public List<String> names(List<PortEntry> ports) {
        return ports.stream().map(PortEdits::name).toList();
    }

    /**
     * Warns of an ambiguous bare number. As in Docker, it removes the ports with that target, even if another port is
     * published under that number.
     */
    @Override
    public Optional<String> ambiguity(List<PortEntry> ports, String removed, String removeFlag) {
        Set<PortEntry> closed = matchingPorts(removeFlag, removed, ports);
        if (isFullSpec(removed) || closed.isEmpty()) {
            return Optional.empty();
        }
        PortEntry first = closed.iterator().next();
        int number = parseNumber(removeFlag, removed);
        return ports.stream()
                .filter(port -> port.protocol() == first.protocol() && port.published() == number
                        && !closed.contains(port))
                .findFirst()
                .map(open -> "means the container's port and closes "
                        + String.join(", ", names(ports.stream().filter(closed::contains).toList())) + ", not "
                        + name(open) + ": to close that one, use " + removeFlag + ' ' + removalArgument(open));
    }

    private static String name(PortEntry port) {
        return port.published() + ":" + port.target() + '/' + DockerText.of(port.protocol());
    }

    /** Returns the argument that removes exactly this port. */
    private static String removalArgument(PortEntry port) {
        if (port.onlyAt().isEmpty() && !port.clientAddressKept()) {
            return name(port);
        }
        return "published=" + port.published() + ",target=" + port.target() + ",protocol="
                + DockerText.of(port.protocol()) + (port.onlyAt().isEmpty() ? "" : ",only-at=" + port.onlyAt())
                + (port.clientAddressKept() ? ",client-address=kept" : "");
    }

    private static boolean isFullSpec(String text) {
        return text.indexOf('=') >= 0 || text.indexOf(':') >= 0;
    }

    private static int parseNumber(String flag, String text) {
        return Flags.parse(flag, text, _ -> PortText.parsePort(text.split("/", 2)[0], EXPECTED_PORT));
    }

    /**
     * Returns the ports that a removal argument matches. The argument is a full port spec, or a single number such as
     * {@code 80} or {@code 80/udp}. A number matches target ports first, and published ports only if no target port has
     * it.
     */
    private static Set<PortEntry> matchingPorts(String flag, String text, Collection<PortEntry> ports) {
        if (isFullSpec(text)) {
            Set<PortEntry> parsed = Set.copyOf(Flags.parse(flag, text, PortText::parse));
            Set<PortEntry> matches = new HashSet<>();
            for (PortEntry port : ports) {
                // The short syntax cannot express the mode.
                if (parsed.contains(port) || (text.indexOf('=') < 0 && parsed.contains(port.withMode(true)))) {
                    matches.add(port);
                }
            }
            return matches;
        }
        int slash = text.indexOf('/');
        PortConfig.Protocol protocol = slash < 0
                ? PortConfig.Protocol.TCP
                : Flags.parse(flag, text, _ -> PortText.parseProtocol(text.substring(slash + 1), EXPECTED_PORT));
        int number = parseNumber(flag, text);
        Set<PortEntry> targets = new HashSet<>();
        Set<PortEntry> published = new HashSet<>();
        for (PortEntry port : ports) {
            if (port.protocol() == protocol && port.target() == number) {
                targets.add(port);
            } else if (port.protocol() == protocol && port.published() == number) {
                published.add(port);
            }
        }
        return targets.isEmpty() ? published : targets;
    }
}
