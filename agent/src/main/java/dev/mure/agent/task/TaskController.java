package dev.mure.agent.task;

import dev.mure.agent.files.FileContentCache;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NetworkAccess;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.task.TaskAction.Action;
import dev.mure.v1.Assignment;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.DesiredState;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Mount;
import dev.mure.v1.PortConfig;
import dev.mure.v1.TaskState;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What is known of one task: the newest order, its container, how far it is. All of that changes here, under one lock. What comes from
 * outside only wakes the thread of its {@link TaskSupervisor}, which then looks at all; an order that makes pointless what that thread is
 * doing interrupts it. Thread-safe.
 */
final class TaskController {

    private static final Logger log = LoggerFactory.getLogger(TaskController.class);

    private final String taskId;
    private final ContainerRuntime runtime;
    private final SupervisionSettings settings;
    private final TaskStatusReporter reports;
    private final Predicate<String> mayStartAfter;
    private final Thread supervisor;
    private final Semaphore news = new Semaphore(0);
    private final ShutdownDelayTimer shutdownDelay = new ShutdownDelayTimer();

    private final ReentrantLock lock = new ReentrantLock();
    // Guarded by lock.
    private Assignment assignment = Assignment.getDefaultInstance();
    private TaskState observed = TaskState.TASK_STATE_NEW;
    private ContainerState container;
    /** Its state is that of the time when it was found. */
    private Optional<ExistingContainer> made;
    /** That it was to be started and was not there. Holds until it is to be started again. */
    private boolean neverRan;
    private Optional<TaskFailure> fault = Optional.empty();
    private Optional<ContainerWatcher> watch = Optional.empty();
    private Action underWay = Action.WAIT;
    /** Why the registry of its image gave nothing when it was last asked; empty if it did. */
    private String registryTrouble = "";
    private boolean forgotten;
    private boolean closed;

    // Written under lock, read without.
    private volatile boolean ended;
    private volatile boolean held;
    private volatile boolean done;
    private volatile boolean newOrder;
    private volatile String predecessor = "";

    /**
     * Made idle; {@link #start} begins the supervision.
     *
     * @param container
     *            what is known of the task's container
     * @param found
     *            that container, if the runtime holds one
     * @param mayStartAfter
     *            whether a task may start after another one of this node, or after none if that is empty; must not block
     * @param handsOver
     *            whether a task of this node starts when that one has ended; must not block
     * @param onEnd
     *            called on the task's thread, without a lock, when the task has ended and again when it is done
     */
    TaskController(String taskId, NodeScope scope, ContainerRuntime runtime, FileContentCache files, NetworkAccess networks,
            StatusSink statuses,
            SupervisionSettings settings, ContainerState container, Optional<ExistingContainer> found,
            Predicate<String> mayStartAfter, Predicate<String> handsOver, Consumer<TaskController> onEnd) {
        this.taskId = taskId;
        this.runtime = runtime;
        this.settings = settings;
        this.mayStartAfter = mayStartAfter;
        reports = new TaskStatusReporter(taskId, runtime, statuses, handsOver);
        this.container = container;
        made = found;
        held = !(container instanceof ContainerState.Absent);
        supervisor = Thread.ofVirtual().name("task-" + taskId)
                .unstarted(new TaskSupervisor(this, scope, runtime, files, networks, reports, settings, onEnd));
    }

    String taskId() {
        return taskId;
    }

    /** How long the task was seen in its shutdown delay. */
    Duration shutdownDelay() {
        return shutdownDelay.elapsed();
    }

    void start() {
        supervisor.start();
    }

