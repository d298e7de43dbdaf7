package dev.mure.agent.task;

import dev.mure.agent.error.CodedError;
import dev.mure.agent.files.FileContentCache;
import dev.mure.agent.logs.SavedLogs;
import dev.mure.agent.runtime.AttachedRun;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.DiskMonitor;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NetworkAccess;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.images.PushedImageProvider;
import dev.mure.agent.task.TaskAction.Action;
import dev.mure.node.RestartingLoop;
import dev.mure.v1.Assignment;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.ContainerStatus.ProvisionalHealth;
import dev.mure.v1.DesiredState;
import dev.mure.v1.FailedHook;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Mount;
import dev.mure.v1.PortConfig;
import dev.mure.v1.RunCommand;
import dev.mure.v1.TaskState;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the state of one task under one lock: its latest assignment, its container and its observed state. External
 * events only update this state and wake the thread of the {@link TaskSupervisor}, which then re-evaluates everything.
 * An assignment that makes the current action obsolete interrupts that thread. Thread-safe.
 */
final class TaskController {

    private static final Logger log = LoggerFactory.getLogger(TaskController.class);

    /** The status message of a preparation that has no more specific step to report. */
    static final String PREPARING = "preparing";

    private final String taskId;
    private final ContainerRuntime runtime;
    private final SupervisionSettings settings;
    private final TaskStatusReporter reporter;
    private final StopRecords stops;
    private final Predicate<String> mayStartAfter;
    private final Thread supervisor;
    private final Semaphore events = new Semaphore(0);
    private final ShutdownDelayTimer shutdownDelay = new ShutdownDelayTimer();
    private final ResidualDrain residualDrain = new ResidualDrain();
    private final OneOffClient client = new OneOffClient();

    // Guarded by this.
    private Assignment assignment = Assignment.getDefaultInstance();
    private TaskState observed = TaskState.TASK_STATE_NEW;
    private final TrackedContainer container;
    private final TaskProbes probes;
    private Optional<ContainerWatcher> watcher = Optional.empty();
    private Optional<ContainerProcess> lastWatched = Optional.empty();
    private Action currentAction = Action.WAIT;
    /** The reason why the last request to the image's registry failed, if it did. */
    private CodedError registryError = CodedError.NONE;
    private String prepareStep = PREPARING;
    private boolean deleted;
    private boolean closed;

    // Written under the lock, read without it.
    private volatile boolean terminated;
    private volatile boolean present;
    private volatile boolean done;
    private volatile String predecessor = "";

    /**
     * Creates an idle controller; {@link #start} starts the supervision.
     *
     * @param container the known state of the task's container
     * @param found the container, if the runtime has one
     * @param mayStartAfter tests whether a task may start, given the id of its predecessor on this node, or an empty
     *     string if it has none; must not block
     * @param hasSuccessor tests whether another task on this node starts when the given task has terminated; must not
     *     block
     * @param onEnd called on the task's thread, without the lock, when the task has terminated and again when it is
     *     done
     */
    TaskController(String taskId, NodeScope scope, ContainerRuntime runtime, FileContentCache files,
            NetworkAccess networks, PushedImageProvider pushedImages, StatusSink statuses,
            SupervisionSettings settings, ContainerState container, Optional<ExistingContainer> found,
            Predicate<String> mayStartAfter, Predicate<String> hasSuccessor, Consumer<TaskController> onEnd,
            Optional<SavedLogs> savedLogs, DiskMonitor disks, StopRecords stops) {
        this.stops = stops;
        this.taskId = taskId;
        this.runtime = runtime;
        this.settings = settings;
        this.mayStartAfter = mayStartAfter;
        reporter = new TaskStatusReporter(taskId, runtime, statuses, hasSuccessor, stops, settings.outputTimeout());
        probes = new TaskProbes(scope, runtime, settings, events::release);
        this.container = new TrackedContainer(container, found);
        present = !this.container.isAbsent();
        supervisor = Thread.ofVirtual().name("task-" + taskId)
                .unstarted(new RestartingLoop(new TaskSupervisor(this, scope, runtime, files, networks, pushedImages,
                        reporter, settings, onEnd, savedLogs, disks, stops), log::error));
    }

