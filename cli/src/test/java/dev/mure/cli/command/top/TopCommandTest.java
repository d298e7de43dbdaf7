package dev.mure.cli.command.top;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.GetClusterResponse;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code mure top} without a real terminal; {@code TopIT} uses one. */
class TopCommandTest extends TestWithManager {

    @BeforeEach
    void stubGetCluster() {
        manager.respond("GetCluster", GetClusterResponse.getDefaultInstance());
    }

    @Test
    void printsTheFullOverviewOnceWithoutColours() {
        manager.respond("WatchCluster",
                StubHttpManager.openStream(List.of(SampleCluster.FULL_UPDATE.toBuilder().setMore(true).build(),
                        SampleCluster.update("services { id: 'z' name: 'zebra' group: GROUP_RUNS desired: 1 }"))));
        manager.respond("GetUsage", SampleCluster.USAGE);

        CliRun run = mure("top");

        assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
        assertThat(run.out()).startsWith("2 things are broken, 1 is waiting for you.\n")
                .containsSubsequence("Broken 2", "Running 3", "2 GiB", "zebra", "Nodes 2", "m2 leads", "■ running")
                .doesNotContain("\033", "▌");
    }

    @ParameterizedTest
    @CsvSource({"NO_COLOR, 1, false", "TERM, dumb, false", "NO_COLOR, '', true"})
    void coloursCanBeTurnedOff(String variable, String value, boolean coloured) {
        manager.respond("WatchCluster", StubHttpManager.openStream(List.of(SampleCluster.FULL_UPDATE))).respond(
                "GetUsage",
                SampleCluster.USAGE);

        CliRun run = CliRun.onTerminal(Map.of("MURE_HOST", manager.address(), variable, value), 100, "top", "--once");

        assertThat(run.out()).contains("importer");
        assertThat(run.out().contains("\033")).isEqualTo(coloured);
    }

    @Test
    void worksWithoutUsageData() {
        manager.respond("WatchCluster", StubHttpManager.openStream(List.of(SampleCluster.FULL_UPDATE)))
                .reject("GetUsage", 500, "internal", "failed");

        assertThat(mure("top").out()).contains("on 1 of 2 nodes.\n");
    }
}
