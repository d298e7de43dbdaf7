package dev.mure.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.it.SharedCluster;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import dev.mure.lab.RunningCli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the gates of a script that reboots managers one by one. */
@Tag("long")
@Tag("nodes")
class PatchingIT {
    private static final List<String> NODES = List.of("m1", "m2", "m3");

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(new ClusterShape(NODES, NODES, List.of(), Set.of()));

    private final ClusterHarness cluster = SHARED.get();
    private final MureCli mure = cluster.cli();

    private static RunningCli activate(MureCli client, String node) {
        return client.start("node", "update", "--availability", "active", "--wait", node);
    }

    private static void awaitOutput(RunningCli command, String text) {
        CommandWaits.awaiting(text).untilAsserted(() -> assertThat(command.output()).contains(text));
    }

    private void drainAndPowerOff(String node) {
        mure.run("node", "update", "--availability", "drain", "--wait", node).succeeded();
        mure.run("explain", "--check", node).succeeded();
        cluster.powerOff(node);
    }

    private void assertBack(RunningCli activation) {
        activation.await(ClusterHarness.CONVERGENCE_TIMEOUT).succeeded();
        assertThat(mure.run("service", "ls", "--format", "{{.Replicas}}").succeeded()).isEqualTo("3/3\n3/3\n");
        cluster.managers().forEach(manager -> cluster.cli(manager.host()).run("explain", "--check").succeeded());
    }

    @Test
    void theGatesOpenOnlyWhenAMachineIsBack() throws IOException {
        mure.run("service", "create", "--name", "web", "--replicas", "3", "redis:3.0.6").succeeded();
        mure.run("service", "create", "--name", "logs", "--mode", "global", "redis:3.0.6").succeeded();
        String first = cluster.leader().name();
        String second = cluster.follower().name();

        drainAndPowerOff(first);
        RunningCli activation = activate(mure, first);
        awaitOutput(activation, "waiting: agent: ");
        awaitOutput(activation, "waiting: manager: unreachable");
        CommandWaits.awaiting("a failed check").until(() -> mure.run("explain", "--check").exitCode() == 1);
        assertThat(mure.run("node", "update", "--availability", "drain", "--plan", second).err())
                .contains("the managers lose their quorum if " + second + " goes down");
        cluster.manager(first).process().start();
        Path systemState = startAgentWithSystemState(first, "stopping");
        awaitOutput(activation, "waiting: agent: shutting down");
        Files.writeString(systemState, "running");
        assertBack(activation);

        drainAndPowerOff(second);
        RunningCli throughItsOwnManager = activate(cluster.cli(cluster.manager(second).host()), second);
        awaitOutput(throughItsOwnManager, "waiting: cannot reach a manager");
        cluster.manager(second).process().start();
        cluster.agent(second).start();
        assertBack(throughItsOwnManager);

        cluster.manager(first).kill();
        cluster.manager(second).kill();
        CommandWaits.awaiting("a lost quorum").until(() -> mure.run("explain", "--check").exitCode() == 3);
    }

    /** Returns the file that the agent's {@code systemctl} prints, because these hosts have no systemd. */
    private Path startAgentWithSystemState(String node, String state) throws IOException {
        Path bin = Files.createDirectories(cluster.directory().resolve("bin"));
        Path file = Files.writeString(bin.resolve("state"), state);
        Files.setPosixFilePermissions(Files.writeString(bin.resolve("systemctl"), "#!/bin/sh\ncat " + file + "\n"),
                PosixFilePermissions.fromString("rwx------"));
        cluster.withEnvironment(cluster.agent(node), Map.of("PATH", bin + ":" + System.getenv("PATH"))).start();
        return file;
    }
}
