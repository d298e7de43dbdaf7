package dev.mure.compose;

import dev.mure.docker.DockerText;
import dev.mure.docker.PortEntry;
import dev.mure.docker.PortText;
import dev.mure.v1.IngressPort;
import dev.mure.v1.PortConfig;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** A service's {@code ports}. */
final class Ports {
    static final Keys KEYS = new Keys(IngressPort.getDescriptor())
            .field("target", "target_port")
            .field("published", "published_port")
            .fields("protocol")
            .field("host_ip", "only_at")
            .key("mode", Forms.word("ingress", "host"))
            .key("name", Forms.TEXT)
            .key("app_protocol", Forms.TEXT)
            .extended();
    static final Form FORM = Forms.list(KEYS.after(Forms.ANY), Ports::identity).after((list, source) -> list
            .as(list.mapItems(port -> port.as(spread(port, source).toList())).items().stream()
                    .flatMap(ports -> ports.items().stream()).toList()));

    private static final Set<String> ANY_ADDRESS = Set.of("0.0.0.0", "::");

    private Ports() {}

    /** Long forms with one port each. */
    private static Stream<Value> spread(Value port, Source source) {
        if (!port.isMapping()) {
            return source.isOpen(port) || port.text().isEmpty()
                    ? Stream.of(port)
                    : parse(port, source, entry -> longForm(port.emptied(), entry));
        }
        // Numbers may be ranges here; all else is checked first, as a missing target may be a misspelt one.
        KEYS.read(port.without("target").without("published"), source);
        Value target = port.required("target");
        Value published = port.get("published");
        if (source.isOpen(target) || source.isOpen(published)) {
            return Stream.of(port);
        }
        return parse(port.as(published.text() + ':' + target.text()), source, entry -> numbered(port, entry));
    }

    private static Stream<Value> parse(Value port, Source source, Function<PortEntry, Value> longForm) {
        List<PortEntry> entries = Scalars.parse(port, text -> PortText.parse(
                text.replaceFirst("(^|:)0:([^:]*)$", "$1:$2").replace("/TCP", "/tcp").replace("/UDP", "/udp")));
        return entries.stream().map(longForm).map(source.budget()::spend);
    }

    static Value longForm(Value empty, PortEntry entry) {
        Value port =
                numbered(empty, entry).with("protocol", DockerText.of(entry.protocol())).with("mode", entry.mode());
        port = entry.onlyAt().isEmpty() || ANY_ADDRESS.contains(entry.onlyAt())
                ? port
                : port.with("host_ip", entry.onlyAt());
        return entry.clientAddressKept()
                ? port.with(Extension.KEY, empty.with("client_address_kept", empty.asBare(true)))
                : port;
    }

    private static Value numbered(Value port, PortEntry entry) {
        Value target = port.with("target", port.asBare(entry.target()));
        return entry.published() == 0
                ? target.without("published")
                : target.with("published", port.asBare(entry.published()));
    }

    private static List<String> identity(Value port) {
        return List.of(port.get("published").textOr(':' + port.get("target").text()) + '/'
                + port.get("protocol").textOr("tcp"));
    }

    static PortEntry read(Value value, Warnings warnings) {
        IngressPort.Builder port =
                KEYS.fill(value, IngressPort.newBuilder().setProtocol(PortConfig.Protocol.TCP), warnings);
        if (ANY_ADDRESS.contains(port.getOnlyAt())) {
            port.clearOnlyAt();
        }
        Extension.apply(value.get(Extension.KEY), port);
        boolean everywhere = !value.get("mode").text().equals("host");
        if (!everywhere && (!port.getOnlyAt().isEmpty() || port.getClientAddressKept())) {
            throw value.fault("host_ip and client_address_kept are not possible with mode: host: leave out the mode");
        }
        return new PortEntry(everywhere, port.getProtocol(), port.getTargetPort(), port.getPublishedPort(),
                port.getOnlyAt(), port.getClientAddressKept());
    }
}
