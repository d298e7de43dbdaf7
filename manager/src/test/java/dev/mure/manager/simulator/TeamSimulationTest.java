package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.common.base.Throwables;
import com.google.common.io.Resources;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Simulates what teams do to a stack. {@code -Dmure.sim.teams=N} sets the number of histories, and {@code
 * -Dmure.seed=N} the seed of the first. {@code -Dmure.sim.seed=N} replays one history with a readable trace. To keep a
 * history that has failed, copy its commands to {@code team-histories.txt}.
 */
@Isolated("runs its histories on all cores")
@Tag("long")
@Tag("services")
@Tag("random")
class TeamSimulationTest {

    private static final int DEFAULT_HISTORIES = 30;
    private static final int HISTORIES = Integer.getInteger("mure.sim.teams", DEFAULT_HISTORIES);
    private static final long FIRST_SEED = Long.getLong("mure.seed", 1);

    /** The number of further histories, whose seeds count from 1 in every run. */
    private static final int FIXED_HISTORIES = Integer.getInteger("mure.sim.fixedTeams", 0);

    private record Violation(long seed, String rule, String story) {}

    @Test
    void everySequenceOfOrdinaryStepsIsSafe() {
        Long singleSeed = Long.getLong("mure.sim.seed");
        LongStream seeds =
                singleSeed == null
                        ? LongStream.concat(LongStream.range(FIRST_SEED, FIRST_SEED + HISTORIES),
                                LongStream.rangeClosed(1, FIXED_HISTORIES))
                        : LongStream.of(singleSeed);
        List<Violation> violations =
                seeds.parallel().boxed().flatMap(seed -> runRandom(seed, singleSeed != null).stream())
                        .toList();

        Map<String, String> shortestByRule = new TreeMap<>();
        for (Violation violation : violations) {
            shortestByRule.merge(violation.rule(), violation.story(),
                    (first, second) -> first.length() <= second.length() ? first : second);
        }
        assertThat(shortestByRule.values())
                .as("the shortest history per rule, of the seeds %s", violations.stream().map(Violation::seed).toList())
                .isEmpty();
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource
    void writtenHistoriesAreSafe(String title, TeamHistory history) {
        assertThat(run(history, false, true)).as(title).isEmpty();
    }

    /** Reads paragraphs of a title and commands. */
    static Stream<Arguments> writtenHistoriesAreSafe() throws IOException {
        String text = Resources.toString(Resources.getResource("simulator/team-histories.txt"), StandardCharsets.UTF_8);
        return Splitter.on("# ").omitEmptyStrings().splitToStream(text).map(paragraph -> paragraph.split("\n", 2))
                .map(parts -> Arguments.of(parts[0], TeamHistory.parse(parts[1])));
    }

    /** Checking the indexes takes a quarter of the time, so only the first histories of a run do that. */
    private static Optional<Violation> runRandom(long seed, boolean traced) {
        boolean checksIndexes = traced || (seed >= FIRST_SEED && seed < FIRST_SEED + DEFAULT_HISTORIES);
        return run(TeamHistory.random(seed), traced, checksIndexes);
    }

    private static Optional<Violation> run(TeamHistory history, boolean traced, boolean checksIndexes) {
        Simulation simulation = Simulation.ofPlainCluster(history.seed(), traced);
        if (!checksIndexes) {
            simulation.skipIndexChecks();
        }
        SimulatedTeam team = new SimulatedTeam(simulation, history);
        try {
            team.run();
            return Optional.empty();
        } catch (AssertionError | RuntimeException e) {
            String message = traced ? Throwables.getStackTraceAsString(e) : e.toString();
            return Optional.of(new Violation(history.seed(), message.lines().findFirst().orElse(""),
                    "\n" + history + "\n" + team.story() + message + "\n"));
        } finally {
            System.out.print(simulation.traceOutput());
        }
    }
}
