package dev.mure.manager.planning;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.mure.manager.state.store.ClusterState;
import java.lang.management.ManagementFactory;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Fails if a planner visits all slots in every step of an update. Counts allocated bytes, which unlike time do not
 * depend on the host's load.
 */
@Tag("long")
@Tag("services")
class UpdateCostTest {

    @Test
    void aTaskOfALargeServiceCostsLessThanTwiceThatOfASmallOne() {
        // The small service comes first, because the compiler only ever removes allocations.
        double small = bytesPerTask(100);
        double large = bytesPerTask(800);
        assertThat(large).isLessThan(2 * small);
    }

    private static double bytesPerTask(int slots) {
        UpdatingLeader leader = new UpdatingLeader(ClusterState.empty());
        leader.createCluster(20, 0);
        // With a constraint, the eviction planner takes part in every step too.
        List<String> constraints = List.of("node.role==worker");
        leader.createService("web", slots, constraints);
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        return leader.updateCostPerTask(constraints, threads::getCurrentThreadAllocatedBytes);
    }
}
