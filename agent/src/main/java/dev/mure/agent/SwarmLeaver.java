package dev.mure.agent;

import dev.mure.agent.AgentAdminServer.Leaving;
import dev.mure.agent.task.TaskRegistry;
import dev.mure.node.Deadline;
import dev.mure.v1.LeaveClusterResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How this agent leaves the swarm. It asks a manager, which replaces the node's tasks and orders them to stop, and goes on as usual until
 * none is left; only then it ends. Without managers it stays, unless it is forced: then it stops its tasks by itself.
 */
final class SwarmLeaver implements Leaving {

    /** A manager of the cluster. */
    interface Managers {

        /**
         * Tells one that this agent leaves.
         *
         * @param ended it serves no longer
         * @throws IOException with one line, if none was told
         */
        LeaveClusterResponse leave(boolean ended) throws IOException;
    }

    private static final Logger log = LoggerFactory.getLogger(SwarmLeaver.class);

    private static final Duration LOOK = Duration.ofMillis(100);
    /** How long whoever asked waits for the end; it comes also later. */
    private static final Duration ANSWER = Duration.ofSeconds(7);
    /** Without managers it waits so long for them when its own tasks have ended. */
    private static final Duration LAST_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration CONTAINERS_GO = Duration.ofSeconds(20);

    private final TaskRegistry tasks;
    private final Managers managers;
    private final Runnable endSession;
    private final AtomicBoolean begun = new AtomicBoolean();
    private final CountDownLatch empty = new CountDownLatch(1);
    private volatile boolean alone;

    /**
     * Of an agent that stays for now.
     *
     * @param endSession called when nothing is left to be done in a session
     */
    SwarmLeaver(TaskRegistry tasks, Managers managers, Runnable endSession) {
        this.tasks = tasks;
        this.managers = managers;
        this.endSession = endSession;
    }

    @Override
    public void leave(boolean force) throws IOException, InterruptedException {
        if (!begun.get()) {
            try {
                LeaveClusterResponse _ = managers.leave(false);
            } catch (IOException e) {
                if (!force) {
                    throw new IOException("no manager could be told that this node leaves: " + e.getMessage()
                            + ". Use `--force` to stop its tasks and leave all the same", e);
                }
                alone = true;
            }
            begin();
        }
        boolean _ = empty.await(ANSWER.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** The cluster knows that this node leaves. */
    void begin() {
        if (begun.compareAndSet(false, true)) {
            log.info("This node leaves the swarm: its tasks are stopped");
            Thread.ofVirtual().name("departure").start(this::untilEmpty);
        }
    }

    /** Whether nothing is left to be done in a session. */
    boolean isEmpty() {
        return empty.getCount() == 0;
    }

    private void untilEmpty() {
        try {
            long heard = System.nanoTime();
            if (alone) {
                tasks.shutDown();
            }
            while (!isEmpty()) {
                try {
                    LeaveClusterResponse left = managers.leave(false);
                    heard = System.nanoTime();
                    if (left.getTasks() == 0 && !left.getManaged()) {
                        empty.countDown();
                    }
                } catch (IOException e) {
                    boolean patient = !alone && System.nanoTime() - heard < LAST_TIMEOUT.toNanos();
                    if (!patient && tasks.allEnded()) {
                        log.warn("The managers did not hear that this node has left: {}", e.getMessage());
                        empty.countDown();
                    }
                }
                Thread.sleep(LOOK);
            }
            endSession.run();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Has the containers removed and the node shown as one that has left. Called when the session has ended. */
    void finish() throws InterruptedException {
        try {
            LeaveClusterResponse _ = managers.leave(true);
        } catch (IOException e) {
            log.warn("The managers will miss this node before they take it for down: {}", e.getMessage());
        }
        tasks.forgetAll();
        Deadline end = Deadline.in(CONTAINERS_GO);
        while (!tasks.heldTaskIds().isEmpty() && !end.isOver()) {
            Thread.sleep(LOOK);
        }
        if (!tasks.heldTaskIds().isEmpty()) {
            log.warn("The containers of these tasks are still there: {}", tasks.heldTaskIds());
        }
    }
}
