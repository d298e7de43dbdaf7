package dev.mure.agent;

import com.google.common.collect.Comparators;
import dev.mure.agent.AgentAdminServer.LeaveHandler;
import dev.mure.agent.task.TaskRegistry;
import dev.mure.node.Deadline;
import dev.mure.node.RestartingLoop;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.LeaveClusterRequest;
import dev.mure.v1.LeaveClusterResponse;
import dev.mure.v1.LeaveSwarmRequest;
import dev.mure.v1.LeaveSwarmResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes this agent leave the swarm. Notifies a manager, waits for the handover, and then has the managers stop the
 * remaining tasks; the agent works as usual until no task is left, and only then exits. If no manager is reachable, the
 * agent stays unless forced, in which case it stops its tasks itself. Tasks that do not stop in time are reported, and
 * left behind if forced.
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
    /** Time that a working engine gets beyond the tasks' own, even if the handover has used up the minute. */
    private static final Duration STOP_MARGIN = Duration.ofSeconds(10);
    private static final Duration CONTAINER_REMOVAL_TIMEOUT = Duration.ofSeconds(20);

    private final TaskRegistry tasks;
    private final ManagerClient managers;
    private final Supplier<String> engineProblem;
    private final Runnable endSession;
    private final AtomicBoolean started = new AtomicBoolean();
    private final CountDownLatch drained = new CountDownLatch(1);
    private final CountDownLatch left = new CountDownLatch(1);
    private final Duration handoverTimeout;
    private volatile boolean forceRequested;
    private volatile boolean withoutManagers;
    private volatile boolean abandonsTasks;
    /** The reason why the node has not left in time; empty until then. */
    private volatile String overdue = "";
    /** The longest time that a task may need to stop. Accessed only by the thread that drains. */
    private Duration longestStop = Duration.ZERO;
    private volatile List<String> warnings = List.of();

    /**
     * Creates a leaver that has not started leaving.
     *
     * @param engineProblem returns an empty string while the engine responds
     * @param endSession called when the session is no longer needed
     */
    SwarmLeaver(TaskRegistry tasks, ManagerClient managers, Supplier<String> engineProblem, Runnable endSession,
            Duration handoverTimeout) {
        this.handoverTimeout = handoverTimeout;
        this.tasks = tasks;
        this.managers = managers;
        this.engineProblem = engineProblem;
        this.endSession = endSession;
    }

    @Override
    public LeaveSwarmResponse leave(LeaveSwarmRequest request) throws IOException, InterruptedException {
        boolean force = request.getForce();
        Deadline responseDeadline = Deadline.after(RESPONSE_TIMEOUT);
        String refusal = "";
        try {
            refusal = notifyManagers(!force && !request.getDiscardData());
        } catch (IOException e) {
            if (!force) {
                throw new IOException("could not notify any manager that this node is leaving: " + e.getMessage()
                        + ". Use `--force` to stop its tasks and leave anyway", e);
            }
            withoutManagers = true;
            warnings = List.of("no manager could be notified, so this node's tasks stop without a handover; its"
                    + " volumes stay on the machine's disk");
        }
        if (!refusal.isEmpty()) {
            throw new IOException(refusal);
        }
        if (force) {
            forceRequested = true;
        }
        // The caller learns at once that the leave has become overdue, but one that ignores it must not spin.
        boolean returnsIfOverdue = !force && overdue.isEmpty();
        startLeaving();
        boolean hasLeft = false;
        while (!hasLeft && !responseDeadline.isExpired() && (!returnsIfOverdue || overdue.isEmpty())) {
            hasLeft = left.await(POLL_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
        }
        return LeaveSwarmResponse.newBuilder().addAllWarnings(warnings).setInProgress(!hasLeft)
                .setOverdue(isDrained() ? "" : overdue).build();
    }

    /** Returns the reason why the managers keep this node; empty if it may leave. */
    private String notifyManagers(boolean keepData) throws IOException, InterruptedException {
        Deadline deadline = Deadline.after(NOTIFY_TIMEOUT);
        while (!started.get()) {
            try {
                LeaveClusterResponse response = managers.leave(HAND_OVER.toBuilder().setKeepData(keepData).build());
                warnings = response.getWarningsList();
                return response.getRefusal();
            } catch (IOException e) {
                if (deadline.isExpired() && !started.get()) {
                    throw e;
                }
                Thread.sleep(POLL_INTERVAL);
            }
        }
        return "";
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
            long startNanos = System.nanoTime();
            if (withoutManagers) {
                tasks.shutDown();
            } else {
                awaitHandover();
            }
            long stopNanos = System.nanoTime();
            long lastContactNanos = stopNanos;
            while (!isDrained()) {
                try {
                    LeaveClusterResponse response = managers.leave(LeaveClusterRequest.getDefaultInstance());
                    lastContactNanos = System.nanoTime();
                    longestStop = Comparators.max(longestStop, Duration.ofMillis(response.getMaxStopMillis()));
                    if (response.getTasks() == 0 && !response.getManaged()) {
                        drained.countDown();
                    }
                } catch (IOException e) {
                    boolean awaitingManagers =
                            !withoutManagers && System.nanoTime() - lastContactNanos < MANAGER_TIMEOUT.toNanos();
                    if (!awaitingManagers && !withoutManagers) {
                        withoutManagers = true;
                        tasks.shutDown();
                    }
                    if (!awaitingManagers && tasks.haveAllTerminated()) {
                        log.warn("Cannot notify the managers that this node has left: {}", e.getMessage());
                        drained.countDown();
                    }
                }
                if (!isDrained()) {
                    checkDeadline(startNanos, stopNanos);
                }
                Thread.sleep(POLL_INTERVAL);
            }
            endSession.run();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void checkDeadline(long startNanos, long stopNanos) {
        longestStop = Comparators.max(longestStop, tasks.longestStop());
        long now = System.nanoTime();
        String problem = engineProblem.get();
        if (now - startNanos < longestStop.plus(handoverTimeout).toNanos()
                || (problem.isEmpty() && now - stopNanos < longestStop.plus(STOP_MARGIN).toNanos())) {
            return;
        }
        if (problem.isEmpty() && tasks.haveAllTerminated()) {
            overdue = "the managers have not released this node";
        } else {
            overdue = "this node's tasks have not stopped: "
                    + (problem.isEmpty() ? "the container engine does not end their containers" : problem);
        }
        if (forceRequested) {
            String warning = overdue + "; leaving anyway, so containers may remain";
            log.warn("{}", warning);
            warnings = Stream.concat(warnings.stream(), Stream.of(warning)).toList();
            abandonsTasks = true;
            drained.countDown();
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
        Deadline deadline = Deadline.after(abandonsTasks ? Duration.ZERO : CONTAINER_REMOVAL_TIMEOUT);
        while (!tasks.taskIdsWithContainer().isEmpty() && !deadline.isExpired()) {
            Thread.sleep(POLL_INTERVAL);
        }
        if (!tasks.taskIdsWithContainer().isEmpty()) {
            log.warn("Containers were not removed for tasks: {}", tasks.taskIdsWithContainer());
        }
    }
}
