package dev.mure.manager.planning.scheduler;

import dev.mure.features.FeatureLevel;
import dev.mure.features.NewFields;
import dev.mure.manager.planning.network.NetworkLayouts;
import dev.mure.manager.planning.node.MeshNodes;
import dev.mure.manager.planning.node.PlacementFailure;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.AddressRange;
import dev.mure.node.SubnetLayout;
import dev.mure.v1.MachineRange;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Optional;

/**
 * A network that a task must be attached to, with the data needed to check nodes against it.
 *
 * @param layout the subnet layout; empty if the network was removed
 * @param level the feature level that an agent needs to lay out the network
 */
public record RequiredNetwork(String id, String name, Optional<SubnetLayout> layout, boolean attachable, int level) {

    /**
     * The reason why a node cannot run tasks of a network, regardless of free addresses. The description omits the
     * node's name.
     */
    public record Problem(PlacementFailure failure, String description, boolean isOverlap) {
        Problem(PlacementFailure failure, String description) {
            this(failure, description, false);
        }
    }

    /** Returns the networks of a spec, sorted by id. */
    public static List<RequiredNetwork> of(ClusterState state, TaskSpec spec) {
        return TaskNetworks.of(spec).stream().map(id -> of(state, id)).toList();
    }

    private static RequiredNetwork of(ClusterState state, String id) {
        Optional<NamedObject> network = TaskNetworks.find(state, id);
        return new RequiredNetwork(id, network.map(NamedObject::getName).orElse(id),
                network.map(NamedObject::getNetwork).flatMap(NetworkLayouts::subnetLayout),
                network.filter(found -> found.getNetwork().getAttachable()).isPresent(),
                network.map(found -> NewFields.of(found.getNetwork()).level()).orElse(FeatureLevel.MINIMUM));
    }

    /** Checks a node against this network. Returns empty if the node has a usable subnet of it. */
    public Optional<Problem> check(Node node) {
        if (layout.isEmpty()) {
            return Optional.of(new Problem(PlacementFailure.NETWORK, "network " + name + " was removed"));
        }
        if (!MeshNodes.isMember(node)) {
            return Optional.of(new Problem(PlacementFailure.NETWORK,
                    "no networks: "
                            + MeshNodes.problem(node).orElse("the cluster has more nodes than the mesh supports")));
        }
        if (node.getDescription().getFeatureLevel() < level) {
            return Optional.of(new Problem(PlacementFailure.NETWORK, "network " + name + " needs a newer agent"));
        }
        if (node.getMeshNumber() > layout.get().maxNodes()) {
            return Optional.of(new Problem(PlacementFailure.ADDRESS,
                    "network " + name + " has addresses for " + layout.get().maxNodes() + " nodes only"));
        }
        return overlapping(node, layout.get().range())
                .map(other -> new Problem(PlacementFailure.NETWORK, "network " + name + " overlaps " + other, true));
    }

    /**
     * Returns a host route that overlaps the range and would be cut off by it. The node may have joined after the
     * network was created.
     */
    private static Optional<String> overlapping(Node node, AddressRange range) {
        for (MachineRange hostRange : node.getDescription().getNetworks().getRangesList()) {
            Optional<AddressRange> other =
                    AddressRange.parse(hostRange.getSubnet())
                            .filter(found -> (found.prefix() > 0 || hostRange.getInFront()) && found.overlaps(range));
            if (other.isPresent()) {
                return Optional.of(other.get() + " (" + hostRange.getInterface() + ")");
            }
        }
        return Optional.empty();
    }
}
