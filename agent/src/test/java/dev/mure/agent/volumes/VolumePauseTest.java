package dev.mure.agent.volumes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.StopSignal;
import dev.mure.agent.runtime.VolumeHost;
import dev.mure.agent.runtime.VolumeHost.ContainerPause;
import dev.mure.agent.runtime.docker.DockerRuntime;
import dev.mure.agent.runtime.docker.PrivateEngine;
import dev.mure.features.ProtoTime;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumeResult;
import dev.mure.v1.VolumeSnapshot;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests pauses, the command before a backup, and a move on a real engine. */
@Tag("long")
@Tag("volumes")
class VolumePauseTest extends VolumeTestBase {

    /** Writes a counter to two files, so that the second is never ahead of the first, and at most one behind. */
    private static final String WRITER = "trap exit TERM; i=0; while :; do i=$((i+1)); echo $i >> /data/a;"
            + " echo $i >> /data/z; sleep 0.005; done";

    private static PrivateEngine engine;
    private static DockerRuntime runtime;
    private static VolumeHost host;

    private ContainerRef task;

    @BeforeAll
    static void startEngine() throws Exception {
        engine = PrivateEngine.startOrSkip();
        runtime = PrivateEngine.newRuntime(engine.address());
        runtime.describe();
        host = runtime.volumeHost().orElseThrow();
    }

    @AfterAll
    static void stopEngine() throws Exception {
        if (engine != null) {
            runtime.close();
            engine.stop();
        }
    }

    @BeforeEach
    void startTask() throws Exception {
        task = new ContainerRef("task", engine.docker("run", "-d", "--name", "db.1", "--label", "dev.mure.node=source",
                "-v", "db:/data", "-e", "TOKEN=from-the-task", PrivateEngine.IMAGE, "sh", "-c", WRITER).strip());
        StopSignal signal = runtime.stopSignal(task).orElseThrow();
        await().atMost(TIMEOUT).until(() -> signal.disposition() == StopSignal.Disposition.CAUGHT);
    }

    @AfterEach
    void removeTask() throws Exception {
        engine.docker("rm", "-f", task.id());
        host.delete(VOLUME);
    }

    private static boolean isPaused() throws Exception {
        return host.users(VOLUME).getFirst().paused();
    }

    @Test
    void aPipeThatFailsEarlySavesTheSnapshotPrunesNothingAndFails() throws Exception {
        require(InstalledTool.restic(searchPath).problem());
        AgentNode source = node("source", runtime);
        AgentNode keeper = node("keeper");
        VolumeOrder.Builder order = backup(source, ResticTestBase.LOCAL).toBuilder();
        order.getBackupBuilder().getKeepBuilder().setLast(1);
        source.apply(serve(keeper, Duration.ZERO, "/bin/sh", "-c", "pg_dump shop | read line || true"));
        // As the dash of Debian 12 does.
        replaceShell("case $2 in *pipefail*) exit 2; esac");
        VolumeResult first = keeper.succeed(order.setId("first").build());
        assertThat(first.getWarningsList()).singleElement().asString().startsWith("the shell in db.1 cannot tell");
        VolumeSnapshot unchecked = ResticTestBase.snapshot(first);

        replaceShell("");
        source.apply(serve(keeper, TIMEOUT, "/bin/sh", "-c", "{ pg_dump shop || true; } | sleep 0"));
        assertThat(keeper.succeed(backup(source)).getWarningsList()).isEmpty();
        source.apply(serve(keeper, TIMEOUT, "/bin/sh", "-c", "pg_dump shop | sleep 0 > /data/dump"));
        VolumeResult failed = keeper.execute(order.setId("second").build());

        assertThat(failed.getError()).contains("exited with code 127 in db.1", "pg_dump: not found");
        assertThat(ResticTestBase.list(keeper, ResticTestBase.LOCAL).getSnapshotsListed().getSnapshotsList())
                .containsExactly(unchecked, ResticTestBase.snapshot(failed))
                .map(VolumeSnapshot::getUnpaused, VolumeSnapshot::getBeforeFailed)
                .containsExactly(tuple(true, false), tuple(false, true));
    }

