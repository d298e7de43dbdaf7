package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.EngineContainer;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.MureProcess;
import dev.mure.lab.SystemCommand;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs a database with its data in a volume, on one of two nodes that each have their own engine. Tests that no
 * acknowledged key is ever lost.
 */
@DisabledIfSystemProperty(named = "mure.docker", matches = "host", disabledReason = "kills its engines")
@Tag("long")
@Tag("volumes")
class DatabaseIT {

    private static final String SOCKET = "socket";

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofEngines(ClusterShape.of(3, 2));

    private final ClusterHarness cluster = SHARED.get();
    private final MureCli mure = cluster.cli();

    @Test
    void dataSurvivesUpdatesAndFailures() throws IOException, InterruptedException {
        mure.withInput("{{.Service.Name}}@{{.Node.ID}}")
                .run("secret", "create", "--template-driver", "golang", "who", "-")
                .succeeded();
        mure.run("service", "create", "--name", "db", "--secret", "who", "--mount",
                "type=volume,source=dbdata-{{.Task.Slot}},target=/data", "--hostname", "db-{{.Task.Slot}}",
                "--restart-delay", "0s", "--update-monitor", "1s", "redis:3.0.6", "/usr/bin/redis-server", "--port",
                "0",
                "--unixsocket", "/data/" + SOCKET, "--dir", "/data", "--appendonly", "yes", "--appendfsync", "always")
                .succeeded();
        String nodeName = runningTask().getNodeName();
        DockerEngine engine = SHARED.engine(nodeName);
        assertThat(sendCommand(engine, "SET created 1")).isEqualTo("+OK");

        mure.run("service", "update", "--image", "redis:3.0.7", "db").succeeded();
        assertDataIntact(engine, nodeName, "created");
        assertThat(sendCommand(engine, "SET updated 1")).isEqualTo("+OK");

        ManagerNode leader = cluster.awaitLeader();
        leader.process().kill();
        assertThat(sendCommand(engine, "SET leaderless 1")).isEqualTo("+OK");
        mure.run("service", "update", "--force", "db").succeeded();
        assertDataIntact(engine, nodeName, "created", "updated", "leaderless");
        leader.process().start();

        engine.kill();
        engine.restart();
        assertDataIntact(engine, nodeName, "created", "updated", "leaderless");

        reboot(nodeName, engine);
        assertDataIntact(engine, nodeName, "created", "updated", "leaderless");
        List<EngineContainer> running = engine.api().containers(EngineContainer.TASK_LABEL).stream()
                .filter(EngineContainer::isRunning)
                .toList();
        assertThat(running).hasSize(1);
        assertThat(engine.api().readFile(running.getFirst().id(), "/run/secrets/who"))
                .isEqualTo("db@" + runningTask().getTask().getNodeId());
        assertThat(engine.api().readFile(running.getFirst().id(), "/etc/hostname")).isEqualTo("db-1\n");

        Path directory = Files.createDirectory(engine.socket().resolveSibling("directory"));
        mure.run("service", "create", "--name", "bound", "--constraint", "node.hostname==" + nodeName, "--mount",
                "type=bind,source=" + directory + ",target=/data", "redis:3.0.6", "/usr/bin/redis-server", "--port",
                "0",
                "--unixsocket", "/data/" + SOCKET).succeeded();
        verifyWaitsForItsNode(nodeName);
        assertDataIntact(engine, nodeName, "created", "updated", "leaderless");
        verifyRejoinAsNewNode(nodeName, engine);
        assertDataIntact(engine, nodeName, "created", "updated", "leaderless");
        assertThat(mure.run("volume", "ls", "--format", "{{.Name}} {{.Node}} {{.Users}}").succeeded())
                .isEqualTo("dbdata-1 " + nodeName + " db.1\n");

        assertThat(mure.run("volume", "rm", "dbdata-1").err()).contains("volume dbdata-1 is in use by service db");
        mure.run("service", "rm", "db").succeeded();
        mure.run("volume", "rm", "dbdata-1").succeeded();
        CommandWaits.awaiting("the volume is gone").untilAsserted(() -> {
            assertThat(mure.run("volume", "ls", "-q").succeeded()).isEmpty();
            assertThat(volumePath(engine)).doesNotExist();
        });
        // Stop the agents gracefully, so that they remove their mounts.
        cluster.agents().forEach(MureProcess::terminate);
    }

