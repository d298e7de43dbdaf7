package dev.mure.manager.api.docker;

import dev.mure.docker.DockerText;
import dev.mure.docker.InvalidFieldException;
import dev.mure.docker.JsonObjectReader;
import dev.mure.docker.NodeDocument;
import dev.mure.node.template.TemplateObject;
import dev.mure.spec.placement.NodeIp;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import dev.mure.v1.RemoveNodeRequest;
import dev.mure.v1.RootView;
import dev.mure.v1.UpdateNodeRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The endpoints for {@code docker node}. */
final class NodeEndpoints {

    private final RequestIdFactory requestIds;
    /** Shared, because all clients that wait for a service request the same list. */
    private final ResponseCache listCache = new ResponseCache();

    NodeEndpoints(RequestIdFactory requestIds) {
        this.requestIds = requestIds;
    }

    void addTo(DockerRouter router) {
        router.add("GET", "nodes", this::list)
                .add("GET", "nodes/*", NodeEndpoints::inspect)
                .add("POST", "nodes/*/update", this::update)
                .add("DELETE", "nodes/*", this::remove);
    }

    static List<NodeView> listAll(DockerRequest request) throws DockerApiException {
        return all(request).readAll(ListNodesResponse::getNodesList);
    }

    private static DockerList<ListNodesRequest, ListNodesResponse> all(DockerRequest request) {
        return request.list(ControlGrpc.getListNodesMethod(), ListNodesRequest.getDefaultInstance());
    }

    private DockerResponse list(DockerRequest request) throws DockerApiException {
        ListFilters filters = request.filters("id", "name", "label", "node.label", "role", "membership");
        filters.requireOneOf("role", "worker", "manager");
        filters.requireOneOf("membership", "accepted", "pending");
        return all(request).render((page, documents) -> render(page.getNodesList(), filters, documents), listCache,
                page -> List.of(filters, page.getNodesList()));
    }

    private static void render(List<NodeView> nodes, ListFilters filters, DockerList.Documents documents) {
        for (NodeView view : nodes) {
            Node node = view.getNode();
            if (filters.matches("id", node.getId()::startsWith) && filters.matches("name", node.getName()::startsWith)
                    && filters.matchesLabels("node.label", node.getLabelsList())
                    && filters.matchesLabels("label", node.getDescription().getEngineLabelsList())
                    && filters.matchesIgnoreCase("role", role(node))
                    && filters.matchesIgnoreCase("membership", "accepted")) {
                documents.add(document(view));
            }
        }
    }

    private static DockerResponse inspect(DockerRequest request) throws DockerApiException {
        TemplateObject document = document(find(request));
        RootView root = SwarmEndpoints.root(request);
        // During a root rotation a node's certificate may come from either root.
        if (!root.getReplacing()) {
            document.object("Description").put("TLSInfo", TlsInfo.of(root));
        }
        return DockerResponse.json(document);
    }

    private static String role(Node node) {
        return NodeDocument.isManager(node) ? "manager" : "worker";
    }

    /** Renders a node with its name as the hostname: clients display the hostname, which several nodes may share. */
    private static TemplateObject document(NodeView view) {
        NodeView.Builder named = view.toBuilder();
        named.getNodeBuilder().getDescriptionBuilder().setHostname(view.getNode().getName());
        TemplateObject document = NodeDocument.of(named.build());
        // Portainer's node page fails without this list.
        document.object("Description").object("Engine").put("Plugins", new ArrayList<>());
        String address = address(view.getNode());
        if (!address.isEmpty()) {
            document.object("Status").put("Addr", address);
        }
        return document;
    }

    /** Returns the address of the node's host; empty if the node accepts no connections. */
    static String address(Node node) {
        return NodeIp.of(node);
    }

    private static NodeView find(DockerRequest request) throws DockerApiException {
        List<NodeView> all = listAll(request);
        String reference = request.id();
        List<NodeView> matches = Stream.<Predicate<Node>>of(
                node -> node.getId().equals(reference),
                node -> node.getName().equalsIgnoreCase(reference),
                node -> node.getId().startsWith(reference))
                .map(matcher -> all.stream().filter(view -> matcher.test(view.getNode())).toList())
                .filter(found -> !found.isEmpty())
                .findFirst()
                .orElseThrow(() -> new DockerApiException(404, "node " + reference + " not found"));
        if (matches.size() > 1) {
            throw new DockerApiException(400,
                    "node " + reference + " is ambiguous (" + matches.size() + " matches found)");
        }
        return matches.getFirst();
    }

    /** The request has the node's complete spec, whereas the Control API takes only the changes. */
    private DockerResponse update(DockerRequest request) throws DockerApiException, InvalidFieldException {
        long version = request.version("node");
        JsonObjectReader spec = request.fields();
        Node node = find(request).getNode();
        DesiredLabels labels = new DesiredLabels(spec.labels("Labels"));
        UpdateNodeRequest.Builder update = UpdateNodeRequest.newBuilder()
                .setRequest(requestIds.next())
                .setNode(node.getId())
                .setSpecVersion(version)
                .addAllAddLabels(labels.added(node.getLabelsList()))
                .addAllRemoveLabels(labels.removed(node.getLabelsList()));
        String availability = spec.string("Availability");
        if (!availability.isEmpty()) {
            update.setAvailability(Stream.of(Node.Availability.ACTIVE, Node.Availability.PAUSE, Node.Availability.DRAIN)
                    .filter(candidate -> DockerText.of(candidate).equals(availability))
                    .findFirst()
                    .orElseThrow(() -> new DockerApiException(400, "invalid availability \"" + availability
                            + "\": expected active, pause or drain")));
        }
        String role = spec.string("Role");
        if (!role.isEmpty() && !role.equals(role(node))) {
            update.setRole(switch (role) {
                case "manager" -> CertificateRole.CERTIFICATE_ROLE_MANAGER;
                case "worker" -> CertificateRole.CERTIFICATE_ROLE_WORKER;
                default ->
                        throw new DockerApiException(400, "invalid role \"" + role + "\": expected manager or worker");
            });
        }
        request.call(ControlGrpc.getUpdateNodeMethod(), update.build());
        return DockerResponse.empty(200);
    }

    private DockerResponse remove(DockerRequest request) throws DockerApiException {
        request.call(ControlGrpc.getRemoveNodeMethod(), RemoveNodeRequest.newBuilder()
                .setRequest(requestIds.next())
                .setNode(request.id())
                .setForce(request.isTrue("force"))
                .build());
        return DockerResponse.empty(200);
    }
}
