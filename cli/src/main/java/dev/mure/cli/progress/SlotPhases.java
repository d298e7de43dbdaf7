package dev.mure.cli.progress;

import dev.mure.cli.format.TaskProblemText;
import dev.mure.cli.progress.ProgressSnapshot.Phase;
import dev.mure.client.outcome.SlotCounts;
import dev.mure.spec.HealthChecks;
import dev.mure.v1.RolloutView;
import dev.mure.v1.RolloutWait;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;

/** Describes the phases of a service's slots in sentences. */
final class SlotPhases {
    private SlotPhases() {}

    /** Returns the rollout's wait for each slot, or else the state of its task. Omits slots whose turn has not come. */
    static List<Phase> of(ServiceProgress progress) {
        Map<Integer, Phase> phases = new TreeMap<>();
        for (TaskView view : progress.getTasksList()) {
            if (view.getUpToDate()) {
                String line = name(view) + describe(progress, view);
                phases.put(view.getTask().getSlot(), new Phase(view.getTask().getSlot(), line, line));
            }
        }
        RolloutView rollout = progress.getRollout();
        for (int i = 0; i < Math.min(rollout.getWaitsCount(), rollout.getWaitingForCount()); i++) {
            RolloutWait wait = rollout.getWaits(i);
            if (wait.getSlot() > 0) {
                phases.put(wait.getSlot(), new Phase(wait.getSlot(), wait.getWords(), rollout.getWaitingFor(i)));
            }
        }
        return List.copyOf(phases.values());
    }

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

    private static String describe(ServiceProgress progress, TaskView view) {
        Task task = view.getTask();
        String onNode = view.getNodeName().isEmpty() ? "" : " on " + view.getNodeName();
        String problem = TaskProblemText.describe(view);
        if (!problem.isEmpty()) {
            // The problem of a restart is its predecessor's, which may have run on another node.
            boolean restarts = task.hasRestart() && task.getDesired().getState() == TaskState.TASK_STATE_READY;
            return (restarts ? " waits to restart" : "") + onNode + ": " + problem;
        }
        boolean checked = HealthChecks.isDefined(progress.getService().getSpec().getTask().getContainer().getHealth());
        return switch (task.getStatus().getState()) {
            case TASK_STATE_NEW, TASK_STATE_PENDING -> " waits for a node";
            case TASK_STATE_ASSIGNED, TASK_STATE_ACCEPTED, TASK_STATE_PREPARING, TASK_STATE_READY ->
                    view.getAwaitedKillClockMillis() > 0
                            ? " waits for an old task before it starts"
                            : " is being prepared";
            case TASK_STATE_STARTING -> checked ? " waits for its health check" : " is starting";
            case TASK_STATE_RUNNING -> SlotCounts.isActive(view) ? " runs" : " is stopping";
            case TASK_STATE_COMPLETE -> " has completed";
            default -> " has stopped";
        } + onNode;
    }
}
