package dev.mure.agent.task;

import dev.mure.agent.error.CodedError;
import dev.mure.agent.files.FileContentCache;
import dev.mure.agent.files.TaskFile;
import dev.mure.agent.files.UnusableFileException;
import dev.mure.agent.logs.SavedLogs;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.DiskMonitor;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NetworkAccess;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.RegistryLogins;
import dev.mure.agent.runtime.VolumeMarker;
import dev.mure.agent.runtime.VolumePresence;
import dev.mure.agent.runtime.images.PushedImageProvider;
import dev.mure.agent.task.TaskAction.Action;
import dev.mure.agent.task.probe.TaskProber;
import dev.mure.v1.Assignment;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The reconcile loop of one task: repeatedly gets the next action from the controller and has the runtime execute it.
 * Runs on the task's thread.
 */
final class TaskSupervisor implements Runnable {

    private static final Logger log = LoggerFactory.getLogger(TaskSupervisor.class);

    /**
     * A stopped task's log is saved once it has been left alone for this long, so that saving does not compete with the
     * update that stopped it. Waiting for the container's removal would lose the log to {@code docker system prune}.
     */
    private static final Duration SAVE_DELAY = Duration.ofSeconds(30);
    /** Maximum number of loads of a pushed image for one container. */
    private static final int MAX_LOADS = 3;

    private final TaskController task;
    private final NodeScope scope;
    private final ContainerRuntime runtime;
    private final FileContentCache files;
    private final NetworkAccess networks;
    private final PushedImageProvider pushedImages;
    private final TaskStatusReporter reporter;
    private final Optional<SavedLogs> savedLogs;
    private final DiskMonitor disks;
    private final SupervisionSettings settings;
    private final Consumer<TaskController> onEnd;
    private final TaskStopper stopper;
    private Backoff backoff;
    /** The desired state at the last failure. A different one need not wait for the backoff. */
    private TaskState desiredAtFailure = TaskState.TASK_STATE_NEW;
    private boolean terminationAnnounced;
    private boolean logSaved;
    /** After a failure, the log is tried again only before its container is removed. */
    private boolean saveAttempted;

    /**
     * @param onEnd called when the task has terminated and again when it is done
     */
    TaskSupervisor(TaskController task, NodeScope scope, ContainerRuntime runtime, FileContentCache files,
            NetworkAccess networks, PushedImageProvider pushedImages, TaskStatusReporter reporter,
            SupervisionSettings settings, Consumer<TaskController> onEnd, Optional<SavedLogs> savedLogs,
            DiskMonitor disks, StopRecords stops) {
        this.disks = disks;
        this.task = task;
        this.scope = scope;
        this.runtime = runtime;
        this.files = files;
        this.networks = networks;
        this.pushedImages = pushedImages;
        this.reporter = reporter;
        this.settings = settings;
        this.onEnd = onEnd;
        this.savedLogs = savedLogs;
        stopper = new TaskStopper(task, runtime, networks, stops, savedLogs.map(SavedLogs::hookLogs),
                settings.defaultGrace());
        backoff = Backoff.none(settings);
    }

    @Override
    public void run() {
        try {
            while (!task.isDone()) {
                reconcile();
            }
        } catch (InterruptedException e) {
            log.debug("Task {}: supervision closed", task.taskId());
        }
    }

    private void reconcile() throws InterruptedException {
        Action action = task.next();
        TaskState desired = task.desiredState();
        if (task.hasTerminated() && !terminationAnnounced) {
            terminationAnnounced = true;
            onEnd.accept(task);
        }
        reporter.flushPendingFailure();
        if (task.isDone()) {
            stopper.forget();
            onEnd.accept(task);
            // Last, because the disk may hang.
            savedLogs.ifPresent(logs -> logs.hookLogs().delete(task.taskId()));
        } else if (action == Action.WAIT) {
            backoff = Backoff.none(settings);
            awaitEventOrSaveLog();
        } else if (!backoff.isRetryDue() && desired == desiredAtFailure) {
            boolean _ = task.awaitEvent(backoff.retryAt().remaining());
        } else {
            if (action == Action.REMOVE) {
                saveLogBeforeRemoval();
            }
            perform(action, desired);
        }
    }

    private void awaitEventOrSaveLog() throws InterruptedException {
        if (saveAttempted || task.endedContainer().isEmpty() || task.assignment().getServiceId().isEmpty()) {
            task.awaitEvent();
        } else if (task.hasFailed() || !task.awaitEvent(SAVE_DELAY)) {
            saveLog(SavedLogs.Attempt.EARLY);
        }
    }

    /** Gives every log at least two attempts. */
    private void saveLogBeforeRemoval() throws InterruptedException {
        if (!saveAttempted) {
            saveLog(SavedLogs.Attempt.EARLY);
        }
        saveLog(SavedLogs.Attempt.BEFORE_REMOVAL);
    }

    private void saveLog(SavedLogs.Attempt attempt) throws InterruptedException {
        Optional<ContainerRef> ended = task.endedContainer();
        if (!logSaved && ended.isPresent() && savedLogs.isPresent()) {
            logSaved = savedLogs.get().save(task.assignment(), ended.get(), task.hasFailed(), attempt);
        }
        saveAttempted |= ended.isPresent();
    }

