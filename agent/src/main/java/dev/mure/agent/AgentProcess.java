package dev.mure.agent;

import dev.mure.agent.session.WrongClusterException;
import dev.mure.node.DataDirectory;
import dev.mure.trust.grpc.EnrolmentRefusedException;
import java.io.IOException;
import java.nio.channels.FileLock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lifecycle of the agent process: runs the agent until a signal arrives or its systemd service stops, then drains the
 * proxied connections. Must be used by the thread that exits the process.
 */
final class AgentProcess {

    private static final Logger log = LoggerFactory.getLogger(AgentProcess.class);

    /**
     * Maximum time for everything to stop except connections to published ports. Applies to those too if the node has
     * left the swarm.
     */
    private static final Duration END = Duration.ofSeconds(5);

    /**
     * Maximum number of processes that drain alongside their successors, because each holds the memory of a whole
     * agent.
     */
    private static final int MOST_REMAINING = 4;

    private final DataDirectory directory;
    private final Agent agent;
    private final Duration keepConnections;
    private final ServiceShell shell = new ServiceShell();
    private final Thread main = Thread.currentThread();
    private final CountDownLatch ended = new CountDownLatch(1);

    /**
     * @param drainTimeout maximum time for which the process keeps serving open connections after a signal has stopped
     *     the agent
     */
    AgentProcess(DataDirectory directory, Agent agent, Duration keepConnections) {
        this.directory = directory;
        this.agent = agent;
        this.keepConnections = keepConnections;
    }

    /**
     * @param lock the data directory's lock; released before draining, so that the next agent can start
     */
    void run(FileLock lock) throws WrongClusterException, EnrolmentRefusedException, IOException {
        Runtime.getRuntime().addShutdownHook(new Thread(this::endBySignal, "agent-signal"));
        shell.follow(this::endAgent);
        Duration rest = END;
        try (lock) {
            agent.run();
        } catch (InterruptedException e) {
            log.info("Ended; containers go on");
            rest = keepConnections;
        } finally {
            ended.countDown();
        }
        shell.end();
        Optional<FileLock> place = placeToRemain(directory);
        try {
            agent.keepConnections(place.isPresent() ? rest : END);
        } catch (InterruptedException e) {
            log.info("Ended what was still passed on");
        } finally {
            if (place.isPresent()) {
                place.get().close();
            }
        }
    }

    /** Acquires one of the locks that limit the number of draining processes; empty if all are taken. */
    static Optional<FileLock> placeToRemain(DataDirectory directory) throws IOException {
        for (int place = 1; place <= MOST_REMAINING; place++) {
            Optional<FileLock> lock = directory.lock("remaining-" + place);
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
    private void endBySignal() {
        endAgent();
        try {
            main.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Interrupts the agent, and halts the process if the agent does not stop in time. */
    private void endAgent() {
        main.interrupt();
        try {
            if (!ended.await(END.toMillis(), TimeUnit.MILLISECONDS)) {
                Runtime.getRuntime().halt(0);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
