package dev.mure.it.bench.everyday;

import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.HostImages;
import dev.mure.it.security.SshServer;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureCli;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * Backs up a task's volume from node a1 to a2 twice, restores it, and moves it to a2. The peer types the same job on a2:
 * a copy of one moment, which is synced and checked. Docker's API has none of these operations.
 *
 * <p>An operation needs its predecessor, so each runs once for a volume, whatever {@code --rounds} says. Only the first
 * volume meets daemons that have just started.
 */
final class VolumeOperations {

    private static final Duration TIMEOUT = Duration.ofMinutes(15);
    private static final int USUAL_FILES = 5_000;
    private static final int USUAL_MEGABYTES = 200;
    private static final int FILES_PER_DIRECTORY = 1_000;
    private static final int BLOCK_BYTES = 4_000;

    /** The peer's container has a volume of its own, because Mure refuses to move one that another container uses. */
    private static final String BY_HAND = """
            set -e
            copy() { rsync -aHAXS --numeric-ids --delete --rsh "$SSH" "$@"; }
            on_a1() { $SSH manager "export DOCKER_HOST=$A1; $1"; }
            start() { echo "docker run -d --name $NAME-$1 --network none -v $NAME-$1:/data bb:1"; }
            back_up() {
                copy manager:$DATA/ $WORK/mirror
                on_a1 "docker pause $NAME-first"
                copy manager:$DATA/ $WORK/mirror
                on_a1 "docker unpause $NAME-first"
                (cd $WORK/mirror && restic backup .)
                restic check
            }
            restore() {
                restic restore latest --target $WORK/extracted
                on_a1 "docker volume create $NAME-restored"
                copy $WORK/extracted/ manager:$RESTORED
                on_a1 "sync -f $RESTORED && docker stop $NAME-first && $(start restored)"
            }
            move() {
                docker volume create $NAME-moved
                copy manager:$RESTORED/ $MOVED
                on_a1 "docker stop $NAME-restored"
                copy manager:$RESTORED/ $MOVED
                sync -f $MOVED
                $(start moved)
            }
            """;

    private final MureCli shell;
    private final Path data;
    private final String name;
    private final Meter mure;
    private final Meter byHand;

    private VolumeOperations(ClusterHarness cluster, DockerEngine a1, DockerEngine a2, SshServer sshd, String name)
            throws IOException {
        this.name = name;
        data = a1.volumePath(name);
        Path work = Files.createDirectory(cluster.directory().resolve(name));
        shell = cluster.cli().with("NAME", name).with("DATA", data.toString()).with("WORK", work.toString())
                .with("SSH", sshd.client() + " -T -o RemoteCommand=none")
                .with("A1", "unix://" + a1.socket()).with("DOCKER_HOST", "unix://" + a2.socket())
                .with("RESTIC_REPOSITORY", work + "/repository").with("RESTIC_CACHE_DIR", work + "/cache")
                .with("RESTIC_PASSWORD", "benchmark")
                .with("RESTORED", a1.volumePath(name + "-restored").toString())
                .with("MOVED", a2.volumePath(name + "-moved").toString())
                .with("MIRROR", cluster.directory() + "/a2/agent/volumes/*/" + name + "/mirror/data")
                .with("EXTRACTED", a2.volumePath("mure-mirror-*").toString())
                .with("REPLACED", a1.volumePath(name + "-before-*").toString())
                .with("TARGET", a2.volumePath(name).toString());
        mure = new Meter(shell, Map.of("manager", cluster.awaitLeader().process().pid(), "agent_a1",
                cluster.agent("a1").pid(), "agent_a2", cluster.agent("a2").pid(), "engine_a1", a1.pid(), "engine_a2",
                a2.pid()));
        byHand = new Meter(shell, Map.of("sshd", sshd.pid(), "engine_a1", a1.pid(), "engine_a2", a2.pid()));
    }

