package dev.mure.agent.dockerapi;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.mure.agent.dockerapi.EngineNetworks.EngineNetwork;
import dev.mure.node.docker.OverlayDescription;
import dev.mure.v1.MeshNetwork;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Serves {@code /networks}. Local networks come from the engine and overlay networks from the manager; a worker
 * describes overlay networks from the agent's state. The bridge that implements an overlay network on this node is
 * never shown.
 */
final class NetworkHandler {

    private static final String NETWORKS = "networks";

    private final Backends backends;
    private final Backend engine;

    NetworkHandler(Backends backends) {
        this.backends = backends;
        this.engine = backends.engine();
    }

    ProxyResponse list(ProxyRequest request) throws ApiException {
        ProxyResponse response = engine.call(request).orThrow();
        JsonArray all = new JsonArray();
        EngineNetworks.of(response).all().stream().filter(EngineNetwork::isLocal)
                .forEach(network -> all.add(network.json()));
        FilterParameter filters = FilterParameter.of(request);
        if (filters.allows("scope", OverlayDescription.SCOPE::equals)
                && filters.allows("driver", OverlayDescription.DRIVER::equals)
                && filters.allows("type", "custom"::equals)) {
            (backends.node().isManager()
                    ? JsonFields.objects(backends.managerForMerge().call(request).orThrow().json())
                    : listOnWorker(filters)).forEach(all::add);
        }
        return response.withJson(all);
    }

    /** A worker cannot determine whether a network is used on other nodes, so it reports none as dangling. */
    private List<JsonObject> listOnWorker(FilterParameter filters) throws ApiException {
        return OverlayViews.visibleOnWorker(backends.overlays().mesh(), EngineNetworks.list(engine)).stream()
                .map(OverlayViews::describe)
                .filter(network -> OverlayViews.matches(network, filters)
                        && filters.allows("dangling", Set.of("0", "false")::contains))
                .toList();
    }

    ProxyResponse inspect(ProxyRequest request) throws ApiException {
        String scope = request.query("scope").orElse("");
        Optional<EngineNetwork> engineNetwork = findInEngine(request);
        if (isLocal(request, engineNetwork) && !scope.equals(OverlayDescription.SCOPE)) {
            return engine.call(request);
        }
        if (scope.equals("local")) {
            return engineNetwork.filter(EngineNetwork::isLocal).isPresent() ? engine.call(request) : notFound(request);
        }
        ProxyResponse response = backends.node().isManager()
                ? callManager(request, engineNetwork)
                : inspectOnWorker(request, engineNetwork);
        if (response.isSuccess()) {
            return response.withJson(withLocalState(response.json().getAsJsonObject()));
        }
        return response.isNotFound() && scope.isEmpty() && engineNetwork.filter(EngineNetwork::isLocal).isPresent()
                ? engine.call(request)
                : response;
    }

    private ProxyResponse inspectOnWorker(ProxyRequest request, Optional<EngineNetwork> engineNetwork)
            throws ApiException {
        List<MeshNetwork> visible =
                OverlayViews.visibleOnWorker(backends.overlays().mesh(), EngineNetworks.list(engine));
        return OverlayNetworks.find(visible, reference(request))
                .or(() -> engineNetwork.flatMap(bridge -> OverlayNetworks.find(visible, bridge.clusterId())))
                .map(network -> ProxyResponse.json(HttpResponseStatus.OK, OverlayViews.describe(network)))
                .orElseGet(() -> notFound(request));
    }

    /** Adds this node's containers and the peers, as Swarm does on a node that has containers in the network. */
    private JsonObject withLocalState(JsonObject network) {
        try {
            Optional<EngineNetwork> bridge = EngineNetworks.list(engine).bridgeOf(JsonFields.string(network, "Id"));
            if (bridge.isPresent()) {
                // The list response omits the containers.
                JsonObject details =
                        engine.call(ProxyRequest.get("/networks/" + bridge.get().id())).orThrow().json()
                                .getAsJsonObject();
                JsonObject containers = JsonFields.object(details, "Containers");
                if (!containers.isEmpty()) {
                    network.add("Containers", containers);
                    backends.overlays().mesh().ifPresent(mesh -> network.add("Peers", OverlayViews.peers(mesh)));
                }
            }
            return network;
        } catch (ApiException e) {
            return network; // Swarm commands work without an engine.
        }
    }

    ProxyResponse create(ProxyRequest request) throws IOException {
        JsonObject body = JsonFields.parseObject(request.text()).orElseGet(JsonObject::new);
        String name = JsonFields.string(body, "Name");
        if (!EngineNetworks.isSwarmScoped(body)) {
            boolean taken = backends.overlays().mesh().stream().flatMap(mesh -> mesh.getNetworksList().stream())
                    .anyMatch(network -> network.getName().equals(name));
            return taken ? nameTaken(name, "an overlay network") : engine.call(request);
        }
        // A stack may start beside the Compose project that it replaces.
        boolean ofStack = JsonFields.object(body, "Labels").has("com.docker.stack.namespace");
        if (!ofStack && !name.isEmpty() && findInEngine(request.withPath(NETWORKS, name))
                .filter(network -> network.isLocal() && network.name().equals(name)).isPresent()) {
            return nameTaken(name, "a network of this node's engine");
        }
        ProxyResponse response = backends.manager().call(request).orThrow();
        // Wait for the new network; otherwise its name could still resolve to a network that was just removed.
        var _ = backends.overlays().await(JsonFields.string(response.json().getAsJsonObject(), "Id"),
                backends.timeouts().propagation());
        return response;
    }

