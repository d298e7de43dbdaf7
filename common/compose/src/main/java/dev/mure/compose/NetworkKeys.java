package dev.mure.compose;

import dev.mure.compose.yaml.ErrorCollector;
import dev.mure.compose.yaml.Scalars;
import dev.mure.compose.yaml.WarningCollector;
import dev.mure.compose.yaml.YamlValue;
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

    private static final String ASSIGNED_BY_CLUSTER = "addresses are chosen by the cluster";
    private static final KeyTable RANGE =
            new KeyTable().key("subnet", CommonSyntaxes.STRING).ignore(ASSIGNED_BY_CLUSTER, "gateway", "ip_range",
                    "aux_addresses");
    private static final KeyTable ATTACHMENT = new KeyTable(NetworkAttachment.getDescriptor())
            .fields("aliases")
            .ignore(ASSIGNED_BY_CLUSTER, "ipv4_address", "ipv6_address", "link_local_ips", "mac_address")
            .ignore("interfaces and routes are set up by the node", "driver_opts", "interface_name", "priority",
                    "gw_priority")
            .withExtension();

    static final KeyTable DECLARATION = StackNamespace.declarationKeys(StackNetwork.getDescriptor())
            .key("driver", CommonSyntaxes.STRING)
            .field("driver_opts", "network.options")
            .field("internal", "network.internal")
            .field("attachable", "network.attachable")
            .field("ipam", "",
                    new KeyTable().key("driver", CommonSyntaxes.STRING)
                            .key("config", CommonSyntaxes.list(RANGE).withMerge((_, later) -> later))
                            .ignore(ASSIGNED_BY_CLUSTER, "options"))
            .ignore("networks have IPv4 addresses", "enable_ipv4", "enable_ipv6");
    static final ValueSyntax SYNTAX = CommonSyntaxes.mappingOrKeyList(ATTACHMENT);

    private NetworkKeys() {}

    /**
     * True if the network is a supported {@code network_mode}. Such a network excludes other networks and published
     * ports.
     */
    static boolean isNetworkMode(String network) {
        return network.equals(BuiltInNetworks.HOST) || network.equals(BuiltInNetworks.NONE);
    }

    static List<NetworkAttachment> of(String name, YamlValue service, StackNamespace namespace, ErrorCollector errors) {
        YamlValue networks = service.get("networks");
        String mode = service.get("network_mode").text();
        if (isNetworkMode(mode)) {
            if (!networks.entries().isEmpty()) {
                throw networks.error("can't be used with network_mode: " + mode + ": keep one of the two");
            }
            return List.of(NetworkAttachment.newBuilder().setTarget(mode).build());
        }
        if (mode.startsWith("service:") || mode.startsWith("container:")) {
            throw service.get("network_mode").error("a task cannot use another container's network, or a VPN there:"
                    + " delete the key to give it a network of its own, or run both programs in one container");
        }
        if (!mode.isEmpty()) {
            namespace.warnings().addNoEffect(service.get("network_mode"), "only host and none are supported");
        }
        Map<String, YamlValue> attached = networks.entries().isEmpty() ? Map.of(DEFAULT, networks) : networks.entries();
        return attached.entrySet().stream()
                .flatMap(entry -> errors.attempt(() -> attachment(name, entry.getKey(), entry.getValue(), namespace))
                        .stream())
                .sorted(Comparator.comparing(NetworkAttachment::getTarget)).toList();
    }

    private static NetworkAttachment attachment(String service, String key, YamlValue value, StackNamespace namespace) {
        YamlValue network = key.equals(DEFAULT)
                ? namespace.document().get("networks").get(DEFAULT)
                : namespace.lookUp("networks", value.withContent(key));
        if (StackNamespace.isExternal(network) && Scalars.parseBoolean(network.get("internal"))) {
            throw network.get("internal").error("an external network is used as it is: delete the key, and create"
                    + " the network with 'mure network create --internal' unless it is internal already");
        }
        NetworkAttachment.Builder attachment =
                ATTACHMENT.fill(value, NetworkAttachment.newBuilder(), namespace.warnings())
                        .setTarget(namespace.fullName(key, network));
        if (!BuiltInNetworks.contains(attachment.getTarget())) {
            attachment.addAliases(service);
        }
        return MureExtension.apply(value.get(MureExtension.KEY), attachment).build();
    }

    /**
     * Returns the networks that the stack owns. As in Docker, only networks that a service is attached to are included.
     */
    static List<StackNetwork> ownedNetworks(List<StackService> services, StackNamespace namespace,
            ErrorCollector errors) {
        Set<String> used = services.stream().flatMap(service -> service.getSpec().getTask().getNetworksList().stream())
                .map(NetworkAttachment::getTarget).filter(name -> !name.equals(BuiltInNetworks.HOST))
                .collect(Collectors.toSet());
        YamlValue declared = namespace.document().get("networks");
        Map<String, StackNetwork> networks = new TreeMap<>();
        declared.with(DEFAULT, declared.get(DEFAULT)).entries().forEach((key, value) -> {
            String name = namespace.fullName(key, value);
            if (used.contains(name) && !StackNamespace.isExternal(value)) {
                errors.run(() -> networks.putIfAbsent(name, network(name, value, namespace)));
            }
        });
        return List.copyOf(networks.values());
    }

    private static StackNetwork network(String name, YamlValue value, StackNamespace namespace) {
        WarningCollector warnings = namespace.warnings();
        YamlValue driver = value.get("driver");
        // A bridge network connects the services of a project, which takes an overlay network in a cluster.
        if (!Set.of("overlay", "bridge").contains(driver.textOr("overlay"))) {
            throw driver.invalidValue("overlay, the only supported driver");
        }
        if (!value.get("ipam").get("driver").textOr(DEFAULT).equals(DEFAULT)) {
            warnings.addNoEffect(value.get("ipam").get("driver"), ASSIGNED_BY_CLUSTER);
        }
        StackNetwork.Builder network = DECLARATION.fill(namespace.withStackLabel(value),
                StackNetwork.newBuilder().setName(name).setNetwork(Network.getDefaultInstance()), warnings);
        for (YamlValue range : value.get("ipam").get("config").items()) {
            String subnet = range.get("subnet").text();
            if (subnet.contains(":") || !network.getNetwork().getSubnet().isEmpty()) {
                warnings.addNoEffect(range, "a network has one subnet, of IPv4 addresses");
            } else {
                RANGE.warnAboutIgnored(range, warnings);
                network.getNetworkBuilder().setSubnet(subnet);
            }
        }
        return network.build();
    }
}
