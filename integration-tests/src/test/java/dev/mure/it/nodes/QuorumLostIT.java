package dev.mure.it.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Kills or pauses two of three managers. The third must report the loss of quorum immediately, and still serve stale
 * reads.
 */
@Tag("long")
@Tag("raft")
@Order(SharedCluster.POOLED_ORDER)
class QuorumLostIT {

    private static final int UNREACHABLE = 3;
    /** A client that kept retrying for a leader would take ten seconds. */
    private static final Duration FAIL_FAST_THRESHOLD = Duration.ofSeconds(9);

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    @ParameterizedTest
    @ValueSource(strings = {"killed", "stopped"})
    void commandsFailFastAndStaleReadsStillWork(String fault) {
        ClusterHarness cluster = SHARED.get();
        String service = "known-" + fault;
        cluster.control().create(Specs.service(service, "redis:3.0.6", 0));
        cluster.awaitReady();
        ManagerNode survivor = cluster.follower();
        List<ManagerNode> others = cluster.managers().stream().filter(manager -> !manager.equals(survivor)).toList();
        others.forEach(other -> {
            if (fault.equals("killed")) {
                other.process().kill();
            } else {
                other.process().pause();
            }
        });
        MureCli cli = cluster.cli(survivor.host());
        CommandWaits.awaiting("the surviving manager has noticed").untilAsserted(
                () -> assertThat(cli.run("service", "ls").err()).contains("2 of 3 managers are unreachable"));

        for (List<String> command : List.of(List.of("service", "ls"), List.of("service", "rm", service),
                List.of("service", "create", "--name", "new", "redis:3.0.6"), List.of("node", "ls"),
                List.of("service", "ps", service), List.of("service", "scale", service + "=2"),
                List.of("node", "update", "--availability", "drain", survivor.name()))) {
            CliResult rejected = cli.run(command.toArray(String[]::new));
            assertThat(rejected.exitCode()).as("exit code of %s", rejected).isEqualTo(UNREACHABLE);
            assertThat(rejected.err().lines()).as("%s", rejected).singleElement().asString()
                    .startsWith("mure: 2 of 3 managers are unreachable: ")
                    .contains(others.stream().map(other -> other.name() + " (" + other.address() + ") since ").toList())
                    .contains("; more than half must be online");
            assertThat(rejected.took()).as("%s", rejected).isLessThan(FAIL_FAST_THRESHOLD);
        }
        Stream.of(List.of("service", "ls", "--stale"), List.of("service", "inspect", "--stale", service),
                List.of("service", "history", "--stale", service), List.of("node", "ls", "--stale"))
                .map(command -> cli.run(command.toArray(String[]::new))).forEach(result -> {
                    result.succeeded();
                    assertThat(result.err()).contains("mure: stale: local state of this manager, at index ")
                            .contains("no known leader since ");
                });
        assertThat(cli.run("service", "ls", "--stale").out()).contains(service);
    }
}
