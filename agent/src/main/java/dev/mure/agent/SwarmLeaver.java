package dev.mure.agent;

import dev.mure.agent.AgentAdminServer.LeaveHandler;
import dev.mure.agent.task.TaskRegistry;
import dev.mure.node.Deadline;
import dev.mure.node.RestartingLoop;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.LeaveClusterRequest;
import dev.mure.v1.LeaveClusterResponse;
import dev.mure.v1.LeaveSwarmResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes this agent leave the swarm. Notifies a manager, waits for the handover, and then has the managers stop the
 * remaining tasks; the agent works as usual until no task is left, and only then exits. If no manager is reachable, the
 * agent stays unless forced, in which case it stops its tasks itself.
 */
final class SwarmLeaver implements LeaveHandler {

    /** Sends the leave request to any of the cluster's managers. */
    interface ManagerClient {

        /**
         * Notifies a manager that this agent is leaving.
         *
         * @throws IOException with a one-line reason if no manager could be notified
         */
        LeaveClusterResponse leave(LeaveClusterRequest request) throws IOException;
    }

    private static final Logger log = LoggerFactory.getLogger(SwarmLeaver.class);

    static final Duration HANDOVER_TIMEOUT = Duration.ofMinutes(1);

    private static final LeaveClusterRequest HAND_OVER = LeaveClusterRequest.newBuilder().setHandOver(true).build();
    private static final Duration HANDOVER_POLL_INTERVAL = Duration.ofMillis(500);
    /** Allows for an election, and for the news that this node's manager has left. */
    private static final Duration NOTIFY_TIMEOUT = Duration.ofSeconds(4);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    /** Maximum time that the caller waits for the node to leave. Leaving continues after that. */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(7);
    /** Time without a response from any manager after which the agent stops its tasks itself, and leaves. */
    private static final Duration MANAGER_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration CONTAINER_REMOVAL_TIMEOUT = Duration.ofSeconds(20);

    private final TaskRegistry tasks;
    private final ManagerClient managers;
    private final Runnable endSession;
    private final AtomicBoolean started = new AtomicBoolean();
    private final CountDownLatch drained = new CountDownLatch(1);
    private final CountDownLatch left = new CountDownLatch(1);
    private final Duration handoverTimeout;
    private volatile boolean forced;
    private volatile List<String> warnings = List.of();

    /**
     * Creates a leaver that has not started leaving.
     *
     * @param endSession called when the session is no longer needed
     */
    SwarmLeaver(TaskRegistry tasks, ManagerClient managers, Runnable endSession, Duration handoverTimeout) {
        this.handoverTimeout = handoverTimeout;
        this.tasks = tasks;
        this.managers = managers;
        this.endSession = endSession;
    }

    @Override
    public LeaveSwarmResponse leave(boolean force) throws IOException, InterruptedException {
        Deadline responseDeadline = Deadline.after(RESPONSE_TIMEOUT);
        try {
            notifyManagers();
        } catch (IOException e) {
            if (!force) {
                throw new IOException("could not notify any manager that this node is leaving: " + e.getMessage()
                        + ". Use `--force` to stop its tasks and leave anyway", e);
            }
            forced = true;
            warnings = List.of("no manager could be notified, so this node's tasks stop without a handover; its"
                    + " volumes stay on the machine's disk");
        }
        startLeaving();
        boolean hasLeft = left.await(responseDeadline.remaining().toNanos(), TimeUnit.NANOSECONDS);
        return LeaveSwarmResponse.newBuilder().addAllWarnings(warnings).setInProgress(!hasLeft).build();
    }

    private void notifyManagers() throws IOException, InterruptedException {
        Deadline deadline = Deadline.after(NOTIFY_TIMEOUT);
        while (!started.get()) {
            try {
                warnings = managers.leave(HAND_OVER).getWarningsList();
                return;
            } catch (IOException e) {
                if (deadline.isExpired() && !started.get()) {
                    throw e;
                }
                Thread.sleep(POLL_INTERVAL);
            }
        }
    }

    /** Starts draining the node, once the cluster has recorded that it is leaving. Idempotent. */
    void startLeaving() {
        if (started.compareAndSet(false, true)) {
            log.info("Leaving the swarm; handing over and stopping this node's tasks");
            Thread.ofVirtual().name("departure").start(new RestartingLoop(this::drain, log::error));
        }
    }

    /** True once the node is drained and the session is no longer needed. */
    boolean isDrained() {
        return drained.getCount() == 0;
    }

    /** Releases the callers of {@link #leave}, once the machine can join a cluster again. */
    void markLeft() {
        left.countDown();
    }

    private void awaitHandover() throws InterruptedException {
        Deadline deadline = Deadline.after(handoverTimeout);
        Deadline unhealthy = Deadline.after(ShutdownHandover.HEALTH_CHECK_DELAY);
        while (!deadline.isExpired()) {
            try {
                if (!ShutdownHandover.isPending(managers.leave(HAND_OVER).getHandover(), unhealthy)) {
                    return;
                }
            } catch (IOException e) {
                // The next leader continues the handover, but there is none after the last manager has left.
                if (tasks.haveAllTerminated()) {
                    return;
                }
            }
            Thread.sleep(HANDOVER_POLL_INTERVAL);
        }
        log.warn("Stopping the remaining tasks; the handover has not finished after {}",
                GoDuration.format(handoverTimeout));
    }

    private void drain() {
        try {
            if (forced) {
                tasks.shutDown();
            } else {
                awaitHandover();
            }
            long lastContactNanos = System.nanoTime();
            while (!isDrained()) {
                try {
                    LeaveClusterResponse response = managers.leave(LeaveClusterRequest.getDefaultInstance());
                    lastContactNanos = System.nanoTime();
                    if (response.getTasks() == 0 && !response.getManaged()) {
                        drained.countDown();
                    }
                } catch (IOException e) {
                    boolean awaitingManagers =
                            !forced && System.nanoTime() - lastContactNanos < MANAGER_TIMEOUT.toNanos();
                    if (!awaitingManagers && !forced) {
                        forced = true;
                        tasks.shutDown();
                    }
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
            LeaveClusterResponse _ = managers.leave(LeaveClusterRequest.newBuilder().setEnded(true).build());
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
