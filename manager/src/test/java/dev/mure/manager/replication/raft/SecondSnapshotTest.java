package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Guards against a Ratis bug: it ignores a snapshot that arrives while the member is still loading the previous one.
 * The log then starts after the second snapshot, the state ends at the first, and nothing is ever applied again.
 */
@Timeout(120)
@Tag("long")
@Tag("raft")
class SecondSnapshotTest {

    private static final int ENTRIES = 60;
    /** Maximum time to stall the loading of the first snapshot, so that Ratis can handle the second meanwhile. */
    private static final Duration LOAD_STALL = Duration.ofSeconds(1);

    @TempDir
    Path dir;

    @Test
    void loadsASnapshotThatArrivesWhileAnotherIsLoading() throws Exception {
        CountDownLatch installed = new CountDownLatch(2);
        CountDownLatch written = new CountDownLatch(1);
        AtomicBoolean first = new AtomicBoolean(true);
        try (TestCluster cluster = TestCluster.withFrequentSnapshots(dir).grow(3);
                LogHook _ = LogHook.when("org.apache.ratis.server.impl.SnapshotInstallationHandler",
                        "successfully install the entire snapshot", installed::countDown);
                // Ratis logs this after the state machine has loaded, but before it marks the reload as done.
                LogHook _ = LogHook.when("org.apache.ratis.server.impl.StateMachineUpdater", "appliedIndex: set",
                        () -> {
                            boolean _ = Uninterruptibles.awaitUninterruptibly(installed, LOAD_STALL);
                        })) {
            RaftMember offline = cluster.followers().getFirst();
            cluster.stop(offline);
            cluster.writeUntilPurged(cluster.leader(), ENTRIES);
            cluster.network().beforeLastSnapshotChunk(() -> {
                if (first.getAndSet(false)) {
                    cluster.writeUntilPurged(cluster.leader(), cluster.leader().feed().logIndex() + 1);
                    written.countDown();
                }
            });

            cluster.restart(offline);
            // On a busy host, the leader gives up on the held snapshot and sends others while the writes go on.
            assertThat(written.await(TestCluster.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)).isTrue();
            assertThat(installed.await(TestCluster.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)).isTrue();
            cluster.awaitConvergence();
        }
    }
}
