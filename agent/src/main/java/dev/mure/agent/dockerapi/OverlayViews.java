package dev.mure.agent.dockerapi;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.mure.agent.dockerapi.EngineNetworks.EngineNetwork;
import dev.mure.features.ProtoTime;
import dev.mure.node.NodeAddress;
import dev.mure.node.docker.OverlayDescription;
import dev.mure.node.docker.OverlayDescription.Pool;
import dev.mure.node.template.JsonTreeWriter;
import dev.mure.v1.Label;
import dev.mure.v1.Mesh;
import dev.mure.v1.MeshNetwork;
import dev.mure.v1.MeshNode;
import dev.mure.v1.Network;
import dev.mure.v1.SentAddressing;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/** Describes overlay networks from the agent's own state, in the same format as a manager. */
final class OverlayViews {

    private OverlayViews() {}

    /**
     * Returns the networks that a worker lists: those that have a bridge on the node, and attachable ones, which get a
     * bridge as soon as they are known.
     */
    static List<MeshNetwork> visibleOnWorker(Optional<Mesh> mesh, EngineNetworks engine) {
        Set<String> bridgedIds = Set.copyOf(engine.clusterIds().values());
        return mesh.map(known -> known.getNetworksList().stream()
                .filter(network -> network.getNetwork().getAttachable() || bridgedIds.contains(network.getId()))
                .toList()).orElseGet(() -> of(engine));
    }

    /** Reconstructs the networks from their bridges, for an agent that has not received routes from a manager yet. */
    static List<MeshNetwork> of(EngineNetworks engine) {
        return engine.bridges().stream().map(OverlayViews::of).toList();
    }

    private static MeshNetwork of(EngineNetwork bridge) {
        JsonObject pool = JsonFields.objects(JsonFields.object(bridge.json(), "IPAM"), "Config").stream().findFirst()
                .orElseGet(JsonObject::new);
        return MeshNetwork.newBuilder()
                .setId(bridge.clusterId())
                .setName(bridge.name())
                .setNetwork(Network.newBuilder()
                        .setSubnet(JsonFields.string(pool, "Subnet"))
                        .setAttachable(!JsonFields.string(pool, "IPRange").endsWith("/32")))
                .build();
    }

    static JsonObject describe(MeshNetwork network) {
        Network spec = network.getNetwork();
        SentAddressing sent = spec.getSentAddressing();
        Pool pool = new Pool(spec.getSubnet(), sent.getIpRange(), sent.getGateway(),
                toMap(sent.getAuxiliaryAddressesList()));
        OverlayDescription description = new OverlayDescription(network.getId(), network.getName(),
                ProtoTime.toInstant(network.getCreatedAt()),
                pool, spec.getInternal(), spec.getAttachable(), toMap(spec.getOptionsList()),
                toMap(network.getLabelsList()));
        return JsonParser.parseString(JsonTreeWriter.compact(description.toDocument())).getAsJsonObject();
    }

    private static Map<String, Object> toMap(List<Label> labels) {
        Map<String, Object> map = new LinkedHashMap<>();
        labels.forEach(label -> map.put(label.getKey(), label.getValue()));
        return map;
    }

    /** Returns the nodes that participate in overlay networks. */
    static JsonArray peers(Mesh mesh) {
        JsonArray peers = new JsonArray();
        for (MeshNode node : mesh.getNodesList()) {
            JsonObject peer = new JsonObject();
            peer.addProperty("Name", node.getNodeId());
            // Client 29 accepts an empty address, but no host name.
            peer.addProperty("IP", NodeAddress.parse(node.getAddress()).map(NodeAddress::host).filter(NodeAddress::isIp)
                    .map(NodeAddress::strictIp).orElse(""));
            peers.add(peer);
        }
        return peers;
    }

    /** Applies the filters of {@code docker network ls}, except {@code dangling}. */
    static boolean matches(JsonObject network, FilterParameter filters) {
        return filters.allows("id", pattern -> matchesPattern(pattern, JsonFields.string(network, "Id")))
                && filters.allows("name", pattern -> matchesPattern(pattern, JsonFields.string(network, "Name")))
                && filters.matchesAll("label", JsonFields.object(network, "Labels"))
                && filters.allows("driver", OverlayDescription.DRIVER::equals)
                && filters.allows("scope", OverlayDescription.SCOPE::equals)
                && filters.allows("type", "custom"::equals);
    }

    private static boolean matchesPattern(String pattern, String text) {
        try {
            return pattern.equals(text) || Pattern.compile(pattern).matcher(text).find();
        } catch (PatternSyntaxException e) {
            return false; // As in Docker.
        }
    }
}
