package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.fail;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Random histories. One that fails prints its seed; {@code -Dmure.sim.seed=N} lives it again with a trace that can be read,
 * {@code -Dmure.sim.histories=N} says how many to live ({@code .ci/run} more than each build), {@code -Dmure.sim.first=N} from which seed on.
 */
@Isolated("lives its histories on all cores")
@Tag("random")
class SimulationTest {

    private static final int HISTORIES = Integer.getInteger("mure.sim.histories", 500);

    private static final long FIRST = Long.getLong("mure.sim.first", 1);

    @Test
    void whateverHappensTheInvariantsHold() {
        Long one = Long.getLong("mure.sim.seed");
        if (one != null) {
            live(one, true);
        } else {
            // Each history is a world of its own, lived by one thread.
            LongStream.range(FIRST, FIRST + HISTORIES).parallel().forEach(seed -> live(seed, false));
        }
    }

    private static void live(long seed, boolean traced) {
        Simulation world = new Simulation(seed, traced);
        try {
            world.live();
        } catch (AssertionError | RuntimeException e) {
            fail("history failed; to read it: -Dmure.sim.seed=" + seed + "\n" + e.getMessage() + "\n" + world.story(),
                    e);
        }
        if (traced) {
            System.out.println(world.story());
        }
    }
}
