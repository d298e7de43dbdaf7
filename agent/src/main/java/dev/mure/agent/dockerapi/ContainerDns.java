package dev.mure.agent.dockerapi;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.mure.agent.dockerapi.EngineNetworks.EngineNetwork;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes the agent the name server of a container in an overlay network. If a container has no name server of its own,
 * Engine 28 and later forward its queries from the host's namespace, where the agent cannot intercept them.
 */
final class ContainerDns {

    private static final String SERVERS_FIELD = "Dns";
    private static final String OPTIONS_FIELD = "DnsOptions";
    /**
     * The resolver's default. Setting it overrides the host's {@code ndots} option, with which engines do not forward
     * short names.
     */
    private static final List<String> NEUTRAL_OPTIONS = List.of("attempts:2");
    private static final int MAX_SERVERS = 3;

    private ContainerDns() {}

    /** True if a container create request sets no name servers and references a user-defined network. */
    static boolean isCandidate(JsonObject container) {
        return strings(JsonFields.object(container, "HostConfig"), SERVERS_FIELD).isEmpty()
                && !networks(container).isEmpty();
    }

    /**
     * Adds the gateway of the container's first overlay network as name server. A query to the gateway has a source
     * address in that network, regardless of which network has the container's default route.
     *
     * @param fallback name servers that take over if the container is disconnected from that network
     */
    static void inject(JsonObject container, EngineNetworks engine, Supplier<List<String>> fallback) {
        Optional<String> gateway = networks(container).stream()
                .flatMap(name -> engine.bridges().stream().filter(bridge -> bridge.isNamedBy(name)))
                .flatMap(ContainerDns::gateways)
                .findFirst();
        if (gateway.isEmpty()) {
            return;
        }
        JsonObject hostConfig = JsonFields.object(container, "HostConfig");
        hostConfig.add(SERVERS_FIELD,
                toJsonArray(Stream.concat(gateway.stream(), fallback.get().stream()).limit(MAX_SERVERS).toList()));
        if (strings(hostConfig, OPTIONS_FIELD).isEmpty()) {
            hostConfig.add(OPTIONS_FIELD, toJsonArray(NEUTRAL_OPTIONS));
        }
        container.add("HostConfig", hostConfig);
    }

    /** A cheap pre-check that avoids parsing the response. */
    static boolean mayHaveServers(String inspectBody) {
        return inspectBody.contains("\"" + SERVERS_FIELD + "\":[\"");
    }

    /**
     * Removes the settings made by {@link #inject} from an inspect response; otherwise Terraform would detect drift and
     * replace the container.
     */
    static String hide(String inspectBody, EngineNetworks engine) {
        Set<String> gateways = engine.bridges().stream().flatMap(ContainerDns::gateways).collect(Collectors.toSet());
        if (gateways.isEmpty() || !mayHaveServers(inspectBody)) {
            return inspectBody;
        }
        JsonObject container = JsonFields.parseObject(inspectBody).orElseGet(JsonObject::new);
        JsonObject hostConfig = JsonFields.object(container, "HostConfig");
        if (strings(hostConfig, SERVERS_FIELD).stream().limit(1).noneMatch(gateways::contains)) {
            return inspectBody;
        }
        hostConfig.add(SERVERS_FIELD, new JsonArray());
        if (strings(hostConfig, OPTIONS_FIELD).equals(NEUTRAL_OPTIONS)) {
            hostConfig.add(OPTIONS_FIELD, new JsonArray());
        }
        return container + "\n";
    }

    private static List<String> networks(JsonObject container) {
        return Stream.concat(Stream.of(JsonFields.string(JsonFields.object(container, "HostConfig"), "NetworkMode")),
                JsonFields.object(JsonFields.object(container, "NetworkingConfig"), "EndpointsConfig").keySet()
                        .stream())
                .filter(NetworkResolver::isUserDefined)
                .toList();
    }

    private static Stream<String> gateways(EngineNetwork bridge) {
        return JsonFields.objects(JsonFields.object(bridge.json(), "IPAM"), "Config").stream()
                .map(range -> JsonFields.string(range, "Gateway"))
                .filter(gateway -> !gateway.isEmpty());
    }

    private static List<String> strings(JsonObject object, String field) {
        return object.get(field) instanceof JsonArray array
                ? array.asList().stream().map(element -> element.isJsonPrimitive() ? element.getAsString() : "")
                        .toList()
                : List.of();
    }

    private static JsonArray toJsonArray(List<String> values) {
        JsonArray array = new JsonArray();
        values.forEach(array::add);
        return array;
    }
}
