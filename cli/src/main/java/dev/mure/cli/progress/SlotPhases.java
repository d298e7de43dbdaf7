package dev.mure.cli.progress;

import dev.mure.cli.format.TaskProblemText;
import dev.mure.cli.progress.ProgressSnapshot.Phase;
import dev.mure.client.outcome.SlotCounts;
import dev.mure.spec.HealthChecks;
import dev.mure.v1.RolloutWait;
import dev.mure.v1.RolloutWait.Gate;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.TaskView;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.TreeMap;

/** Describes the phases of a service's slots in sentences. */
final class SlotPhases {
    private SlotPhases() {}

    /** Counts the slots by their state, and adds the first problem. */
    static Phase summary(ServiceProgress progress) {
        Map<String, Integer> counts = new TreeMap<>();
        for (TaskView view : progress.getTasksList()) {
            counts.merge(switch (view.getCell()) {
                case CELL_RUNS -> "running";
                case CELL_OLDER -> "to be replaced";
                case CELL_STARTING -> "starting";
                case CELL_FAILED -> "failed";
                case CELL_LOST -> "on a node that is down";
                case CELL_COMPLETED -> "complete";
                case CELL_WAITING, CELL_UNSPECIFIED, UNRECOGNIZED -> "waiting";
            }, 1, Integer::sum);
        }
        String problem = progress.getService().getTrouble();
        StringJoiner line = new StringJoiner(", ", "slots: ", problem.isEmpty() ? "" : "; " + problem)
                .setEmptyValue("slots: none yet");
        counts.forEach((state, count) -> line.add(count + " " + state));
        return new Phase(Phase.ALL_SLOTS, line.toString(), line.toString());
    }

    /** Returns, for example, {@code web.2}. A slot of a global service is named after its node. */
    static String name(TaskView view) {
        String node = view.getNodeName().isEmpty() ? SlotLines.shortNodeId(view.getTask()) : view.getNodeName();
        return view.getServiceName() + "." + (view.getGlobal() ? node : view.getTask().getSlot());
    }

    /** Returns the wait of a task that is on its way to running, and has no problem. */
    static Optional<RolloutWait> waitOf(ServiceProgress progress, TaskView view) {
        if (!TaskProblemText.describe(view).isEmpty()) {
            return Optional.empty();
        }
        TaskStatus status = view.getTask().getStatus();
        String lastResult = HealthChecks.describeLastResult(status);
        boolean checked = !lastResult.isEmpty()
                || HealthChecks.isDefined(progress.getService().getSpec().getTask().getContainer().getHealth());
        return switch (status.getState()) {
            case TASK_STATE_NEW, TASK_STATE_PENDING -> wait(view, Gate.NODE, "waits for a node" + onNode(view));
            case TASK_STATE_ASSIGNED, TASK_STATE_ACCEPTED, TASK_STATE_PREPARING, TASK_STATE_READY ->
                    view.getAwaitedKillClockMillis() > 0
                            ? wait(view, Gate.OLD_TASK, "waits for an old task before it starts" + onNode(view))
                            : wait(view, Gate.PREPARATION, "is being prepared" + onNode(view));
            case TASK_STATE_STARTING -> checked
                    ? wait(view, Gate.HEALTH_CHECK, "waits for its health check" + onNode(view) + lastResult)
                    : wait(view, Gate.START, "is starting" + onNode(view));
            default -> Optional.empty();
        };
    }

    private static Optional<RolloutWait> wait(TaskView view, Gate gate, String words) {
        return Optional.of(RolloutWait.newBuilder().setSlot(view.getTask().getSlot()).setGate(gate)
                .setWords(name(view) + ' ' + words).build());
    }

    /** Describes a task that has no {@linkplain #waitOf wait}. */
    static String describe(TaskView view) {
        Task task = view.getTask();
        String problem = TaskProblemText.describe(view);
        if (!problem.isEmpty()) {
            // The problem of a restart is its predecessor's, which may have run on another node.
            boolean restarts = task.hasRestart() && task.getDesired().getState() == TaskState.TASK_STATE_READY;
            return name(view) + (restarts ? " waits to restart" : "") + onNode(view) + ": " + problem;
        }
        return name(view) + switch (task.getStatus().getState()) {
            case TASK_STATE_RUNNING -> SlotCounts.isActive(view) ? " runs" : " is stopping";
            case TASK_STATE_COMPLETE -> " has completed";
            default -> " has stopped";
        } + onNode(view);
    }

    private static String onNode(TaskView view) {
        return view.getNodeName().isEmpty() ? "" : " on " + view.getNodeName();
    }
}
