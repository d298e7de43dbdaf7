package dev.mure.agent;

import dev.mure.agent.network.CommandRunner;
import dev.mure.node.DataDirectory;
import dev.mure.node.ExponentialBackoff;
import dev.mure.node.ManagerUnit;
import dev.mure.node.StandbyFile;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.DesiredNodeState;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the node's {@link ManagerUnit} when the node is promoted. Never starts a manager that has already joined,
 * because an operator may have stopped it on purpose.
 */
final class ManagerStarter {

    private static final Logger log = LoggerFactory.getLogger(ManagerStarter.class);

    /** A start is retried, because it is a no-op while the manager of an earlier demotion is still exiting. */
    private static final ExponentialBackoff BACKOFF =
            new ExponentialBackoff(Duration.ofSeconds(1), Duration.ofMinutes(1));

    private final ManagerUnit unit;
    private final DataDirectory directory;
    private final Supplier<List<String>> managers;
    private final CommandRunner commands;
    private final Semaphore changes = new Semaphore(0);
    private volatile boolean promoted;

    /**
     * @param managers the current managers, as HOST:PORT
     */
    ManagerStarter(ManagerUnit unit, DataDirectory directory, Supplier<List<String>> managers,
            CommandRunner commands) {
        this.unit = unit;
        this.directory = directory;
        this.managers = managers;
        this.commands = commands;
    }

    /** Records the node's desired role. Does not block. */
    void onDesiredState(DesiredNodeState desired) {
        promoted = desired.getRole() == CertificateRole.CERTIFICATE_ROLE_MANAGER && !desired.getLeaving();
        changes.release();
    }

    /** Runs until the thread is interrupted. */
    void run() {
        try {
            while (true) {
                changes.acquire();
                startUntilJoined();
            }
        } catch (InterruptedException e) {
            log.debug("Manager starter stopped");
        }
    }

    private void startUntilJoined() throws InterruptedException {
        int retries = 0;
        while (poll()) {
            boolean changed = changes.tryAcquire(BACKOFF.delay(retries).toMillis(), TimeUnit.MILLISECONDS);
            retries = changed ? 0 : retries + 1;
        }
    }

    /** Starts the unit if necessary. Returns true if that may become necessary again without another promotion. */
    boolean poll() throws InterruptedException {
        return startIfNeeded() || isJoining();
    }

    /**
     * True until the promoted manager has joined. It creates its Raft identity earlier, discards the identity if the
     * join fails, and then exits if it reaches no manager, so it may have to be started again.
     */
    private boolean isJoining() {
        return promoted && new StandbyFile(directory).exists();
    }

    /** Starts the unit if the node is promoted and its manager has not joined. Returns true if it tried to. */
    private boolean startIfNeeded() throws InterruptedException {
        if (!promoted || Files.exists(directory.resolve(DataDirectory.MANAGER_IDENTITY))) {
            return false;
        }
        log.info("Starting {}: this node is promoted and its manager has not joined yet", unit.name());
        try {
            // The managers that the unit's options name may have been replaced since it last ran.
            new StandbyFile(directory).write(new StandbyFile.Contents(managers.get(), true));
            String _ = commands.run("systemctl", "start", "--no-block", unit.name());
        } catch (IOException e) {
            log.warn("Cannot start {}; will retry: {}", unit.name(), e.getMessage());
        }
        return true;
    }
}
