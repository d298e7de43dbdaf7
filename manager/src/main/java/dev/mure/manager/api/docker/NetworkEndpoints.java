package dev.mure.manager.api.docker;

import dev.mure.docker.DockerText;
import dev.mure.docker.InvalidFieldException;
import dev.mure.docker.JsonObjectReader;
import dev.mure.docker.NetworkDocument;
import dev.mure.node.AddressRange;
import dev.mure.node.template.TemplateObject;
import dev.mure.spec.BuiltInNetworks;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateNetworkRequest;
import dev.mure.v1.CreateNetworkResponse;
import dev.mure.v1.Label;
import dev.mure.v1.ListNetworksRequest;
import dev.mure.v1.ListNetworksResponse;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Network;
import dev.mure.v1.NetworkView;
import dev.mure.v1.RemoveNetworkRequest;
import dev.mure.v1.SentAddressing;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** The endpoints for {@code docker network}, for overlay networks only. */
final class NetworkEndpoints {

    private final RequestIdFactory requestIds;

    NetworkEndpoints(RequestIdFactory requestIds) {
        this.requestIds = requestIds;
    }

    void addTo(DockerRouter router) {
        router.add("GET", "networks", NetworkEndpoints::list)
                .add("POST", "networks/create", this::create)
                .add("GET", "networks/*", NetworkEndpoints::inspect)
                .add("DELETE", "networks/*", this::remove);
    }

    private static DockerResponse list(DockerRequest request) throws DockerApiException {
        ListFilters filters = request.filters("id", "name", "label", "driver", "scope", "type", "dangling");
        Predicate<String> ids = filters.patterns("id");
        Predicate<String> names = filters.patterns("name");
        Optional<Boolean> dangling = dangling(filters);
        for (String type : filters.of("type")) {
            if (!Set.of("builtin", "custom").contains(type)) {
                throw new DockerApiException(400, "invalid filter: 'type'='" + type + "'");
            }
        }
        return all(request).render((page, documents) -> {
            for (NetworkView view : page.getNetworksList()) {
                NamedObject network = view.getNetwork();
                if (ids.test(network.getId()) && names.test(network.getName())
                        && filters.matchesLabelsExactly("label", network.getLabelsList())
                        && filters.matches("driver", NetworkDocument.DRIVER::equals)
                        && filters.matches("scope", NetworkDocument.SCOPE::equals)
                        && filters.matches("type", "custom"::equals)
                        && dangling.map(unused -> unused == (view.getServicesCount() == 0)).orElse(true)) {
                    documents.add(NetworkDocument.of(view, false));
                }
            }
        });
    }

    static List<NetworkView> listAll(DockerRequest request) throws DockerApiException {
        return all(request).readAll(ListNetworksResponse::getNetworksList);
    }

    static DockerList<ListNetworksRequest, ListNetworksResponse> all(DockerRequest request) {
        return request.list(ControlGrpc.getListNetworksMethod(), ListNetworksRequest.getDefaultInstance());
    }

    private static Optional<Boolean> dangling(ListFilters filters) throws DockerApiException {
        List<String> values = filters.of("dangling");
        if (values.size() > 1) {
            throw new DockerApiException(400, "got more than one value for filter key \"dangling\"");
        }
        if (!Set.of("0", "false", "1", "true").containsAll(values)) {
            throw new DockerApiException(400,
                    "invalid value for filter 'dangling', must be \"true\" (or \"1\"), or \"false\" (or \"0\")");
        }
        return values.stream().findFirst().map(Set.of("1", "true")::contains);
    }

    private static DockerResponse inspect(DockerRequest request) throws DockerApiException {
        String name = request.id();
        // Clients resolve a service's networks to ids. Each engine has its own ids for the built-in networks, so the
        // name serves as the id.
        if (BuiltInNetworks.contains(name)) {
            return DockerResponse.json(new TemplateObject().put("Name", name).put("Id", name)
                    .put("Scope", NetworkDocument.SCOPE)
                    .put("Driver", name.equals(BuiltInNetworks.NONE) ? "null" : name));
        }
        return DockerResponse.json(NetworkDocument.of(request.call(ControlGrpc.getListNetworksMethod(),
                ListNetworksRequest.newBuilder().addNetworks(request.id()).build()).getNetworks(0),
                request.isTrue("verbose")));
    }

