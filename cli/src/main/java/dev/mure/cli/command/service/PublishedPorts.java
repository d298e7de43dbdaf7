package dev.mure.cli.command.service;

import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.ListFlags;
import dev.mure.cli.process.Environment;
import dev.mure.docker.DockerText;
import dev.mure.docker.PortEntry;
import dev.mure.docker.PortText;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceSpecOrBuilder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Published ports with their changes. */
final class PublishedPorts implements ListFlags.Rule<PortEntry> {

    /** The list of a {@link ServiceSpec}. */
    static final ListFlags.Place<PortEntry> IN_SPEC = new ListFlags.Place<>() {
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
    private static final String PORT = "a port, 80 or 80/udp, or as it was published: 8080:80";

    /**
     * Sorted; a port that is published already in the same way is not added again.
     *
     * @param removed as {@link #unwanted} takes them
     * @param added as {@code --publish} takes them
     */
    @Override
    public List<PortEntry> change(List<PortEntry> ports, List<String> removed, List<String> added,
            String removeFlag, String addFlag, Environment environment) {
        Set<PortEntry> result = new HashSet<>(ports);
        for (String text : removed) {
            result.removeAll(unwanted(removeFlag, text, result));
        }
        Map<Door, PortEntry> taken = new HashMap<>();
        result.forEach(port -> taken.put(Door.of(port), port));
        for (String text : added) {
            for (PortEntry port : Flags.parse(addFlag, text, PortText::parse)) {
                if (result.add(port) && port.published() != 0) {
                    PortEntry other = taken.putIfAbsent(Door.of(port), port);
                    if (other != null) {
                        throw Flags.invalid(addFlag, text, "another published port: " + port.published()
                                + " leads to port " + other.target() + " already");
                    }
                }
            }
        }
        return result.stream().sorted(BY_PROTOCOL_AND_PORT).toList();
    }

    /** Where a port is published: it leads to one port of the tasks. */
    private record Door(PortConfig.Protocol protocol, int published) {
        static Door of(PortEntry port) {
            return new Door(port.protocol(), port.published());
        }
    }

    @Override
    public boolean finds(List<PortEntry> ports, String removed, String removeFlag) {
        return !unwanted(removeFlag, removed, ports).isEmpty();
    }

    @Override
    public List<String> names(List<PortEntry> ports) {
        List<String> names = new ArrayList<>();
        for (PortEntry port : ports) {
            names.add(port.published() + ":" + port.target() + '/' + DockerText.of(port.protocol()));
        }
        return names;
    }

    /**
     * The ports that a text means: as it was published, or one of its numbers, {@code 80} or {@code 80/udp}. A number is first of all the
     * container's port, and the published one only where no port of the container has it.
     */
    private static Set<PortEntry> unwanted(String flag, String text, Collection<PortEntry> ports) {
        if (text.indexOf('=') >= 0 || text.indexOf(':') >= 0) {
            Set<PortEntry> named = Set.copyOf(Flags.parse(flag, text, PortText::parse));
            Set<PortEntry> found = new HashSet<>();
            for (PortEntry port : ports) {
                // The short form has no word for the mode.
                if (named.contains(port) || (text.indexOf('=') < 0 && named.contains(port.withMode(true)))) {
                    found.add(port);
                }
            }
            return found;
        }
        int slash = text.indexOf('/');
        PortConfig.Protocol protocol = slash < 0
                ? PortConfig.Protocol.TCP
                : Flags.parse(flag, text, _ -> PortText.protocol(text.substring(slash + 1), PORT));
        int number = Flags.parse(flag, text, _ -> PortText.number(slash < 0 ? text : text.substring(0, slash), PORT));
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
