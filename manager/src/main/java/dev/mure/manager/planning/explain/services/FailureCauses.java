package dev.mure.manager.planning.explain.services;

import com.google.protobuf.util.Durations;
import dev.mure.docker.text.ByteSize;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.scheduler.FailingNodes;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.planning.storage.location.BindLocator;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Action;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.Urgency;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes the tasks that failed or terminated on their own. */
record FailureCauses(ClusterState state, long nowMillis, StartGate gate, TaskProblem taskProblems) {

    /** A task terminated on its own, and {@code next} retries its slot. */
    Cause restarted(Task failed, Task next) {
        Cause cause = failed(failed, next.getRestart().getInARow());
        gate.delayedUntil(next, nowMillis).ifPresent(end -> cause.setNextTry(Durations.fromMillis(end - nowMillis)));
        return cause;
    }

    /**
     * A task has an error, and its slot is being retried.
     *
     * @param consecutiveRestarts the number of restarts since a task last ran stably
     */
    Cause failed(Task task, int consecutiveRestarts) {
        ProblemKind problem = FailureClassifier.classify(task);
        return new Cause(problem, Urgency.URGENCY_BROKEN, summary(task, consecutiveRestarts),
                () -> adviseOnJobOfStack(task).orElseGet(() -> new FailureAdvice(state).advise(problem, task)))
                .setFailedTask(task)
                .addDetails(() -> attemptDetails(problem, task))
                .setSince(firstFailure(task, consecutiveRestarts).getStatus().getAt())
                .setUrgencyIf(slot -> task.getStatus().getRegistryTrouble() && SlotCauses.isServing(state, slot),
                        Urgency.URGENCY_NOTE);
    }

    private static String summary(Task task, int consecutiveRestarts) {
        String exit = TaskProblem.describeExit(task);
        if (!exit.isEmpty()) {
            return exit + repeatSuffix(task, consecutiveRestarts);
        }
        return task.getStatus().getError().isEmpty() ? TaskProblem.PREDECESSOR_PRUNED : task.getStatus().getError();
    }

    /** A rejected task never ran, so nothing crashed. */
    private static String repeatSuffix(Task failed, int consecutiveRestarts) {
        if (consecutiveRestarts <= 1) {
            return "";
        }
        return failed.getStatus().getState() == TaskState.TASK_STATE_REJECTED
                ? "; " + consecutiveRestarts + " attempts in a row"
                : "; " + TaskProblem.describeCrashLoop(consecutiveRestarts);
    }

    /** Returns the oldest retained task of the consecutive failures that end with the given task. */
    private Task firstFailure(Task failed, int consecutiveRestarts) {
        return consecutiveRestarts < 2
                ? failed
                : state.task(failed.getPredecessorId())
                        .map(predecessor -> firstFailure(predecessor, consecutiveRestarts - 1)).orElse(failed);
    }

    /** A slot's task has terminated and is not restarted. */
    Cause notRestarted(Task task) {
        Optional<String> logHint =
                state.service(task.getServiceId()).filter(Service::hasJob).map(RunCauses::fullLogHint);
        return new Cause(ProblemKind.NOT_RESTARTED, Urgency.URGENCY_BROKEN, taskProblems.describe(task),
                () -> adviseOnJobOfStack(task).orElseGet(() -> adviseOnFinalFailure(task)))
                .setFailedTask(task)
                .addDetails(() -> Stream.concat(attemptDetails(FailureClassifier.classify(task), task).stream(),
                        logHint.stream()).toList())
                .setSince(task.getStatus().getAt());
    }

    private Advice adviseOnFinalFailure(Task task) {
        Optional<Service> owner = state.service(task.getServiceId());
        String name = owner.map(Service::getName).orElse("SERVICE");
        return owner.flatMap(service -> new FailureAdvice(state).adviseOnFinalFailure(service, task))
                .orElseGet(() -> new Advice("fix the cause, then restart it", "mure service update --force " + name)
                        .withAction(Action.Kind.RESTART, task.getServiceId(), name));
    }

    private Optional<Advice> adviseOnJobOfStack(Task task) {
        return state.service(task.getServiceId()).flatMap(service -> DeploymentCauses.adviseOnJob(state, service));
    }

    /** Lists how often the slot failed on each node, and further details on this kind of failure. */
    private List<String> attemptDetails(ProblemKind problem, Task failed) {
        List<String> lines = new ArrayList<>();
        Map<String, Integer> byNode = new TreeMap<>();
        for (Task task : state.tasksOfSlot(failed.getServiceId(), failed.getSlot())) {
            if (task.getRevision() == failed.getRevision() && !TaskProblem.describeExit(task).isEmpty()) {
                byNode.merge(taskProblems.nodeName(task.getNodeId()), 1, Integer::sum);
            }
        }
        if (!byNode.isEmpty()) {
            lines.add("tried on " + byNode.entrySet()
                    .stream()
                    .map(entry -> entry.getKey() + (entry.getValue() > 1 ? " (" + entry.getValue() + " times)" : ""))
                    .collect(Collectors.joining(", ")));
        }
        if (problem == ProblemKind.OUT_OF_MEMORY) {
            lines.add(memoryDetail(state, failed));
        }
        if (problem == ProblemKind.PROGRAM_KILLED) {
            lines.add("exit code 137 is SIGKILL: it was killed, or the machine ran out of memory");
        }
        FailingNodes.of(state, failed.getServiceId(), failed.getRevision(), nowMillis)
                .stream()
                .filter(node -> !node.equals(failed.getNodeId()) || !new BindLocator(state).isOnOwnNode(failed))
                .sorted()
                .map(node -> taskProblems.nodeName(node)
                        + " is avoided for a while: the service fails there repeatedly")
                .forEach(lines::add);
        return lines;
    }

    static String memoryDetail(ClusterState state, Task failed) {
        long limit = state.revision(failed.getServiceId(), failed.getRevision())
                .map(Revision::getTask)
                .map(spec -> spec.getResources().getLimits().getMemoryBytes())
                .orElse(0L);
        return limit > 0
                ? "its limit is " + ByteSize.format(limit)
                : "it has no limit, so its machine ran out of memory";
    }
}