    private static ProxyResponse nameTaken(String name, String kind) {
        return ProxyResponse.error(HttpResponseStatus.CONFLICT,
                "network with name " + name + " already exists as " + kind
                        + ": use another name, or remove that network");
    }

    ProxyResponse remove(ProxyRequest request) throws IOException {
        Optional<EngineNetwork> engineNetwork = findInEngine(request);
        if (isLocal(request, engineNetwork)) {
            return engine.call(request);
        }
        boolean isBridge = engineNetwork.filter(EngineNetwork::isOverlayBridge).isPresent();
        if (backends.node().isManager()) {
            ProxyResponse response = callManager(request, engineNetwork);
            if (response.isSuccess()) {
                // Otherwise its name would still be taken.
                backends.overlays().awaitRemoval(reference(request), backends.timeouts().propagation());
            }
            return response.isNotFound() && engineNetwork.isPresent() && !isBridge ? engine.call(request) : response;
        }
        if (isBridge || backends.overlays().mesh()
                .flatMap(mesh -> OverlayNetworks.find(mesh.getNetworksList(), reference(request))).isPresent()) {
            throw ApiException.unavailable(backends.node().noManagerMessage());
        }
        return engine.call(request);
    }

    ProxyResponse connect(ProxyRequest request) throws IOException {
        NetworkResolver resolver = new NetworkResolver(backends);
        ProxyRequest translated = request.withPath(NETWORKS, resolver.attach(reference(request)), "connect");
        Optional<JsonObject> body = JsonFields.parseObject(request.text());
        if (body.isPresent()) {
            ContainerHandler.resolveEndpoint(JsonFields.object(body.get(), "EndpointConfig"), resolver);
            translated = translated.withText(body.get().toString());
        }
        return engine.call(translated);
    }

    ProxyResponse disconnect(ProxyRequest request) throws ApiException {
        EngineNetworks networks = EngineNetworks.list(engine);
        String reference = reference(request);
        if (networks.all().stream().anyMatch(network -> network.isNamedBy(reference))) {
            return engine.call(request);
        }
        return engine.call(OverlayNetworks.find(OverlayViews.of(networks), reference)
                .map(bridge -> request.withPath(NETWORKS, bridge.getName(), "disconnect"))
                .orElse(request));
    }

    /**
     * Replaces the ids of predefined networks in a service spec with their names. Clients copy these node-specific ids
     * from the network list.
     */
    ProxyRequest namePredefinedNetworks(ProxyRequest request) {
        if (!EngineNetworks.containsEngineId(request.text(), "Target")) {
            return request;
        }
        Optional<JsonObject> spec = JsonFields.parseObject(request.text());
        try {
            EngineNetworks networks = EngineNetworks.list(engine.withTimeout(backends.timeouts().merge()));
            spec.stream().flatMap(root -> List.of(root, JsonFields.object(root, "TaskTemplate")).stream())
                    .flatMap(holder -> JsonFields.objects(holder, "Networks").stream())
                    .forEach(attachment -> attachment.addProperty("Target",
                            networks.predefinedName(JsonFields.string(attachment, "Target"))));
        } catch (ApiException e) {
            return request; // The manager reports the unknown network.
        }
        return spec.map(rewritten -> request.withText(rewritten.toString())).orElse(request);
    }

    /** Looks up the engine's network by name, id or id prefix. Empty if there is none or the engine is down. */
    private Optional<EngineNetwork> findInEngine(ProxyRequest request) {
        try {
            ProxyResponse response = engine.withTimeout(backends.timeouts().merge())
                    .call(ProxyRequest.get("/").withPath(NETWORKS, reference(request)));
            return JsonFields.parseObject(response.orThrow().body()).map(EngineNetwork::new);
        } catch (ApiException e) {
            return Optional.empty();
        }
    }

    /**
     * True if the request names a local network exactly. A prefix match is not enough, because an overlay network's
     * name may equal the start of a local network's id.
     */
    private static boolean isLocal(ProxyRequest request, Optional<EngineNetwork> engineNetwork) {
        return engineNetwork.filter(network -> network.isLocal() && network.isNamedBy(reference(request))).isPresent();
    }

    /**
     * Calls the manager with the client's reference first, because a bridge of that name may be left over from a
     * removed network.
     */
    private ProxyResponse callManager(ProxyRequest request, Optional<EngineNetwork> engineNetwork) throws ApiException {
        ProxyResponse response = backends.manager().call(request);
        if (!response.isNotFound() || engineNetwork.isEmpty()) {
            return response;
        }
        EngineNetwork network = engineNetwork.get();
        if (network.isOverlayBridge()) {
            ProxyResponse byId = backends.manager().call(request.withPath(NETWORKS, network.clusterId()));
            return byId.isNotFound() ? response : byId;
        }
        return network.isPredefined() && request.query("scope").isPresent()
                ? backends.manager().call(request.withPath(NETWORKS, network.name()))
                : response;
    }

    private static String reference(ProxyRequest request) {
        return request.segments().get(1);
    }

    private static ProxyResponse notFound(ProxyRequest request) {
        return ProxyResponse.error(HttpResponseStatus.NOT_FOUND, "network " + reference(request) + " not found");
    }
}
