package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.Network;
import dev.mure.lab.RelayNetwork;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Blocks only the Raft port of a follower, which then still responds to the other managers but gets no entries. */
@Tag("long")
@Tag("raft")
class StalledManagerIT {

    @Test
    void aManagerThatDoesNotAdvanceIsNotOnline(@TempDir Path hosts) {
        Network network = new SeparateRaftPorts(new RelayNetwork(hosts), new HashSet<>());
        try (ClusterHarness cluster =
                ClusterHarness.start(ClusterShape.of(3, 0), new AgentRuntime.Processes(), network)) {
            ManagerNode stalled = cluster.follower();
            ManagerNode leader = cluster.awaitLeader();
            ManagerNode other = cluster.managers().stream()
                    .filter(manager -> !manager.equals(stalled) && !manager.equals(leader)).findFirst().orElseThrow();
            MureCli mure = cluster.cli(other.host());

            cluster.managers().forEach(manager -> network.cut(manager.name(), stalled.name() + "-raft"));
            mure.run("node", "update", "--label-add", "a=b", "m1").succeeded();

            await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).pollInterval(Duration.ofSeconds(2)).untilAsserted(
                    () -> assertThat(mure.run("explain").out()).contains(stalled.name(), "does not advance"));
            assertThat(mure.run("swarm", "status").succeeded()).contains("2 of 3 managers online", "no more may fail")
                    .containsPattern(stalled.name() + " +Manager +Stalled since [^\\n]* ago +[1-9]");

            network.heal();
            await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(
                    () -> assertThat(mure.run("swarm", "status").succeeded()).contains("3 of 3 managers online"));
        }
    }

    /** Treats the second port of each manager, its Raft port, as that of a node with the suffix {@code -raft}. */
    private record SeparateRaftPorts(RelayNetwork relay, Set<String> served) implements Network {

        @Override
        public Host host(String node) {
            return relay.host(node);
        }

        @Override
        public void serve(String node, int port) {
            relay.serve(served.add(node) ? node : node + "-raft", port);
        }

        @Override
        public void cut(String from, String to) {
            relay.cut(from, to);
        }

        @Override
        public void heal() {
            relay.heal();
        }

        @Override
        public void close() {
            relay.close();
        }
    }
}
