package dev.mure.manager.planning.explain.services;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.service.ImportPhases;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Finds and describes unfinished imports. Only {@code mure import} advances one, and the managers see neither that
 * process nor the swarm. An import therefore counts as interrupted once it has been ready for its next phase for longer
 * than the command would take.
 */
final class ImportCauses {

    /** Time allowed for the command and the swarm to react, in addition to what the services' settings allow. */
    private static final long MARGIN_MILLIS = 30_000;
    private static final List<String> USUAL_OPTIONS = List.of("--from", "unix:///var/run/docker.sock");

    private ImportCauses() {}

    static Optional<Cause> of(ClusterState state, Service service, long nowMillis) {
        if (!ImportPhases.isInProgress(service)) {
            return Optional.empty();
        }
        // The services of one step wait for each other.
        boolean interrupted = state.services().stream()
                .filter(other -> !other.getRemoved() && ImportPhases.isInProgress(other)
                        && ImportPhases.awaitsCutover(other) == ImportPhases.awaitsCutover(service))
                .allMatch(other -> isOverdue(state, other, nowMillis));
        Cause cause = interrupted ? interrupted(service) : running(service);
        return Optional.of(cause.setSince(service.getMeta().getUpdatedAt()));
    }

    private static boolean isOverdue(ClusterState state, Service service, long nowMillis) {
        boolean held = ImportPhases.awaitsCutover(service);
        TaskState goal = held ? TaskState.TASK_STATE_READY : TaskState.TASK_STATE_RUNNING;
        long readyMillis = StateTime.clockMillis(state, service.getMeta().getUpdatedAt());
        for (Task task : state.tasksOfService(service.getId())) {
            if (TaskStates.isDesired(task)) {
                if (TaskStates.isBefore(task.getStatus().getState(), goal)) {
                    return false;
                }
                readyMillis = Math.max(readyMillis, task.getStatus().getClockMillis());
            }
        }
        // The command waits for the swarm's tasks to stop, or monitors the new ones.
        long waitMillis = StateTime.millis(held
                ? state.currentRevision(service).orElseThrow().getTask().getContainer().getStopGracePeriod()
                : service.getUpdate().getMonitor());
        return nowMillis - readyMillis >= waitMillis + MARGIN_MILLIS;
    }

    private static Cause running(Service service) {
        return new Cause(ProblemKind.IMPORT_RUNNING, Urgency.URGENCY_NOTE, "is being imported from Docker Swarm",
                () -> resume("wait; if 'mure import' has exited, ", service));
    }

    private static Cause interrupted(Service service) {
        boolean held = ImportPhases.awaitsCutover(service);
        String summary = held
                ? "its import was interrupted: it has not started in Mure, and may be stopped in Docker Swarm"
                : "its import was interrupted: it has started in Mure, but cannot be updated or change nodes";
        return new Cause(ProblemKind.IMPORT_INTERRUPTED, held ? Urgency.URGENCY_BROKEN : Urgency.URGENCY_WAITS, summary,
                () -> resume("", service));
    }

    private static Advice resume(String condition, Service service) {
        List<String> recorded = service.getArrival().getCommandOptionsList();
        String options = (recorded.isEmpty() ? USUAL_OPTIONS : recorded).stream().map(ShellQuoting::quote)
                .collect(Collectors.joining(" "));
        return new Advice(condition + "resume it on a manager of the swarm, or add --back to undo it",
                "mure import " + options + ' ' + ShellQuoting.quote(service.getName()));
    }
}
