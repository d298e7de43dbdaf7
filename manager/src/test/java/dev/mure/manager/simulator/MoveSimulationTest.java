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
 * Simulates histories in which users also move and restore volumes. {@code -Dmure.sim.moves=N} sets how many, and
 * {@code -Dmure.sim.seed=N} replays one with a readable trace.
 */
@Isolated("runs its histories on all cores")
@Tag("long-4")
class MoveSimulationTest {

    private static final int HISTORIES = Integer.getInteger("mure.sim.moves", 120);

    @Test
    void dataNeverHasTwoWritersAndIsNeverStale() {
        Long singleSeed = Long.getLong("mure.sim.seed");
        if (singleSeed != null) {
            System.out.println(run(singleSeed, true).traceOutput());
            return;
        }
        Set<String> reached = LongStream.rangeClosed(1, HISTORIES).parallel().boxed()
                .flatMap(seed -> run(seed, false).moves().orElseThrow().reached().stream()).collect(Collectors.toSet());

        List<String> expected = new ArrayList<>(List.of("move COMPLETED", "move CANCELLED", "restore COMPLETED",
                "restore CANCELLED", "forced restore COMPLETED", "return COMPLETED"));
        for (String fault : SimulatedMoves.FAULTS) {
            Stream.of("COPYING", "PREPARING", "CATCHING_UP", "STOPPING", "FINISHING", "SWITCHED")
                    .forEach(phase -> expected.add("move " + phase + ' ' + fault));
            Stream.of("EXTRACTING", "COPYING", "PREPARING", "STOPPING", "SWITCHED")
                    .forEach(phase -> expected.add("restore " + phase + ' ' + fault));
        }
        assertThat(expected).as("phases and faults that no history has reached").isSubsetOf(reached);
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
