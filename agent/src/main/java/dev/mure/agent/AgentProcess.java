package dev.mure.agent;

import dev.mure.agent.session.WrongClusterException;
import dev.mure.node.DataDirectory;
import dev.mure.node.template.GoDuration;
import dev.mure.trust.grpc.EnrolmentRejectedException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileLock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lifecycle of the agent process: runs the agent until a signal arrives or its systemd service stops, serves until a
 * restart's successor listens, and then drains the proxied connections. Must be used by the thread that exits the process.
 */
final class AgentProcess {

    private static final Logger log = LoggerFactory.getLogger(AgentProcess.class);

    /**
     * Maximum time for everything to stop except connections to published ports. Exceeds the sum of the steps' own
     * timeouts, because halting resets those connections.
     */
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(15);
    /** Applies if the node has left the swarm, or too many processes are draining. */
    private static final Duration SHORT_DRAIN_TIMEOUT = Duration.ofSeconds(5);

    /**
     * Maximum number of processes that drain alongside their successors, because each holds the memory of a whole
     * agent.
     */
    private static final int MAX_DRAINING_PROCESSES = 4;

    private final DataDirectory directory;
    private final Agent agent;
    private final RestartHandover restart;
    private final HandshakeMigration migration;
    private final Duration drainTimeout;
    private final Duration handoverTimeout;
    private final AtomicBoolean stopRequested = new AtomicBoolean();
    private final ServiceShell shell = new ServiceShell();
    private final Thread mainThread = Thread.currentThread();
    private final CountDownLatch stopped = new CountDownLatch(1);

    /**
     * @param drainTimeout maximum time for which the process keeps serving open connections after a signal has stopped
     *     the agent
     * @param handoverTimeout maximum delay of a shutdown of the machine
     */
    AgentProcess(DataDirectory directory, Agent agent, RestartHandover restart, HandshakeMigration migration,
            Duration drainTimeout, Duration handoverTimeout) {
        this.handoverTimeout = handoverTimeout;
        this.directory = directory;
        this.agent = agent;
        this.restart = restart;
        this.migration = migration;
        this.drainTimeout = drainTimeout;
    }

    /** The data directory's locks are released before draining, so that the next agent can start. */
    void run(FileLock successorLock, FileLock lock)
            throws WrongClusterException, EnrolmentRejectedException, IOException {
        Runtime.getRuntime().addShutdownHook(new Thread(this::onSignal, "agent-signal"));
        shell.onStopRequested(this::stopAgent);
        Duration timeout;
        try (successorLock;
                lock;
                ServiceWatchdog _ = ServiceWatchdog.forService(restart.sockets());
                Closeable _ = restart::releaseUnlessOffered) {
            restart.start();
            // The previous process may be killed before it has undone its change.
            restart.afterTakeover(migration::undo);
            timeout = runAgent();
            restart.onAgentStopped();
        } finally {
            stopped.countDown();
        }
        shell.exit();
        if (restart.hasOffered()) {
            try {
                serveUntilRelieved();
            } catch (InterruptedException e) {
                log.info("Interrupted; closing the ports and their connections");
                return;
            }
        }
        Optional<FileLock> permit = acquireDrainPermit(directory);
        try {
            agent.drainConnections(permit.isPresent() ? timeout : SHORT_DRAIN_TIMEOUT);
        } catch (InterruptedException e) {
            log.info("Drain interrupted; closing the remaining forwarded connections");
        } finally {
            if (permit.isPresent()) {
                permit.get().close();
            }
        }
    }

    /** Returns the time for which connections may drain afterwards. */
    private Duration runAgent() throws WrongClusterException, EnrolmentRejectedException, IOException {
        try {
            agent.run();
            return SHORT_DRAIN_TIMEOUT;
        } catch (InterruptedException e) {
            log.info("Agent stopped; containers keep running");
            return drainTimeout;
        }
    }

    private void serveUntilRelieved() throws IOException, InterruptedException {
        boolean relieved = restart.awaitSuccessor(shell, drainTimeout);
        migration.enable();
        try {
            agent.stopServing(relieved);
            restart.release();
        } finally {
            migration.undo();
        }
    }

    /** Acquires one of the locks that limit the number of draining processes; empty if all are taken. */
    static Optional<FileLock> acquireDrainPermit(DataDirectory directory) throws IOException {
        for (int permit = 1; permit <= MAX_DRAINING_PROCESSES; permit++) {
            Optional<FileLock> lock = directory.lock("remaining-" + permit);
            if (lock.isPresent()) {
                return lock;
            }
        }
        return Optional.empty();
    }

    /**
     * Shutdown hook. Blocks until the process exits by itself; otherwise the exit code would be 128 + the signal
     * number.
     */
    private void onSignal() {
        stopAgent();
        try {
            mainThread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Interrupts the agent, and halts the process if the agent does not stop in time. Only the first request waits for a
     * handover.
     */
    private void stopAgent() {
        try {
            if (!stopRequested.getAndSet(true) && stopped.getCount() > 0) {
                if (shell.isRestarting()) {
                    restart.markRestarting();
                } else {
                    agent.handOverIfShuttingDown(handoverTimeout);
                }
            }
            mainThread.interrupt();
            if (!stopped.await(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                log.warn("The agent has not stopped within {}; exiting, which resets its connections",
                        GoDuration.format(STOP_TIMEOUT));
                Runtime.getRuntime().halt(0);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
