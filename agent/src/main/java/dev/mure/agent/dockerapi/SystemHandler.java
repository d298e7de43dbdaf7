package dev.mure.agent.dockerapi;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.mure.agent.runtime.docker.EngineSocket;
import dev.mure.features.MureVersion;
import dev.mure.node.docker.ApiVersions;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Comparator;
import java.util.stream.Stream;

/**
 * Serves {@code /_ping}, {@code /version} and {@code /info}: the engine's responses, extended with cluster information.
 */
final class SystemHandler {

    private static final String API_VERSION = "Api-Version";
    private static final String SWARM = "Swarm";
    private static final Comparator<String> VERSION_ORDER =
            Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());

    private final Backends backends;

    SystemHandler(Backends backends) {
        this.backends = backends;
    }

    /** Succeeds even if a backend is down, so that clients can still use the other backend. */
    ProxyResponse ping() {
        HttpHeaders headers;
        try {
            headers = backends.engine().withTimeout(backends.timeouts().merge()).call(ProxyRequest.get("/_ping"))
                    .headers();
        } catch (ApiException e) {
            headers = new DefaultHttpHeaders().set("Content-Type", "text/plain; charset=utf-8");
        }
        headers.set(API_VERSION, commonVersion(headers.get(API_VERSION, ""))).set(SWARM, swarmStatus());
        return new ProxyResponse(HttpResponseStatus.OK, headers, "OK");
    }

    private String swarmStatus() {
        if (!backends.node().isManager()) {
            return "active/worker";
        }
        String active = "active/manager";
        try {
            return backends.manager().withTimeout(backends.timeouts().ping()).call(ProxyRequest.get("/_ping")).headers()
                    .get(SWARM, active);
        } catch (ApiException e) {
            return active;
        }
    }

    /** Returns the newest API version that both the engine and the managers support. */
    static String commonVersion(String engineVersion) {
        return Stream.of(engineVersion, ApiVersions.NEWEST).filter(version -> !version.isEmpty()).min(VERSION_ORDER)
                .orElseThrow();
    }

    ProxyResponse version(ProxyRequest request) throws ApiException {
        ProxyResponse response = backends.engine().call(request).orThrow();
        JsonObject version = response.json().getAsJsonObject();
        version.addProperty("ApiVersion", commonVersion(JsonFields.string(version, "ApiVersion")));
        if (version.get("Components") instanceof JsonArray components) {
            JsonObject mure = new JsonObject();
            mure.addProperty("Name", EngineSocket.COMPONENT_NAME);
            mure.addProperty("Version", MureVersion.CURRENT);
            components.add(mure);
        }
        return response.withJson(version);
    }

    ProxyResponse info(ProxyRequest request) throws ApiException {
        ProxyResponse response = backends.engine().call(request).orThrow();
        JsonObject info = response.json().getAsJsonObject();
        // Portainer finds a node's agent by this name, which must be the host name that the managers show.
        info.addProperty("Name", backends.node().name());
        info.add(SWARM, backends.node().isManager() ? managerInfo() : agentInfo(false, ""));
        return response.withJson(info);
    }

    /** As in Swarm, a failing manager is still reported as a manager, with its error. */
    private JsonObject managerInfo() {
        try {
            return JsonFields.object(
                    backends.managerForMerge().call(ProxyRequest.get("/info")).orThrow().json().getAsJsonObject(),
                    SWARM);
        } catch (ApiException e) {
            return agentInfo(true, String.valueOf(e.getMessage()));
        }
    }

    private JsonObject agentInfo(boolean isManager, String error) {
        LocalNode node = backends.node();
        JsonArray managers = new JsonArray();
        for (String address : node.managers().get()) {
            JsonObject manager = new JsonObject();
            manager.addProperty("NodeID", "");
            manager.addProperty("Addr", address);
            managers.add(manager);
        }
        JsonObject swarm = new JsonObject();
        swarm.addProperty("NodeID", node.id());
        swarm.addProperty("NodeAddr", LocalNode.host(node.address().get()));
        swarm.addProperty("LocalNodeState", "active");
        swarm.addProperty("ControlAvailable", isManager);
        swarm.addProperty("Error", error);
        swarm.add("RemoteManagers", managers);
        return swarm;
    }
}
