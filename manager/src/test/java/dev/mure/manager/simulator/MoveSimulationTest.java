package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Simulates histories in which users also move and restore volumes. {@code -Dmure.sim.moves=N} sets how many,
 * {@code -Dmure.sim.moves.seed=N} the seed of the first, and
 * {@code -Dmure.sim.seed=N} replays one with a readable trace.
 */
@Isolated("runs its histories on all cores")
@Tag("long")
@Tag("volumes")
class MoveSimulationTest {

    private static final int HISTORIES = Integer.getInteger("mure.sim.moves", 120);
    private static final long FIRST_SEED = Long.getLong("mure.sim.moves.seed", 1);
    private static final int EXTRA_BATCH = 20;
    private static final int MAX_EXTRA_HISTORIES = 1_000;

    @Test
    void dataNeverHasTwoWritersAndIsNeverStale() {
        Long singleSeed = Long.getLong("mure.sim.seed");
        if (singleSeed != null) {
            System.out.println(run(singleSeed, true).traceOutput());
            return;
        }
        List<String> expected = new ArrayList<>(List.of("move COMPLETED", "move CANCELLED", "restore COMPLETED",
                "restore CANCELLED", "forced restore COMPLETED", "return COMPLETED", "replacement CANCELLED"));
        for (String fault : SimulatedMoves.FAULTS) {
            Stream.of("COPYING", "PREPARING", "CATCHING_UP", "STOPPING", "FINISHING", "SWITCHED")
                    .forEach(phase -> expected.add("move " + phase + ' ' + fault));
            Stream.of("EXTRACTING", "COPYING", "PREPARING", "STOPPING", "SWITCHED")
                    .forEach(phase -> expected.add("restore " + phase + ' ' + fault));
        }
        expected.removeAll(runAll(FIRST_SEED, HISTORIES));
        // Any change of the planners changes the histories, so a rare combination may need more of them.
        for (int extra = 0; !expected.isEmpty() && extra < MAX_EXTRA_HISTORIES; extra += EXTRA_BATCH) {
            System.out.println("not reached in " + (HISTORIES + extra) + " histories: " + expected);
            expected.removeAll(runAll(FIRST_SEED + HISTORIES + extra, EXTRA_BATCH));
        }
        assertThat(expected).as("phases and faults that no history has reached").isEmpty();
    }

    private static Set<String> runAll(long firstSeed, int count) {
        return LongStream.range(firstSeed, firstSeed + count).parallel().boxed()
                .flatMap(seed -> run(seed, false).moves().orElseThrow().reached().stream()).collect(Collectors.toSet());
    }

    private static Simulation run(long seed, boolean traced) {
        Simulation simulation = new Simulation(seed, traced, true);
        try {
            simulation.run();
            return simulation;
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("history failed; to trace it: -Dtest=MoveSimulationTest -Dmure.sim.seed=" + seed
                    + "\n" + e.getMessage() + "\n" + simulation.traceOutput(), e);
        }
    }
}
