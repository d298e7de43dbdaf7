package dev.mure.agent.dns;

import dev.mure.v1.Assignment;
import dev.mure.v1.Mesh;
import dev.mure.v1.MeshNetwork;
import dev.mure.v1.Network;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.Route;
import dev.mure.v1.RouteNetwork;
import dev.mure.v1.RouteTarget;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds a DNS table for networks in the loopback range, so that a test can send queries from any of their addresses.
 */
final class TestNetworks {

    private final Mesh.Builder mesh = Mesh.newBuilder().setSubnet("127.90.0.0/20");
    private final List<Route> routes = new ArrayList<>();
    private final List<Assignment> localTasks = new ArrayList<>();

    /** Adds a network whose id is its name. */
    TestNetworks network(String name, String subnet, boolean internal) {
        mesh.addNetworks(MeshNetwork.newBuilder().setId(name).setName(name)
                .setNetwork(Network.newBuilder().setSubnet(subnet).setInternal(internal)));
        return this;
    }

    TestNetworks service(Route.Builder route) {
        routes.add(route.build());
        return this;
    }

    TestNetworks localTask(NetworkAddress... addresses) {
        return localTask("", addresses);
    }

    /**
     * Adds a task on this node.
     *
     * @param nameServer the task's own name server; empty for the host's
     */
    TestNetworks localTask(String nameServer, NetworkAddress... addresses) {
        Assignment.Builder task = Assignment.newBuilder().addAllAddresses(List.of(addresses));
        if (!nameServer.isEmpty()) {
            task.getSpecBuilder().getContainerBuilder().getDnsBuilder().addNameservers(nameServer);
        }
        localTasks.add(task.build());
        return this;
    }

    TestNetworks localTaskOf(String service, int slot, NetworkAddress... addresses) {
        localTasks.add(Assignment.newBuilder().setServiceId(service).setSlot(slot).addAllAddresses(List.of(addresses))
                .build());
        return this;
    }

    DnsTable build() {
        return DnsTable.of(mesh.build(), routes, localTasks);
    }

    static Route.Builder route(String service, RouteNetwork... networks) {
        return Route.newBuilder().setServiceId(service).setServiceName(service).addAllNetworks(List.of(networks));
    }

    static RouteNetwork attachment(String network, String virtualIp, String... aliases) {
        return RouteNetwork.newBuilder().setNetworkId(network).setVirtualIp(virtualIp).addAllAliases(List.of(aliases))
                .build();
    }

    static RouteTarget task(int slot, NetworkAddress... addresses) {
        return RouteTarget.newBuilder().setTaskId("t" + slot).setSlot(slot).addAllAddresses(List.of(addresses)).build();
    }

    static NetworkAddress address(String network, String address) {
        return NetworkAddress.newBuilder().setNetworkId(network).setAddress(address).build();
    }
}