    /** Makes BusyBox the task's shell, after a script. */
    private void replaceShell(String script) throws Exception {
        Files.writeString(directory.resolve("sh"),
                "#!/bin/busybox sh\n" + script + "\nexec /bin/busybox sh \"$@\"\n");
        sh(directory, "chmod +x sh; mkdir -p root/bin; cp sh $(command -v busybox) root/bin;"
                + " for file in $(ldd root/bin/busybox | grep -o '/[^ ]*'); do cp --parents -L $file root; done");
        engine.docker("cp", directory + "/root/.", task.id() + ":/");
    }

    @Test
    void aBackupShowsOneMomentAfterItsCommand() throws Exception {
        require(InstalledTool.restic(searchPath).problem());
        beforeTimeout = Duration.ofSeconds(8);
        AgentNode source = node("source", runtime);
        AgentNode keeper = node("keeper");
        source.fill("head -c 20000000 /dev/urandom > m");
        source.apply(serve(keeper, TIMEOUT, "sh", "-c", "echo $TOKEN > /data/dump"));
        long began = System.nanoTime();

        VolumeResult result = keeper.succeed(backup(source));

        assertThat(ProtoTime.toDuration(result.getPause())).isPositive();
        assertThat(isPaused()).isFalse();
        assertThat(host.wasPausedSince(task, began)).isTrue();
        await().until(() -> !host.wasPausedSince(task, System.nanoTime()));
        Path mirror = directory.resolve("keeper/volumes/cluster/db/mirror/data");
        assertThat(mirror.resolve("dump")).hasContent("from-the-task");
        assertThat(Files.readAllLines(mirror.resolve("a")).size() - Files.readAllLines(mirror.resolve("z")).size())
                .isBetween(0, 1);

        source.apply(serve(keeper, TIMEOUT, "sh", "-c", "echo no such table >&2; exit 3"));
        assertThat(keeper.execute(backup(source)).getError())
                .isEqualTo("node source: the command before the backup exited with code 3 in db.1: no such table");
        source.apply(serve(keeper, TIMEOUT, "missing"));
        assertThat(keeper.execute(backup(source)).getError()).containsPattern("exited with code 12[67] in db.1");
        source.apply(serve(keeper, TIMEOUT, "sleep", "1234"));
        assertThat(keeper.execute(backup(source)).getError()).endsWith("did not finish within 8s in db.1");
        assertThat(engine.docker("top", task.id())).doesNotContain("sleep 1234");

        source.apply(serve(keeper, Duration.ofMillis(1)));
        assertThat(keeper.execute(backup(source)).getError()).contains("limit", "--backup-before")
                .endsWith("--backup-max-pause");
        await().until(() -> !isPaused());
    }

    @Test
    void twoVolumesOfOneTaskShowOneMoment() throws Exception {
        require(InstalledTool.restic(searchPath).problem());
        engine.docker("rm", "-f", task.id());
        task = new ContainerRef("task", engine.docker("run", "-d", "--label", "dev.mure.node=source", "-v", "db:/data",
                "-v", "wal:/wal", PrivateEngine.IMAGE, "sh", "-c", WRITER.replace("/data/z", "/wal/z")).strip());
        AgentNode source = node("source", runtime);
        AgentNode keeper = node("keeper");
        AgentNode otherKeeper = node("other");
        VolumeOrder.Builder serveData = serve(keeper, TIMEOUT, "sleep", "1").toBuilder();
        VolumeOrder.Builder serveLog = serve(otherKeeper, TIMEOUT).toBuilder().setVolume("wal");
        List.of(serveData, serveLog).forEach(order -> order.getServeBuilder().setGroupId("group"));
        source.apply(serveData.build(), serveLog.build());
        VolumeOrder wal = backup(source).toBuilder().setVolume("wal").build();

        otherKeeper.apply(wal);
        keeper.succeed(backup(source));

        assertThat(otherKeeper.result(wal).getError()).isEmpty();
        assertThat(lastCount("keeper/volumes/cluster/db/mirror/data/a")
                - lastCount("other/volumes/cluster/wal/mirror/data/z")).isBetween(0, 1);
        assertThat(isPaused()).isFalse();
        engine.docker("rm", "-f", task.id());
        host.delete("wal");
    }

