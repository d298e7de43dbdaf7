package dev.mure.it.services;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.it.SharedEngine;
import dev.mure.it.docker.EngineContainer;
import dev.mure.it.docker.HostImages;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureCli;
import dev.mure.lab.RunningCli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code mure run} on both runtimes: the agent a1 has an engine, and a2 runs plain processes. */
@Tag("long")
@Tag("services")
class RunIT {
    private static final Duration TIMEOUT = ClusterHarness.CONVERGENCE_TIMEOUT;
    private static final String BUSYBOX = "/bin/busybox";

    @RegisterExtension
    @Order(1)
    static final SharedEngine ENGINE = new SharedEngine();

    @RegisterExtension
    @Order(2)
    static final SharedCluster SHARED = SharedCluster.of(ClusterShape.of(3, 2),
            () -> new AgentRuntime.Engines(Map.of("a1", ENGINE.get().socket())));

    private final ClusterHarness cluster = SHARED.get();
    private final MureCli mure = cluster.cli();

    @BeforeAll
    static void createImage() {
        HostImages.createBusybox(ENGINE.get().api());
    }

    @AfterEach
    void removeApp() {
        mure.run("service", "rm", "app").succeeded();
    }

    /** Creates the service {@code app} without tasks. */
    private void createApp(String node, String... flags) {
        List<String> arguments = new ArrayList<>(List.of("service", "create", "--detach", "--name", "app", "--replicas",
                "0",
                "--constraint", "node.hostname==" + node, "--stop-grace-period", "1s", "--entrypoint", BUSYBOX));
        arguments.addAll(List.of(flags));
        arguments.addAll(List.of(node.equals("a1") ? "bb:1" : "counting:1", "echo", "own command"));
        mure.run(arguments.toArray(String[]::new)).succeeded();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a1", "a2"})
    void relaysTheCommandExactly(String node) throws IOException {
        mure.withInput("hunter2").run("secret", "create", node, "-").succeeded();
        createApp(node, "--env", "WHO={{.Service.Name}}", "--secret", "source=" + node + ",env=PASSWORD");

        assertThat(mure.run("run", "app").succeeded()).isEqualTo("own command\n");
        CliResult failed = mure.run("run", "-e", "EXTRA={{.Task.ID}}", "-w", "/tmp", "app", "sh", "-c",
                "echo $WHO $PASSWORD $EXTRA $PWD; echo problem >&2; exit 7");
        assertThat(failed).extracting(CliResult::out, CliResult::err, CliResult::exitCode)
                .containsExactly("app hunter2 {{.Task.ID}} /tmp\n", "problem\n", 7);
        assertThat(mure.run("run", "--entrypoint", "/no/such/program", "app").exitCode()).isEqualTo(127);

        byte[] bytes = new byte[8 << 20];
        new Random(1).nextBytes(bytes);
        Path dump = Files.write(cluster.directory().resolve("dump"), bytes);
        mure.type("mure run -i app cat <" + dump + " | cmp - " + dump).succeeded();

        // The terminal turns Ctrl-C into a signal for the command.
        Path keys = cluster.directory().resolve("keys-" + node);
        RunningCli terminal =
                mure.startTyping("mkfifo " + keys + " && script -qec \"stty rows 31 cols 97; mure run -it app sh -c '"
                        + "trap \\\"exit 42\\\" INT; while true; do " + BUSYBOX + " stty size; " + BUSYBOX
                        + " sleep 0.1; done'\" /dev/null <>" + keys);
        await().atMost(TIMEOUT).until(terminal::output, output -> output.contains("31 97"));
        Files.write(keys, new byte[]{3});
        assertThat(terminal.await(TIMEOUT).exitCode()).isEqualTo(42);

        awaitRunsGone();
        assertThat(mure.run("explain").exitCode()).isZero();
    }

    @Test
    void keepsItsVolumeUntilItsClientAndTheLeaderAreKilled() {
        createApp("a1", "--mount", "type=volume,source=data,target=/data");
        RunningCli client = cluster.cli(cluster.leader().host()).start("run", "app", "sh", "-c",
                "echo kept >/data/file; echo started; exec " + BUSYBOX + " sleep 100005 # hunter2");
        await().atMost(TIMEOUT).until(client::output, output -> output.contains("started"));

        String job = mure.run("service", "ls", "--quiet", "--filter", "name=app-run-").succeeded().strip();
        assertThat(mure.run("service", "inspect", job).succeeded()).doesNotContain("hunter2");
        assertThat(mure.run("run", "app", "true").err()).contains("started by 'mure run', uses volume data");
        assertThat(mure.run("run", "--share-volumes", "app", "cat", "/data/file").succeeded()).isEqualTo("kept\n");
        assertThat(mure.run("run", "--no-volumes", "app", "cat", "/data/file").exitCode()).isEqualTo(1);

        ManagerNode leader = cluster.leader();
        leader.process().kill();
        client.kill();
        awaitRunsGone();
        assertThat(mure.run("run", "app", "cat", "/data/file").succeeded()).isEqualTo("kept\n");
        leader.process().start();
    }

    @Test
    void endsWithAKilledClientWhoseInputItDoesNotRead() {
        createApp("a1");
        RunningCli client = mure.startTyping(
                "exec setsid sh -c \"mure run -i app sh -c '" + BUSYBOX + " head -c 9 >/dev/null; " + BUSYBOX
                        + " sleep 1; echo started; exec " + BUSYBOX + " sleep 100006' </dev/zero\"");
        await().atMost(TIMEOUT).until(client::output, output -> output.contains("started"));
        client.kill();
        awaitRunsGone();
    }

    @Test
    void saysWhyItCannotStart() {
        createApp("nowhere");
        CliResult result = mure.run("run", "app");
        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.err()).startsWith("mure: the command cannot start: no suitable node");
        awaitRunsGone();
    }

    private void awaitRunsGone() {
        await().atMost(TIMEOUT).until(() -> ENGINE.get().api().containers(EngineContainer.TASK_LABEL).isEmpty());
        await().atMost(TIMEOUT).until(() -> mure.run("service", "ls", "--format", "{{.Name}}").out(), "app\n"::equals);
    }
}
