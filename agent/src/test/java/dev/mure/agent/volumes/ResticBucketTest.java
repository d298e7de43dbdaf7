package dev.mure.agent.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.AgentResponse;
import dev.mure.v1.BackupRepository;
import dev.mure.v1.SnapshotResult;
import dev.mure.v1.VerifyOrder;
import dev.mure.v1.VolumeResult;
import dev.mure.v1.VolumeSnapshot;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a bucket that answers only some requests, with the system's restic and with the newest. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
@Tag("long")
@Tag("volumes")
class ResticBucketTest extends ResticTestBase {

    @Parameter
    boolean newest;

    private AgentNode only;
    private FaultyProxy proxy;
    private BackupRepository bucket;
    private BackupRepository known;
    private Path objects;

    @BeforeEach
    void startBucket() throws Exception {
        if (newest) {
            Path bin = Files.createDirectory(directory.resolve("newest"));
            Files.createSymbolicLink(bin.resolve("restic"), tool("restic"));
            searchPath = bin + ":" + searchPath;
        }
        only = node("only");
        only.fill("echo one > file");
        proxy = new FaultyProxy(URI.create(startS3().getS3()).getPort());
        bucket = s3("http://127.0.0.1:" + proxy.port() + "/bucket").toBuilder().setRegion("us-east-1").build();
        known = bucket.toBuilder().setMustExist(true).build();
        objects = directory.resolve("s3/bucket");
    }

    @AfterEach
    void stopProxy() throws IOException {
        if (proxy != null) {
            proxy.close();
        }
    }

    private VolumeResult backUp(BackupRepository repository) {
        return only.succeed(backup(only, repository), serve(only));
    }

    @Test
    void aListingSaysThatItLacksASnapshotAndTheOthersCanBeRestored() throws Exception {
        VolumeSnapshot older = snapshot(backUp(bucket));
        VolumeSnapshot newer = snapshot(backUp(bucket));
        AtomicBoolean once = new AtomicBoolean(true);
        proxy.notFound = request -> request.contains(newer.getId()) && once.getAndSet(false);
        assertThat(list(node("pruned"), bucket).getSnapshotsListed().getSnapshotsList()).as("after a second listing")
                .containsExactly(older, newer);
        sh(objects, "printf XXXX | dd conv=notrunc bs=1 seek=20 status=none of=db/snapshots/" + newer.getId());
        AgentNode fresh = node("fresh");

        AgentResponse listed = list(fresh, bucket);

        assertThat(listed.getSnapshotsListed().getSnapshotsList()).containsExactly(older);
        assertThat(listed.getError()).contains("unreadable snapshots", newer.getId().substring(0, 8));
        fresh.succeed(extract(bucket, older.getId()));

        proxy.denied = request -> request.contains("snapshots");
        assertThat(list(fresh, bucket).getError()).contains("Access Denied");
    }

    @Test
    void aSuccessorThatCannotBeReadIsAnErrorUnlessItMayNotExist() throws Exception {
        VolumeSnapshot older = snapshot(backUp(bucket));
        snapshot(backUp(bucket.toBuilder().setNumber(1).build()));
        BackupRepository searched = bucket.toBuilder().setSearchSuccessors(true).build();
        AgentNode fresh = node("fresh");
        proxy.denied = request -> request.matches(".*(~|%7E)([2-9]|1/db/snapshots/\\w).*");

        AgentResponse listed = list(fresh, searched);

        assertThat(listed.getSnapshotsListed().getSnapshotsList()).containsExactly(older);
        assertThat(listed.getError()).contains("/~1/db", "Access Denied");
        assertThat(listed.getSnapshotsListed().getFailedSuccessor()).isOne();
        assertThat(listed.getSnapshotsListed().getWrongPassword()).isFalse();

        proxy.denied = request -> request.matches(".*(~|%7E).*");
        assertThat(list(fresh, searched).getError()).isEmpty();
        assertThat(list(fresh, bucket.toBuilder().setPassword("other").build()).getSnapshotsListed().getWrongPassword())
                .isTrue();
    }

    @Test
    void aRepositoryHasVanishedOnlyIfItsServerWorks() throws Exception {
        VolumeSnapshot first = snapshot(backUp(bucket));
        proxy.notFound = _ -> true;

        SnapshotResult failed = backUp(known).getSnapshots(0);

        assertThat(failed.getDamaged()).as(failed.getError()).isFalse();
        assertThat(failed.getRetryable()).as(failed.getError()).isTrue();
        assertThat(only.execute(extract(known, first.getId())).getDamaged()).isFalse();
        assertThat(only.execute(order().setVerify(VerifyOrder.newBuilder().setRepository(known)).build()).getDamaged())
                .isFalse();

        AtomicBoolean once = new AtomicBoolean(true);
        proxy.notFound = request -> request.contains("/db/config") && once.getAndSet(false);
        assertThat(snapshot(backUp(known)).getRepositoryNumber()).isZero();
        assertThat(objects.resolve("~1")).doesNotExist();

        sh(objects, "rm -r db");
        SnapshotResult emptied = backUp(known).getSnapshots(0);
        assertThat(emptied.getDamaged()).as(emptied.getError()).isTrue();
        assertThat(backUp(bucket.toBuilder().setNumber(1).build()).getSnapshots(0).getChecked()).isTrue();
    }

    @Test
    void aLockThatMayNotBeDeletedStopsOnlyThePruning() throws Exception {
        snapshot(backUp(bucket));
        snapshot(backUp(bucket));
        holdLock(objects.resolve("db"), bucket.getPassword()).destroyForcibly().waitFor();
        // Restic 0.14 would retry each deletion of its own locks for a minute.
        String locks = newest ? "/locks/" : sh(objects, "ls db/locks").strip();
        proxy.denied = request -> request.startsWith("DELETE") && request.contains(locks);

        VolumeResult result = backUp(known);

        assertThat(list(only, bucket).getSnapshotsListed().getSnapshotsList()).hasSize(3).contains(snapshot(result));
        assertThat(result.getWarningsList()).singleElement().asString()
                .contains("not removed", "Access Denied", "allow deletions");
    }
}