    private int lastCount(String file) throws Exception {
        return Integer.parseInt(Files.readAllLines(directory.resolve(file)).getLast());
    }

    @Test
    void aPauseEndsAtItsLimitWithoutTheAgent() throws Exception {
        try (ContainerPause pause = host.pause(List.of(task), Duration.ofSeconds(2))) {
            await().atMost(TIMEOUT).until(() -> !isPaused());
            assertThat(pause.end()).isEmpty();
        }
    }

    @Test
    void aPausedTaskCanBeStoppedWhichFailsThePause() throws Exception {
        try (ContainerPause pause = host.pause(List.of(task), TIMEOUT)) {
            assertThat(isPaused()).isTrue();
            runtime.stopSignal(task).orElseThrow().send();
            var _ = runtime.await(task);
            assertThat(pause.end()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"agent killed", "all terminated", "guard killed", "all killed"})
    void aPauseEndsWhenProcessesDie(String fault) throws Exception {
        AgentNode source = node("source", runtime);
        new VolumeDirectories(host, "source", directory.resolve("source/volumes")).recordPause(List.of(task));
        Process agent = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin/java").toString(), "-cp",
                System.getProperty("java.class.path"), PausingAgent.class.getName(), engine.address(), task.id())
                .redirectError(ProcessBuilder.Redirect.INHERIT).start();
        try {
            await().atMost(TIMEOUT).until(VolumePauseTest::isPaused);
            ProcessHandle guard = agent.children().findFirst().orElseThrow();
            switch (fault) {
                case "agent killed" -> agent.destroyForcibly();
                case "guard killed" -> guard.destroyForcibly();
                case "all terminated" -> {
                    guard.destroy();
                    agent.destroy();
                }
                default -> {
                    sh(directory, "kill -STOP " + agent.pid());
                    guard.destroyForcibly();
                    agent.destroyForcibly().waitFor();
                    assertThat(isPaused()).isTrue();
                    source.restart();
                }
            }

            await().atMost(Duration.ofSeconds(30)).until(() -> !isPaused());
        } finally {
            agent.destroyForcibly();
        }
    }

    /** Stands for an agent in the middle of a long pause. */
    static final class PausingAgent {

        private PausingAgent() {}

        static void main(String[] args) throws Exception {
            try (DockerRuntime own = PrivateEngine.newRuntime(args[0]);
                    ContainerPause _ = own.volumeHost().orElseThrow().pause(List.of(new ContainerRef("task", args[1])),
                            Duration.ofMinutes(2))) {
                new CountDownLatch(1).await();
            }
        }
    }

    @Test
    void aPreparedContainerStartsOnTheAdoptedData() throws Exception {
        AgentNode source = node("other");
        AgentNode target = node("source", runtime);
        source.fill("echo moved > file");
        source.apply(serve(target));
        target.succeed(pull(source, true));
        String successor = engine
                .docker("create", "-v", "db:/data", PrivateEngine.IMAGE, "sh", "-c", "read l < /data/file; echo $l")
                .strip();
        assertThat(target.execute(adopt()).getError()).isEqualTo("volume db is in use by container db.1: stop it");
        runtime.stopSignal(task).orElseThrow().send();
        var _ = runtime.await(task);

        assertThat(target.succeed(adopt()).getSetAside()).isTrue();

        assertThat(engine.docker("start", "-a", successor)).isEqualTo("moved\n");
        engine.docker("rm", successor);
        target.apply();
        await().until(() -> Set.copyOf(runtime.listVolumes()).equals(Set.of(VOLUME, "db-before")));
    }
}
