package dev.mure.manager.api.metrics;

import dev.mure.manager.planning.scheduler.NodeCapacity;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/** Metrics of the capacity and the reservations of the ready nodes. */
public final class CapacityMetrics {

    private static final double NANOS_PER_CORE = 1e9;

    private CapacityMetrics() {}

    public static void register(Metrics metrics, Supplier<ClusterState> state) {
        register(metrics, "mure_node_memory_capacity_bytes", "Memory of a node.", state,
                capacity -> (double) capacity.node().getDescription().getMemoryBytes());
        register(metrics, "mure_node_memory_reserved_bytes", "Memory that the tasks of a node reserve.", state,
                capacity -> (double) capacity.reservedMemoryBytes());
        register(metrics, "mure_node_cpu_capacity_cores", "Cores of a node.", state,
                capacity -> capacity.node().getDescription().getNanoCpus() / NANOS_PER_CORE);
        register(metrics, "mure_node_cpu_reserved_cores", "Cores that the tasks of a node reserve.", state,
                capacity -> capacity.reservedNanoCpus() / NANOS_PER_CORE);
    }

    /** Sums by name, because nodes may share one. */
    private static void register(Metrics metrics, String name, String help, Supplier<ClusterState> states,
            ToDoubleFunction<NodeCapacity> value) {
        metrics.gauges(name, help, "node", callback -> {
            ClusterState state = states.get();
            Map<String, Double> sums = new HashMap<>();
            for (Node node : state.nodes()) {
                if (node.getState() == NodeState.NODE_STATE_READY) {
                    sums.merge(node.getName(), value.applyAsDouble(NodeCapacity.of(state, node)), Double::sum);
                }
            }
            sums.forEach((node, sum) -> callback.call(sum, node));
        });
    }
}
