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
 * The life of this process: that of its agent, until a signal or the end of its service, and then that of the connections which the agent passed
 * on. Belongs to the thread that ends the process.
 */
final class AgentProcess {

    private static final Logger log = LoggerFactory.getLogger(AgentProcess.class);

    /** For all but connections to published ports, and for these too when the node has left. */
    private static final Duration END = Duration.ofSeconds(5);

    /** So many may go on beside the agents after them: each keeps the memory of one. */
    private static final int MOST_REMAINING = 4;

    private final DataDirectory directory;
    private final Agent agent;
    private final Duration keepConnections;
    private final ServiceShell shell = new ServiceShell();
    private final Thread main = Thread.currentThread();
    private final CountDownLatch ended = new CountDownLatch(1);

    /** @param keepConnections for which it goes on at most when a signal has ended the agent */
    AgentProcess(DataDirectory directory, Agent agent, Duration keepConnections) {
        this.directory = directory;
        this.agent = agent;
        this.keepConnections = keepConnections;
    }

    /** @param lock of the data directory, which the next agent gets before the last connections have ended */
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

    /** Held until it is closed; empty if none is free. */
    static Optional<FileLock> placeToRemain(DataDirectory directory) throws IOException {
        for (int place = 1; place <= MOST_REMAINING; place++) {
            Optional<FileLock> lock = directory.lock("remaining-" + place);
            if (lock.isPresent()) {
                return lock;
            }
        }
        return Optional.empty();
    }

    /** The JVM would answer with 128 + signal if this returned before the process has ended by itself. */
    private void endBySignal() {
        endAgent();
        try {
            main.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** In time, whatever still hangs. */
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
