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

/** Reads a service's {@code ports} key. */
final class PortKeys {
    static final KeyTable KEYS = new KeyTable(IngressPort.getDescriptor())
            .field("target", "target_port")
            .field("published", "published_port")
            .fields("protocol")
            .field("host_ip", "only_at")
            .key("mode", CommonSyntaxes.word("ingress", "host"))
            .key("name", CommonSyntaxes.TEXT)
            .key("app_protocol", CommonSyntaxes.TEXT)
            .extended();
    static final ValueSyntax FORM = CommonSyntaxes.list(KEYS.after(CommonSyntaxes.ANY), PortKeys::identity).after((list, source) -> list
            .as(list.mapItems(port -> port.as(spread(port, source).toList())).items().stream()
                    .flatMap(ports -> ports.items().stream()).toList()));

    private static final Set<String> ANY_ADDRESS = Set.of("0.0.0.0", "::");

    private PortKeys() {}

    /** Expands an entry to long-form entries with one port each. */
    private static Stream<YamlValue> spread(YamlValue port, ReadContext source) {
        if (!port.isMapping()) {
            return source.isOpen(port) || port.text().isEmpty()
                    ? Stream.of(port)
                    : parse(port, source, entry -> longForm(port.emptied(), entry));
        }
        // The numbers may be ranges here. Validate the other keys first, because a missing target may just be
        // misspelled.
        KEYS.read(port.without("target").without("published"), source);
        YamlValue target = port.required("target");
        YamlValue published = port.get("published");
        if (source.isOpen(target) || source.isOpen(published)) {
            return Stream.of(port);
        }
        return parse(port.as(published.text() + ':' + target.text()), source, entry -> numbered(port, entry));
    }

    private static Stream<YamlValue> parse(YamlValue port, ReadContext source, Function<PortEntry, YamlValue> longForm) {
        List<PortEntry> entries = Scalars.parse(port, text -> PortText.parse(
                text.replaceFirst("(^|:)0:([^:]*)$", "$1:$2").replace("/TCP", "/tcp").replace("/UDP", "/udp")));
        return entries.stream().map(longForm).map(source.budget()::spend);
    }

    static YamlValue longForm(YamlValue empty, PortEntry entry) {
        YamlValue port =
                numbered(empty, entry).with("protocol", DockerText.of(entry.protocol())).with("mode", entry.mode());
        port = entry.onlyAt().isEmpty() || ANY_ADDRESS.contains(entry.onlyAt())
                ? port
                : port.with("host_ip", entry.onlyAt());
        return entry.clientAddressKept()
                ? port.with(MureExtension.KEY, empty.with("client_address_kept", empty.asBare(true)))
                : port;
    }

    private static YamlValue numbered(YamlValue port, PortEntry entry) {
        YamlValue target = port.with("target", port.asBare(entry.target()));
        return entry.published() == 0
                ? target.without("published")
                : target.with("published", port.asBare(entry.published()));
    }

    private static List<String> identity(YamlValue port) {
        return List.of(port.get("published").textOr(':' + port.get("target").text()) + '/'
                + port.get("protocol").textOr("tcp"));
    }

    static PortEntry read(YamlValue value, WarningCollector warnings) {
        IngressPort.Builder port =
                KEYS.fill(value, IngressPort.newBuilder().setProtocol(PortConfig.Protocol.TCP), warnings);
        if (ANY_ADDRESS.contains(port.getOnlyAt())) {
            port.clearOnlyAt();
        }
        MureExtension.apply(value.get(MureExtension.KEY), port);
        boolean everywhere = !value.get("mode").text().equals("host");
        if (!everywhere && (!port.getOnlyAt().isEmpty() || port.getClientAddressKept())) {
            throw value.fault("host_ip and client_address_kept are not possible with mode: host: leave out the mode");
        }
        return new PortEntry(everywhere, port.getProtocol(), port.getTargetPort(), port.getPublishedPort(),
                port.getOnlyAt(), port.getClientAddressKept());
    }
}