    /**
     * Takes the newest order and what the managers know. Does not block.
     *
     * @param begins
     *            whether a session begins with it: managers that know less than they were told then have lost it, as after a restore from
     *            a backup, and are told again
     * @return false when the supervision is over: the task needs a new one
     */
    boolean deliver(Assignment newest, boolean begins) {
        lock.lock();
        try {
            if (done) {
                return false;
            }
            newOrder = newest.getDesired().getState() != assignment.getDesired().getState();
            boolean newLogin = newest.hasRegistryLogin()
                    && !newest.getRegistryLogin().equals(assignment.getRegistryLogin());
            shutdownDelay.note(newest.getShutdownDelayed(), System.nanoTime());
            assignment = newest;
            if (newLogin && underWay == Action.PREPARE && !registryTrouble.isEmpty()) {
                supervisor.interrupt(); // It may be given more than the one before.
            }
            predecessor = newest.getDesired().getStartAfterStopOf();
            forgotten = false;
            if (begins && TaskStateOrder.before(newest.getObserved(), observed)) {
                reports.repeat(observed);
            }
            observed = TaskStateOrder.further(observed, newest.getObserved());
            breakOffIfPointless();
        } finally {
            lock.unlock();
        }
        wake();
        return true;
    }

    /** Stops the task as if it were ordered. Does not block. */
    void shutDown() {
        Assignment present = assignment();
        boolean _ = deliver(present.toBuilder()
                .setDesired(DesiredState.newBuilder().setState(
                        TaskStateOrder.further(present.getDesired().getState(), TaskState.TASK_STATE_SHUTDOWN)))
                .build(), false);
    }

    /** The cluster's state no longer holds the task: its container goes, and nothing is reported. Does not block. */
    void forget() {
        lock.lock();
        try {
            forgotten = true;
            breakOffIfPointless();
        } finally {
            lock.unlock();
        }
        wake();
    }

    /** The cluster did not name the task. Without a container there is nothing that could get lost. Does not block. */
    void forgetIfAbsent() {
        lock.lock();
        try {
            forgotten |= container instanceof ContainerState.Absent && underWay == Action.WAIT;
        } finally {
            lock.unlock();
        }
        wake();
    }

    private void breakOffIfPointless() {
        if (TaskStateMachine.abandons(facts().desired(), underWay)) {
            supervisor.interrupt();
        }
    }

    /** Something that this task may wait for has happened. Takes no lock. */
    void wake() {
        news.release();
    }

    /** Ends the supervision; the container goes on as it is. Does not block. */
    void close() {
        lock.lock();
        try {
            closed = true;
            watch.ifPresent(ContainerWatcher::close);
        } finally {
            lock.unlock();
        }
        supervisor.interrupt();
    }

    /** Whether the task has ended and has no running container. */
    boolean hasEnded() {
        return ended;
    }

    /** Whether the runtime holds, or may hold, a container for it. */
    boolean isHeld() {
        return held;
    }

    /** Whether nothing is left of a task that the cluster's state no longer holds. */
    boolean isDone() {
        return done;
    }

    /** The task that has to end before this one starts; empty if none. */
    String predecessor() {
        return predecessor;
    }

    // --- For the supervisor's thread

    /** Waits until something has happened since the last call of {@link #next}. */
    void awaitNews() throws InterruptedException {
        news.acquire();
    }

