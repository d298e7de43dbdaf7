package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Throwables;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Simulates what teams do to a stack. {@code -Dmure.sim.teams=N} sets the number of histories, and {@code
 * -Dmure.seed=N} the seed of the first. {@code -Dmure.sim.seed=N} replays one history with a readable trace.
 */
@Isolated("runs its histories on all cores")
@Tag("ci")
@Tag("services")
@Tag("random")
class TeamSimulationTest {

    private static final int HISTORIES = Integer.getInteger("mure.sim.teams", 30);
    private static final long FIRST_SEED = Long.getLong("mure.seed", 1);

    private record Violation(long seed, String rule, String story) {}

    @Test
    void everySequenceOfOrdinaryStepsIsSafe() {
        Long singleSeed = Long.getLong("mure.sim.seed");
        LongStream seeds =
                singleSeed == null ? LongStream.range(FIRST_SEED, FIRST_SEED + HISTORIES) : LongStream.of(singleSeed);
        List<Violation> violations =
                seeds.parallel().boxed().flatMap(seed -> run(seed, singleSeed != null).stream()).toList();

        Map<String, String> shortestByRule = new TreeMap<>();
        for (Violation violation : violations) {
            shortestByRule.merge(violation.rule(), violation.story(),
                    (first, second) -> first.length() <= second.length() ? first : second);
        }
        assertThat(shortestByRule.values())
                .as("the shortest history per rule, of the seeds %s", violations.stream().map(Violation::seed).toList())
                .isEmpty();
    }

    @ParameterizedTest(name = "{1}")
    @CsvSource(delimiter = '|', textBlock = """
            828410251 | a broken build and a rotation arrive while the node of the database is drained
            731552494 | the same, after the old password has served well
            5510      | a rotation is undone by hand during a deployment that then fails
            20488     | a rollback to another release rejects the only good revision with the new password
            20532     | a failing release returns with a new version of the same password
            20384     | many failed deployments follow the last good one
            30008     | a rotation is undone by hand and then repeated
            30051     | the failing tasks have an older revision that is equal to the current one
            30088     | a failing revision is equal to one that became stable without requests
            30096     | the target of a rollback has failed with both passwords
            100156    | a service begins to roll itself back to another release than its stack does
            100102    | many revisions without requests follow the last one that served well
            30578     | a rotation is undone by hand before a deployment reaches the service
            200892    | a rotation is undone by hand, and only broken builds get the new password
            201458    | more than ten rotations follow the last good deployment
            300905    | the only good release has served well, and then failed with the old password
            301896    | the default target has never served, and is older than a rejected release that has
            401388    | a restored release had failed during an outage, in tasks that are pruned since
            95898200  | a failing release returns as a new revision, because the password was rotated
            """)
    void rareHistoriesAreSafe(long seed, String description) {
        assertThat(run(seed, false)).as(description).isEmpty();
    }

    private static Optional<Violation> run(long seed, boolean traced) {
        Simulation simulation = Simulation.ofPlainCluster(seed, traced);
        SimulatedTeam team = new SimulatedTeam(simulation);
        try {
            team.run();
            return Optional.empty();
        } catch (AssertionError | RuntimeException e) {
            String message = traced ? Throwables.getStackTraceAsString(e) : e.toString();
            return Optional.of(new Violation(seed, message.lines().findFirst().orElse(""),
                    "\n-Dmure.sim.seed=" + seed + "\n" + team.story() + message + "\n"));
        } finally {
            System.out.print(simulation.traceOutput());
        }
    }
}
