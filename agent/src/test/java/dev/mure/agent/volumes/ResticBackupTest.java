package dev.mure.agent.volumes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.features.ProtoTime;
import dev.mure.lab.FreePorts;
import dev.mure.v1.BackupRepository;
import dev.mure.v1.CopyRepositoryOrder;
import dev.mure.v1.DeleteRepositoryOrder;
import dev.mure.v1.ServeOrder;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumeResult;
import dev.mure.v1.VolumeSnapshot;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests backups and restores with restic, in a local repository and on an S3 server. */
@Tag("long")
@Tag("volumes")
class ResticBackupTest extends ResticTestBase {

    @Test
    void keepsTheNewestSnapshotsAndRestoresOneOnAThirdNode() throws Exception {
        AgentNode source = node("source");
        AgentNode keeper = node("keeper");
        Path data = source.fill(VARIED_FILES);
        source.apply(serve(keeper));
        assertThat(list(keeper, LOCAL).getSnapshotsListed().getSnapshotsList()).isEmpty();
        Instant began = Instant.now().minusSeconds(1);
        VolumeSnapshot first = snapshot(keeper.succeed(backup(source, LOCAL)));
        assertThat(ProtoTime.toInstant(first.getTime())).isBetween(began, Instant.now());
        assertThat(first.getSizeBytes()).isPositive();
        sh(data, "touch -r acl ../time; echo ACL > acl; touch -r ../time acl");
        String expected = describe(data);
        VolumeSnapshot second = snapshot(keeper.succeed(backup(source, LOCAL)));
        sh(data, "rm acl");
        holdLock(directory.resolve("keeper/volumes/cluster/db/repository")).destroyForcibly().waitFor();
        VolumeSnapshot third = snapshot(keeper.succeed(backup(source, LOCAL)));
        assertThat(list(keeper, LOCAL).getSnapshotsListed().getSnapshotsList()).containsExactly(second, third);

        assertThat(keeper.execute(extract(LOCAL, first.getId())).getError()).endsWith("no snapshot " + first.getId());
        VolumeOrder extract = extract(LOCAL, second.getId());
        keeper.succeed(extract);
        AgentNode target = node("target");
        keeper.apply(extract,
                order().setServe(ServeOrder.newBuilder().setReaderNodeId("target").setMirror(true)).build());
        target.succeed(pull(keeper, true));
        target.succeed(adopt());
        assertThat(describe(target.host().data(VOLUME))).isEqualTo(expected);

        await().until(() -> !Files.exists(directory.resolve("keeper/volumes/cluster/db/mirror")));
        keeper.succeed(order().setDeleteRepository(DeleteRepositoryOrder.getDefaultInstance()).build());
        assertThat(list(keeper, LOCAL).getSnapshotsListed().getSnapshotsList()).isEmpty();
    }

    @Test
    void aCopiedRepositoryKeepsItsSnapshotsAndOverwritesNoOther() throws Exception {
        AgentNode source = node("source");
        AgentNode target = node("target");
        source.fill("echo one > file");
        VolumeOrder serve =
                order().setServe(ServeOrder.newBuilder().setReaderNodeId("target").setRepositoryNumber(0)).build();
        VolumeOrder copy =
                order().setCopyRepository(CopyRepositoryOrder.newBuilder().setSource(source.source())).build();
        Path backups = directory.resolve("target/volumes/cluster/db");
        source.apply(serve);
        assertThat(target.execute(copy).getError()).endsWith("has vanished");
        target.apply();
        await().until(() -> !Files.exists(backups.resolve("incoming")));

        VolumeSnapshot saved = snapshot(source.succeed(backup(source, LOCAL), serve(source)));
        holdLock(directory.resolve("source/volumes/cluster/db/repository")).destroyForcibly().waitFor();
        sh(backups, "mkdir repository; echo unknown > repository/config");
        source.apply(serve);
        target.restart();
        assertThat(target.succeed(copy).getRepositoryNumber()).isEqualTo(1);
        source.apply();
        target.restart();
        assertThat(target.succeed(copy).getRepositoryNumber()).as("the repeated order").isEqualTo(1);

        assertThat(backups.resolve("repository/config")).hasContent("unknown");
        assertThat(backups.resolve("repository-1/locks")).isEmptyDirectory();
        target.succeed(extract(LOCAL.toBuilder().setNumber(1).build(), saved.getId()));
        assertThat(target.mirror().resolve("file")).hasContent("one");
    }

