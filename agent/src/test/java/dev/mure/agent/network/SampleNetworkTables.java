package dev.mure.agent.network;

import com.google.protobuf.ByteString;
import dev.mure.v1.Mesh;
import dev.mure.v1.MeshNetwork;
import dev.mure.v1.MeshNode;
import dev.mure.v1.Network;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.Route;
import dev.mure.v1.RouteNetwork;
import dev.mure.v1.RouteTarget;
import java.util.List;

/** Builds sample meshes and routes, as managers send them. */
final class SampleNetworkTables {

    static final String SHOP = "shop567890123456789012345";
    static final String BACK = "back567890123456789012345";

    private SampleNetworkTables() {}

    /** Builds a mesh with the given number of nodes, named `node1`, `node2` and so on. */
    static Mesh mesh(int nodes, MeshNetwork... networks) {
        Mesh.Builder mesh = Mesh.newBuilder().setSubnet("10.127.240.0/20").addAllNetworks(List.of(networks));
        for (int number = 1; number <= nodes; number++) {
            mesh.addNodes(MeshNode.newBuilder().setNodeId("node" + number).setNumber(number)
                    .setPublicKey(ByteString.copyFromUtf8(String.format("%032d", number)))
                    .setAddress("192.0.2." + number + ":7373"));
        }
        return mesh.build();
    }

    static MeshNetwork network(String id, String subnet, Network.Builder network) {
        return MeshNetwork.newBuilder().setId(id).setName(id.substring(0, 4)).setNetwork(network.setSubnet(subnet))
                .build();
    }

    static MeshNetwork network(String id, String subnet) {
        return network(id, subnet, Network.newBuilder());
    }

    /** Builds the route of a service in one network, from the addresses of its tasks. */
    static Route route(String networkId, String virtualIp, String... tasks) {
        Route.Builder route = Route.newBuilder().setServiceId("service-" + virtualIp)
                .addNetworks(RouteNetwork.newBuilder().setNetworkId(networkId).setVirtualIp(virtualIp));
        for (String task : tasks) {
            route.addTargets(RouteTarget.newBuilder().setTaskId(task)
                    .addAddresses(NetworkAddress.newBuilder().setNetworkId(networkId).setAddress(task)));
        }
        return route.build();
    }
}
