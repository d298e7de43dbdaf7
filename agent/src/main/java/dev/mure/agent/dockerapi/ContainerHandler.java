package dev.mure.agent.dockerapi;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.mure.agent.dns.HostResolvers;
import dev.mure.agent.runtime.docker.EngineSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Creates, lists and inspects containers through the engine, translating overlay networks and the Docker socket's path.
 */
final class ContainerHandler {

    private static final String NETWORK_ID = "NetworkID";
    private static final String IS_TASK = "is-task";
    private static final String TASK_LABEL = "com.docker.swarm.task.id";

    private final Backends backends;
    private final Supplier<Path> proxySocket;

    ContainerHandler(Backends backends, Supplier<Path> proxySocket) {
        this.backends = backends;
        this.proxySocket = proxySocket;
    }

    ProxyResponse create(ProxyRequest request) throws IOException {
        Optional<JsonObject> original = JsonFields.parseObject(request.text());
        if (original.isEmpty()) {
            return backends.engine().call(request);
        }
        JsonObject container = original.get().deepCopy();
        resolveNetworks(container, new NetworkResolver(backends));
        if (ContainerDns.isCandidate(container)) {
            ContainerDns.inject(container, EngineNetworks.list(backends.engine()), HostResolvers::forContainers);
        }
        replaceSocketMounts(container, proxySocket);
        return backends.engine()
                .call(container.equals(original.get()) ? request : request.withText(container.toString()));
    }

    ProxyResponse list(ProxyRequest request) throws ApiException {
        FilterParameter filters = FilterParameter.of(request);
        Optional<Boolean> isTask = filters.flag(IS_TASK);
        ProxyRequest engineRequest = isTask.isEmpty() ? request : filters.without(IS_TASK).applyTo(request);
        ProxyResponse response = inspect(filters.get("network").isEmpty()
                ? engineRequest
                : EngineNetworks.list(backends.engine()).withBridgesInFilter(engineRequest));
        if (isTask.isEmpty()) {
            return response;
        }
        // The engine's is-task filter recognizes only the tasks of the engine's own swarm.
        JsonArray matching = new JsonArray();
        JsonFields.objects(response.orThrow().json()).stream()
                .filter(container -> JsonFields.object(container, "Labels").has(TASK_LABEL) == isTask.get())
                .forEach(matching::add);
        return response.withJson(matching);
    }

    ProxyResponse inspect(ProxyRequest request) throws ApiException {
        ProxyResponse response = backends.engine().call(request);
        if (!EngineNetworks.containsEngineId(response.body(), NETWORK_ID)
                && !ContainerDns.mayHaveServers(response.body())) {
            return response;
        }
        EngineNetworks networks = EngineNetworks.list(backends.engine());
        return response.withBody(ContainerDns.hide(networks.withClusterIds(response.body()), networks));
    }

    private static void resolveNetworks(JsonObject container, NetworkResolver resolver) throws IOException {
        resolveField(JsonFields.object(container, "HostConfig"), "NetworkMode", resolver);
        JsonObject networking = JsonFields.object(container, "NetworkingConfig");
        if (networking.get("EndpointsConfig") instanceof JsonObject endpoints) {
            JsonObject resolved = new JsonObject();
            for (Map.Entry<String, JsonElement> endpoint : endpoints.entrySet()) {
                if (endpoint.getValue() instanceof JsonObject settings) {
                    resolveEndpoint(settings, resolver);
                }
                resolved.add(resolver.attach(endpoint.getKey()), endpoint.getValue());
            }
            networking.add("EndpointsConfig", resolved);
        }
    }

    /**
     * Removes an overlay network's cluster id from endpoint settings. Clients that recreate a container send back the
     * settings that they inspected, including that id.
     */
    static void resolveEndpoint(JsonObject settings, NetworkResolver resolver) throws IOException {
        String id = JsonFields.string(settings, NETWORK_ID);
        if (!resolver.attach(id).equals(id)) {
            settings.remove(NETWORK_ID);
        }
    }

    private static void resolveField(JsonObject object, String field, NetworkResolver resolver) throws IOException {
        String reference = JsonFields.string(object, field);
        String name = resolver.attach(reference);
        if (!name.equals(reference)) {
            object.addProperty(field, name);
        }
    }

    /** Replaces mounts of the engine's socket with the proxy's socket. */
    static void replaceSocketMounts(JsonObject container, Supplier<Path> proxySocket) {
        JsonObject hostConfig = JsonFields.object(container, "HostConfig");
        if (hostConfig.get("Binds") instanceof JsonArray binds) {
            for (int i = 0; i < binds.size(); i++) {
                String[] bind =
                        binds.get(i) instanceof JsonPrimitive primitive
                                ? primitive.getAsString().split(":", 2)
                                : new String[0];
                if (bind.length > 1 && EngineSocket.isStandardPath(bind[0])) {
                    binds.set(i, new JsonPrimitive(proxySocket.get() + ":" + bind[1]));
                }
            }
        }
        for (JsonObject mount : JsonFields.objects(hostConfig, "Mounts")) {
            if (JsonFields.string(mount, "Type").equals("bind")
                    && EngineSocket.isStandardPath(JsonFields.string(mount, "Source"))) {
                mount.addProperty("Source", proxySocket.get().toString());
            }
        }
    }
}