    @Test
    void aLocalRepositoryIsUnlockedOnlyIfItHasALock() throws Exception {
        wrap("restic", "echo \"$2\" >> " + directory + "/commands");
        AgentNode only = node("only");
        only.fill("echo one > file");
        Path repository = directory.resolve("only/volumes/cluster/db/repository");
        snapshot(only.succeed(backup(only, LOCAL), serve(only)));
        sh(directory, "rm commands");

        snapshot(only.succeed(backup(only, LOCAL), serve(only)));
        assertThat(Files.readAllLines(directory.resolve("commands")))
                .containsExactlyInAnyOrder("backup", "snapshots", "check");

        holdLock(repository).destroyForcibly().waitFor();
        VolumeOrder.Builder withoutPruning = backup(only, LOCAL).toBuilder();
        withoutPruning.getBackupBuilder().getKeepBuilder().setLast(3);
        snapshot(only.succeed(withoutPruning.build(), serve(only)));
        assertThat(repository.resolve("locks")).isEmptyDirectory();
    }

    /** Each end of the FIFO waits for the other. The wrapper models restic 0.14, which restores no holes. */
    @Test
    void aListingRunsBesideTheCheckOfABackupAndBesideTheMeasuringOfARestore() throws Exception {
        sh(directory, "mkfifo gate");
        wrap("restic", """
                case $2 in
                snapshots) : > %1$s/gate ;;
                check|stats) : < %1$s/gate ;;
                help) exit ;;
                esac""".formatted(directory));
        AgentNode only = node("only");
        only.fill("echo one > file");

        only.succeed(extract(LOCAL, snapshot(only.succeed(backup(only, LOCAL), serve(only))).getId()));

        assertThat(only.mirror().resolve("file")).hasContent("one");
    }

    /** Models restic 0.18 on a host with SELinux. */
    @Test
    void aRestoreLeavesSelinuxLabelsAlone() throws Exception {
        wrap("restic", """
                case "$*" in
                *help\\ restore) echo '      --exclude-xattr pattern'; exit ;;
                *--exclude-xattr=security.selinux*)
                    for word; do shift; case $word in --exclude-xattr=*) ;; *) set -- "$@" "$word" ;; esac; done ;;
                *--target=*) echo 'ignoring error for /data: security.selinux: permission denied' >&2; exit 1 ;;
                esac""");
        AgentNode only = node("only");
        only.fill("echo one > file");
        VolumeSnapshot saved = snapshot(only.succeed(backup(only, LOCAL), serve(only)));

        assertThat(only.execute(extract(LOCAL, saved.getId())).getError()).isEmpty();
    }

    @Test
    void anIncompleteSnapshotIsNotKept() throws Exception {
        wrap("restic", "case \"$*\" in *backup\\ --host*) $REAL \"$@\"; echo unreadable >&2; exit 3;; esac");
        AgentNode only = node("only");
        only.fill("echo one > file");

        assertThat(only.succeed(backup(only, LOCAL), serve(only)).getSnapshots(0).getError()).endsWith("unreadable");

        assertThat(list(only, LOCAL).getSnapshotsListed().getSnapshotsList()).isEmpty();
    }

    @Test
    void theRetentionLeavesOtherSeriesAlone() throws Exception {
        AgentNode only = node("only");
        only.fill("echo data > file");
        List<VolumeSnapshot> saved = new ArrayList<>();
        for (String series : List.of("first-1", "second-1", "second-1")) {
            VolumeOrder.Builder order = backup(only, LOCAL).toBuilder();
            order.getBackupBuilder().setSeries(series).getKeepBuilder().setLast(1);
            saved.add(snapshot(only.succeed(order.build(), serve(only))));
        }
        assertThat(list(only, LOCAL).getSnapshotsListed().getSnapshotsList())
                .containsExactly(saved.get(0), saved.get(2))
                .extracting(VolumeSnapshot::getSeries).containsExactly("first-1", "second-1");
    }

