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
@Isolated("runs its histories on all cores")
@Tag("random")
class SimulationTest {

    private static final int HISTORIES = Integer.getInteger("mure.sim.histories", 100);

    private static final long FIRST_SEED = Long.getLong("mure.seed", 1);

    @Test
    void invariantsHoldInRandomHistories() {
        Long singleSeed = Long.getLong("mure.sim.seed");
        if (singleSeed != null) {
            run(singleSeed, true);
        } else {
            // Histories are independent, and each runs on a single thread.
            LongStream.range(FIRST_SEED, FIRST_SEED + HISTORIES).parallel().forEach(seed -> run(seed, false));
        }
    }

    private static void run(long seed, boolean traced) {
        Simulation simulation = new Simulation(seed, traced);
        if (seed % 11 == 0) {
            simulation.faults().allowSlowStops(3);
        }
        try {
            simulation.run();
        } catch (AssertionError | RuntimeException e) {
            fail("history failed; to trace it: mvn test -pl manager -am -Dtest=SimulationTest"
                    + " -Dsurefire.failIfNoSpecifiedTests=false -Dmure.sim.seed=" + seed + "\n" + e.getMessage() + "\n"
                    + simulation.traceOutput(),
                    e);
        }
        if (traced) {
            System.out.println(simulation.traceOutput());
        }
    }
}
