package dev.mure.manager.simulator;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Simulates random histories with everything that decides whether a task may stop: primaries, kept tasks, hooks,
 * platforms, devices, limits per node, reboots and leaves. Each ends with a good release of every service.
 */
@Isolated("runs its histories on all cores")
@Tag("random")
@Tag("ci")
@Tag("services")
class StopSimulationTest {
    @Test
    void stopsFollowTheirRulesAndGoodReleasesComplete() {
        SimulationKind.STOPS.runner().onAllCores().test();
    }

    static void run(long seed, boolean traced) {
        Simulation.withAllStops(seed, traced, seed % 13 == 0).run();
    }

    /** Returns the situations that a run must reach. */
    static List<String> goals() {
        return List.of("reboot", "leave", "refused token", "PAUSE_CAUSE_HOOK_FAILED", "PAUSE_CAUSE_NO_PRIMARY");
    }
}