    @Test
    void aNodeRunsTwoBackupsAtOnce() throws Exception {
        sh(directory, "mkfifo gate; mkdir waiting");
        wrap("restic", "case \"$*\" in *unlock) touch " + directory + "/waiting/$$; cat " + directory + "/gate;; esac");
        AgentNode only = node("only");
        List<VolumeOrder> orders = new ArrayList<>();
        for (String volume : List.of("a", "b", "c")) {
            only.host().create(volume, Map.of());
            orders.add(serve(only).toBuilder().setVolume(volume).build());
            orders.add(backup(only, LOCAL).toBuilder().setVolume(volume).build());
        }

        only.apply(orders.toArray(VolumeOrder[]::new));

        await().atMost(TIMEOUT).during(Duration.ofSeconds(3))
                .until(() -> sh(directory, "ls waiting").lines().count() == 2);
        sh(directory, ": > gate");
        await().atMost(TIMEOUT).until(() -> sh(directory, "ls waiting").lines().count() == 3);
    }

    @Test
    void aBackupOnS3NeedsOnlyItsAddressCredentialsAndPassword() throws Exception {
        BackupRepository s3 = startS3();
        AgentNode only = node("only");
        Path data = only.fill(VARIED_FILES);
        assertThat(list(only, s3).getError()).isEmpty();
        VolumeSnapshot saved = snapshot(only.succeed(backup(only, s3), serve(only)));

        String restic = "AWS_ACCESS_KEY_ID=" + s3.getAccessKeyId() + " AWS_SECRET_ACCESS_KEY=" + s3.getSecretAccessKey()
                + " RESTIC_PASSWORD=" + s3.getPassword() + " restic --no-cache -r s3:" + s3.getS3() + "/db ";
        sh(directory, restic + "restore latest --target plain");
        assertThat(describe(directory.resolve("plain/data"))).isEqualTo(describe(data));
        assertThat(sh(directory, restic + "snapshots --json")).doesNotContain(directory.toString());

        AgentNode other = node("other");
        assertThat(list(other, s3).getSnapshotsListed().getSnapshotsList()).containsExactly(saved);
        other.succeed(extract(s3, saved.getId().substring(0, 8)));
        other.succeed(adopt());
        assertThat(describe(other.host().data(VOLUME))).isEqualTo(describe(data));

        VolumeResult failed = only.succeed(backup(only, s3.toBuilder().setPassword("wrong-password").build(),
                s3.toBuilder().clearAccessKeyId().build()), serve(only));
        assertThat(failed.getSnapshots(0).getError())
                .isEqualTo("wrong password for repository s3:" + s3.getS3() + "/db");
        assertThat(failed.getSnapshots(1).getError()).endsWith("is empty or is not text");
        repositoryTimeout = Duration.ofSeconds(5);
        assertThat(list(node("refused"), s3.toBuilder().setSecretAccessKey("wrong-key").build()).getError())
                .startsWith("repository s3:").doesNotContain("wrong-key", s3.getAccessKeyId(), "\n");
    }

    @Test
    void anUnreachableServerAndAFullDiskEachGiveOneLine() throws Exception {
        repositoryTimeout = Duration.ofSeconds(2);
        AgentNode impatient = node("impatient");
        String address = "http://127.0.0.1:" + FreePorts.next() + "/bucket";
        assertThat(list(impatient, s3(address)).getError()).startsWith("repository s3:" + address + "/db")
                .containsAnyOf("does not respond within 2s", "connection refused");

        repositoryTimeout = TIMEOUT;
        AgentNode only = node("only");
        only.fill("head -c 2000000 /dev/urandom > file");
        Path repository = Files.createDirectories(directory.resolve("only/volumes/cluster/db/repository"));
        sh(directory, "mount -t tmpfs -o size=256k tmpfs " + repository);
        try {
            assertThat(only.succeed(backup(only, LOCAL), serve(only)).getSnapshots(0).getError())
                    .startsWith("not enough disk space for restic with repository " + repository);
        } finally {
            sh(directory, "umount -l " + repository);
        }
    }
}
