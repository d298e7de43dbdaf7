package dev.mure.manager.lifecycle.unlock;

import dev.mure.manager.api.control.trust.EncryptionKeys;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.KeyLock;
import dev.mure.manager.replication.raft.feed.StateFeed;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.RestartingLoop;
import java.io.IOException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the key file locked or unlocked according to the cluster's autolock setting, on a dedicated thread. */
public final class Autolock implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(Autolock.class);

    /** Rate-limits the checks, because the state changes often while the setting rarely does. */
    private static final Duration MIN_CHECK_INTERVAL = Duration.ofMillis(200);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(10);

    private final StateFeed feed;
    private final DataKeys keys;
    private final Thread thread =
            Thread.ofVirtual().name("autolock").unstarted(new RestartingLoop(this::run, log::error));

    public Autolock(StateFeed feed, DataKeys keys) {
        this.feed = feed;
        this.keys = keys;
    }

    public void start() {
        thread.start();
    }

    @Override
    public void close() {
        thread.interrupt();
    }

    private void run() {
        try {
            while (true) {
                ClusterState state = feed.current();
                if (reconcile(state)) {
                    Thread.sleep(MIN_CHECK_INTERVAL);
                    feed.awaitNewerThan(state);
                } else {
                    Thread.sleep(RETRY_DELAY);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean reconcile(ClusterState state) {
        try {
            if (state.cluster().isPresent()) {
                keys.lockWith(new KeyLock(EncryptionKeys.unlockKeyOf(state), state.index()));
            }
            return true;
        } catch (IOException e) {
            log.error("Failed to apply the autolock setting to the data keys: {}", e.toString());
            return false;
        }
    }
}
