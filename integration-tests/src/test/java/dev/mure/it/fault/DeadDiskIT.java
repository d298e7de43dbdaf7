package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mure.it.ObservedService;
import dev.mure.it.Specs;
import dev.mure.it.browser.Browser;
import dev.mure.it.browser.RunningUi;
import dev.mure.it.cluster.ScrapedMetrics;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ClusterShape.Equipment;
import dev.mure.lab.MureProcess;
import dev.mure.lab.SystemCommand;
import dev.mure.lab.internal.LoopDisk;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.NodeView;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Task;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Has the disks of a worker fill up, hang, fail and lose power, with real engines and file systems. */
@Tag("long")
@Tag("runtimes")
class DeadDiskIT {

    private static final Duration DETECTION_TIMEOUT = Duration.ofSeconds(90);

    @BeforeAll
    static void requireFileSystems() {
        assumeTrue(FaultRequirement.FILE_SYSTEMS.isAvailable(), FaultRequirement.FILE_SYSTEMS::toString);
    }

    @Test
    void aNodeWhoseEngineDiskHangsOrFailsIsAvoidedAndNamed() {
        EngineHosts hosts = new EngineHosts("a1", "a2");
        AgentRuntime runtime = hosts.start(DockerEngine.Trait.OWN_DISK);
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 2), runtime, hosts.network())) {
            LoopDisk disk = hosts.engine("a2").disk();
            ObservedService bystander = create(cluster, "bystander", "redis:3.0.6", 2);
            List<Task> before = bystander.runningTasks(1);
            cluster.cli().run("node", "update", "--availability", "pause", "a2").succeeded();
            ObservedService web = create(cluster, "web", "redis:3.0.6", 2);
            cluster.cli().run("node", "update", "--availability", "active", "a2").succeeded();

            // The emptier node gets the first new task, before anybody knows of the fault.
            disk.hang();
            updateElsewhere(web, "redis:3.0.7", 2);
            assertThat(explain(cluster)).contains("the disk /dev/loop", "/data hangs").doesNotContain("start the");
            disk.resume();
            awaitRecovery(cluster);
            assertThat(bystander.runningTasks(1)).extracting(Task::getId)
                    .isEqualTo(before.stream().map(Task::getId).toList());

            disk.fail();
            updateElsewhere(web, "redis:3.0.6", 3);
            assertThat(explain(cluster)).containsPattern("/data fails: (Input/output error|Read-only file system)");
        }
    }

    @Test
    void anAgentOutlastsItsOwnDisk() throws Exception {
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 2).with(Set.of(Equipment.FILE_SYSTEM)),
                new AgentRuntime.Processes())) {
            LoopDisk disk = cluster.fileSystem("a2");
            ObservedService bystander = create(cluster, "bystander", "steered:1", 2);
            Map<String, SortedSet<Long>> processes = bystander.processes();
            String session = node(cluster).getSession().getId();
            underHeavyWrites(cluster.directory().resolve("a2"), () -> await().during(Duration.ofSeconds(50))
                    .atMost(DETECTION_TIMEOUT).until(() -> node(cluster).getSession().getId().equals(session)));

            // More preparations hang than the agent has processors.
            disk.hang();
            ObservedService web = create(cluster, "web", "steered:1", 16);
            assertThat(web.runningTasks(1)).noneMatch(task -> task.getNodeId().equals(node(cluster).getId()));
            assertThat(node(cluster).getState()).isEqualTo(NodeState.NODE_STATE_READY);
            assertThat(explain(cluster)).contains("/a2/agent hangs");
            disk.resume();
            cluster.control().remove("web");
            awaitRecovery(cluster);
            assertThat(bystander.processes()).isEqualTo(processes);

            // A power cut during a rollout.
            cluster.control().update("bystander", spec -> Specs.withImage(spec, "steered:2"));
            cluster.agent("a2").pause();
            disk.fail();
            cluster.agent("a2").kill();
            for (Task task : bystander.tasks()) {
                if (task.getNodeId().equals(node(cluster).getId())) {
                    cluster.taskProcesses().getOrDefault(task.getId(), new TreeSet<>()).forEach(DeadDiskIT::killGroup);
                }
            }
            disk.remount();
            cluster.agent("a2").start();
            bystander.awaitRollout(RolloutState.ROLLOUT_STATE_COMPLETED);
            cluster.awaitReady();
            bystander.awaitRunning(2, 2);
            ObservedService.assertProcessesMatchState(cluster);
        }
    }

    @Test
    void aFillingDiskIsAWarningAndThenAProblem() throws Exception {
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 2).with(Set.of(Equipment.FILE_SYSTEM)),
                new AgentRuntime.Processes())) {
            Path directory = cluster.directory().resolve("a2");
            leaveFree(cluster.directory().resolve("a1"), 3); // Its agent has the lab's setting, and reports nothing.
            leaveFree(directory, 8);
            cluster.agent("a2").kill();
            MureProcess agent = cluster.withEnvironment(cluster.agent("a2"), Map.of("MURE_DISK_SPACE_CHECK", "on"));
            agent.start();
            await().atMost(DETECTION_TIMEOUT).until(() -> explain(cluster).contains("is filling up"));
            assertThat(cluster.cli().run("explain", "--check").succeeded())
                    .containsOnlyOnce("the disk of " + directory + ", " + directory + "/agent is filling up");
            String advice = cluster.cli().run("explain", "--format", "{{.Command}}").succeeded();
            assertThat(SystemCommand.run(List.of("sh", "-c", advice))).contains(directory + "/ballast");
            assertFreeSpaceIsShown(cluster, directory);

            // Between the limit and the end of the warning, only the previous agent knows that there is one.
            leaveFree(directory, 11);
            Node before = node(cluster);
            agent.kill();
            agent.start();
            awaitFreeShare(cluster, directory, 0.10, 0.12);
            assertThat(node(cluster).getDescription().getProcess()).isNotEqualTo(before.getDescription().getProcess());
            assertThat(node(cluster).getDescription().getConditionsList())
                    .isEqualTo(before.getDescription().getConditionsList());

            leaveFree(directory, 3);
            await().atMost(DETECTION_TIMEOUT).until(() -> explain(cluster).contains("is nearly full"));
            assertThat(cluster.cli().run("explain", "--check").err()).contains("the check failed: disk-filling");

            leaveFree(directory, 50);
            awaitRecovery(cluster);
            assertThat(cluster.cli().run("explain", "--check").succeeded()).isEqualTo("no problems found\n");
        }
    }

    private static void leaveFree(Path directory, int percent) throws IOException {
        Path ballast = Files.createDirectories(directory.resolve("ballast")).resolve("file");
        FileStore disk = Files.getFileStore(directory);
        long size = disk.getTotalSpace() - disk.getUnallocatedSpace() + disk.getUsableSpace();
        long length = (Files.exists(ballast) ? Files.size(ballast) : 0) + disk.getUsableSpace() - size * percent / 100;
        // Never emptied in between, because the agent might measure just then.
        SystemCommand.run(List.of("sh", "-c", "truncate -s $1 $0 && fallocate -l $1 $0", ballast.toString(),
                Long.toString(length)));
    }

    private static void awaitFreeShare(ClusterHarness cluster, Path directory, double min, double max) {
        String free = "mure_node_disk_free_bytes{directory=\"" + directory + "\",node=\"a2\"}";
        String size = free.replace("_free_", "_size_");
        await().atMost(DETECTION_TIMEOUT).untilAsserted(() -> {
            ScrapedMetrics metrics = ScrapedMetrics.of(cluster.manager("m1"), "/metrics/usage");
            assertThat(metrics.values()).containsOnlyKeys(free, size);
            assertThat(metrics.value(free) / metrics.value(size)).isBetween(min, max);
        });
    }

    private static void assertFreeSpaceIsShown(ClusterHarness cluster, Path directory) {
        awaitFreeShare(cluster, directory, 0.07, 0.09);
        if (Browser.isInstalled()) {
            try (Browser browser = Browser.start(); RunningUi ui = RunningUi.start(cluster.cli())) {
                browser.open(ui.address());
                browser.evaluate("location.hash = '#/nodes/a2'");
                browser.await("dd:has-text('MiB free')");
                browser.screenshot(Path.of("target", "seen", "filling-disk.png"));
                assertThat(browser.drainErrors()).isEmpty();
            }
        }
    }

    private static void killGroup(long pid) {
        SystemCommand.run(List.of("sh", "-c", "kill -s KILL -- -$0 $0 2>/dev/null || true", Long.toString(pid)));
    }

    private static void underHeavyWrites(Path directory, Runnable check) throws IOException {
        Process writers = new ProcessBuilder("setsid", "sh", "-c", """
                for i in 1 2 3 4 5 6 7 8; do
                    while dd if=/dev/zero of=load$i bs=1M count=8 conv=fsync status=none; do :; done &
                done; wait
                """).directory(directory.toFile()).start();
        try {
            check.run();
            assertThat(writers.isAlive()).isTrue();
        } finally {
            killGroup(writers.pid());
        }
    }

    private static ObservedService create(ClusterHarness cluster, String name, String image, int replicas) {
        cluster.control().create(Specs.service(name, image, replicas));
        ObservedService service = new ObservedService(cluster, name);
        service.awaitRunning(1, replicas);
        return service;
    }

    private static void updateElsewhere(ObservedService service, String image, long revision) {
        service.cluster().control().update(service.name(), spec -> Specs.withImage(spec, image));
        service.awaitRunning(revision, 2);
        service.awaitRollout(RolloutState.ROLLOUT_STATE_COMPLETED);
        assertThat(service.tasks()).anyMatch(task -> task.getRevision() == revision
                && task.getStatus().getErrorReason().getCode() == ErrorReason.Code.DISK_FAULT);
    }

    private static void awaitRecovery(ClusterHarness cluster) {
        await().atMost(DETECTION_TIMEOUT).until(() -> node(cluster).getDescription().getConditionsCount() == 0);
    }

    private static String explain(ClusterHarness cluster) {
        return cluster.cli().run("explain", "a2").out();
    }

    private static Node node(ClusterHarness cluster) {
        return cluster.control().nodes().stream().map(NodeView::getNode).filter(node -> node.getName().equals("a2"))
                .findFirst().orElseThrow();
    }
}
