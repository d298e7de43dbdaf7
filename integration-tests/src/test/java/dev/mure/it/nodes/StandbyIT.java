package dev.mure.it.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests restarting a worker's standby manager with flags that have become obsolete. */
@Tag("long")
@Tag("nodes")
class StandbyIT {

    @AutoClose
    private final ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(3, 1), new AgentRuntime.Processes());

    @Test
    void isPromotedAlthoughItsJoinTargetIsDead() {
        ManagerNode joinTarget = cluster.awaitLeader();
        ManagerNode standby = cluster.startStandby("a1");
        await("the standby manager knows the other managers").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .until(() -> Files.exists(cluster.directory().resolve("a1/standby")));
        standby.process().kill();
        joinTarget.process().kill();
        cluster.awaitLeader();

        standby.process().start();
        cluster.cli().run("node", "promote", "a1").succeeded();

        awaitLog(standby, ") is ready: ");
    }

    /** The first manager still has {@code --init}, and no {@code --join}. */
    @Test
    void interruptedPromotionResumes() throws IOException {
        ManagerNode first = cluster.manager("m1");
        cluster.cli().run("node", "demote", "m1").succeeded();
        awaitLog(first, "standing by until");
        try (ServerSocket _ = new ServerSocket(first.raftPort(), 1, InetAddress.getLoopbackAddress())) {
            cluster.cli().run("node", "promote", "m1").succeeded();
            assertThat(first.process().awaitExit()).as("exit code with its port in use").isNotZero();
        }

        first.process().start();

        cluster.awaitReady();
    }

    @Test
    void demotedNodeThatLeftCanInitItsOwnCluster() {
        ManagerNode standby = cluster.startStandby("a1");
        cluster.cli().run("node", "promote", "a1").succeeded();
        awaitLog(standby, ") is ready: ");
        cluster.cli().run("node", "demote", "a1").succeeded();
        awaitLog(standby, "demoted to worker; manager data archived");
        standby.process().terminate();
        cluster.cli(cluster.agentHost("a1")).run("swarm", "leave").succeeded();
        assertThat(cluster.agent("a1").awaitExit()).isZero();

        ManagerNode founder = cluster.withFlags(standby, "--init");
        founder.process().start();

        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).ignoreExceptions().until(
                () -> cluster.cli(founder.host()).run("node", "ls", "--format", "{{.Hostname}}").out(), "a1\n"::equals);
    }

    private static void awaitLog(ManagerNode manager, String message) {
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .untilAsserted(() -> assertThat(manager.process().log()).contains(message));
    }
}
