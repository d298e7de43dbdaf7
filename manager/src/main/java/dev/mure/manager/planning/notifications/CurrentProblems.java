package dev.mure.manager.planning.notifications;

import dev.mure.manager.planning.explain.model.ProblemKeys;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.explain.releases.FailedDeployment;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Explanation;
import dev.mure.v1.Explanation.Subject;
import dev.mure.v1.Node;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TrackedProblem;
import dev.mure.v1.Urgency;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Groups the findings of {@code explain} into problems, by their {@link ProblemKeys}. */
final class CurrentProblems {
    /** A service that has waited this long without a running task is broken, however harmless the reason seems. */
    private static final Duration MAX_WAIT = Duration.ofMinutes(10);

    /** Rollbacks are announced when they begin, and whoever paused an update knows about it. */
    private static final Set<String> NEVER_ANNOUNCED = Set.of(ProblemKind.ROLLED_BACK.code(),
            ProblemKind.DEPLOYMENT_ROLLED_BACK.code(), ProblemKind.UPDATE_PAUSED.code());

    private final ClusterState state;
    private final long nowMillis;
    private final Map<String, Explanation> announceable = new LinkedHashMap<>();
    private final Set<String> present = new HashSet<>();

    /** @param findings most urgent first */
    CurrentProblems(ClusterState state, long nowMillis, List<Explanation> findings) {
        this.state = state;
        this.nowMillis = nowMillis;
        for (Explanation original : findings) {
            Explanation finding = ofService(original);
            present.add(finding.getKey());
            if (needsOperator(finding)) {
                announceable.putIfAbsent(finding.getKey(), finding);
            }
        }
        for (Service job : state.services()) {
            // The findings of a failed run end when the next run starts, which proves nothing yet.
            if (job.hasSchedule() && !job.getRemoved()) {
                ScheduledRuns.lastResult(job.getScheduleStatus())
                        .filter(run -> run.getState() == ScheduledRun.State.FAILED)
                        .ifPresent(run -> announceable.putIfAbsent(ProblemKeys.tasks(job.getId()),
                                failedRun(job.getId(), job.getName(), Long.toString(run.getNumber()), run.getError())));
            }
        }
    }

    /** Returns the problems that need an operator, by key, most urgent first. */
    Map<String, Explanation> announceable() {
        return announceable;
    }

    /** True for the outage of a node that was drained and is empty, as before a reboot. */
    boolean isMaintenance(String key) {
        Explanation finding = announceable.get(key);
        return finding != null && ProblemKeys.isOutage(key)
                && state.node(finding.getId()).filter(node -> node.getAvailability() == Node.Availability.DRAIN)
                        .isPresent()
                && state.tasksOnNode(finding.getId()).stream().noneMatch(TaskStates::isDesired);
    }

    /** True if the problem is, or follows from, the absence of a machine that was shut down. */
    boolean isFromShutdown(String key) {
        Explanation finding = announceable.get(key);
        if (finding == null) {
            return false;
        }
        if (ProblemKeys.isOutage(key)) {
            return isShutDown(finding.getId());
        }
        // A task may find no capacity without naming the missing node.
        return finding.getFollowsFromList().stream().anyMatch(origin -> isShutDown(origin.getId()))
                || (key.equals(ProblemKeys.placement(finding.getId()))
                        && state.nodes().stream().anyMatch(NodeConditions::isShuttingDown));
    }

    private boolean isShutDown(String nodeId) {
        return state.node(nodeId).filter(NodeConditions::isShuttingDown).isPresent();
    }

    /** True if the problem's service, or a service that waits for the problem's node, has no running task. */
    boolean leavesServiceDown(String key) {
        Explanation finding = announceable.get(key);
        if (finding == null) {
            return false;
        }
        return ProblemKeys.isOutage(key)
                ? state.tasksOnNode(finding.getId()).stream()
                        .anyMatch(task -> TaskStates.isDesired(task) && isDown(task.getServiceId()))
                : isDown(finding.getId());
    }

