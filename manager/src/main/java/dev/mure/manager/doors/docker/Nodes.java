package dev.mure.manager.doors.docker;

import dev.mure.docker.DockerText;
import dev.mure.docker.Fields;
import dev.mure.docker.InvalidFieldException;
import dev.mure.docker.NodeDocument;
import dev.mure.node.template.Document;
import dev.mure.spec.NodeIp;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import dev.mure.v1.RemoveNodeRequest;
import dev.mure.v1.RootView;
import dev.mure.v1.UpdateNodeRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** {@code docker node}. */
final class Nodes {

    private final Requests requests;
    /** Every client that waits for a service asks for the same. */
    private final Rendered listed = new Rendered();

    Nodes(Requests requests) {
        this.requests = requests;
    }

    void addTo(Routes routes) {
        routes.add("GET", "nodes", this::list)
                .add("GET", "nodes/*", Nodes::inspect)
                .add("POST", "nodes/*/update", this::update)
                .add("DELETE", "nodes/*", this::remove);
    }

    static List<NodeView> all(DockerRequest request) throws DockerFault {
        return request.call(ControlGrpc.getListNodesMethod(), ListNodesRequest.getDefaultInstance()).getNodesList();
    }

    private DockerAnswer list(DockerRequest request) throws DockerFault {
        Filters filters = request.filters("id", "name", "label", "node.label", "role", "membership");
        filters.requireWords("role", "worker", "manager");
        filters.requireWords("membership", "accepted", "pending");
        List<NodeView> nodes = all(request);
        return listed.of(List.of(filters, nodes), () -> list(nodes, filters));
    }

    private static DockerAnswer list(List<NodeView> nodes, Filters filters) {
        List<Object> documents = new ArrayList<>();
        for (NodeView view : nodes) {
            Node node = view.getNode();
            if (filters.fit("id", node.getId()::startsWith) && filters.fit("name", node.getName()::startsWith)
                    && filters.fitLabels("node.label", node.getLabelsList())
                    && filters.fitLabels("label", node.getDescription().getEngineLabelsList())
                    && filters.fitWord("role", role(node)) && filters.fitWord("membership", "accepted")) {
                documents.add(document(view));
            }
        }
        return DockerAnswer.json(documents);
    }

    private static DockerAnswer inspect(DockerRequest request) throws DockerFault {
        Document document = document(find(request));
        RootView root = Swarm.root(request);
        // Until another root is in place a node may have either.
        if (!root.getReplacing()) {
            document.object("Description").put("TLSInfo", TlsInfo.of(root));
        }
        return DockerAnswer.json(document);
    }

    private static String role(Node node) {
        return NodeDocument.isManager(node) ? "manager" : "worker";
    }

    /** Clients show what a machine calls itself, of which there may be several. */
    private static Document document(NodeView view) {
        NodeView.Builder named = view.toBuilder();
        named.getNodeBuilder().getDescriptionBuilder().setHostname(view.getNode().getName());
        Document document = NodeDocument.of(named.build());
        // Portainer's page of a node fails without the list.
        document.object("Description").object("Engine").put("Plugins", new ArrayList<>());
        String address = address(view.getNode());
        if (!address.isEmpty()) {
            document.object("Status").put("Addr", address);
        }
        return document;
    }

    /** That of its machine; empty of one that nobody connects to. */
    static String address(Node node) {
        return NodeIp.of(node);
    }

    private static NodeView find(DockerRequest request) throws DockerFault {
        List<NodeView> all = all(request);
        String word = request.id();
        List<NodeView> meant = Stream.<Predicate<Node>>of(
                node -> node.getId().equals(word),
                node -> node.getName().equalsIgnoreCase(word),
                node -> node.getId().startsWith(word))
                .map(test -> all.stream().filter(view -> test.test(view.getNode())).toList())
                .filter(found -> !found.isEmpty())
                .findFirst()
                .orElseThrow(() -> new DockerFault(404, "node " + word + " not found"));
        if (meant.size() > 1) {
            throw new DockerFault(400, "node " + word + " is ambiguous (" + meant.size() + " matches found)");
        }
        return meant.getFirst();
    }

    /** The request has all that a user may say of a node; the Control API takes what changes. */
    private DockerAnswer update(DockerRequest request) throws DockerFault, InvalidFieldException {
        long version = request.version("node");
        Fields wanted = request.fields();
        Node node = find(request).getNode();
        WantedLabels labels = new WantedLabels(wanted.labels("Labels"));
        UpdateNodeRequest.Builder update = UpdateNodeRequest.newBuilder()
                .setRequest(requests.id())
                .setNode(node.getId())
                .setSpecVersion(version)
                .addAllAddLabels(labels.added(node.getLabelsList()))
                .addAllRemoveLabels(labels.removed(node.getLabelsList()));
        String availability = wanted.text("Availability");
        if (!availability.isEmpty()) {
            update.setAvailability(Stream.of(Node.Availability.ACTIVE, Node.Availability.PAUSE, Node.Availability.DRAIN)
                    .filter(one -> DockerText.of(one).equals(availability))
                    .findFirst()
                    .orElseThrow(() -> new DockerFault(400, "invalid availability \"" + availability
                            + "\": expected active, pause or drain")));
        }
        String role = wanted.text("Role");
        if (!role.isEmpty() && !role.equals(role(node))) {
            update.setRole(switch (role) {
                case "manager" -> CertificateRole.CERTIFICATE_ROLE_MANAGER;
                case "worker" -> CertificateRole.CERTIFICATE_ROLE_WORKER;
                default -> throw new DockerFault(400, "invalid role \"" + role + "\": expected manager or worker");
            });
        }
        request.call(ControlGrpc.getUpdateNodeMethod(), update.build());
        return DockerAnswer.nothing(200);
    }

    private DockerAnswer remove(DockerRequest request) throws DockerFault {
        request.call(ControlGrpc.getRemoveNodeMethod(), RemoveNodeRequest.newBuilder()
                .setRequest(requests.id())
                .setNode(request.id())
                .setForce(request.asksFor("force"))
                .build());
        return DockerAnswer.nothing(200);
    }
}
