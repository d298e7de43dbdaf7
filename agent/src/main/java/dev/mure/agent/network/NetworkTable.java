package dev.mure.agent.network;

import dev.mure.v1.Mesh;
import dev.mure.v1.Route;
import java.util.List;

/** A snapshot of the mesh and the routes that the managers sent. */
public record NetworkTable(Mesh mesh, List<Route> routes) {

    public NetworkTable {
        routes = List.copyOf(routes);
    }

    /** True if both tables result in the same network configuration. Most route changes affect only published ports. */
    boolean isEquivalentTo(NetworkTable other) {
        return mesh.equals(other.mesh) && VirtualIps.of(this).equals(VirtualIps.of(other));
    }
}