    String taskId() {
        return taskId;
    }

    /** Returns how long the task was observed in its shutdown delay. */
    Duration shutdownDelay() {
        return shutdownDelay.elapsed();
    }

    /** Returns how long the task may still serve requests for a domain that its service has lost. */
    Duration residualDrain() {
        return residualDrain.remaining(System.nanoTime());
    }

    void start() {
        supervisor.start();
    }

    /**
     * Applies the latest assignment, including the observed state that the managers have. Does not block.
     *
     * @param initial true if the assignment is part of a session's initial list. If the managers then have an earlier
     *     state than was reported, they have lost it, for example in a restore from a backup, and the status is resent
     * @return false if the supervision has ended, so that the task needs a new controller
     */
    synchronized boolean deliver(Assignment latest, boolean initial) {
        if (done) {
            return false;
        }
        boolean newLogin = latest.hasRegistryLogin()
                && !latest.getRegistryLogin().equals(assignment.getRegistryLogin());
        shutdownDelay.update(latest.getShutdownDelayed(), System.nanoTime());
        residualDrain.update(assignment, latest, System.nanoTime());
        assignment = latest;
        reporter.adoptHooks(latest.getContainer());
        if (newLogin && currentAction == Action.PREPARE && !registryError.isNone()) {
            supervisor.interrupt(); // Retry the pull: the new login may have more permissions.
        }
        boolean cancelled = TaskStateOrder.requiresStop(latest.getDesired().getState());
        predecessor = cancelled ? "" : latest.getDesired().getStartAfterStopOf();
        deleted = false;
        boolean probesDiffer = observed == TaskState.TASK_STATE_RUNNING && probes.differsFrom(latest.getContainer());
        if (initial && (probesDiffer || TaskStateOrder.isBefore(latest.getObserved(), observed))) {
            reporter.resend(observed);
        }
        observed = TaskStateOrder.max(observed, latest.getObserved());
        interruptIfObsolete();
        wake();
        return true;
    }

    /** Connects a client; empty unless this is a one-off task that waits for one. Does not block. */
    synchronized Optional<AttachedRun> attach(RunCommand command) {
        return assignment.getOneOff() && !TaskStateOrder.requiresStop(snapshot().desired())
                ? client.attach(command, this::onClientGone)
                : Optional.empty();
    }

    private synchronized void onClientGone() {
        interruptIfObsolete();
        wake();
    }

    OneOffClient client() {
        return client;
    }

    /** Stops the task as if its desired state were SHUTDOWN. Does not block. */
    synchronized void shutDown() {
        assignment = assignment.toBuilder().setDesired(DesiredState.newBuilder()
                .setState(TaskStateOrder.max(assignment.getDesired().getState(), TaskState.TASK_STATE_SHUTDOWN)))
                .build();
        interruptIfObsolete();
        wake();
    }

    /**
     * Rejects the task if it is being prepared or waits to start. Reports that itself, because the task's own thread may
     * hang. Does not block.
     */
    synchronized void rejectUnlessStarted(TaskFailure failure) {
        if (observed == TaskState.TASK_STATE_PREPARING || observed == TaskState.TASK_STATE_READY) {
            container.reject(failure);
            report(TaskStateMachine.failureReport(observed, failure));
            observed = TaskState.TASK_STATE_REJECTED;
            wake();
        }
    }

    /**
     * Marks the task as deleted from the cluster state: its container is removed, and no status is reported. Does not
     * block.
     */
    synchronized void markDeleted() {
        deleted = true;
        interruptIfObsolete();
        wake();
    }

    /**
     * Handles a task that the managers did not list: marks it as deleted only if it has no container, because then
     * nothing can be lost. Does not block.
     */
    synchronized void markDeletedIfAbsent() {
        deleted |= container.isAbsent() && currentAction == Action.WAIT;
        wake();
    }

