package dev.mure.it.bench;

import dev.mure.it.Specs;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.WatchServiceRequest;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Updates a service slot by slot and kills the leader during the rollout, which is watched through a surviving manager.
 */
final class InterruptedRollout {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String SERVICE = "rolled";
    private static final String FIRST_IMAGE = "redis:3.0.6";
    private static final String SECOND_IMAGE = "redis:3.0.7";
    private static final int TASKS = 20;
    /** Number of new tasks that run when the leader is killed, so that the update is well under way. */
    private static final int RUNNING_BEFORE_KILL = 3;

    private String image = FIRST_IMAGE;

    private InterruptedRollout() {}

    /** Creates the service and waits until all its tasks run. */
    static InterruptedRollout prepare(ClusterHarness cluster) throws InterruptedException {
        ServiceSpec spec = Specs.withMonitor(Specs.service(SERVICE, FIRST_IMAGE, TASKS), 1);
        cluster.control().create(spec);
        try (Progress progress = new Progress(cluster.awaitLeader(), 0, 1)) {
            progress.await(TASKS);
        }
        return new InterruptedRollout();
    }

    /**
     * Updates the service and kills the leader during the rollout. Returns the time from the kill until two more new
     * tasks run: the first may have been assigned to start before the kill, but not the second.
     */
    Duration killLeaderDuringUpdate(ManagerNode leader, ManagerNode survivor) throws InterruptedException {
        image = image.equals(FIRST_IMAGE) ? SECOND_IMAGE : FIRST_IMAGE;
        UpdateServiceResponse response = survivor.control().update(SERVICE, current -> Specs.withImage(current, image));
        try (Progress progress = new Progress(survivor, response.getIndex(), response.getRevision())) {
            progress.await(RUNNING_BEFORE_KILL);
            long killedNanos = System.nanoTime();
            leader.process().kill();
            progress.await(progress.running() + 2);
            Duration elapsed = Duration.ofNanos(System.nanoTime() - killedNanos);
            progress.await(TASKS);
            return elapsed;
        }
    }

    /** Watches the service and tracks the number of running tasks of one revision. */
    private static final class Progress implements AutoCloseable {

        private final ManagerNode manager;
        private final Thread watcher;
        private int running;
        private boolean closed;
        private @Nullable Throwable failure;

        Progress(ManagerNode manager, long index, long revision) {
            this.manager = manager;
            this.watcher = Thread.ofVirtual().name("rollout-watch").start(() -> watch(index, revision));
        }

        private void watch(long index, long revision) {
            try {
                manager.api()
                        .watch(WatchServiceRequest.newBuilder().setService(SERVICE).setMinIndex(index).build(),
                                progress -> onProgress(running(progress, revision)), TIMEOUT);
            } catch (IOException | RuntimeException e) {
                fail(e);
            }
        }

        private static int running(ServiceProgress progress, long revision) {
            return Math.toIntExact(progress.getTasksList().stream().map(TaskView::getTask)
                    .filter(task -> isRunning(task, revision)).count());
        }

        private static boolean isRunning(Task task, long revision) {
            return task.getRevision() == revision && task.getStatus().getState() == TaskState.TASK_STATE_RUNNING;
        }

        private synchronized boolean onProgress(int count) {
            running = count;
            notifyAll();
            return closed || count == TASKS;
        }

        private synchronized void fail(Throwable e) {
            failure = e;
            notifyAll();
        }

        synchronized int running() {
            return running;
        }

        /** Waits until at least {@code count} tasks run. */
        synchronized void await(int count) throws InterruptedException {
            long deadline = System.nanoTime() + TIMEOUT.toNanos();
            while (running < count) {
                if (failure != null || System.nanoTime() > deadline) {
                    throw new IllegalStateException("the update is at " + running + " of " + TASKS, failure);
                }
                wait(100);
            }
        }

        @Override
        public void close() {
            synchronized (this) {
                closed = true;
            }
            watcher.interrupt();
            try {
                watcher.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