    static void measure(Report report) throws IOException {
        Report once = new Report(report.sizes(), 0, report.json());
        try (DockerEngine a1 = DockerEngine.start();
                DockerEngine a2 = DockerEngine.start();
                ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 2),
                        new AgentRuntime.Engines(Map.of("a1", a1.socket(), "a2", a2.socket())));
                SshServer sshd = new SshServer(Files.createDirectory(cluster.directory().resolve("ssh")))) {
            HostImages.createBusybox(a1.api());
            HostImages.createBusybox(a2.api());
            for (Size size : report.sizes()) {
                int files = size.of(USUAL_FILES);
                int megabytes = size.of(USUAL_MEGABYTES);
                new VolumeOperations(cluster, a1, a2, sshd, files + "_files").measure(once, files, 1);
                new VolumeOperations(cluster, a1, a2, sshd, megabytes + "_mb")
                        .measure(once, 1, megabytes * (1_000_000 / BLOCK_BYTES));
            }
        }
    }

    private void measure(Report report, int files, int blocksPerFile) throws IOException {
        var _ = type(BY_HAND + """
                on_a1 "$(start first)"
                mure service create --name $NAME --no-resolve-image --constraint node.hostname==a1 \
                --mount type=volume,source=$NAME,target=/data bb:1
                mure service update --constraint-rm node.hostname==a1 $NAME
                mure volume update --backup-to cluster --backup-max-pause 5m $NAME
                """);
        SplittableRandom random = new SplittableRandom(files);
        for (int file = 0; file < files; file++) {
            write(file, blocksPerFile, random);
        }
        String backUp = "mure volume backup $NAME";
        report.add("first_backup_" + name, contest("restic init; back_up", "$WORK/mirror", backUp, "$MIRROR"));
        // A hundredth of the data changes.
        for (int file = 0; file < files; file += 100) {
            write(file, Math.ceilDiv(blocksPerFile, 100), random);
        }
        report.add("second_backup_" + name, contest("back_up", "$WORK/mirror", backUp, "$MIRROR"));
        report.add("restore_" + name, contest("restore", "$RESTORED", "mure volume restore $NAME", "$DATA"));
        report.add("move_" + name, contest("move", "$MOVED", "mure volume move $NAME a2", "$TARGET"));
        // Deleting one file after another takes longer than copying them.
        var _ = type("find $DATA $MIRROR $REPLACED $TARGET $WORK/mirror $WORK/extracted $RESTORED $MOVED"
                + " -mindepth 1 -maxdepth 1 | xargs -n 1 -P 32 rm -r");
    }

    /** Overwrites the beginning of a file. Half of each block is random, so that it compresses like ordinary data. */
    private void write(int file, int blocks, SplittableRandom random) throws IOException {
        Path path = Files.createDirectories(data.resolve("d" + file / FILES_PER_DIRECTORY)).resolve("f" + file);
        byte[] block = new byte[BLOCK_BYTES];
        try (OutputStream output = Files.newOutputStream(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            for (int i = 0; i < blocks; i++) {
                random.nextBytes(block);
                System.arraycopy(block, 0, block, BLOCK_BYTES / 2, BLOCK_BYTES / 2);
                output.write(block);
            }
        }
    }

    /** The peer is first, because Mure reads the files of the last second twice. */
    private Contest contest(String typed, String typedCopy, String command, String copy) {
        return new Contest().add("by_hand", () -> run(byHand, BY_HAND + typed, typedCopy))
                .add("mure", () -> run(mure, command, copy));
    }

    /** The result is a checksum of the copy's names, contents, owners, modes and times. */
    private Cost run(Meter meter, String line, String copy) throws IOException {
        // Mure deletes the extracted snapshot after the restore has returned.
        var _ = type("while [ -e $EXTRACTED ]; do sleep 0.1; done; sync -f $WORK");
        return meter.run(line).withResult(type("cd " + copy + " && ls d0/f0 && tar -c --sort=name * | cksum"));
    }

    private String type(String line) {
        return shell.startTyping(line).await(TIMEOUT).succeeded();
    }
}
