package dev.mure.agent;

import dev.mure.agent.AgentAdminServer.LeaveHandler;
import dev.mure.agent.task.TaskRegistry;
import dev.mure.node.Deadline;
import dev.mure.node.RestartingLoop;
import dev.mure.v1.LeaveClusterResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes this agent leave the swarm. Notifies a manager, which replaces the node's tasks and sets their desired state to
 * SHUTDOWN; the agent works as usual until no task is left, and only then exits. If no manager is reachable, the agent
 * stays unless forced, in which case it stops its tasks itself.
 */
final class SwarmLeaver implements LeaveHandler {

    /** Sends the leave request to any of the cluster's managers. */
    interface ManagerClient {

        /**
         * Notifies a manager that this agent is leaving.
         *
         * @param stopped true if the agent has stopped serving
         * @throws IOException with a one-line reason if no manager could be notified
         */
        LeaveClusterResponse leave(boolean stopped) throws IOException;
    }

    private static final Logger log = LoggerFactory.getLogger(SwarmLeaver.class);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    /** Maximum time that the caller waits for the node to drain. Leaving continues after that. */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(7);
    /** Time without a response from any manager after which the agent leaves anyway, once its tasks have exited. */
    private static final Duration MANAGER_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration CONTAINER_REMOVAL_TIMEOUT = Duration.ofSeconds(20);

    private final TaskRegistry tasks;
    private final ManagerClient managers;
    private final Runnable endSession;
    private final AtomicBoolean started = new AtomicBoolean();
    private final CountDownLatch drained = new CountDownLatch(1);
    private volatile boolean forced;

    /**
     * Creates a leaver that has not started leaving.
     *
     * @param endSession called when the session is no longer needed
     */
    SwarmLeaver(TaskRegistry tasks, ManagerClient managers, Runnable endSession) {
        this.tasks = tasks;
        this.managers = managers;
        this.endSession = endSession;
    }

    @Override
    public void leave(boolean force) throws IOException, InterruptedException {
        if (!started.get()) {
            try {
                LeaveClusterResponse _ = managers.leave(false);
            } catch (IOException e) {
                if (!force) {
                    throw new IOException("could not notify any manager that this node is leaving: " + e.getMessage()
                            + ". Use `--force` to stop its tasks and leave anyway", e);
                }
                forced = true;
            }
            startLeaving();
        }
        boolean _ = drained.await(RESPONSE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Starts draining the node, once the cluster has recorded that it is leaving. Idempotent. */
    void startLeaving() {
        if (started.compareAndSet(false, true)) {
            log.info("Leaving the swarm; stopping this node's tasks");
            Thread.ofVirtual().name("departure").start(new RestartingLoop(this::drain, log::error));
        }
    }

    /** True once the node is drained and the session is no longer needed. */
    boolean isDrained() {
        return drained.getCount() == 0;
    }

    private void drain() {
        try {
            long lastContactNanos = System.nanoTime();
            if (forced) {
                tasks.shutDown();
            }
            while (!isDrained()) {
                try {
                    LeaveClusterResponse response = managers.leave(false);
                    lastContactNanos = System.nanoTime();
                    if (response.getTasks() == 0 && !response.getManaged()) {
                        drained.countDown();
                    }
                } catch (IOException e) {
                    boolean awaitingManagers =
                            !forced && System.nanoTime() - lastContactNanos < MANAGER_TIMEOUT.toNanos();
                    if (!awaitingManagers && tasks.haveAllTerminated()) {
                        log.warn("Cannot notify the managers that this node has left: {}", e.getMessage());
                        drained.countDown();
                    }
                }
                Thread.sleep(POLL_INTERVAL);
            }
            endSession.run();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Reports the node as having left, and removes its containers. Called after the session has closed. */
    void finish() throws InterruptedException {
        try {
            LeaveClusterResponse _ = managers.leave(true);
        } catch (IOException e) {
            log.warn("Cannot report shutdown; the managers will mark this node down after a timeout: {}",
                    e.getMessage());
        }
        tasks.removeAll();
        Deadline deadline = Deadline.after(CONTAINER_REMOVAL_TIMEOUT);
        while (!tasks.taskIdsWithContainer().isEmpty() && !deadline.isExpired()) {
            Thread.sleep(POLL_INTERVAL);
        }
        if (!tasks.taskIdsWithContainer().isEmpty()) {
            log.warn("Containers were not removed for tasks: {}", tasks.taskIdsWithContainer());
        }
    }
}
