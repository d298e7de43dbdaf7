package dev.mure.manager.simulator;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The seeded simulations. The property {@code mure.sim.NAME}, in lower case, sets the number of a test's histories. */
enum SimulationKind {
    HISTORIES(100), TEAMS(30), MOVES(120), BINDS(30), ARRIVALS(40), WORKERS(20), RESUMES(12), PROVISIONAL(20),
    SKIPPED(36), WRITERS(30), PRIMARIES(30), MEMBERS(30), MAINTENANCE(15), PLANS(20), STOPS(40);

    private final int defaultCount;

    SimulationKind(int defaultCount) {
        this.defaultCount = defaultCount;
    }

    int defaultCount() {
        return defaultCount;
    }

    SimulationRunner runner() {
        SimulationRunner.History history = switch (this) {
            case HISTORIES -> SimulationTest::run;
            case TEAMS -> TeamSimulationTest::run;
            case MOVES -> MoveSimulationTest::run;
            case BINDS -> BindMountSimulationTest::run;
            case ARRIVALS -> ExistingVolumesSimulationTest::run;
            case WORKERS -> SlowStopSimulationTest::run;
            case RESUMES -> ResumeSimulationTest::run;
            case PROVISIONAL -> ProvisionalHealthSimulationTest::run;
            case SKIPPED -> SkippedPlannerSimulationTest::run;
            case PLANS -> PlanSimulationTest::run;
            case STOPS -> StopSimulationTest::run;
            case WRITERS -> WriterSimulationTest::run;
            case PRIMARIES -> PrimarySimulationTest::run;
            case MEMBERS -> MemberSimulationTest::run;
            case MAINTENANCE -> MaintenanceSimulationTest::run;
        };
        List<String> goals = new ArrayList<>(switch (this) {
            case MOVES -> MoveSimulationTest.goals();
            case SKIPPED -> SkippedPlannerSimulationTest.goals();
            case PLANS -> PlanSimulationTest.goals();
            case HISTORIES -> SimulatedClient.goals();
            case STOPS -> StopSimulationTest.goals();
            default -> List.<String>of();
        });
        for (Invariant invariant : Invariant.values()) {
            if (invariant.exercisedBy() == this) {
                goals.add(invariant.name());
            }
        }
        return new SimulationRunner(name().toLowerCase(Locale.ROOT), defaultCount, goals, history);
    }
}
