package dev.mure.compose;

import dev.mure.compose.yaml.Scalars;
import dev.mure.compose.yaml.WarningCollector;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.docker.DockerText;
import dev.mure.docker.PortEntry;
import dev.mure.docker.PortText;
import dev.mure.v1.IngressPort;
import dev.mure.v1.PortConfig;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/** Reads a service's {@code ports} key. */
final class PortKeys {
    static final KeyTable KEYS = new KeyTable(IngressPort.getDescriptor())
            .field("target", "target_port")
            .field("published", "published_port")
            .fields("protocol")
            .field("host_ip", "only_at")
            .key("mode", CommonSyntaxes.oneOf("ingress", "host"))
            .key("name", CommonSyntaxes.STRING)
            .key("app_protocol", CommonSyntaxes.STRING)
            .withExtension();
    static final ValueSyntax SYNTAX = CommonSyntaxes
            .list(KEYS.withPreprocessor(CommonSyntaxes.ANY), PortKeys::mergeKeys)
            .withPreprocessor((list, context) -> list
                    .withContent(
                            list.mapItems(port -> port.withContent(expand(port, context).toList())).items().stream()
                                    .flatMap(ports -> ports.items().stream()).toList()));

    /** A port at this address accepts IPv4 too, like one without an address. */
    private static final String ALL_ADDRESSES = "::";

    private PortKeys() {}

    /** Expands an entry to long-form entries with one port each. */
    private static Stream<YamlValue> expand(YamlValue port, ReadContext context) {
        if (!port.isMapping()) {
            return context.isUnresolved(port) || port.text().isEmpty()
                    ? Stream.of(port)
                    : parse(port, context, entry -> toLongForm(port.withNull(), entry));
        }
        // The numbers may be ranges here. Validate the other keys first, because a missing target may just be
        // misspelled.
        KEYS.read(port.without("target").without("published"), context);
        YamlValue target = port.getRequired("target");
        YamlValue published = port.get("published");
        if (context.isUnresolved(target) || context.isUnresolved(published)) {
            return Stream.of(port);
        }
        return parse(port.withContent(published.text() + ':' + target.text()), context,
                entry -> withPortNumbers(port, entry));
    }

    private static Stream<YamlValue> parse(YamlValue port, ReadContext context,
            Function<PortEntry, YamlValue> converter) {
        List<PortEntry> entries = Scalars.parse(port, text -> PortText.parse(
                text.replaceFirst("(^|:)0:([^:]*)$", "$1:$2").replace("/TCP", "/tcp").replace("/UDP", "/udp")));
        return entries.stream().map(converter).map(context.budget()::charge);
    }

    static YamlValue toLongForm(YamlValue empty, PortEntry entry) {
        YamlValue port =
                withPortNumbers(empty, entry).with("protocol", DockerText.of(entry.protocol())).with("mode",
                        entry.mode());
        port = entry.onlyAt().isEmpty() || entry.onlyAt().equals(ALL_ADDRESSES)
                ? port
                : port.with("host_ip", entry.onlyAt());
        return entry.clientAddressKept()
                ? port.with(MureExtension.KEY, empty.with("client_address_kept", empty.withUnquoted(true)))
                : port;
    }

    private static YamlValue withPortNumbers(YamlValue port, PortEntry entry) {
        YamlValue target = port.with("target", port.withUnquoted(entry.target()));
        return entry.published() == 0
                ? target.without("published")
                : target.with("published", port.withUnquoted(entry.published()));
    }

    private static List<String> mergeKeys(YamlValue port) {
        return List.of(port.get("published").textOr(':' + port.get("target").text()) + '/'
                + port.get("protocol").textOr("tcp"));
    }

    /** Compose would open a port at both addresses, but a service can publish it only once. */
    static void warnAboutReplacedAddresses(YamlValue earlier, YamlValue later, WarningCollector warnings) {
        if (!earlier.isList() || later.mergeMode() != YamlValue.MergeMode.DEFAULT) {
            return;
        }
        Map<List<String>, YamlValue> bound = new HashMap<>();
        earlier.children().stream().filter(PortKeys::hasAddress).forEach(port -> bound.put(mergeKeys(port), port));
        later.children().stream().filter(PortKeys::hasAddress).forEach(port -> {
            YamlValue replaced = bound.get(mergeKeys(port));
            if (replaced != null && !replaced.get("host_ip").text().equals(port.get("host_ip").text())) {
                warnings.add(port.location(), "replaces the address in " + replaced.location().fileAndLine()
                        + ", since a port is published at one address: write \"ports: !override\" if that is intended");
            }
        });
    }

    private static boolean hasAddress(YamlValue port) {
        return port.isMapping() && port.has("host_ip");
    }

    static PortEntry read(YamlValue value, WarningCollector warnings) {
        IngressPort.Builder port =
                KEYS.fill(value, IngressPort.newBuilder().setProtocol(PortConfig.Protocol.TCP), warnings);
        if (port.getOnlyAt().equals(ALL_ADDRESSES)) {
            port.clearOnlyAt();
        }
        MureExtension.apply(value.get(MureExtension.KEY), port);
        boolean ingress = !value.get("mode").text().equals("host");
        if (!ingress && (!port.getOnlyAt().isEmpty() || port.getClientAddressKept())) {
            throw value
                    .error("host_ip and client_address_kept can't be used with mode: host: delete them, or the mode");
        }
        return new PortEntry(ingress, port.getProtocol(), port.getTargetPort(), port.getPublishedPort(),
                port.getOnlyAt(), port.getClientAddressKept());
    }
}