    private void interruptIfObsolete() {
        if (TaskStateMachine.shouldAbort(snapshot().desired(), currentAction)) {
            supervisor.interrupt();
        }
    }

    /** Wakes the supervisor after an event that the task may be waiting for. Takes no lock. */
    void wake() {
        events.release();
    }

    /** Stops the supervision and leaves the container as it is. Does not block. */
    synchronized void close() {
        closed = true;
        probes.stop();
        watcher.ifPresent(ContainerWatcher::close);
        supervisor.interrupt();
    }

    /** Returns true if the task is in a terminal state and has no running container. */
    boolean hasTerminated() {
        return terminated;
    }

    /** Returns true if the runtime has, or may have, a container for the task. */
    boolean hasContainer() {
        return present;
    }

    /** Returns true if the task was deleted from the cluster state and its container is gone. */
    boolean isDone() {
        return done;
    }

    /** Returns the id of the task that must terminate before this one starts; empty if there is none. */
    String predecessor() {
        return predecessor;
    }

    // --- Called by the supervisor thread

    /** Blocks until an event has occurred since the last call of {@link #next}. */
    void awaitEvent() throws InterruptedException {
        events.acquire();
    }

    /** Waits for an event, and returns false on timeout. */
    boolean awaitEvent(Duration timeout) throws InterruptedException {
        return events.tryAcquire(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Returns the desired state; REMOVE if the task was deleted. */
    synchronized TaskState desiredState() {
        return snapshot().desired();
    }

    /**
     * Evaluates the current state, reports the resulting status, and returns the next action. First stops the process of a
     * container that the engine has lost, as after a change of its image store, because it still writes to its volumes.
     *
     * @throws InterruptedException if the controller was closed
     */
    Action next() throws InterruptedException {
        while (true) {
            Optional<ContainerProcess> lost;
            synchronized (this) {
                events.drainPermits();
                if (closed) {
                    throw new InterruptedException();
                }
                lost = lostProcess();
                if (lost.isEmpty()) {
                    return evaluate();
                }
            }
            log.warn("Task {}: the engine has lost its container, which still runs; stopping its process", taskId);
            lost.get().stop(runtime, TaskStopper.gracePeriod(assignment(), settings.defaultGrace()));
        }
    }

    private Action evaluate() {
        watchIfRunning();
        boolean probesChanged = probes.update(container, assignment, observed);
        TaskAction step = TaskStateMachine.next(snapshot());
        Optional<TaskAction.Report> report = step.report();
        if (report.isEmpty() && probesChanged) {
            report = TaskStateMachine.probesChanged(snapshot(), probes.ports().closed());
        }
        if (report.isPresent()) {
            report(report.get());
            observed = report.get().state();
        }
        terminated = TaskStateOrder.isTerminal(observed) && !container.mayBeRunning();
        if (terminated || container.permanentFailure().isPresent()) {
            client.onTerminated(container.state(), container.permanentFailure());
        }
        present = !container.isAbsent();
        done = deleted && !present;
        watchIfExited();
        return step.action();
    }

    private void report(TaskAction.Report report) {
        reporter.report(report, container.state(), container.existing(), probes, hasVolume());
    }

    private boolean hasVolume() {
        return assignment.getSpec().getContainer().getMountsList().stream()
                .anyMatch(mount -> mount.getType() == Mount.Type.VOLUME && !mount.getSource().isEmpty());
    }

    private TaskSnapshot snapshot() {
        ContainerHealth health = probes.health(container, assignment);
        if (!(health instanceof ContainerHealth.Unhealthy) && stops.progress(taskId).isPresent()) {
            // A signal cannot be taken back, even if the check passes again or a restarted agent has lost its result.
            health = new ContainerHealth.Unhealthy("it had already received its stop signal");
        } else if (health instanceof ContainerHealth.Unhealthy && TaskProbes.keepsUnhealthy(assignment)
                && stops.progress(taskId).isEmpty()) {
            // A kept task stays in its state until its check passes. If it exits meanwhile, that is its own doing.
            health = new ContainerHealth.Starting();
        }
        if (deleted) {
            TaskState known = TaskStateOrder.max(observed, TaskState.TASK_STATE_SHUTDOWN);
            return new TaskSnapshot(TaskState.TASK_STATE_REMOVE, known, container.state(), container.neverRan(), health,
                    false,
                    container.permanentFailure());
        }
        TaskState desired = assignment.getDesired().getState();
        if (assignment.getOneOff() && client.isOver(observed, container.state(), container.permanentFailure())) {
            desired = TaskStateOrder.max(desired, TaskState.TASK_STATE_SHUTDOWN);
        }
        return new TaskSnapshot(desired, observed, container.state(), container.neverRan(), health,
                mayStartAfter.test(predecessor), container.permanentFailure());
    }

    /**
     * Marks an action as in progress, or throws if it has become obsolete since it was chosen. From now on an
     * assignment that makes it obsolete interrupts the thread.
     */
    synchronized void beginAction(Action action) throws InterruptedException {
        if (TaskStateMachine.next(snapshot()).action() != action) {
            throw new InterruptedException("the action is obsolete");
        }
        currentAction = action;
        if (action == Action.PREPARE || action == Action.START) {
            container.onCallStarted(action);
            present = true;
        }
    }

    /**
     * Reports the step of the current preparation, and why it is waiting for the image's source;
     * {@link CodedError#NONE} reports that it is progressing. Does not block.
     */
    synchronized void onPrepareProgress(String step, CodedError reason) {
        boolean changed = !registryError.equals(reason) || !prepareStep.equals(step);
        prepareStep = step;
        registryError = reason;
        if (!reason.isNone()) {
            client.onCannotStart(reason.text());
        }
        if (changed && observed == TaskState.TASK_STATE_PREPARING) {
            report(new TaskAction.Report(observed, step, reason, FailureKind.FAILURE_KIND_NONE, !reason.isNone()));
        }
    }

    /** True if the task was asked to stop. False if it is stopped for being unhealthy, or for running after its end. */
    synchronized boolean isStopPlanned() {
        TaskSnapshot now = snapshot();
        return TaskStateOrder.requiresStop(now.desired()) && !now.isTerminal();
    }

    /** Reports that the stop hooks have begun or failed, at once, because the stop may take long. Does not block. */
    synchronized void reportHooks(Optional<FailedHook> failure) {
        reporter.noteHooks(failure);
        if (!snapshot().isTerminal()) {
            report(TaskAction.Report.progress(observed, "stopping"));
        }
    }

    /** Marks the current action as finished, so that assignments no longer interrupt the thread. */
    synchronized void endAction() {
        currentAction = Action.WAIT;
        Thread.interrupted(); // Clear an interrupt aimed at the finished action.
    }

    /** Records the container that the runtime returned for the task. */
    synchronized void updateContainer(Optional<ExistingContainer> latest) {
        container.update(latest);
        if (latest.isEmpty()) {
            watcher.ifPresent(ContainerWatcher::close);
            watcher = Optional.empty();
        }
    }

    /** Marks the container's state as unknown after a lost event, so that the runtime is queried again. */
    synchronized void invalidateContainerState() {
        container.setState(new ContainerState.Unknown());
    }

    /**
     * Handles the failure of a runtime call.
     *
     * @param retriesExhausted true if the engine has not recovered in time
     */
    synchronized void onFailure(Action action, ContainerRuntimeException failure, boolean retriesExhausted) {
        container.onFailure(action, failure, retriesExhausted, this::reportedContainer);
    }

    /**
     * Returns the container as an earlier agent reported it, if its process is still alive. Its health is unknown until
     * the engine responds.
     */
    private Optional<ExistingContainer> reportedContainer() {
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

    /** Returns the process of a container that the engine no longer has, if it still runs. */
    private Optional<ContainerProcess> lostProcess() {
        ContainerStatus reported = assignment.getContainer();
        return lastWatched.or(
                () -> Optional.of(new ContainerProcess(new ContainerRef(taskId, reported.getId()), reported.getPid())))
                .filter(process -> container.isAbsent() && process.isRunning(runtime));
    }

    /** Returns the latest assignment; the default instance before the first one. */
    synchronized Assignment assignment() {
        return client.applyTo(assignment);
    }

    /** Returns true if the container was last known to be running. */
    synchronized boolean isRunning() {
        return container.isRunning();
    }

    /** Returns the main process of the running container; otherwise 0. */
    synchronized long pid() {
        return container.state() instanceof ContainerState.Running(long pid) ? pid : 0;
    }

    /** Returns the container of a task that has run and terminated. */
    synchronized Optional<ContainerRef> endedContainer() {
        return container.existing().filter(_ -> terminated && container.hasRun()).map(ExistingContainer::container);
    }

    synchronized boolean hasFailed() {
        return observed == TaskState.TASK_STATE_FAILED;
    }

    /** Returns the task's container, which must exist. */
    synchronized ContainerRef container() {
        return container.existing().map(ExistingContainer::container)
                .orElseThrow(() -> new IllegalStateException("task " + taskId + " has no container"));
    }

    /** Returns the task's container if it is running and its service publishes the target port for the protocol. */
    synchronized Optional<ContainerRef> servingContainer(PortConfig.Protocol protocol, int port) {
        return container.running().filter(_ -> assignment.getEndpointPortsList().stream()
                .anyMatch(known -> known.getTargetPort() == port && isUdp(known.getProtocol()) == isUdp(protocol)));
    }

    /** Returns the task's container if it is running. */
    synchronized Optional<ContainerRef> runningContainer() {
        return container.running();
    }

    static boolean isUdp(PortConfig.Protocol protocol) {
        return protocol == PortConfig.Protocol.UDP;
    }

    // --- Container watching

    private void watchIfRunning() {
        if (watcher.isEmpty() && container.health() instanceof ContainerHealth.Starting) {
            // The engine does not know whether an adopted container has passed an early check, but its assignment does.
            if (!assignment.hasDesired() && !deleted) {
                return;
            }
            ProvisionalHealth reported = assignment.getContainer().getProvisionalHealth();
            if (reported != ProvisionalHealth.NOT_PROVISIONAL) {
                container.setHealth(new ContainerHealth.Provisional(reported == ProvisionalHealth.PASSING));
            }
        }
        Optional<ExistingContainer> existing = container.existing();
        if (container.state() instanceof ContainerState.Running(long pid) && watcher.isEmpty()
                && existing.isPresent()) {
            lastWatched = Optional.of(new ContainerProcess(existing.get().container(), pid));
            watcher = Optional.of(
                    ContainerWatcher.ofRunning(existing.get().container(), pid, existing.get().health(), runtime,
                            settings,
                            new WatcherListener()));
        }
    }

    /**
     * Watches for a restart only once the terminal state is reported: that state is final, whatever happens to the
     * container.
     */
    private void watchIfExited() {
        Optional<ExistingContainer> existing = container.existing();
        if (terminated && container.hasRun() && watcher.isEmpty() && existing.isPresent()) {
            watcher = Optional.of(
                    ContainerWatcher.ofExited(existing.get().container(), runtime, settings, new WatcherListener()));
        }
    }

    private final class WatcherListener implements ContainerWatcher.Listener {

        @Override
        public void onExit(ContainerState finalState) {
            synchronized (TaskController.this) {
                container.setState(finalState);
                watcher = Optional.empty();
            }
            wake();
        }

        @Override
        public void onHealthChange(ContainerHealth latest) {
            synchronized (TaskController.this) {
                container.setHealth(latest);
            }
            wake();
        }

        @Override
        public void onRestart() {
            synchronized (TaskController.this) {
                log.warn("Task {} has terminated, but its container was restarted externally; stopping it", taskId);
                container.setState(new ContainerState.Unknown());
                watcher = Optional.empty();
            }
            wake();
        }
    }
}
