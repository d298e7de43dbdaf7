package dev.mure.agent.dockerapi;

import com.google.gson.JsonObject;
import dev.mure.agent.network.NodeNetworks;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A snapshot of the engine's networks. Some are bridges that the agent created for overlay networks: clients refer to
 * such a bridge by the cluster's id, and the engine by its own id.
 */
record EngineNetworks(List<EngineNetwork> all) {

    private static final Pattern ENGINE_ID = Pattern.compile("[0-9a-f]{64}");

    /** A network as the engine describes it. */
    record EngineNetwork(JsonObject json) {

        String id() {
            return JsonFields.string(json, "Id");
        }

        String name() {
            return JsonFields.string(json, "Name");
        }

        /** Returns the id of the overlay network that this bridge belongs to; empty for any other network. */
        String clusterId() {
            return JsonFields.string(JsonFields.object(json, "Labels"), NodeNetworks.NETWORK_ID_LABEL);
        }

        boolean isOverlayBridge() {
            return !clusterId().isEmpty();
        }

        /** False for the agent's bridges, and for the networks of a Docker Swarm that the engine itself is in. */
        boolean isLocal() {
            return !isOverlayBridge() && !isSwarmScoped(json);
        }

        /** True for the networks that every engine has and that services may use. */
        boolean isPredefined() {
            return name().equals("host") || name().equals("bridge");
        }

        boolean isNamedBy(String reference) {
            return name().equals(reference) || id().equals(reference);
        }
    }

    static EngineNetworks list(Backend engine) throws ApiException {
        return of(engine.call(ProxyRequest.get("/networks")).orThrow());
    }

    static EngineNetworks of(ProxyResponse response) {
        return new EngineNetworks(JsonFields.objects(response.json()).stream().map(EngineNetwork::new).toList());
    }

    /**
     * @param network a network description or a network create request
     */
    static boolean isSwarmScoped(JsonObject network) {
        return JsonFields.string(network, "Driver").equals("overlay")
                || JsonFields.string(network, "Scope").equals("swarm");
    }

    /** True if the JSON string contains the field with an engine id as its value. */
    static boolean containsEngineId(String body, String field) {
        return Pattern.compile("\"" + field + "\"\\s*:\\s*\"" + ENGINE_ID + "\"").matcher(body).find();
    }

    List<EngineNetwork> bridges() {
        return all.stream().filter(EngineNetwork::isOverlayBridge).toList();
    }

    Optional<EngineNetwork> bridgeOf(String clusterId) {
        return bridges().stream().filter(bridge -> bridge.clusterId().equals(clusterId)).findFirst();
    }

    /** Returns the cluster ids of the overlay networks, by the engine ids of their bridges. */
    Map<String, String> clusterIds() {
        return bridges().stream().collect(Collectors.toMap(EngineNetwork::id, EngineNetwork::clusterId));
    }

    /**
     * Replaces the ids of bridges in a response body with cluster ids. The ids are unique, so nothing else is affected.
     */
    String withClusterIds(String body) {
        Map<String, String> ids = clusterIds();
        return ENGINE_ID.matcher(body)
                .replaceAll(id -> Matcher.quoteReplacement(ids.getOrDefault(id.group(), id.group())));
    }

    /**
     * Maps the id of a predefined network, which differs on each node, to its name. Returns any other reference
     * unchanged.
     */
    String predefinedName(String reference) {
        return all.stream().filter(network -> network.isPredefined() && network.id().equals(reference))
                .map(EngineNetwork::name).findFirst().orElse(reference);
    }

    /** Adds to a {@code network} filter the bridges of the overlay networks whose ids the filter contains. */
    ProxyRequest withBridgesInFilter(ProxyRequest request) throws ApiException {
        FilterParameter filters = FilterParameter.of(request);
        List<String> ids = bridges().stream()
                .filter(bridge -> filters.get("network").stream().anyMatch(bridge.clusterId()::startsWith))
                .map(EngineNetwork::id)
                .toList();
        return ids.isEmpty() ? request : filters.plus("network", ids).applyTo(request);
    }
}
