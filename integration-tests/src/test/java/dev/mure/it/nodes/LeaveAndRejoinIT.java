package dev.mure.it.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.ObservedService;
import dev.mure.it.SharedEngine;
import dev.mure.it.docker.EngineContainer;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.v1.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Lets a worker leave with a database and all replicas of a service, and join again with its engine intact. */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "needs two engines")
@Tag("long")
@Tag("volumes")
class LeaveAndRejoinIT {

    @RegisterExtension
    static final SharedEngine FIRST = new SharedEngine();

    @RegisterExtension
    static final SharedEngine SECOND = new SharedEngine();

    @AutoClose
    private final ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 2),
            new AgentRuntime.Engines(Map.of("a1", FIRST.get().socket(), "a2", SECOND.get().socket())));

    @Test
    void replicasMoveFirstAndTheDatabaseReturnsWithItsMachine() throws IOException {
        MureCli mure = cluster.cli();
        String redis = " --update-monitor 1s redis:3.0.6 /usr/bin/redis-server --port 0 --unixsocket /socket";
        mure.type("mure node update --availability pause a2").succeeded();
        mure.type("mure service create --name db --mount type=volume,source=data,target=/data" + redis).succeeded();
        mure.type("mure service create --name web --replicas 2 --update-order start-first" + redis).succeeded();
        mure.type("mure node update --availability active a2").succeeded();
        Path file = Files.writeString(FIRST.get().volumePath("data").resolve("file"), "kept");
        ObservedService web = new ObservedService(cluster, "web");

        MureCli local = cluster.cli(cluster.agentHost("a1"));
        CliResult refused = local.run("swarm", "leave");
        assertThat(refused.exitCode()).isNotZero();
        assertThat(refused.err()).contains("this node has the only copy of volume data", "--discard-data");

        CliResult leave = local.run("swarm", "leave", "--discard-data");

        assertThat(leave.succeeded()).isEqualTo("Node left the swarm.\n");
        assertThat(FIRST.get().api().containers(EngineContainer.TASK_LABEL)).isEmpty();
        assertThat(web.runningTasks(1)).hasSize(2).allSatisfy(task -> {
            Task old = web.awaitTask("the predecessor", other -> other.getId().equals(task.getPredecessorId()));
            assertThat(task.getStatus().getVersion()).isLessThanOrEqualTo(old.getDesired().getVersion());
        });
        assertThat(leave.err()).contains("the swarm loses volume data", "join it again");
        mure.type("mure node rm a1").succeeded();
        assertThat(cluster.agent("a1").awaitExit()).isZero();

        cluster.agent("a1").start();

        new ObservedService(cluster, "db").awaitRunning(1, 1);
        assertThat(mure.run("volume", "ls", "--format", "{{.Name}} {{.Node}} {{.Users}}").succeeded())
                .isEqualTo("data a1 db.1\n");
        assertThat(file).hasContent("kept");
    }

    @Test
    void aCrashedEngineEndsTheCommandAndForceLeavesItsContainers() {
        MureCli mure = cluster.cli();
        mure.type("mure service create --name web --constraint node.hostname==a1 --stop-grace-period 1s"
                + " --update-monitor 1s redis:3.0.6 /usr/bin/redis-server --port 0 --unixsocket /socket").succeeded();
        MureCli local = cluster.cli(cluster.agentHost("a1"));
        FIRST.get().kill();
        try {
            CliResult leave = local.start("swarm", "leave").await(Duration.ofMinutes(2));

            assertThat(leave.exitCode()).as(leave.toString()).isEqualTo(13);
            assertThat(leave.err()).contains("the container engine is unhealthy", "'mure swarm leave --force'");
            assertThat(mure.run("explain", "a1").succeeded()).contains("systemctl start docker");

            CliResult forced = local.run("swarm", "leave", "--force");

            assertThat(forced.succeeded()).isEqualTo("Node left the swarm.\n");
            assertThat(forced.err()).contains("containers may remain");
            assertThat(cluster.agent("a1").awaitExit()).isZero();
        } finally {
            FIRST.get().restart();
            for (EngineContainer left : FIRST.get().api().containers(EngineContainer.TASK_LABEL)) {
                FIRST.get().api().remove(left.id());
            }
        }
    }
}
