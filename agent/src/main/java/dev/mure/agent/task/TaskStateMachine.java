package dev.mure.agent.task;

import dev.mure.agent.error.CodedError;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.task.TaskAction.Action;
import dev.mure.agent.task.TaskAction.Report;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.FailureKind;
import dev.mure.v1.TaskState;
import java.util.List;
import java.util.Optional;

/**
 * Decides the next step for a task. Pure and level-triggered: the same snapshot always yields the same step, regardless
 * of history, so that a restarted agent resumes where the previous one was killed.
 *
 * <p>Invariants: nothing is done without an assignment; a task in a terminal state is never started; a container is
 * stopped only on SHUTDOWN or REMOVE, if it is unhealthy and not kept, or if it runs after its task has terminated; it is removed
 * only on REMOVE. As in Swarm, a task with a health check is RUNNING only when it is healthy. An unhealthy task fails
 * only after it has been stopped, because no replacement may start while its container runs.
 */
final class TaskStateMachine {

    private TaskStateMachine() {}

    static TaskAction next(TaskSnapshot snapshot) {
        if (snapshot.desired() == TaskState.TASK_STATE_NEW || snapshot.desired() == TaskState.UNRECOGNIZED) {
            return TaskAction.of(Action.WAIT);
        }
        return TaskStateOrder.requiresStop(snapshot.desired()) ? towardsStopped(snapshot) : towardsRunning(snapshot);
    }

    /**
     * Returns the status that tells the managers what a task's probes have found; empty if the task is
     * not meant to serve.
     */
    static Optional<Report> probesChanged(TaskSnapshot snapshot, List<Integer> closedPorts) {
        if (TaskStateOrder.requiresStop(snapshot.desired()) || snapshot.isTerminal()) {
            return Optional.empty();
        }
        if (snapshot.observed() == TaskState.TASK_STATE_RUNNING) {
            return Optional.of(Report.progress(TaskState.TASK_STATE_RUNNING, "started"));
        }
        return Optional.of(Report.progress(snapshot.observed(),
                closedPorts.isEmpty() ? "starting" : "nothing listens on port " + closedPorts.getFirst()));
    }

    /** Returns true if the desired state makes the action in progress obsolete, so that it should be aborted. */
    static boolean shouldAbort(TaskState desired, Action currentAction) {
        return currentAction == Action.PREPARE && TaskStateOrder.requiresStop(desired);
    }

    private static TaskAction towardsStopped(TaskSnapshot snapshot) {
        return switch (snapshot.container()) {
            case ContainerState.Unknown _ -> TaskAction.of(Action.LOOK);
            case ContainerState.Running _ -> TaskAction.of(Action.STOP);
            case ContainerState.Absent _ -> shutDown(snapshot, Action.WAIT);
            case ContainerState.Created _,ContainerState.Exited _,ContainerState.Lost _ -> shutDown(snapshot,
                    snapshot.desired() == TaskState.TASK_STATE_SHUTDOWN ? Action.WAIT : Action.REMOVE);
        };
    }

    private static TaskAction shutDown(TaskSnapshot snapshot, Action action) {
        return snapshot.isTerminal()
                ? TaskAction.of(action)
                : TaskAction.of(Report.progress(TaskState.TASK_STATE_SHUTDOWN, "shutdown"), action);
    }

    private static TaskAction towardsRunning(TaskSnapshot snapshot) {
        if (snapshot.isTerminal()) {
            return TaskAction.of(afterTermination(snapshot));
        }
        if (snapshot.failure().isPresent()) {
            return TaskAction.of(failureReport(snapshot.observed(), snapshot.failure().get()), Action.WAIT);
        }
        return switch (snapshot.container()) {
            case ContainerState.Unknown _ -> TaskAction.of(Action.LOOK);
            case ContainerState.Absent _ -> absent(snapshot);
            case ContainerState.Created _ -> created(snapshot);
            case ContainerState.Running _ -> running(snapshot.observed(), snapshot.health());
            case ContainerState.Exited exit -> exited(exit, snapshot.health());
            case ContainerState.Lost(String reason) ->
                    failed(CodedError.withoutCode("task: " + reason), FailureKind.FAILURE_KIND_INFRASTRUCTURE);
        };
    }

