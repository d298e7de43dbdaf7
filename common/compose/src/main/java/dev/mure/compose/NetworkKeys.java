package dev.mure.compose;

import dev.mure.spec.BuiltInNetworks;
import dev.mure.v1.Network;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.StackNetwork;
import dev.mure.v1.StackService;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Reads a service's {@code networks} and {@code network_mode} keys, and the top-level {@code networks}. */
final class NetworkKeys {
    static final String DEFAULT = "default";

    private static final String CHOSEN = "addresses are chosen by the cluster";
    private static final KeyTable RANGE =
            new KeyTable().key("subnet", CommonSyntaxes.TEXT).idle(CHOSEN, "gateway", "ip_range", "aux_addresses");
    private static final KeyTable ATTACHMENT = new KeyTable(NetworkAttachment.getDescriptor())
            .field("aliases", "aliases", CommonSyntaxes.TEXTS.merged((_, later) -> later))
            .idle(CHOSEN, "ipv4_address", "ipv6_address", "link_local_ips", "mac_address")
            .idle("interfaces and routes are set up by the node", "driver_opts", "interface_name", "priority",
                    "gw_priority")
            .extended();

    static final KeyTable DECLARATION = StackNamespace.declaration(StackNetwork.getDescriptor())
            .key("driver", CommonSyntaxes.TEXT)
            .field("driver_opts", "network.options")
            .field("internal", "network.internal")
            .field("attachable", "network.attachable")
            .field("ipam", "",
                    new KeyTable().key("driver", CommonSyntaxes.TEXT).key("config", CommonSyntaxes.list(RANGE)).idle(CHOSEN, "options"))
            .idle("networks have IPv4 addresses", "enable_ipv4", "enable_ipv6");
    static final ValueSyntax FORM = CommonSyntaxes.namedOrListed(ATTACHMENT);

    private NetworkKeys() {}

    /**
     * True if the network is a supported {@code network_mode}. Such a network excludes other networks and published
     * ports.
     */
    static boolean isMode(String network) {
        return network.equals(BuiltInNetworks.HOST) || network.equals(BuiltInNetworks.NONE);
    }

    static List<NetworkAttachment> of(String name, YamlValue service, StackNamespace namespace, ErrorCollector errors) {
        YamlValue networks = service.get("networks");
        String mode = service.get("network_mode").text();
        if (isMode(mode)) {
            if (!networks.entries().isEmpty()) {
                throw networks.fault("not possible with network_mode: " + mode + ": keep one of the two");
            }
            return List.of(NetworkAttachment.newBuilder().setTarget(mode).build());
        }
        if (!mode.isEmpty()) {
            namespace.warnings().noEffect(service.get("network_mode"), IsolationWarnings.networkMode(mode));
        }
        Map<String, YamlValue> joined = networks.entries().isEmpty() ? Map.of(DEFAULT, networks) : networks.entries();
        return joined.entrySet().stream()
                .flatMap(entry -> errors.attempt(() -> attachment(name, entry.getKey(), entry.getValue(), namespace))
                        .stream())
                .sorted(Comparator.comparing(NetworkAttachment::getTarget)).toList();
    }

    private static NetworkAttachment attachment(String service, String key, YamlValue value, StackNamespace namespace) {
        YamlValue network = key.equals(DEFAULT)
                ? namespace.document().get("networks").get(DEFAULT)
                : namespace.declared("networks", value.as(key));
        NetworkAttachment.Builder attachment =
                ATTACHMENT.fill(value, NetworkAttachment.newBuilder(), namespace.warnings())
                        .setTarget(namespace.name(key, network));
        if (!BuiltInNetworks.contains(attachment.getTarget())) {
            attachment.addAliases(service);
        }
        return MureExtension.apply(value.get(MureExtension.KEY), attachment).build();
    }

    /**
     * Returns the networks that the stack owns. As in Docker, only networks that a service is attached to are included.
     */
    static List<StackNetwork> own(List<StackService> services, StackNamespace namespace, ErrorCollector errors) {
        Set<String> used = services.stream().flatMap(service -> service.getSpec().getTask().getNetworksList().stream())
                .map(NetworkAttachment::getTarget).filter(name -> !name.equals(BuiltInNetworks.HOST))
                .collect(Collectors.toSet());
        YamlValue declared = namespace.document().get("networks");
        Map<String, StackNetwork> networks = new TreeMap<>();
        declared.with(DEFAULT, declared.get(DEFAULT)).entries().forEach((key, value) -> {
            String name = namespace.name(key, value);
            if (used.contains(name) && !StackNamespace.isExternal(value)) {
                errors.run(() -> networks.putIfAbsent(name, network(name, value, namespace)));
            }
        });
        return List.copyOf(networks.values());
    }

    private static StackNetwork network(String name, YamlValue value, StackNamespace namespace) {
        WarningCollector warnings = namespace.warnings();
        YamlValue driver = value.get("driver");
        if (driver.text().equals("bridge")) {
            warnings.noEffect(driver, "each network spans all nodes, as with overlay");
        } else if (!driver.textOr("overlay").equals("overlay")) {
            throw driver.invalid("overlay, the one kind of network that there is");
        }
        if (!value.get("ipam").get("driver").textOr(DEFAULT).equals(DEFAULT)) {
            warnings.noEffect(value.get("ipam").get("driver"), CHOSEN);
        }
        StackNetwork.Builder network = DECLARATION.fill(namespace.labelled(value),
                StackNetwork.newBuilder().setName(name).setNetwork(Network.getDefaultInstance()), warnings);
        for (YamlValue range : value.get("ipam").get("config").items()) {
            String subnet = range.get("subnet").text();
            if (subnet.contains(":") || !network.getNetwork().getSubnet().isEmpty()) {
                warnings.noEffect(range, "a network has one subnet, of IPv4 addresses");
            } else {
                RANGE.warn(range, warnings);
                network.getNetworkBuilder().setSubnet(subnet);
            }
        }
        return network.build();
    }
}
