package dev.mure.cli.command.node;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FilterFlag;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.format.Listing;
import dev.mure.cli.format.NaturalOrder;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.DockerText;
import dev.mure.docker.NodeDocument;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.NetworkMembership;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure node ls}. */
final class NodeList implements Command {
    @Override
    public CommandSpec spec() {
        return StaleReads.declare(
                FormatFlags.declareForLists(FlagSpecs.command("[OPTIONS]", "List the nodes of the cluster."),
                        "id, name, role, status"))
                .aliases("list")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        FilterFlag filters = new FilterFlag(flags, "id", "name", "role", "status");
        List<String> roles = filters.valuesOf("role");
        for (String role : roles) {
            if (!role.equals("manager") && !role.equals("worker")) {
                throw Flags.invalid("--filter role", role, "manager or worker");
            }
        }
        for (String status : filters.valuesOf("status")) {
            if (Stream.of("ready", "down", "unknown").noneMatch(status::equalsIgnoreCase)) {
                throw Flags.invalid("--filter status", status, "ready, down or unknown");
            }
        }
        ListNodesRequest request =
                ListNodesRequest.newBuilder().addAllIds(filters.valuesOf("id")).addAllNames(filters.valuesOf("name"))
                        .setConsistency(StaleReads.consistency(flags)).build();
        List<NodeView> nodes = new ArrayList<>();
        ListNodesResponse response = invocation.client().call(request, ListNodesResponse.getDefaultInstance());
        StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
        for (NodeView node : response.getNodesList()) {
            if ((roles.isEmpty() || roles.contains(NodeDocument.isManager(node.getNode()) ? "manager" : "worker"))
                    && filters.allows("status", DockerText.of(node.getNode().getState())::equalsIgnoreCase)) {
                nodes.add(node);
            }
        }
        nodes.sort((left, right) -> NaturalOrder.compare(left.getNode().getName(), right.getNode().getName()));
        return FormatFlags.print(listing(nodes, Listing.isTable(flags.value("--format"))),
                nodes.stream().map(node -> node.getNode().getId()).toList(), invocation);
    }

    private static Listing listing(List<NodeView> nodes, boolean table) {
        // Missing network support is irrelevant until a network has been created.
        boolean networksInUse = nodes.stream().anyMatch(view -> view.getNode().getMeshNumber() > 0);
        Listing listing =
                new Listing(List.of(new Listing.Column("ID", "ID"), new Listing.Column("Hostname", "HOSTNAME"),
                        new Listing.Column("Status", "STATUS"), new Listing.Column("Availability", "AVAILABILITY"),
                        new Listing.Column("ManagerStatus", "MANAGER STATUS"),
                        new Listing.Column("EngineVersion", "ENGINE VERSION"),
                        new Listing.Column("MureVersion", "MURE VERSION"),
                        new Listing.Column("Error", "ERROR", hasErrors(nodes, networksInUse)),
                        new Listing.Column("Self", "SELF", false)));
        for (NodeView view : nodes) {
            Node node = view.getNode();
            String error = errorOf(node, networksInUse);
            listing.add(node.getId() + (table && view.getSelf() ? " *" : ""), node.getName(),
                    DockerText.capitalize(DockerText.of(node.getState())),
                    DockerText.capitalize(DockerText.of(node.getAvailability())), managerStatus(view),
                    node.getDescription().getEngineVersion(), mureVersion(node),
                    error.isEmpty() ? "" : "\"" + error + "\"",
                    view.getSelf());
        }
        return listing;
    }

    /** True if any node has an error; otherwise the table omits the error column. */
    private static boolean hasErrors(List<NodeView> nodes, boolean networksInUse) {
        return nodes.stream().anyMatch(view -> !errorOf(view.getNode(), networksInUse).isEmpty());
    }

    /**
     * Returns the node's error, or an empty string.
     *
     * @param networksInUse true if any node takes part in networks
     */
    private static String errorOf(Node node, boolean networksInUse) {
        if (!node.getMessage().isEmpty() || !networksInUse) {
            return node.getMessage();
        }
        NetworkMembership membership = node.getDescription().getNetworks();
        return membership.getTrouble().isEmpty()
                ? NodeDocument.conflictingRoute(membership)
                : "no networks: " + membership.getTrouble();
    }

    /** Returns the version of the node's agent, or of its manager if it has no agent. */
    private static String mureVersion(Node node) {
        return node.hasDescription() ? node.getDescription().getMureVersion() : node.getManager().getMureVersion();
    }

    private static String managerStatus(NodeView view) {
        if (!view.getNode().hasManager()) {
            return "";
        }
        if (view.getLeader()) {
            return "Leader";
        }
        return view.getReachable() ? "Reachable" : "Unreachable";
    }
}
