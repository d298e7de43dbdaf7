package dev.mure.manager.api.docker;

import com.google.protobuf.ByteString;
import dev.mure.docker.InvalidFieldException;
import dev.mure.features.MureVersion;
import dev.mure.node.docker.ApiVersions;
import dev.mure.node.template.TemplateObject;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.LookUpImageRequest;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.NodeView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The endpoints that clients call first (ping, version, info), and stubs for the resources of a node's engine. A
 * manager has no containers, so lookups of such resources find nothing and operations on them are rejected.
 */
final class SystemEndpoints {

    private static final String OS = "linux";
    /**
     * Clients warn about each kernel feature that an engine's host lacks. The swarm is not a host, so all are reported
     * as present.
     */
    private static final List<String> KERNEL_FEATURES =
            List.of("MemoryLimit", "SwapLimit", "OomKillDisable", "CpuCfsPeriod", "CpuCfsQuota",
                    "CPUShares", "CPUSet", "PidsLimit", "IPv4Forwarding", "BridgeNfIptables", "BridgeNfIp6tables");

    /** Adds the endpoints that clients call before any other request. */
    static void addPingAndVersion(DockerRouter router) {
        for (String method : List.of("GET", "HEAD")) {
            router.add(method, "_ping",
                    _ -> new DockerResponse.Buffered(200, "text/plain; charset=utf-8", ByteString.copyFromUtf8("OK")));
        }
        router.add("GET", "version", _ -> DockerResponse.json(version()));
    }

    void addTo(DockerRouter router) {
        router.add("GET", "info", SystemEndpoints::info)
                .add("GET", "distribution/**", SystemEndpoints::distribution);
        router.add("GET", "volumes/*", SystemEndpoints::notFound);
        for (String method : List.of("GET", "POST", "DELETE", "PUT", "HEAD")) {
            for (String resource : List.of("containers", "images", "volumes", "plugins", "exec", "build", "commit",
                    "system", "auth", "session", "grpc")) {
                router.add(method, resource + "/**", SystemEndpoints::rejectEngineRequest);
            }
        }
    }

    /**
     * Resolves an image's digest, which clients then write into the spec. On an error they print a warning and continue
     * with the tag.
     */
    private static DockerResponse distribution(DockerRequest request) throws DockerApiException, InvalidFieldException {
        List<String> path = request.path();
        if (path.size() < 3 || !path.getLast().equals("json")) {
            throw new DockerApiException(404, "page not found");
        }
        String image = String.join("/", path.subList(1, path.size() - 1));
        LookUpImageRequest.Builder lookup = LookUpImageRequest.newBuilder().setImage(image);
        RegistryAuth.of(request, image).ifPresent(lookup::setRegistryLogin);
        String digest = request.call(ControlGrpc.getLookUpImageMethod(), lookup.build()).getDigest();
        return DockerResponse.json(digest.isEmpty()
                ? Map.of()
                : new TemplateObject().put("Descriptor", new TemplateObject().put("digest", digest)).put("Platforms",
                        List.of()));
    }

    /**
     * Responds with 404, because {@code docker inspect NAME} tries every resource type and moves on only if nothing is
     * found.
     */
    private static DockerResponse notFound(DockerRequest request) throws DockerApiException {
        throw new DockerApiException(404,
                "no such " + request.path().getFirst().replaceFirst("s$", "") + ": " + request.id());
    }

    private static DockerResponse rejectEngineRequest(DockerRequest request) throws DockerApiException {
        if (request.method().equals("GET") && request.path().size() > 2 && request.path().getLast().equals("json")) {
            return notFound(request);
        }
        throw new DockerApiException(501,
                "a Mure manager serves only the swarm API: for " + request.path().getFirst()
                        + " use a node's engine, with DOCKER_HOST=unix:///var/run/docker.sock");
    }

    private static TemplateObject version() {
        return new TemplateObject()
                .put("Platform", new TemplateObject().put("Name", "Mure"))
                .put("Version", MureVersion.CURRENT)
                .put("ApiVersion", ApiVersions.NEWEST)
                .put("MinAPIVersion", "1." + ApiVersions.OLDEST_MINOR)
                .put("Os", OS)
                .put("Arch", architecture(System.getProperty("os.arch")));
    }

    /** Converts an architecture name to Go's spelling. */
    private static String architecture(String name) {
        return name.equals("aarch64") ? "arm64" : name;
    }

    private static DockerResponse info(DockerRequest request) throws DockerApiException {
        List<NodeView> nodes = NodeEndpoints.listAll(request);
        Node self = nodes.stream().filter(NodeView::getSelf).map(NodeView::getNode).findFirst()
                .orElseGet(Node::getDefaultInstance);
        List<Object> managers = new ArrayList<>();
        for (NodeView view : nodes) {
            if (view.getNode().hasManager()) {
                managers.add(new TemplateObject().put("NodeID", view.getNode().getId())
                        .put("Addr", view.getNode().getManager().getGrpcAddress()));
            }
        }
        return DockerResponse.json(hostInfo(self)
                .put("Swarm", new TemplateObject()
                        .put("NodeID", self.getId())
                        .put("NodeAddr", NodeEndpoints.address(self))
                        .put("LocalNodeState", "active")
                        .put("ControlAvailable", true)
                        .put("Error", "")
                        .put("RemoteManagers", managers)
                        .put("Nodes", nodes.size())
                        .put("Managers", managers.size())
                        .put("Cluster", SwarmEndpoints.document(request))));
    }

    static TemplateObject hostInfo(Node self) {
        NodeDescription description = self.getDescription();
        TemplateObject document = new TemplateObject();
        KERNEL_FEATURES.forEach(feature -> document.put(feature, true));
        return document
                .put("ID", self.getId())
                .put("Name", self.getName())
                .put("ServerVersion", MureVersion.CURRENT)
                .put("OperatingSystem", "Mure")
                .put("OSType", OS)
                .put("Architecture", description.getArchitecture())
                .put("NCPU", description.getNanoCpus() / 1_000_000_000)
                .put("MemTotal", description.getMemoryBytes());
    }
}
