package dev.mure.manager.replication.raft.workarounds;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.TestCluster;
import dev.mure.manager.replication.raft.workarounds.PeerLogAppender.LatchedSignal;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LatchedSignalTest {

    private final LatchedSignal signal = new LatchedSignal("test");

    @Test
    void aSignalBeforeTheWaitIsNotLost() throws Exception {
        signal.signal();
        assertThat(signal.await(1, TimeUnit.HOURS)).isTrue();
    }

    @Test
    void multipleSignalsReleaseOnlyOneWait() throws Exception {
        signal.signal();
        signal.signal();
        assertThat(signal.await(1, TimeUnit.HOURS)).isTrue();
        assertThat(signal.await(1, TimeUnit.MILLISECONDS)).isFalse();
    }

    @Test
    void aSignalWakesAWaiter() throws Exception {
        Thread waiter = Thread.ofVirtual().start(() -> {
            try {
                signal.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        TestCluster.awaitTrue("the thread is waiting", () -> waiter.getState() == Thread.State.WAITING);
        signal.signal();
        assertThat(waiter.join(Duration.ofSeconds(20))).isTrue();
    }
}