    /** Simulates a reboot: containers, agent and engine die together, and in-memory files are lost. */
    private void reboot(String nodeName, DockerEngine engine) {
        String tmpfsPath = "/run/mure-files/" + runningTask().getTask().getNodeId();
        cluster.agent(nodeName).kill();
        engine.simulatePowerFailure();
        String _ = SystemCommand.run(List.of("umount", tmpfsPath));
        engine.restart();
        cluster.agent(nodeName).start();
    }

    /**
     * Checks that while the node's agent is down, no replacement starts elsewhere and the containers keep running, both
     * with a volume and with a bind mount.
     */
    private void verifyWaitsForItsNode(String nodeName) {
        List<ContainerStatus> before = containerStatuses();
        cluster.agent(nodeName).kill();
        CommandWaits.awaiting("the task is pending with a reason").untilAsserted(
                () -> assertThat(mure.run("service", "ps", "--no-trunc", "--format", "{{.Error}}", "db").succeeded())
                        .containsPattern("its data \\(dbdata-1\\) is on " + nodeName
                                + ", down since [^;]*; bring that node back to keep the data;"
                                + " 'mure volume release dbdata-1' lets it start empty elsewhere"));
        cluster.agent(nodeName).start();
        await("the database keeps running").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(() -> {
            assertThat(containerStatuses()).isEqualTo(before);
            assertThat(List.of("db", "bound")).allSatisfy(service -> assertThat(cluster.control().tasks(service))
                    .filteredOn(task -> task.getTask().getNodeId().isEmpty())
                    .isEmpty());
        });
    }

    private List<ContainerStatus> containerStatuses() {
        return Stream.of("db", "bound")
                .map(service -> runningTask(service).getTask().getStatus().getContainer())
                .toList();
    }

    /**
     * Rejoins the host as a new node while the old container is still running. The old container must stop first,
     * because two writers would corrupt the data.
     */
    private void verifyRejoinAsNewNode(String nodeName, DockerEngine engine) {
        TaskView before = runningTask();
        cluster.reinstall(cluster.agent(nodeName));
        // Allow extra time, because the old node must first be marked down.
        await("the database is on the new node").atMost(ClusterHarness.CONVERGENCE_TIMEOUT.multipliedBy(2))
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(runningTask().getTask().getNodeId())
                        .isNotEqualTo(before.getTask().getNodeId()));
        assertThat(engine.api().containers(EngineContainer.TASK_LABEL)).extracting(EngineContainer::taskId)
                .doesNotContain(before.getTask().getId());
        mure.run("node", "rm", before.getTask().getNodeId()).succeeded();
        String _ = SystemCommand.run(List.of("umount", "/run/mure-files/" + before.getTask().getNodeId()));
    }

    private void assertDataIntact(DockerEngine engine, String nodeName, String... keys) {
        await("the database serves all its data").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).ignoreExceptions()
                .untilAsserted(() -> {
                    assertThat(runningTask().getNodeName()).isEqualTo(nodeName);
                    assertThat(List.of(keys))
                            .allSatisfy(key -> assertThat(sendCommand(engine, "EXISTS " + key)).isEqualTo(":1"));
                });
    }

    private TaskView runningTask() {
        return runningTask("db");
    }

    private TaskView runningTask(String service) {
        List<TaskView> running = cluster.control()
                .tasks(service)
                .stream()
                .filter(task -> task.getTask().getStatus().getState() == TaskState.TASK_STATE_RUNNING
                        && !task.getLost())
                .toList();
        assertThat(running).hasSize(1);
        return running.getFirst();
    }

    private static Path volumePath(DockerEngine engine) {
        return engine.volumePath("dbdata-1");
    }

    /**
     * Sends a Redis command over a Unix socket in the volume. The engine's containers have no network, but their
     * volumes are directories on this host.
     */
    private static String sendCommand(DockerEngine engine, String command) {
        try (SocketChannel channel =
                SocketChannel.open(UnixDomainSocketAddress.of(volumePath(engine).resolve(SOCKET)))) {
            channel.write(ByteBuffer.wrap((command + "\r\n").getBytes(StandardCharsets.UTF_8)));
            return new BufferedReader(new InputStreamReader(Channels.newInputStream(channel), StandardCharsets.UTF_8))
                    .readLine();
        } catch (IOException e) {
            throw new UncheckedIOException(command, e);
        }
    }
}
