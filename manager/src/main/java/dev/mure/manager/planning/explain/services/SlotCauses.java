package dev.mure.manager.planning.explain.services;

import dev.mure.manager.planning.explain.cluster.UnavailableNodes;
import dev.mure.manager.planning.explain.data.BackupCauses;
import dev.mure.manager.planning.explain.data.BindCauses;
import dev.mure.manager.planning.explain.data.DataCauses;
import dev.mure.manager.planning.explain.data.MoveCauses;
import dev.mure.manager.planning.explain.data.WriterCauses;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.explain.network.RefusedDomains;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.planning.storage.location.DataConflict;
import dev.mure.manager.planning.storage.location.MoveFence;
import dev.mure.manager.planning.storage.location.ServiceFence;
import dev.mure.manager.planning.storage.location.WriterFence;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.events.TaskFailures;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.LastCheck;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.Urgency;
import dev.mure.v1.VolumeMove;
import java.util.List;
import java.util.Optional;

/** Finds the reason why a slot does not run its desired task. */
public final class SlotCauses {

    /** A start that takes longer than this is reported. */
    private static final long SLOW_START_MILLIS = 15_000;
    /** Time that a task must run after several consecutive restarts before these are no longer reported. */
    private static final long STABLE_RUN_MILLIS = 30_000;
    private static final int CRASH_LOOP_RESTARTS = 2;

    private final ClusterState state;
    private final long nowMillis;
    private final DataCauses data;
    private final StartGate gate;
    private final TaskProblem taskProblems;
    private final PlacementCauses placements;
    private final FailureCauses failures;

    public SlotCauses(ClusterState state, long nowMillis, DataCauses data) {
        this.data = data;
        this.state = state;
        this.nowMillis = nowMillis;
        this.gate = new StartGate(state);
        this.taskProblems = new TaskProblem(state);
        this.placements = new PlacementCauses(state, nowMillis);
        this.failures = new FailureCauses(state, nowMillis, gate, taskProblems);
    }

    /** Returns the slot's problem; empty if the slot has converged or is converging normally. */
    public Optional<Cause> of(Slot slot) {
        List<Task> desired = slot.desiredTasks();
        if (desired.isEmpty()) {
            return slot.lastDesired().filter(last -> !taskProblems.describe(last).isEmpty())
                    .map(failures::notRestarted);
        }
        Task newest = desired.getLast();
        // A gated successor may have no problem of its own while its predecessor has one.
        return ofNewest(newest).or(() -> newest.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                ? Optional.empty()
                : of(desired.getFirst()));
    }

    /** Returns the problem of a slot's newest desired task itself. */
    public Optional<Cause> ofNewest(Task task) {
        return gate.conflictsOf(task).stream().findFirst()
                .flatMap(conflict -> waitingFor(conflict, task))
                .or(() -> new WriterCauses(state).ofLost(task))
                .or(() -> of(task));
    }

    /** Returns the problem of a successor that has failed, while the task that it should replace still serves. */
    public Cause ofFailedSuccessor(Task failed) {
        return failures.failed(failed, 0);
    }

    private Optional<Cause> waitingFor(DataConflict conflict, Task task) {
        return switch (conflict) {
            case MoveFence.Moving(VolumeMove move) -> Optional.of(new MoveCauses(state).moving(move));
            case WriterFence.Writer writer -> Optional.of(new WriterCauses(state).waitingFor(writer, task));
            // This wait is only a note, which must not hide a problem.
            case ServiceFence.Blocker blocker ->
                    EffectiveTaskState.isLost(state, task) || EffectiveTaskState.isWaitingForRegistry(task)
                            ? Optional.empty()
                            : Optional.of(dataInUse(task, blocker));
        };
    }

    /** Returns the problem of a task whose desired state is READY or RUNNING. */
    private Optional<Cause> of(Task task) {
        if (EffectiveTaskState.isLost(state, task)) {
            return Optional.of(nodeDown(task));
        }
        if (EffectiveTaskState.isUnassigned(task) && !task.getStatus().getError().isEmpty()) {
            return Optional.of(placements.of(task, data));
        }
        if (EffectiveTaskState.isWaitingForRegistry(task)) {
            return Optional.of(failures.failed(task, 0));
        }
        Optional<Task> predecessor = failedPredecessor(state, task);
        if (TaskStates.isRunning(task)) {
            // A running task has found its paths.
            return HealthCheckCauses.keptUnhealthy(state, task).or(() -> predecessor
                    .filter(failed -> mayBeCrashLooping(task, nowMillis) && BindCauses.missingSource(failed).isEmpty())
                    .map(failed -> failures.restarted(failed, task)))
                    .or(() -> RefusedDomains.of(state, task))
                    .or(() -> HealthCheckCauses.failsAfterEarlyPass(state, task));
        }
        if (predecessor.isPresent()) {
            return predecessor.map(failed -> failures.restarted(failed, task));
        }
        if (!task.getStatus().getError().isEmpty()) {
            return Optional.of(failures.failed(task, 0));
        }
        if (task.hasRestart() && state.task(task.getPredecessorId()).isEmpty()) {
            return Optional.of(failures.restarted(task, task));
        }
        return isSlow(task)
                ? Optional.of(RefusedDomains.of(state, task).orElseGet(() -> slowStart(task))
                        .setLastOutput(task.getStatus().getContainer().getLastCheck().getOutput().lines().toList()))
                : Optional.empty();
    }

