package dev.mure.agent.dockerapi;

import dev.mure.agent.dockerapi.EngineNetworks.EngineNetwork;
import dev.mure.v1.Mesh;
import dev.mure.v1.MeshNetwork;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Resolves the network references of one request that attaches a container. Works without a manager. */
final class NetworkResolver {

    private static final Set<String> PREDEFINED = Set.of("", "default", "bridge", "host", "none");

    private final Backends backends;
    /** Caches bridge names by reference, because a request may name a network several times. */
    private final Map<String, String> resolved = new HashMap<>();

    NetworkResolver(Backends backends) {
        this.backends = backends;
    }

    /**
     * Returns the engine's name for an overlay network, once its bridge is ready, and any other reference unchanged.
     *
     * @throws ApiException if the network is not attachable, or cannot exist on this node
     */
    String attach(String reference) throws IOException {
        if (!isUserDefined(reference)) {
            return reference;
        }
        String name = resolved.get(reference);
        if (name == null) {
            name = resolve(reference);
            resolved.put(reference, name);
        }
        return name;
    }

    static boolean isUserDefined(String reference) {
        return !PREDEFINED.contains(reference) && !reference.startsWith("container:");
    }

    private String resolve(String reference) throws IOException {
        EngineNetworks engine = EngineNetworks.list(backends.engine());
        Optional<EngineNetwork> named =
                engine.all().stream().filter(candidate -> candidate.isNamedBy(reference)).findFirst();
        if (named.filter(network -> !network.isOverlayBridge()).isPresent()) {
            return reference;
        }
        Optional<Mesh> mesh = backends.overlays().mesh();
        List<MeshNetwork> known = mesh.map(Mesh::getNetworksList).orElseGet(() -> OverlayViews.of(engine));
        Optional<MeshNetwork> overlay = OverlayNetworks.find(known, reference)
                .or(() -> named.flatMap(bridge -> OverlayNetworks.find(known, bridge.clusterId())));
        if (overlay.isEmpty() && engine.all().stream().noneMatch(network -> network.id().startsWith(reference))) {
            // The network may have just been created on another node.
            overlay = backends.overlays().await(reference, backends.timeouts().propagation());
        }
        if (overlay.isEmpty()) {
            return reference;
        }
        if (!overlay.get().getNetwork().getAttachable()) {
            throw new ApiException(HttpResponseStatus.FORBIDDEN, "Could not attach to network " + reference
                    + ": rpc error: code = PermissionDenied desc = network " + reference + " not manually attachable");
        }
        Optional<EngineNetwork> bridge = engine.bridgeOf(overlay.get().getId());
        return mesh.isEmpty() && bridge.isPresent()
                ? bridge.get().name()
                : backends.overlays().ensureBridge(overlay.get(), backends.timeouts().bridge());
    }
}
