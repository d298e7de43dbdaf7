package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.fail;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Simulates random cluster histories. {@code -Dmure.sim.histories=N} sets how many, and {@code -Dmure.seed=N} the seed
 * of the first. {@code -Dmure.sim.seed=N} replays one history with a readable trace.
 */
@Isolated("lives its histories on all cores")
@Tag("random")
class SimulationTest {

    private static final int HISTORIES = Integer.getInteger("mure.sim.histories", 500);

    private static final long FIRST = Long.getLong("mure.seed", 1);

    @Test
    void whateverHappensTheInvariantsHold() {
        Long one = Long.getLong("mure.sim.seed");
        if (one != null) {
            live(one, true);
        } else {
            // Histories are independent, and each runs on a single thread.
            LongStream.range(FIRST, FIRST + HISTORIES).parallel().forEach(seed -> live(seed, false));
        }
    }

    private static void live(long seed, boolean traced) {
        Simulation world = new Simulation(seed, traced);
        try {
            world.live();
        } catch (AssertionError | RuntimeException e) {
            fail("history failed; to trace it: mvn test -pl manager -am -Dtest=SimulationTest"
                    + " -Dsurefire.failIfNoSpecifiedTests=false -Dmure.sim.seed=" + seed + "\n" + e.getMessage() + "\n"
                    + world.story(),
                    e);
        }
        if (traced) {
            System.out.println(world.story());
        }
    }
}