    /** True if a running task may be just another iteration of a crash loop. */
    public static boolean mayBeCrashLooping(Task task, long nowMillis) {
        return task.getRestart().getInARow() >= CRASH_LOOP_RESTARTS
                && nowMillis - task.getStatus().getRunningClockMillis() < STABLE_RUN_MILLIS;
    }

    /** Returns the terminated predecessor that this task is a restart of, if any. */
    public static Optional<Task> failedPredecessor(ClusterState state, Task task) {
        return task.hasRestart()
                ? TaskFailures.predecessorOf(state, task)
                        .filter(predecessor -> switch (predecessor.getStatus().getState()) {
                            case TASK_STATE_FAILED, TASK_STATE_REJECTED, TASK_STATE_COMPLETE -> true;
                            default -> false;
                        })
                : Optional.empty();
    }

    /**
     * True if the task could make progress but has stayed in its state for long. A prepared task that is gated is
     * not slow.
     */
    private boolean isSlow(Task task) {
        boolean preparing = TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_READY);
        boolean mayStart = task.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                && state.task(task.getDesired().getStartAfterStopOf()).map(TaskStates::isTerminal).orElse(true);
        return !EffectiveTaskState.isUnassigned(task) && (preparing || mayStart)
                && (nowMillis - task.getStatus().getClockMillis() >= SLOW_START_MILLIS
                        || task.getStatus().getContainer().hasLastCheck());
    }

    private Cause slowStart(Task task) {
        LastCheck check = task.getStatus().getContainer().getLastCheck();
        String summary = startPhase(task) + " on " + taskProblems.nodeName(task.getNodeId()) + " for "
                + GoDuration.formatRemaining(nowMillis - task.getStatus().getClockMillis())
                + (check.getOutcome().isEmpty() ? "" : " (last result: " + check.getOutcome() + ")");
        Advice advice = check.getOutcome().isEmpty()
                ? new Advice("wait; the agent's log on " + Advice.nodeName(state, task) + " shows its progress",
                        "journalctl -u mure-agent")
                : new Advice("wait if it is still starting; otherwise its log may show the cause",
                        "mure service logs " + task.getId());
        return new Cause(ProblemKind.START_SLOW, Urgency.URGENCY_NOTE, summary, () -> advice)
                .setSince(task.getStatus().getAt());
    }

    private String startPhase(Task task) {
        if (TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_READY)) {
            return "being prepared";
        }
        return taskProblems.hasHealthCheck(task) || task.getStatus().getContainer().hasLastCheck()
                ? "waiting for its health check"
                : "starting";
    }

    /** A task is on a node that is down and cannot be replaced. */
    private Cause nodeDown(Task task) {
        Optional<Node> node = state.node(task.getNodeId());
        Cause cause = new Cause(ProblemKind.NODE_DOWN, Urgency.URGENCY_BROKEN, taskProblems.describe(task),
                () -> node.flatMap(new UnavailableNodes(state, nowMillis)::advice).orElse(new Advice("wait", "")))
                .setSince(node.flatMap(UnavailableNodes::downSince))
                .setOrigins(() -> UnavailableNodes.origins(node.stream()))
                .setUrgencyIf(_ -> isGlobalAndRunsElsewhere(task), Urgency.URGENCY_NOTE);
        return node.isPresent() ? new BackupCauses(state, nowMillis).offerBackupsOf(node.get(), cause) : cause;
    }

    private boolean isGlobalAndRunsElsewhere(Task task) {
        return !task.getOnlyNodeId().isEmpty() && state.tasksOfService(task.getServiceId()).stream()
                .anyMatch(other -> EffectiveTaskState.isRunning(state, other));
    }

    /** A task waits on its node until a task of another service has stopped using the same data. */
    private Cause dataInUse(Task task, ServiceFence.Blocker blocker) {
        Optional<Service> twin = state.service(blocker.task().getServiceId())
                .filter(other -> !other.getRemoved() && !other.hasOneOff());
        if (twin.isPresent() && state.service(task.getServiceId()).filter(Service::hasOneOff).isEmpty()) {
            return new WriterCauses(state).waitingForTwin(blocker, twin.get(), task);
        }
        Advice advice = state.service(blocker.task().getServiceId())
                .filter(run -> run.hasOneOff() && !run.getRemoved())
                .map(run -> new Advice("wait until the command exits, or stop it", "mure service rm " + run.getName()))
                .orElse(PlacementAdvice.AWAIT_REMOVAL);
        return new Cause(ProblemKind.DATA_IN_USE, Urgency.URGENCY_NOTE, blocker.describeWait(state), () -> advice)
                .addDetails(() -> List.of(taskProblems.describeRemaining(blocker.task())))
                .setSince(task.getMeta().getCreatedAt());
    }

    /** True if an old task still serves, so that nothing is broken while the slot's new task waits. */
    public static boolean isServing(ClusterState state, Slot slot) {
        return slot.desiredTasks().stream().anyMatch(task -> EffectiveTaskState.isAvailable(state, task));
    }

    /** True if every slot that is meant to run a task does. */
    static boolean areAllServing(ClusterState state, Service service) {
        return service.hasJob() || Slot.existingOf(state, service.getId()).stream()
                .allMatch(slot -> slot.desiredTasks().isEmpty() || isServing(state, slot));
    }
}
