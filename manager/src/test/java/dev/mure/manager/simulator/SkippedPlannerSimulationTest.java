package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.SkippablePlanner;
import dev.mure.manager.planning.orchestrator.Planners;
import dev.mure.manager.replication.leader.ContainedFailures;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mutation;
import dev.mure.v1.Transaction;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

/**
 * Simulates histories with a lasting exception in each skippable planner. {@code -Dmure.sim.skipped=N} sets how many
 * per planner.
 */
@Tag("long")
@Tag("services")
class SkippedPlannerSimulationTest {

    private static final int HISTORIES = Integer.getInteger("mure.sim.skipped", 3);
    private static final int MAX_EXTRA_HISTORIES = 20;
    private static final Logger FAILURE_LOG = (Logger) LoggerFactory.getLogger(ContainedFailures.class);

    private int replacements;

    /** Every retry would log a stack trace. */
    @BeforeAll
    static void muteLog() {
        FAILURE_LOG.setLevel(Level.OFF);
    }

    @AfterAll
    static void restoreLog() {
        FAILURE_LOG.setLevel(null);
    }

    static Stream<String> skippablePlanners() {
        return Planners.inOrder(() -> "").stream().filter(SkippablePlanner.class::isInstance).map(Planner::name);
    }

    @ParameterizedTest
    @MethodSource("skippablePlanners")
    void invariantsHoldAndTasksAreStillReplaced(String planner) {
        // Any change of the planners changes the histories, and not every history has a task that fails.
        for (long seed = 1; seed <= HISTORIES + (replacements == 0 ? MAX_EXTRA_HISTORIES : 0); seed++) {
            run(planner, seed);
        }
        assertThat(replacements).as("failed tasks that were replaced without the planner").isPositive();
    }

    private void run(String planner, long seed) {
        Simulation simulation = new Simulation(seed, false, seed % 4 == 0);
        // The bug is there from the start, or appears when the planner has work in progress.
        simulation.timeline().after(seed % 3 * 900, () -> simulation.plannerBug().breakPlanner(planner));
        simulation.log().addListener((before, _, transaction) -> {
            if (simulation.plannerBug().isActive() && replacesFailedTask(before, transaction)) {
                replacements++;
            }
        });
        try {
            simulation.run();
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("history " + seed + " failed without " + planner + ": " + e.getMessage(), e);
        }
    }

    private static boolean replacesFailedTask(ClusterState before, Transaction transaction) {
        return transaction.getMutationsList().stream().filter(Mutation::hasCreateTask).map(Mutation::getCreateTask)
                .flatMap(task -> before.tasksOfSlot(task.getServiceId(), task.getSlot()).stream())
                .anyMatch(old -> TaskStates.isDesired(old) && TaskStates.isTerminal(old));
    }
}