    private DockerResponse create(DockerRequest request) throws DockerApiException, InvalidFieldException {
        JsonObjectReader fields = request.fields();
        String driver = fields.string("Driver");
        if (!Set.of("", NetworkDocument.DRIVER).contains(driver)) {
            throw new DockerApiException(400, "network driver " + driver
                    + ": cluster-wide networks use the overlay driver; create other networks on a node's engine");
        }
        if (fields.isTrue("Ingress")) {
            throw new DockerApiException(409,
                    "ingress network is already present: every node answers on published ports without one");
        }
        List<String> warnings = new ArrayList<>(ignoredOptions(fields));
        List<JsonObjectReader> ranges = new ArrayList<>();
        for (JsonObjectReader range : fields.object("IPAM").objects("Config")) {
            if (range.string("Subnet").contains(":")) {
                warnings.add("the IPv6 subnet " + range.string("Subnet") + " is ignored: networks have only IPv4");
            } else {
                ranges.add(range);
            }
        }
        if (ranges.size() > 1) {
            throw new DockerApiException(400, "IPAM.Config: a network has one subnet here");
        }
        Network.Builder network = Network.newBuilder()
                .setInternal(fields.isTrue("Internal"))
                .setAttachable(fields.isTrue("Attachable"))
                .addAllOptions(fields.labels("Options"));
        if (!ranges.isEmpty()) {
            network.setSubnet(ranges.getFirst().string("Subnet"));
            parseAddressing(ranges.getFirst()).ifPresent(network::setSentAddressing);
        }
        CreateNetworkResponse created = request.call(ControlGrpc.getCreateNetworkMethod(),
                CreateNetworkRequest.newBuilder()
                        .setRequest(requestIds.next())
                        .setName(fields.string("Name"))
                        .addAllLabels(fields.labels("Labels"))
                        .setNetwork(network)
                        .build());
        warnings.addAll(created.getWarningsList());
        return DockerResponse.json(201,
                new TemplateObject().put("Id", created.getId()).put("Warning", String.join("; ", warnings)));
    }

    /**
     * Validates settings that are stored only to be returned. Clients fail to read a network list in which one of them
     * is not a valid address.
     */
    private static Optional<SentAddressing> parseAddressing(JsonObjectReader range)
            throws DockerApiException, InvalidFieldException {
        SentAddressing sent = SentAddressing.newBuilder()
                .setGateway(range.string("Gateway"))
                .setIpRange(range.string("IPRange"))
                .addAllAuxiliaryAddresses(range.labels("AuxiliaryAddresses"))
                .build();
        if (!sent.getGateway().isEmpty()) {
            requireInSubnet(range, "Gateway", sent.getGateway(), "/32");
        }
        if (!sent.getIpRange().isEmpty()) {
            requireInSubnet(range, "IPRange", sent.getIpRange(), "");
        }
        for (Label address : sent.getAuxiliaryAddressesList()) {
            requireInSubnet(range, "AuxiliaryAddresses", address.getValue(), "/32");
        }
        return Optional.of(sent).filter(_ -> !sent.equals(SentAddressing.getDefaultInstance()));
    }

    private static void requireInSubnet(JsonObjectReader range, String field, String value, String prefix)
            throws DockerApiException, InvalidFieldException {
        Optional<AddressRange> subnet = AddressRange.parse(range.string("Subnet"));
        Optional<AddressRange> part = AddressRange.parse(value + prefix)
                .filter(parsed -> parsed.toString().equals(value + prefix));
        if (subnet.isEmpty() || part.isEmpty() || !subnet.get().contains(part.get())) {
            throw new DockerApiException(400, "IPAM.Config." + field + ": " + SpecValidation.quote(value)
                    + " is not within the subnet: give a Subnet that contains it, or leave it out");
        }
    }

    private static List<String> ignoredOptions(JsonObjectReader fields) throws InvalidFieldException {
        List<String> warnings = new ArrayList<>();
        if (fields.isTrue("EnableIPv6")) {
            warnings.add("EnableIPv6 is ignored: networks have only IPv4");
        }
        if (fields.has("EnableIPv4") && !fields.isTrue("EnableIPv4")) {
            warnings.add("EnableIPv4=false is ignored: networks have only IPv4");
        }
        if (!fields.object("IPAM").labels("Options").isEmpty()) {
            warnings.add("IPAM.Options are ignored: the managers assign all addresses");
        }
        if (!Set.of("", "default").contains(fields.object("IPAM").string("Driver"))) {
            warnings.add("IPAM.Driver is ignored: the managers assign all addresses");
        }
        for (JsonObjectReader range : fields.object("IPAM").objects("Config")) {
            if (!range.string("Gateway").isEmpty()) {
                warnings.add("Gateway is ignored: each node has a gateway of its own");
            }
            if (!range.string("IPRange").isEmpty()) {
                warnings.add("IPRange is ignored: tasks get addresses from the whole subnet");
            }
            if (!range.labels("AuxiliaryAddresses").isEmpty()) {
                warnings.add("AuxiliaryAddresses are ignored: tasks may get those addresses");
            }
        }
        return warnings;
    }

    private DockerResponse remove(DockerRequest request) throws DockerApiException {
        request.call(ControlGrpc.getRemoveNetworkMethod(),
                RemoveNetworkRequest.newBuilder().setRequest(requestIds.next()).setNetwork(request.id()).build());
        return DockerResponse.empty(204);
    }

    /** Renders a network as it appears in a task's network attachments. */
    static TemplateObject attachmentDocument(NamedObject network) {
        Map<String, Object> labels = new LinkedHashMap<>();
        network.getLabelsList().forEach(label -> labels.put(label.getKey(), label.getValue()));
        return new TemplateObject()
                .put("ID", network.getId())
                .put("Version", new TemplateObject().put("Index", network.getMeta().getVersion()))
                .put("CreatedAt", DockerText.of(network.getMeta().getCreatedAt()))
                .put("UpdatedAt", DockerText.of(network.getMeta().getUpdatedAt()))
                .put("Spec", new TemplateObject()
                        .put("Name", network.getName())
                        .put("Labels", labels)
                        .put("DriverConfiguration", new TemplateObject().put("Name", NetworkDocument.DRIVER))
                        .put("Scope", NetworkDocument.SCOPE));
    }
}
