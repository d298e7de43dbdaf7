package dev.mure.manager.planning;

import dev.mure.manager.state.store.ClusterState;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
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
        printReplicated("100 nodes", small, List.of());
        printReplicated("100 nodes, a constraint", small, List.of("node.role==worker"));
        printReplicated("1,000 nodes, 200 other services",
                new UpdatingLeader(ClusterState.empty()).createCluster(1_000, 200), List.of());
    }

    @Test
    void rollingUpdateOfAGlobalService() {
        List<ClusterState> deployed = new ArrayList<>();
        for (int nodes : SLOTS) {
            UpdatingLeader leader = new UpdatingLeader(ClusterState.empty());
            leader.createCluster(nodes, 0);
            deployed.add(leader.createGlobalService("web"));
        }
        print("a global service", deployed, List.of());
    }

    private static void printReplicated(String label, ClusterState cluster, List<String> constraints) {
        print(label,
                SLOTS.stream().map(slots -> new UpdatingLeader(cluster).createService("web", slots, constraints))
                        .toList(),
                constraints);
    }

    private static void print(String label, List<ClusterState> deployed, List<String> constraints) {
        for (int run = 1; run <= RUNS; run++) {
            double[] millis = deployed.stream().mapToDouble(state -> new UpdatingLeader(state)
                    .updateCostPerTask(constraints, ManagementFactory.getThreadMXBean()::getCurrentThreadCpuTime) / 1e6)
                    .toArray();
            System.out.printf("%s, run %d: %.2f, %.2f and %.2f ms per task with %s slots; ratio %.1f%n", label, run,
                    millis[0], millis[1], millis[2], SLOTS, millis[2] / millis[0]);
        }
    }
}
