package dev.mure.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.RunningCli;
import java.time.Duration;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the event stream while managers are killed. */
@Tag("long")
@Tag("monitoring")
@Order(SharedCluster.POOLED_ORDER)
class EventsIT {

    private static final Duration TIMEOUT = ClusterHarness.CONVERGENCE_TIMEOUT;
    /** Unique to this class, because the shared cluster retains the events of earlier test classes. */
    private static final String SERVICE = "eventful";
    private static final int CHANGES = 12;
    private static final Pattern SCALED = Pattern.compile("update=([0-9]+)");

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    /** Each update sets the next replica count, so that both a lost and a duplicated event are detected. */
    @Test
    void eventStreamSurvivesALeaderFailureWithoutGapsOrDuplicates() {
        ClusterHarness cluster = SHARED.get();
        ManagerNode leader = cluster.awaitLeader();
        MureCli mure = cluster.cli();
        String leaderFirst = Stream.concat(Stream.of(leader), cluster.managers().stream())
                .map(manager -> "unix://" + manager.dataDir().resolve("mure.sock"))
                .distinct()
                .collect(Collectors.joining(","));
        String[] eventsCommand = {"events", "--filter", "service=" + SERVICE, "--since", "0s", "--format",
            "{{.Action}}={{index .Actor.Attributes \"replicas.new\"}} {{.Actor.Attributes.by}}"};
        RunningCli subscriber = mure.with("MURE_HOST", leaderFirst).start(eventsCommand);

        mure.run("service", "create", "--detach", "--name", SERVICE, "--replicas", "0", "steered:1").succeeded();
        for (int replicas = 1; replicas <= CHANGES; replicas++) {
            if (replicas == CHANGES / 2) {
                String previousEvent = "update=" + (replicas - 1) + " ";
                await().atMost(TIMEOUT).until(() -> subscriber.output().contains(previousEvent));
                leader.process().kill();
            }
            mure.run("service", "update", "--detach", "--constraint-add", "node.labels.none==" + replicas, "--replicas",
                    Integer.toString(replicas), SERVICE).succeeded();
        }
        mure.run("service", "rm", SERVICE).succeeded();
        await().atMost(TIMEOUT).until(() -> subscriber.output().contains("remove"));
        leader.process().start();
        cluster.awaitReady();

        subscriber.interrupt();
        CliResult streamed = subscriber.await(TIMEOUT);
        assertThat(streamed.exitCode()).isEqualTo(130);
        assertThat(streamed.err()).isEmpty();
        assertThat(SCALED.matcher(streamed.out()).results().map(scaled -> scaled.group(1)))
                .isEqualTo(IntStream.rangeClosed(1, CHANGES).mapToObj(Integer::toString).toList());
        assertThat(streamed.out()).startsWith("create=").contains(" an operator on a manager's machine\n");

        for (ManagerNode manager : cluster.managers()) {
            eventsCommand[4] = "1h";
            String[] historyCommand =
                    Stream.concat(Stream.of(eventsCommand), Stream.of("--until", "0s")).toArray(String[]::new);
            assertThat(mure.with("MURE_HOST", "unix://" + manager.dataDir().resolve("mure.sock")).run(historyCommand)
                    .succeeded())
                    .as("events on %s", manager.name()).isEqualTo(streamed.out());
        }
    }
}
