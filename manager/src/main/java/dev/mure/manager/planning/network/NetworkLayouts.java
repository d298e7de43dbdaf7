package dev.mure.manager.planning.network;

import dev.mure.manager.planning.node.MeshNodes;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.AddressRange;
import dev.mure.node.SubnetLayout;
import dev.mure.spec.AddressPool;
import dev.mure.v1.Network;
import dev.mure.v1.NetworkLayout;
import dev.mure.v1.Node;
import java.util.Optional;

/** Chooses the subnet layouts that networks store. */
public final class NetworkLayouts {

    /** Above this number of nodes, networks get space for half as many again. */
    private static final int LARGE_CLUSTER = 100;
    private static final int ORDINARY_NODES =
            SubnetLayout.forNew(new AddressRange(0, AddressPool.DEFAULT.networkPrefix()), false).maxNodes();
    private static final int MAX_NODE_PREFIX = 27;

    private NetworkLayouts() {}

    /** Returns the network's subnet layout; empty if the network has no range. */
    public static Optional<SubnetLayout> subnetLayout(Network network) {
        NetworkLayout layout = network.getLayout();
        return SubnetLayout.of(network.getSubnet(), layout.getVirtualIpPrefix(), layout.getNodePrefix());
    }

    /** Returns the number of node subnets that a new network should have. A busy node cannot give up a high number. */
    public static int wantedNodes(ClusterState state) {
        int count = 0;
        int highest = 0;
        for (Node node : state.nodes()) {
            if (!node.getLeaving() && (node.getMeshNumber() > 0 || MeshNodes.problem(node).isEmpty())) {
                count++;
                highest = Math.max(highest, node.getMeshNumber());
            }
        }
        return Math.max(highest, count > LARGE_CLUSTER ? count + Math.ceilDiv(count, 2) : count);
    }

    public static boolean needsLargeRange(ClusterState state) {
        return wantedNodes(state) > ORDINARY_NODES;
    }

    /** Returns the layout of a range from the pool. A large range that Mure chose is divided by the cluster's size. */
    public static SubnetLayout forAllocated(ClusterState state, AddressPool pool, AddressRange range,
            boolean attachable) {
        SubnetLayout layout = SubnetLayout.forNew(range, attachable);
        int nodes = range.prefix() == pool.networkPrefix() ? 0 : wantedNodes(state);
        while (layout.maxNodes() < nodes && layout.nodePrefix() < MAX_NODE_PREFIX) {
            layout = new SubnetLayout(range, layout.virtualIpPrefix(), layout.nodePrefix() + 1);
        }
        return layout;
    }

    public static NetworkLayout toStored(SubnetLayout subnets) {
        return NetworkLayout.newBuilder().setVirtualIpPrefix(subnets.virtualIpPrefix())
                .setNodePrefix(subnets.nodePrefix())
                .build();
    }
}
