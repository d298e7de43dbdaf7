package dev.mure.manager.planning.network;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.node.MeshNodes;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeSessions;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.AddressRange;
import dev.mure.v1.Cluster;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Task;
import java.util.BitSet;
import java.util.Optional;

/**
 * Assigns a mesh number to each node that can participate in overlay networks. The lowest free number is used, because
 * a network may have subnets for only a few nodes. The addresses of containers derive from the number, so it changes
 * only while the node has none: a node that has left gives it back, and a node that a network shuts out gets a lower one.
 */
public final class MeshPlanner implements Planner {

    /**
     * Mesh addresses that no node gets: the network address, the secondary DNS server's address and the broadcast
     * address.
     */
    private static final int RESERVED_ADDRESSES = 3;

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Optional<AddressRange> mesh = state.cluster().map(Cluster::getMeshSubnet).flatMap(AddressRange::parse);
        if (mesh.isEmpty() || !isAffected(state, changed)) {
            return Plan.EMPTY;
        }
        BitSet used = new BitSet();
        state.nodes().forEach(node -> used.set(node.getMeshNumber()));
        Plan.Builder plan = new Plan.Builder();
        for (Node node : state.nodes()) {
            int free = used.nextClearBit(1);
            if (node.getLeaving()) {
                if (node.getMeshNumber() > 0 && node.getState() == NodeState.NODE_STATE_DOWN
                        && !hasAddresses(state, node)) {
                    plan.setMeshNumber(node.getId(), 0);
                }
            } else if (free <= mesh.get().size() - RESERVED_ADDRESSES && MeshNodes.problem(node).isEmpty()
                    && (node.getMeshNumber() == 0 || canRenumber(state, node, free))) {
                used.set(free);
                plan.setMeshNumber(node.getId(), free);
            }
        }
        return plan.build();
    }

    private static boolean isAffected(ClusterState state, Changes changed) {
        if (!changed.nodes().isEmpty() || !changed.objects().isEmpty()
                || changed.sessionNodesIn(state).stream().anyMatch(MeshPlanner::wantsLowerNumber)) {
            return true;
        }
        for (String id : changed.tasks()) {
            Optional<Task> task = state.task(id);
            if (task.isEmpty() || (TaskStates.isTerminal(task.get()) && state.node(task.get().getNodeId())
                    .filter(node -> node.getLeaving() || wantsLowerNumber(node)).isPresent())) {
                return true;
            }
        }
        return false;
    }

    /** Only the agent knows of stopped containers. */
    private static boolean wantsLowerNumber(Node node) {
        return node.getDescription().getNetworks().getWantsLowerNumber();
    }

    private static boolean canRenumber(ClusterState state, Node node, int number) {
        return number < node.getMeshNumber() && wantsLowerNumber(node) && NodeSessions.isConnected(node)
                && !HeldNodes.isHeld(node) && node.getContainers().getContainersCount() == 0
                && !hasAddresses(state, node)
                && state.objects(NamedObject.KindCase.NETWORK).stream()
                        .flatMap(network -> NetworkLayouts.subnetLayout(network.getNetwork()).stream())
                        .anyMatch(layout -> number <= layout.maxNodes() && layout.maxNodes() < node.getMeshNumber());
    }

    private static boolean hasAddresses(ClusterState state, Node node) {
        return state.tasksOnNode(node.getId()).stream()
                .anyMatch(task -> task.getAddressesCount() > 0 && !TaskStates.isTerminal(task));
    }
}
