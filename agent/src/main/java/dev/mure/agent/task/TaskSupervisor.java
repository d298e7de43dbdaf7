package dev.mure.agent.task;

import dev.mure.agent.files.FileContentCache;
import dev.mure.agent.files.TaskFile;
import dev.mure.agent.files.UnusableFileException;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.NetworkAccess;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.RegistryLogins;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.task.TaskAction.Action;
import dev.mure.node.Deadline;
import dev.mure.v1.Assignment;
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
     * The maximum time from a completed stop call to the container's exit event. After that the event is considered
     * lost.
     */
    private static final Duration NEWS_LIMIT = Duration.ofSeconds(5);

    private final TaskController task;
    private final NodeScope scope;
    private final ContainerRuntime runtime;
    private final FileContentCache files;
    private final NetworkAccess networks;
    private final TaskStatusReporter reports;
    private final SupervisionSettings settings;
    private final Consumer<TaskController> onEnd;
    private Backoff trouble;
    private boolean announced;

    /**
     * @param onEnd called when the task has terminated and again when it is done
     */
    TaskSupervisor(TaskController task, NodeScope scope, ContainerRuntime runtime, FileContentCache files,
            NetworkAccess networks, TaskStatusReporter reports,
            SupervisionSettings settings, Consumer<TaskController> onEnd) {
        this.task = task;
        this.scope = scope;
        this.runtime = runtime;
        this.files = files;
        this.networks = networks;
        this.reports = reports;
        this.settings = settings;
        this.onEnd = onEnd;
        trouble = Backoff.none(settings);
    }

    @Override
    public void run() {
        try {
            while (!task.isDone()) {
                turn();
            }
        } catch (InterruptedException e) {
            log.debug("Task {}: supervision closed", task.taskId());
        } catch (RuntimeException | Error e) {
            log.error("Task {}: supervision ended by a bug", task.taskId(), e);
            throw e;
        }
    }

    private void turn() throws InterruptedException {
        Action action = task.next();
        if (task.hasEnded() && !announced) {
            announced = true;
            onEnd.accept(task);
        }
        reports.completeFailure();
        if (task.isDone()) {
            onEnd.accept(task);
        } else if (action == Action.WAIT) {
            trouble = Backoff.none(settings);
            task.awaitNews();
        } else if (!trouble.isOver() && !task.hasNewOrder()) {
            boolean _ = task.awaitNews(trouble.pause().left());
        } else {
            perform(action);
        }
    }

    private void perform(Action action) {
        try {
            task.begin(action);
            switch (action) {
                case LOOK -> task.found(runtime.find(scope, task.taskId()));
                case PREPARE -> task.found(Optional.of(runtime.prepare(scope, request(), task::waitsForRegistry)));
                case START -> start();
                case STOP -> stop();
                case REMOVE -> {
                    runtime.remove(task.container());
                    task.found(Optional.empty());
                }
                case WAIT -> throw new IllegalStateException("nothing to do");
            }
            if (action != Action.LOOK) { // LOOK only determines the next action, so it is not progress.
                trouble = Backoff.none(settings);
            }
        } catch (ContainerRuntimeException e) {
            failed(action, e);
        } catch (InterruptedException e) {
            // Either an assignment made the action obsolete, or the agent is stopping; the next iteration handles both.
            log.debug("Task {}: {} broken off", task.taskId(), action);
        } finally {
            task.end();
        }
    }

    private void failed(Action action, ContainerRuntimeException failure) {
        if (trouble.isFirst()) {
            log.warn("Task {}: {} failed: {}", task.taskId(), action, TaskStatusReporter.cut(failure.reason()));
        }
        if (failure.kind() == ContainerRuntimeException.Kind.NO_SUCH_NETWORK) {
            networks.missing();
        }
        if (failure.kind() != ContainerRuntimeException.Kind.NO_SUCH_CONTAINER) {
            trouble = trouble.next();
        }
        task.failed(action, failure, trouble.lastsTooLong());
    }

    private void start() throws ContainerRuntimeException, InterruptedException {
        NetworkAttachments attachments = networks.attach(task.assignment());
        task.found(Optional.of(runtime.start(task.container(), files(), attachments)));
        if (!attachments.networks().isEmpty()) {
            networks.started();
        }
    }

    /** Returns once the container's exit is observed, which may be before the runtime's call returns. */
    private void stop() throws ContainerRuntimeException, InterruptedException {
        Assignment order = task.assignment();
        boolean serves = order.getEndpointPortsCount() > 0 || order.getAddressesCount() > 0;
        StopCall call = StopCall.begin(task.taskId(), runtime, task.container(),
                serves ? Optional.of(this::drainPeriod) : Optional.empty(), grace(), task::wake);
        try {
            while (task.runs() && !call.isAnswered()) {
                task.awaitNews();
            }
        } catch (InterruptedException e) {
            call.cancel();
            throw e;
        }
        if (!task.runs()) {
            return;
        }
        call.requireSuccess();
        Deadline deadline = Deadline.in(NEWS_LIMIT);
        while (task.runs()) {
            if (!task.awaitNews(deadline.left())) {
                task.loseTrack();
            }
        }
    }

    private List<TaskFile> files() throws ContainerRuntimeException {
        Assignment order = task.assignment();
        try {
            return files.of(order, name(order));
        } catch (UnusableFileException e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION, String.valueOf(e.getMessage()), e);
        }
    }

    private ContainerRequest request() throws ContainerRuntimeException, InterruptedException {
        Assignment order = task.assignment();
        return new ContainerRequest(task.taskId(), order.getServiceId(), order.getServiceName(), order.getRevision(),
                order.getSlot(), order.getSpec(),
                Optional.of(order.getImageDigest()).filter(digest -> !digest.isEmpty()), files(),
                order.hasRegistryLogin() ? Optional.of(RegistryLogins.of(order.getRegistryLogin())) : Optional.empty(),
                order.getEndpointPortsList(),
                networks.attach(order), name(order));
    }

    private static String name(Assignment order) {
        return order.getTaskName().isEmpty()
                ? ContainerRequest.nameOf(order.getServiceName(), order.getSlot(), order.getTaskId())
                : order.getTaskName();
    }

    /**
     * Evaluated repeatedly, so that a changed drain period applies immediately. A task that is stopped for being
     * unhealthy is not drained. The shutdown delay counts towards the period.
     */
    private Duration drainPeriod() {
        Assignment order = task.assignment();
        return order.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                ? Duration.ZERO
                : duration(order.getDrainPeriod()).minus(task.shutdownDelay());
    }

    private Duration grace() {
        var spec = task.assignment().getSpec().getContainer();
        return spec.hasStopGracePeriod() ? duration(spec.getStopGracePeriod()) : settings.defaultGrace();
    }

    private static Duration duration(com.google.protobuf.Duration period) {
        return Duration.ofSeconds(period.getSeconds(), period.getNanos());
    }
}
