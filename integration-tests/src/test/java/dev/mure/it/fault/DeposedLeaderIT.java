package dev.mure.it.fault;

import static dev.mure.lab.ClusterHarness.CONVERGENCE_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.client.MureClient;
import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.it.cluster.ScrapedMetrics;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.RelayNetwork;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Brings a deposed leader back to a cluster that has grown from three managers to five. One append both truncates its
 * log and delivers the new memberships. Unpatched Ratis then forgets those, and commits with two of five managers.
 */
@Tag("long")
@Tag("raft")
class DeposedLeaderIT {

    /** Long, because another election or a resent append would repair the membership, and so hide the defect. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    @TempDir
    static Path hosts;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster
            .ofProcesses(ClusterShape.of(3, 0).withElectionTimeout(ELECTION_TIMEOUT), () -> new RelayNetwork(hosts));

    private final ClusterHarness cluster = SHARED.get();
    private final List<String> acknowledged = new ArrayList<>();
    private int writeCount;

    @Test
    void aDeposedLeaderLearnsOfTheManagersThatJoinedMeanwhile() throws IOException {
        List<ManagerNode> original = cluster.managers();
        write(cluster.managers());
        ManagerNode deposed = isolateLeaderWithAnUncommittedEntry();
        // The network holds back the messages of open connections. Restarted managers have none to the deposed leader,
        // which therefore gets their first entry only together with the later ones.
        List<ManagerNode> others = original.stream().filter(manager -> !manager.equals(deposed)).toList();
        others.forEach(ManagerNode::kill);
        others.forEach(manager -> manager.process().start());
        cluster.prefer(others.getFirst());
        write(others);
        addManager(others.getFirst(), deposed);
        addManager(others.getFirst(), deposed);
        write(others);

        cluster.heal();
        cluster.awaitReady();
        write(cluster.managers());
        assertThat(metric(deposed, "mure_raft_voters")).as("the voters that the deposed leader knows").isEqualTo(5);

        ManagerNode leader = cluster.awaitLeader();
        ManagerNode partner = others.stream().filter(manager -> !manager.equals(leader)).findFirst().orElseThrow();
        List<ManagerNode> minority = List.of(deposed, partner);
        // The leader is killed last, so that no three managers can elect another.
        List<ManagerNode> majority = cluster.managers().stream().filter(manager -> !minority.contains(manager))
                .sorted(Comparator.comparing(leader::equals)).toList();
        majority.forEach(ManagerNode::kill);
        assertNoWriteCommitsDuringElections(deposed);

        minority.forEach(ManagerNode::kill);
        majority.forEach(manager -> manager.process().start());
        write(majority);
        assertOnlyAcknowledgedWritesExist();

        cluster.restore();
        assertOnlyAcknowledgedWritesExist();
    }

    /** Retries, because on a busy host the leader may notice the partition before the write reaches it. */
    private ManagerNode isolateLeaderWithAnUncommittedEntry() throws IOException {
        for (int attempt = 0; attempt < 5; attempt++) {
            ManagerNode leader = cluster.awaitLeader();
            // The remaining follower cannot win an election alone.
            cluster.follower().kill();
            try (MureClient client = leader.control().withoutRetries()) {
                // Connects, so that the write follows the partition at once.
                var _ = client.services();
                double lastIndex = metric(leader, "mure_raft_last_index");
                cluster.cut(leader);
                assertThat(tryWrite(client)).as("a write on the isolated leader is acknowledged").isFalse();
                if (metric(leader, "mure_raft_last_index") > lastIndex) {
                    return leader;
                }
            }
            cluster.heal();
            cluster.restore();
        }
        throw new AssertionError("no isolated leader appended the write");
    }

    private void addManager(ManagerNode member, ManagerNode isolated) {
        ManagerNode added = cluster.addManager("--join", member.address());
        cluster.cut(isolated);
        added.process().start();
        await(added.name() + " is a manager").atMost(CONVERGENCE_TIMEOUT).pollInterval(POLL_INTERVAL)
                .until(() -> member.reader().nodes().stream().filter(node -> node.getNode().hasManager())
                        .count() == cluster.managers().size());
    }

    /** Tries writes until the manager has finished three elections, any of which an outdated quorum would win. */
    private void assertNoWriteCommitsDuringElections(ManagerNode manager) throws IOException {
        double elections = metric(manager, "mure_raft_elections_total");
        try (MureClient client = manager.control().withoutRetries()) {
            await("three elections").atMost(CONVERGENCE_TIMEOUT).until(() -> {
                assertThat(tryWrite(client)).as("a write with two of five managers is acknowledged").isFalse();
                return metric(manager, "mure_raft_elections_total") >= elections + 3;
            });
        }
    }

    private void assertOnlyAcknowledgedWritesExist() {
        try (MureClient client = cluster.control().withTimeout(CONVERGENCE_TIMEOUT)) {
            assertThat(client.services()).map(service -> service.getSpec().getName())
                    .containsExactlyInAnyOrderElementsOf(acknowledged);
        }
    }

    private void write(List<ManagerNode> managers) {
        List<Path> sockets = managers.stream().map(ManagerNode::socket).toList();
        try (MureClient client = MureClient.local(sockets).withTimeout(CONVERGENCE_TIMEOUT)) {
            createService(client);
        }
    }

    /** Returns true if the write is acknowledged. */
    private boolean tryWrite(MureClient client) {
        try {
            createService(client);
            return true;
        } catch (StatusRuntimeException _) {
            return false;
        }
    }

    private void createService(MureClient client) {
        String name = "write-" + ++writeCount;
        client.create(Specs.service(name, "steered:1", 0));
        acknowledged.add(name);
    }

    private static double metric(ManagerNode manager, String name) throws IOException {
        return ScrapedMetrics.of(manager).value(name);
    }
}