    /**
     * Stops a container that was restarted externally, because it would be a replica that the cluster does not track.
     */
    private static Action afterTermination(TaskSnapshot snapshot) {
        if (snapshot.observed() == TaskState.TASK_STATE_ORPHANED) {
            return Action.WAIT; // The managers lost track of the task and will decide what happens to it.
        }
        return switch (snapshot.container()) {
            case ContainerState.Unknown _ -> Action.LOOK;
            case ContainerState.Running _ -> Action.STOP;
            case ContainerState.Absent _,ContainerState.Created _,ContainerState.Exited _,ContainerState.Lost _ ->
                    Action.WAIT;
        };
    }

    /**
     * Prepares a task again if its container never ran: pruning an engine also removes containers that are waiting to
     * start.
     */
    private static TaskAction absent(TaskSnapshot snapshot) {
        return TaskStateOrder.isAtLeast(snapshot.observed(), TaskState.TASK_STATE_STARTING) && !snapshot.neverRan()
                ? removed()
                : advance(snapshot.observed(), TaskState.TASK_STATE_PREPARING, "preparing", Action.PREPARE);
    }

    private static TaskAction created(TaskSnapshot snapshot) {
        if (snapshot.observed() == TaskState.TASK_STATE_RUNNING) {
            return removed(); // This container never ran, so the one that did is gone.
        }
        return TaskStateOrder.isAtLeast(snapshot.desired(), TaskState.TASK_STATE_RUNNING) && snapshot.mayStart()
                ? advance(snapshot.observed(), TaskState.TASK_STATE_STARTING, "starting", Action.START)
                : advance(snapshot.observed(), TaskState.TASK_STATE_READY, "prepared", Action.WAIT);
    }

    private static TaskAction running(TaskState observed, ContainerHealth health) {
        return switch (health) {
            case ContainerHealth.None _,ContainerHealth.Healthy _ ->
                    advance(observed, TaskState.TASK_STATE_RUNNING, "started", Action.WAIT);
            case ContainerHealth.Starting _ ->
                    advance(observed, TaskState.TASK_STATE_STARTING, "starting", Action.WAIT);
            case ContainerHealth.Provisional(boolean passing) ->
                    running(observed, passing ? new ContainerHealth.Healthy() : new ContainerHealth.Starting());
            case ContainerHealth.Unhealthy _ -> TaskAction.of(Action.STOP);
        };
    }

    private static TaskAction removed() {
        return failed(CodedError.withoutCode("task: container was removed"), FailureKind.FAILURE_KIND_INFRASTRUCTURE);
    }

    private static TaskAction exited(ContainerState.Exited exit, ContainerHealth health) {
        if (health instanceof ContainerHealth.Unhealthy(String output, Code code)) {
            // These words are a stored format: the managers' converter finds the output by them.
            return failed(new CodedError(code, "task: unhealthy container" + detail(output)),
                    FailureKind.FAILURE_KIND_APPLICATION);
        }
        if (exit.code() == 0) {
            return TaskAction.of(Report.progress(TaskState.TASK_STATE_COMPLETE, "finished"), Action.WAIT);
        }
        Code code = exit.outOfMemory() ? Code.OUT_OF_MEMORY : Code.NON_ZERO_EXIT;
        return failed(new CodedError(code, "task: non-zero exit (" + exit.code() + ")" + detail(exit.cause())),
                FailureKind.FAILURE_KIND_APPLICATION);
    }

    private static String detail(String text) {
        return text.isEmpty() ? "" : ": " + text;
    }

    private static TaskAction failed(CodedError error, FailureKind kind) {
        return TaskAction.of(new Report(TaskState.TASK_STATE_FAILED, "started", error, kind), Action.WAIT);
    }

    /** Returns the status of a task that cannot be prepared or started. */
    static Report failureReport(TaskState observed, TaskFailure failure) {
        boolean starting = TaskStateOrder.isAtLeast(observed, TaskState.TASK_STATE_STARTING);
        return new Report(starting ? TaskState.TASK_STATE_FAILED : TaskState.TASK_STATE_REJECTED,
                starting ? "starting" : "preparing", failure.error(), failure.kind(), failure.registryUnavailable());
    }

    private static TaskAction advance(TaskState observed, TaskState state, String message, Action action) {
        return TaskStateOrder.isBefore(observed, state)
                ? TaskAction.of(Report.progress(state, message), action)
                : TaskAction.of(action);
    }
}