    /** The same for a while; returns whether something has happened. */
    boolean awaitNews(Duration limit) throws InterruptedException {
        return news.tryAcquire(limit.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Whether another state is wanted than at the last {@link #begin}. */
    boolean hasNewOrder() {
        return newOrder;
    }

    /**
     * Looks at all that is known, reports what follows from it, and says what to do.
     *
     * @throws InterruptedException if the supervision was ended
     */
    Action next() throws InterruptedException {
        news.drainPermits();
        lock.lock();
        try {
            if (closed) {
                throw new InterruptedException();
            }
            watchIfRunning();
            TaskAction step = TaskStateMachine.next(facts());
            step.report().ifPresent(report -> {
                observed = report.state();
                reports.report(report, container, made, keepsData());
            });
            ended = TaskStateOrder.ended(observed) && !mayRun(container);
            held = !(container instanceof ContainerState.Absent);
            done = forgotten && !held;
            watchIfEnded();
            return step.action();
        } finally {
            lock.unlock();
        }
    }

    private boolean keepsData() {
        return assignment.getSpec().getContainer().getMountsList().stream()
                .anyMatch(mount -> mount.getType() == Mount.Type.VOLUME && !mount.getSource().isEmpty());
    }

    private TaskSnapshot facts() {
        if (forgotten) {
            TaskState known = TaskStateOrder.further(observed, TaskState.TASK_STATE_SHUTDOWN);
            return new TaskSnapshot(TaskState.TASK_STATE_REMOVE, known, container, neverRan, health(), false, fault);
        }
        return new TaskSnapshot(assignment.getDesired().getState(), observed, container, neverRan, health(),
                mayStartAfter.test(predecessor), fault);
    }

    private ContainerHealth health() {
        return made.map(ExistingContainer::health).orElseGet(ContainerHealth.None::new);
    }

    private static boolean mayRun(ContainerState container) {
        return container instanceof ContainerState.Running || container instanceof ContainerState.Unknown;
    }

    /** Refuses what an order made pointless since it was decided; from now on such an order interrupts the thread. */
    void begin(Action action) throws InterruptedException {
        lock.lock();
        try {
            newOrder = false;
            if (TaskStateMachine.next(facts()).action() != action) {
                throw new InterruptedException("pointless by now");
            }
            underWay = action;
            if (action == Action.PREPARE || action == Action.START) {
                container = new ContainerState.Unknown(); // If we never hear how it went, we have to look.
                held = true;
            }
            neverRan &= action != Action.START;
        } finally {
            lock.unlock();
        }
    }

    /** Reports why the preparation that is under way does not get on; with an empty line, that it does. Does not block. */
    void waitsForRegistry(String why) {
        lock.lock();
        try {
            boolean isNews = !registryTrouble.equals(why);
            registryTrouble = why;
            if (isNews && observed == TaskState.TASK_STATE_PREPARING) {
                reports.report(
                        new TaskAction.Report(observed, "preparing", why, FailureKind.FAILURE_KIND_NONE, !why.isEmpty()),
                        container, made, keepsData());
            }
        } finally {
            lock.unlock();
        }
    }

    /** What was begun is over; no order interrupts the thread any more. */
    void end() {
        lock.lock();
        try {
            underWay = Action.WAIT;
            Thread.interrupted(); // Meant for what is over now.
        } finally {
            lock.unlock();
        }
    }

    /** The runtime says what it holds for the task. */
    void found(Optional<ExistingContainer> now) {
        lock.lock();
        try {
            container = now.map(ExistingContainer::state).orElseGet(ContainerState.Absent::new);
            made = now;
            if (now.isEmpty()) {
                watch.ifPresent(ContainerWatcher::close);
                watch = Optional.empty();
            }
        } finally {
            lock.unlock();
        }
    }

    /** News of the container got lost: it has to be looked for. */
    void loseTrack() {
        lock.lock();
        try {
            container = new ContainerState.Unknown();
        } finally {
            lock.unlock();
        }
    }

    /**
     * The runtime could not do what was begun.
     *
     * @param tooLong
     *            whether it is time to stop hoping that the engine comes back
     */
    void failed(Action action, ContainerRuntimeException failure, boolean tooLong) {
        lock.lock();
        try {
            if (failure.kind() == ContainerRuntimeException.Kind.NO_SUCH_CONTAINER) {
                container = new ContainerState.Absent();
                made = Optional.empty();
                neverRan |= action == Action.START;
                return;
            }
            boolean mayPass = failure.kind() == ContainerRuntimeException.Kind.UNREACHABLE
                    || failure.kind() == ContainerRuntimeException.Kind.NO_SUCH_NETWORK;
            switch (action) {
                case PREPARE, START -> {
                    if (!mayPass) {
                        container =
                                action == Action.PREPARE ? new ContainerState.Absent() : new ContainerState.Created();
                    }
                    if (!mayPass || tooLong) {
                        fault = Optional.of(TaskFailure.of(failure));
                    }
                }
                case LOOK -> {
                    Optional<ExistingContainer> living = mayPass ? asReported() : Optional.empty();
                    if (living.isPresent()) {
                        container = living.get().state();
                        made = living;
                    } else if (tooLong) {
                        fault = Optional.of(TaskFailure.of(failure));
                    }
                }
                case STOP, REMOVE, WAIT -> {
                    // An order to end is never given up.
                }
            }
        } finally {
            lock.unlock();
        }
    }

    /** The container as an earlier agent reported it, if its process still lives. Its health is anybody's guess until the engine answers. */
    private Optional<ExistingContainer> asReported() {
        ContainerStatus reported = assignment.getContainer();
        ContainerRef ref = new ContainerRef(taskId, reported.getId());
        return observed == TaskState.TASK_STATE_RUNNING && reported.getPid() > 0
                && runtime.isProcessOf(ref, reported.getPid())
                        ? Optional.of(new ExistingContainer(ref, new ContainerState.Running(reported.getPid()),
                                new ContainerHealth.Starting(),
                                Optional.of(reported.getImageDigest()).filter(digest -> !digest.isEmpty()),
                                reported.getPortsList()))
                        : Optional.empty();
    }

    /** The newest order; an empty one before the first. */
    Assignment assignment() {
        lock.lock();
        try {
            return assignment;
        } finally {
            lock.unlock();
        }
    }

    /** Whether the container runs, as far as is known. */
    boolean runs() {
        lock.lock();
        try {
            return container instanceof ContainerState.Running;
        } finally {
            lock.unlock();
        }
    }

    /** The container that the runtime holds for the task. */
    ContainerRef container() {
        lock.lock();
        try {
            return made.map(ExistingContainer::container)
                    .orElseThrow(() -> new IllegalStateException("task " + taskId + " has no container"));
        } finally {
            lock.unlock();
        }
    }

    /** Its running container, if its service has that port published for the protocol. */
    Optional<ContainerRef> serving(PortConfig.Protocol protocol, int port) {
        lock.lock();
        try {
            return made.filter(_ -> container instanceof ContainerState.Running
                    && assignment.getEndpointPortsList().stream()
                            .anyMatch(known -> known.getTargetPort() == port
                                    && isUdp(known.getProtocol()) == isUdp(protocol)))
                    .map(ExistingContainer::container);
        } finally {
            lock.unlock();
        }
    }

    /** Its container, while that runs. */
    Optional<ContainerRef> running() {
        lock.lock();
        try {
            return made.filter(_ -> container instanceof ContainerState.Running).map(ExistingContainer::container);
        } finally {
            lock.unlock();
        }
    }

    static boolean isUdp(PortConfig.Protocol protocol) {
        return protocol == PortConfig.Protocol.UDP;
    }

    // --- For the threads of the container's watch

    private void watchIfRunning() {
        if (container instanceof ContainerState.Running(long pid) && watch.isEmpty() && made.isPresent()) {
            watch = Optional.of(
                    ContainerWatcher.ofRunning(made.get().container(), pid, made.get().health(), runtime, settings,
                            new News()));
        }
    }

    /** Only when the end is reported: then it stands, whatever becomes of the container. */
    private void watchIfEnded() {
        boolean hasRun = container instanceof ContainerState.Exited || container instanceof ContainerState.Lost;
        if (ended && hasRun && watch.isEmpty() && made.isPresent()) {
            watch = Optional.of(ContainerWatcher.ofEnded(made.get().container(), runtime, settings, new News()));
        }
    }

    private final class News implements ContainerWatcher.News {

        @Override
        public void ended(ContainerState end) {
            lock.lock();
            try {
                container = end;
                watch = Optional.empty();
            } finally {
                lock.unlock();
            }
            wake();
        }

        @Override
        public void healthIs(ContainerHealth now) {
            lock.lock();
            try {
                if (container instanceof ContainerState.Running) {
                    made = made.map(held -> held.withHealth(now));
                }
            } finally {
                lock.unlock();
            }
            wake();
        }

        @Override
        public void restarted() {
            lock.lock();
            try {
                log.warn("Task {} has ended, and somebody started its container again: stopping it", taskId);
                container = new ContainerState.Unknown();
                watch = Optional.empty();
            } finally {
                lock.unlock();
            }
            wake();
        }
    }
}
