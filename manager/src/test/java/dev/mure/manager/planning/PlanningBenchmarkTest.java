package dev.mure.manager.planning;

import dev.mure.manager.state.store.ClusterState;
import java.lang.management.ManagementFactory;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Prints the CPU time that the leader's thread spends per task of a rolling update with 20 lanes. The last runs
 * represent a warm JVM. The results are for comparison only; no threshold is asserted.
 */
@Tag("benchmark")
class PlanningBenchmarkTest {

    private static final List<Integer> SLOTS = List.of(250, 1_000, 2_000);
    private static final int RUNS = Integer.getInteger("mure.bench.runs", 4);

    @Test
    void rollingUpdate() {
        ClusterState small = new UpdatingLeader(ClusterState.empty()).createCluster(100, 0);
        print("100 nodes", small, List.of());
        print("100 nodes, a constraint", small, List.of("node.role==worker"));
        print("1,000 nodes, 200 other services", new UpdatingLeader(ClusterState.empty()).createCluster(1_000, 200),
                List.of());
    }

    private static void print(String label, ClusterState cluster, List<String> constraints) {
        List<ClusterState> deployed =
                SLOTS.stream().map(slots -> new UpdatingLeader(cluster).deploy("web", 1, slots, constraints)).toList();
        for (int run = 1; run <= RUNS; run++) {
            double[] millis = deployed.stream().mapToDouble(state -> new UpdatingLeader(state)
                    .updateCostPerTask(constraints, ManagementFactory.getThreadMXBean()::getCurrentThreadCpuTime) / 1e6)
                    .toArray();
            System.out.printf("%s, run %d: %.2f, %.2f and %.2f ms per task with %s slots; ratio %.1f%n", label, run,
                    millis[0], millis[1], millis[2], SLOTS, millis[2] / millis[0]);
        }
    }
}
