package dev.mure.manager.simulator;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Simulates random requests and faults in a cluster. */
@Isolated("runs its histories on all cores")
@Tag("random")
class SimulationTest {

    @Test
    void invariantsHoldInRandomHistories() {
        SimulationKind.HISTORIES.runner().onAllCores().test();
    }

    static void run(long seed, boolean traced) {
        Simulation simulation = new Simulation(seed, traced);
        if (seed % 11 == 0) {
            simulation.faults().allowSlowStops(3);
        }
        simulation.run();
    }
}