    private void perform(Action action, TaskState desired) {
        try {
            task.beginAction(action);
            switch (action) {
                case LOOK -> task.updateContainer(runtime.find(scope, task.taskId()));
                case PREPARE, START -> prepareOrStart(action);
                case STOP -> stopper.stop();
                case REMOVE -> {
                    runtime.remove(task.container());
                    task.updateContainer(Optional.empty());
                }
                case WAIT -> throw new IllegalStateException("nothing to do");
            }
            if (action != Action.LOOK) { // LOOK only determines the next action, so it is not progress.
                backoff = Backoff.none(settings);
            }
        } catch (ContainerRuntimeException e) {
            onFailure(action, desired, e);
        } catch (RuntimeException e) {
            log.error("Task {}: {} failed with an internal error", task.taskId(), action, e);
            // The outcome is unknown, as with an unreachable engine. The exception's message may contain a secret.
            onFailure(action, desired, new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE,
                    "internal error in the agent: see its log", e));
        } catch (InterruptedException e) {
            // Either an assignment made the action obsolete, or the agent is stopping; the next iteration handles both.
            log.debug("Task {}: {} interrupted", task.taskId(), action);
        } finally {
            task.endAction();
        }
    }

    private void onFailure(Action action, TaskState desired, ContainerRuntimeException failure) {
        desiredAtFailure = desired;
        if (backoff.hasNoFailures()) {
            log.warn("Task {}: {} failed: {}", task.taskId(), action, TaskStatusReporter.truncate(failure.reason()));
        }
        if (failure.kind() == ContainerRuntimeException.Kind.NO_SUCH_NETWORK) {
            networks.onNetworkMissing();
        }
        if (failure.kind() != ContainerRuntimeException.Kind.NO_SUCH_CONTAINER) {
            backoff = backoff.next();
        }
        task.onFailure(action, failure, backoff.isExhausted());
    }

    private void prepareOrStart(Action action) throws ContainerRuntimeException, InterruptedException {
        Optional<CodedError> hang = disks.hang();
        if (hang.isPresent()) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, hang.get());
        }
        try {
            if (action == Action.PREPARE) {
                task.updateContainer(Optional.of(prepare()));
            } else {
                start();
            }
        } catch (ContainerRuntimeException e) {
            // Without a response, the engine may still start the container.
            throw e.kind() == ContainerRuntimeException.Kind.UNREACHABLE ? e : disks.attribute(e);
        }
    }

    /** Loads a pushed image whenever the engine lacks it: a prune may remove it at any time, even just after a load. */
    private ExistingContainer prepare() throws ContainerRuntimeException, InterruptedException {
        for (int loads = 0;; loads++) {
            ContainerRequest request = TaskProber.adapt(request());
            VolumePresence.require(runtime, task.assignment());
            try {
                return runtime.prepare(scope, request,
                        problem -> task.onPrepareProgress(TaskController.PREPARING, problem));
            } catch (ContainerRuntimeException e) {
                if (e.kind() != ContainerRuntimeException.Kind.IMAGE_NOT_LOADED || loads == MAX_LOADS) {
                    throw e;
                }
            }
            pushedImages.provide(request.spec().getPushedImage(), task::onPrepareProgress);
        }
    }

    private void start() throws ContainerRuntimeException, InterruptedException {
        NetworkAttachments attachments = networks.attach(task.assignment());
        VolumeMarker.requireCurrent(runtime, task.assignment());
        VolumePresence.recordUse(runtime, task.assignment());
        task.updateContainer(Optional.of(task.assignment().getOneOff()
                ? runtime.startAttached(task.container(), files(), attachments, task.client().await())
                : runtime.start(task.container(), files(), attachments)));
        if (!attachments.networks().isEmpty()) {
            networks.onContainerStarted();
        }
    }

    private List<TaskFile> files() throws ContainerRuntimeException {
        Assignment assignment = task.assignment();
        try {
            return files.filesFor(assignment, taskName(assignment));
        } catch (UnusableFileException e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION, e.error(), e);
        }
    }

    private ContainerRequest request() throws ContainerRuntimeException, InterruptedException {
        Optional<TaskCommand> attached =
                task.assignment().getOneOff() ? Optional.of(task.client().await().command()) : Optional.empty();
        Assignment assignment = task.assignment();
        return new ContainerRequest(task.taskId(), assignment.getServiceId(), assignment.getServiceName(),
                assignment.getRevision(),
                assignment.getSlot(), assignment.getSpec(),
                Optional.of(assignment.getImageDigest()).filter(digest -> !digest.isEmpty()), files(),
                assignment.hasRegistryLogin()
                        ? Optional.of(RegistryLogins.of(assignment.getRegistryLogin()))
                        : Optional.empty(),
                assignment.getEndpointPortsList(),
                networks.attach(assignment), taskName(assignment), attached, assignment.getVolumeTakeover());
    }

    private static String taskName(Assignment assignment) {
        return assignment.getTaskName().isEmpty()
                ? ContainerRequest.nameOf(assignment.getServiceName(), assignment.getSlot(), assignment.getTaskId())
                : assignment.getTaskName();
    }
}
