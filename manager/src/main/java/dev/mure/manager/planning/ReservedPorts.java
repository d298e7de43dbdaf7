package dev.mure.manager.planning;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.NodeAddress;
import dev.mure.v1.Node;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Lists the ports that managers and agents use themselves. */
public final class ReservedPorts {

    private static final int FIRST_USUAL = 7370;
    private static final int LAST_USUAL = 7373;

    public static final String EVERY_NODE = "every node";

    private ReservedPorts() {}

    /**
     * Maps each reserved port to its location: {@link #EVERY_NODE}, or the name of a node that is configured to use the
     * port.
     */
    public static Map<Integer, String> of(ClusterState state) {
        Map<Integer, String> places = new HashMap<>();
        for (Node node : state.nodes()) {
            Stream.of(node.getManager().getRaftAddress(), node.getManager().getGrpcAddress(),
                    node.getDescription().getTrafficAddress())
                    .flatMap(address -> NodeAddress.parse(address).stream())
                    .forEach(address -> places.merge(address.port(), node.getName(),
                            (one, other) -> one.compareTo(other) < 0 ? one : other));
        }
        IntStream.rangeClosed(FIRST_USUAL, LAST_USUAL).forEach(port -> places.put(port, EVERY_NODE));
        return places;
    }
}