    private boolean isDown(String serviceId) {
        return lacksTasks(serviceId) && !isAnyRunning(state.tasksOfService(serviceId));
    }

    /** True if a problem has not ended, although it may now be a mere note, or hidden by another finding. */
    boolean isPresent(TrackedProblem.Builder problem) {
        String key = problem.getKey();
        String id = problem.getAnnounced().getId();
        boolean ofTasks = key.equals(ProblemKeys.tasks(id)) || key.equals(ProblemKeys.placement(id));
        return present.contains(key) || (ofTasks && lacksTasks(id));
    }

    /** Explain omits a slot's failure if it reports the slot's node or the service's paused update instead. */
    private boolean lacksTasks(String serviceId) {
        return state.service(serviceId).filter(service -> !service.hasJob() && !service.getRemoved()).isPresent()
                && Slot.existingOf(state, serviceId).stream().map(Slot::desiredTasks)
                        .anyMatch(tasks -> !tasks.isEmpty() && !isAnyRunning(tasks));
    }

    private boolean isAnyRunning(Collection<Task> tasks) {
        return tasks.stream().anyMatch(task -> EffectiveTaskState.isAvailable(state, task));
    }

    /** Describes a failed run, with the output and advice of its finding unless the next run has started. */
    Explanation failedRun(String jobId, String name, String number, String error) {
        String key = ProblemKeys.tasks(jobId);
        Explanation.Builder content = announceable.containsKey(key)
                ? announceable.get(key).toBuilder()
                : Explanation.newBuilder().setKey(key).setSubject(Subject.SERVICE).setId(jobId).setName(name)
                        .setStep("read its log").setCommand("mure service logs " + name);
        return content.setCause("run-failed").setUrgency(Urgency.URGENCY_BROKEN)
                .setSummary("run " + number + " failed: " + error).build();
    }

    /** Attributes the finding of a slot to its service. */
    private Explanation ofService(Explanation finding) {
        Optional<Service> service = finding.getSubject() == Subject.TASK
                ? state.task(finding.getId()).flatMap(task -> state.service(task.getServiceId()))
                : Optional.empty();
        if (service.isEmpty()) {
            return finding;
        }
        List<String> slots = new ArrayList<>(List.of(finding.getName()));
        slots.addAll(finding.getOthersList());
        return finding.toBuilder().setSubject(Subject.SERVICE).setId(service.get().getId())
                .setName(service.get().getName()).clearOthers().clearDetails()
                .addDetails("tasks: " + NotificationText.list(slots)).addAllDetails(finding.getDetailsList())
                .setUrgency(isStuck(finding, service.get()) ? Urgency.URGENCY_BROKEN : finding.getUrgency()).build();
    }

    private boolean isStuck(Explanation finding, Service service) {
        return finding.getUrgency() == Urgency.URGENCY_NOTE && finding.hasSince()
                && nowMillis - StateTime.clockMillis(state, finding.getSince()) >= MAX_WAIT.toMillis()
                && !isAnyRunning(state.tasksOfService(service.getId()));
    }

    private boolean needsOperator(Explanation finding) {
        // A filling disk or state breaks nothing yet, but nobody would learn of it in time.
        boolean warning = finding.getCause().equals(ProblemKind.DISK_FILLING.code())
                || finding.getCause().equals(ProblemKind.STATE_QUOTA.code());
        return (warning || finding.getUrgency() != Urgency.URGENCY_NOTE)
                && !NEVER_ANNOUNCED.contains(finding.getCause())
                && !isFailedJobOfRollback(finding);
    }

    /** A failed migration stays failed after its stack was rolled back, and the rollback's message names it. */
    private boolean isFailedJobOfRollback(Explanation finding) {
        return state.service(finding.getId())
                .flatMap(job -> FailedDeployment.rollbackCausedBy(state, job, finding.getSince())).isPresent();
    }
}
