package dev.mure.agent;

import dev.mure.node.Deadline;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.Handover;
import java.io.IOException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays the shutdown of the machine until other nodes have taken over its movable tasks and its requests. Never waits
 * for what cannot happen: without another node, a quorum, or a leader that knows handovers, it returns at once.
 */
final class ShutdownHandover {

    private static final Logger log = LoggerFactory.getLogger(ShutdownHandover.class);

    /** Load balancers need a few failed health checks to take the node out. */
    static final Duration HEALTH_CHECK_DELAY = Duration.ofSeconds(10);
    /** Allows for the election of another leader. */
    private static final Duration MANAGER_TIMEOUT = Duration.ofSeconds(5);
    /** A node that has no session cannot report its shutdown. */
    private static final Duration START_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    /** Gets the state of the handover from the leader. */
    @FunctionalInterface
    interface Managers {
        Handover handover() throws IOException;
    }

    private final Managers managers;
    private volatile boolean announced;

    ShutdownHandover(Managers managers) {
        this.managers = managers;
    }

    /** True once the node's description must report the shutdown. */
    boolean isAnnounced() {
        return announced;
    }

    /** Hands over, for at most the timeout. */
    void run(Duration timeout) throws InterruptedException {
        // On its own thread, because a call to a silent manager would otherwise exceed the timeout.
        Thread thread = Thread.ofVirtual().name("handover").start(this::handOver);
        if (!thread.join(timeout)) {
            log.warn("Shutting down before the handover has finished, after {}", GoDuration.format(timeout));
            thread.interrupt();
        }
    }

    private void handOver() {
        try {
            if (!managers.handover().getPossible()) {
                return;
            }
            log.info("The machine is shutting down; handing over its tasks");
            announced = true;
            Deadline start = Deadline.after(START_TIMEOUT);
            Handover state = poll();
            while (!state.getStarted() && state.getPossible() && !start.isExpired()) {
                state = poll();
            }
            Deadline unhealthy = Deadline.after(HEALTH_CHECK_DELAY);
            while (isPending(state, unhealthy)) {
                state = poll();
            }
            log.info("Handover finished; movable tasks that remain: {}", state.getRemainingTasks());
        } catch (IOException e) {
            log.warn("Shutting down without a handover: {}", e.getMessage());
        } catch (InterruptedException e) {
            log.debug("Handover timed out");
        }
    }

    /**
     * True while the handover is worth waiting for.
     *
     * @param unhealthy the time by which load balancers have noticed
     */
    static boolean isPending(Handover state, Deadline unhealthy) {
        return state.getStarted() && state.getPossible()
                && (state.getRemainingTasks() > 0 || (state.getServesDomains() && !unhealthy.isExpired()));
    }

    private Handover poll() throws IOException, InterruptedException {
        Deadline deadline = Deadline.after(MANAGER_TIMEOUT);
        while (true) {
            Thread.sleep(POLL_INTERVAL);
            try {
                return managers.handover();
            } catch (IOException e) {
                if (deadline.isExpired()) {
                    throw e;
                }
            }
        }
    }
}
