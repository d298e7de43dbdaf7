package dev.mure.manager.planning.explain.network;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.network.NetworkLayouts;
import dev.mure.manager.planning.node.NodeUnavailability;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.node.SubnetLayout;
import dev.mure.spec.placement.Constraints;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Revision;
import dev.mure.v1.Urgency;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Finds the networks that have no subnet for some nodes, and advises on them. */
public record SmallNetworks(ClusterState state) {
    public static final Advice ENLARGE =
            new Advice("create a larger network and move the service there", "mure network create --subnet RANGE NAME");

    /** Returns a note for each network that keeps a service from available nodes, even if all its tasks fit elsewhere. */
    public List<Cause> find() {
        int highest = state.nodes().stream().mapToInt(Node::getMeshNumber).max().orElse(0);
        List<Cause> notes = new ArrayList<>();
        for (NamedObject network : state.objects(NamedObject.KindCase.NETWORK)) {
            int limit = maxNodes(network.getId());
            List<Node> nodes = limit < highest ? shutOutNodes(network.getId(), limit) : List.of();
            if (!nodes.isEmpty()) {
                notes.add(new Cause(ProblemKind.NO_ADDRESS, Urgency.URGENCY_NOTE,
                        "network " + network.getName() + " has addresses for " + limit + " nodes only, and none for "
                                + NetworkCauses.names(nodes),
                        () -> advise(nodes.getFirst(), List.of(network.getId())))
                        .setKey(ProblemKind.NO_ADDRESS.code() + '/' + network.getId()));
            }
        }
        return notes;
    }

    private List<Node> shutOutNodes(String networkId, int limit) {
        List<Constraints> services = state.services().stream().filter(service -> !service.getRemoved())
                .flatMap(service -> state.currentRevision(service).stream()).map(Revision::getTask)
                .filter(spec -> TaskNetworks.of(spec).contains(networkId))
                .map(spec -> Constraints.of(spec.getPlacement())).toList();
        return state.nodes().stream()
                .filter(node -> node.getMeshNumber() > limit && NodeUnavailability.of(node).isEmpty()
                        && services.stream().anyMatch(constraints -> constraints.isMetBy(node)))
                .sorted(Comparator.comparing(Node::getName)).toList();
    }

    /** Advises on a node that one of the networks shuts out. */
    public Advice advise(Node shutOut, List<String> networkIds) {
        int limit = networkIds.stream().mapToInt(this::maxNodes).min().orElse(0);
        List<Node> holders =
                state.nodes().stream().filter(node -> node.getMeshNumber() > 0 && node.getMeshNumber() <= limit)
                        .toList();
        if (holders.size() < limit) {
            return new Advice(shutOut.getName()
                    + " takes a free subnet once it has no task or container in any network:"
                    + " remove such plain containers, even stopped ones, drain it for a minute, and activate it again",
                    "mure node update --availability drain " + ShellQuoting.quote(NodeReference.of(state, shutOut)));
        }
        return holders.stream().anyMatch(node -> node.getState() == NodeState.NODE_STATE_DOWN)
                ? new Advice("remove the nodes that will not return with 'mure node rm', or " + ENLARGE.text(),
                        "mure node ls --filter status=down")
                : ENLARGE;
    }

    private int maxNodes(String networkId) {
        return TaskNetworks.find(state, networkId).map(NamedObject::getNetwork).flatMap(NetworkLayouts::subnetLayout)
                .map(SubnetLayout::maxNodes).orElse(Integer.MAX_VALUE);
    }
}
