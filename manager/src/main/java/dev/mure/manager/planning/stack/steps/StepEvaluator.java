package dev.mure.manager.planning.stack.steps;

import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.planning.explain.network.RefusedDomains;
import dev.mure.manager.planning.explain.services.TaskProblem;
import dev.mure.manager.planning.judging.Verdicts;
import dev.mure.manager.planning.node.NodeGrace;
import dev.mure.manager.planning.orchestrator.GlobalPlanner;
import dev.mure.manager.planning.rollback.StackRollbackPlan;
import dev.mure.manager.planning.rollout.FailureRule;
import dev.mure.manager.planning.rollout.PassedSlots;
import dev.mure.manager.planning.rollout.UpdatePolicy;
import dev.mure.manager.planning.schedule.RunTimers;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.JobRuns;
import dev.mure.manager.planning.stack.steps.StepStatus.Kind;
import dev.mure.manager.planning.stop.Members;
import dev.mure.manager.planning.stop.StopWaits;
import dev.mure.manager.planning.storage.location.MoveFence;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.traffic.TaskStop;
import dev.mure.manager.state.events.TaskFailures;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.template.GoDuration;
import dev.mure.spec.SpecDefaults;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.Domain;
import dev.mure.v1.FailureKind;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.RolloutState;
import dev.mure.v1.RolloutWait.Gate;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackStep.Progress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Evaluates the in-progress steps of a stack rollout. A service update reports its own failure. A service that is new
 * or was only scaled up has no rollout to count failures, so there a crash loop or a missing image counts as a failure.
 */
public final class StepEvaluator {

    /**
     * With the default restart delays this many restarts take over a minute, enough for a running database to become
     * ready for its clients.
     */
    private static final int CRASH_LOOP_RESTARTS = 5;

    private final ClusterState state;
    private final boolean rollback;
    private final long nowMillis;
    private final long lastDoneMillis;

    private StepEvaluator(ClusterState state, StackRollout rollout, long nowMillis) {
        this.state = state;
        this.rollback = StackStates.isRollback(rollout);
        this.nowMillis = nowMillis;
        this.lastDoneMillis = rollout.getStepsList().stream().filter(step -> step.getProgress() == Progress.DONE)
                .mapToLong(StackStep::getClockMillis).max().orElse(0);
    }

    /**
     * Returns the status of each in-progress step, by service name. Compose files written for Swarm rely on restarts
     * instead of a start order, so a crash loop fails the deployment only when no other step can make progress.
     */
    public static SortedMap<String, StepStatus> evaluate(ClusterState state, StackRollout rollout, long nowMillis) {
        StepEvaluator evaluator = new StepEvaluator(state, rollout, nowMillis);
        SortedMap<String, StepStatus> statuses = new TreeMap<>();
        rollout.getStepsList().stream().filter(step -> step.getProgress() == Progress.UNDER_WAY)
                .forEach(step -> statuses.put(step.getServiceName(), evaluator.statusWithDomains(step)));
        if (statuses.values().stream().allMatch(status -> status.kind() == Kind.CRASHING)) {
            statuses.replaceAll((_, status) -> StepStatus.failed(status.message(), status.failure()));
        }
        return statuses;
    }

    /** Returns the stack whose deployment fails because the service's update was rolled back or has failed. */
    public static Optional<NamedObject> stackFailedBy(ClusterState state, Service service, long nowMillis) {
        for (NamedObject stack : state.objects(NamedObject.KindCase.STACK)) {
            StackRollout rollout = stack.getStack().getRollout();
            for (StackStep step : rollout.getStepsList()) {
                if (rollout.getState() == RolloutState.ROLLOUT_STATE_UPDATING
                        && step.getProgress() == Progress.UNDER_WAY
                        && step.getServiceName().equals(service.getName())
                        && new StepEvaluator(state, rollout, nowMillis).statusOf(step).kind() == Kind.FAILED) {
                    return Optional.of(stack);
                }
            }
        }
        return Optional.empty();
    }

    /** A service that takes a domain over is healthy only once it serves the domain. */
    private StepStatus statusWithDomains(StackStep step) {
        StepStatus status = statusOf(step);
        Optional<Service> service = state.serviceByName(step.getServiceName()).filter(_ -> !step.getFilesOnly());
        List<Domain> pending = service.map(found -> ServiceDomain.pendingFor(state, found)).orElse(List.of());
        if (status.kind() != Kind.HEALTHY || service.isEmpty() || pending.isEmpty()) {
            return status;
        }
        long since = Math.max(step.getClockMillis(),
                state.rollout(service.get().getId()).map(Rollout::getWatchUntilClockMillis).orElse(0L));
        UpdatePolicy policy = UpdatePolicy.of(service.get(), SpecDefaults.complete(service.get().getUpdate()), 1);
        String refusal = RefusedDomains.describe(state, service.get());
        String domain = DomainText.address(pending.getFirst()) + (refusal.isEmpty() ? "" : ": " + refusal);
        return nowMillis < policy.progressDeadline(since)
                ? StepStatus.waiting(Gate.START, "taking over " + domain)
                : StepStatus.failed(step.getServiceName() + " cannot take over " + domain);
    }

    private StepStatus statusOf(StackStep step) {
        if (step.getGoes()) {
            return hasStopped(step.getServiceName()) ? StepStatus.HEALTHY : StepStatus.ADVANCING;
        }
        Optional<Service> existing = state.serviceByName(step.getServiceName());
        if (existing.isEmpty()) {
            return step.getFilesOnly()
                    ? StepStatus.HEALTHY
                    : StepStatus.failed(step.getServiceName() + " was removed meanwhile");
        }
        Service service = existing.get();
        if (service.hasScheduleStatus()) {
            // The deployment starts no run, so it has nothing to wait for.
            return StepStatus.HEALTHY;
        }
        Optional<StepStatus> fromRollout = state.rollout(service.getId())
                .filter(rollout -> rollout.getToRevision() == service.getRevision())
                .flatMap(rollout -> statusFromRollout(step, service, rollout));
        Optional<TaskStop> leaving = new Members(state, service).lastStop()
                .filter(stop -> nowMillis < stop.sinceMillis()
                        + TaskStop.overdueMillis(state, stop.task()));
        if (leaving.isPresent() && fromRollout.filter(status -> status.kind() != Kind.HEALTHY).isEmpty()) {
            return StepStatus.waiting(Gate.OLD_TASK, SlotName.of(state, leaving.get().task()) + " is stopping");
        }
        if (fromRollout.isPresent()) {
            return fromRollout.get();
        }
        StepStatus status = !rollback && startsNothing(step, service)
                ? StepStatus.HEALTHY
                : failedTakeover(step, service).orElseGet(() -> statusFromSlots(step, service));
        boolean tolerated = service.getUpdate().getFailureAction() == UpdateConfig.FailureAction.CONTINUE;
        return tolerated && status.kind() != Kind.IN_PROGRESS ? StepStatus.HEALTHY : status;
    }

    /**
     * A new service that took over another's port or volume fails on its first task failure, because nothing serves
     * meanwhile.
     */
    private Optional<StepStatus> failedTakeover(StackStep step, Service service) {
        if (rollback || step.hasBefore() || step.getTakesOverFromCount() == 0 || service.hasJob()) {
            return Optional.empty();
        }
        return state.tasksOfService(service.getId()).stream()
                .filter(task -> hasFailed(service, task)
                        && task.getStatus().getFailure() != FailureKind.FAILURE_KIND_INFRASTRUCTURE)
                .findFirst()
                .map(task -> failed(Kind.FAILED, service, report(task)));
    }

    private boolean hasStopped(String name) {
        return state.services().stream()
                .filter(service -> service.getRemoved() && service.getName().equals(name))
                .flatMap(service -> state.tasksOfService(service.getId()).stream())
                .allMatch(task -> EffectiveTaskState.isReleased(state, task));
    }

    /** True if the step starts no tasks. A change of labels or a scale-down must not be blamed for earlier failures. */
    private static boolean startsNothing(StackStep step, Service service) {
        return !StackRollbackPlan.startedRun(step, service) && !addsReplicas(step, service);
    }

    private static boolean addsReplicas(StackStep step, Service service) {
        ServiceSpec before = step.getBefore().getSpec();
        return service.getReplicated().getReplicas() > Math
                .max(before.getReplicated().getReplicas(), before.getReplicatedJob().getTotalCompletions());
    }

    /** Returns the status that the service's rollout implies; empty if that rollout ended before the step started. */
    private Optional<StepStatus> statusFromRollout(StackStep step, Service service, Rollout rollout) {
        boolean rolledBack =
                !rollback && RolloutStates.isRollback(rollout) && service.getRevision() != step.getRevision();
        if (rolledBack && !rollout.hasFailure()) {
            return Optional.of(StepStatus.aborted("the update of " + service.getName() + " was aborted on request"));
        }
        if (rolledBack || RolloutStates.isPausedByFailure(rollout)) {
            // A rollback after a missed deadline has an empty failure.
            return Optional.of(rollout.getFailure().equals(RolloutFailure.getDefaultInstance())
                    ? StepStatus.failed(service.getName() + ": " + rollout.getMessage())
                    : failed(Kind.FAILED, service, rollout.getFailure()));
        }
        if (RolloutStates.isPaused(rollout)) {
            return Optional.of(StepStatus.of(Kind.PAUSED, Gate.PAUSE, rollout.getMessage()));
        }
        if (RolloutStates.isInProgress(rollout)) {
            return Optional.of(StepStatus.ADVANCING);
        }
        return Optional.of(StepStatus.HEALTHY).filter(_ -> rollout.getStartedClockMillis() >= step.getClockMillis());
    }

    private StepStatus statusFromSlots(StackStep step, Service service) {
        if (RunTimers.hasTimedOut(state, service)) {
            return RunTimers.finalError(state, service)
                    .map(error -> StepStatus.failed(service.getName() + ' ' + error))
                    .orElseGet(() -> StepStatus.waiting(Gate.OLD_TASK, "timed out, and is stopping"));
        }
        List<Slot> slots = Slot.existingOf(state, service.getId());
        CurrentSpec current = new CurrentSpec(state, service);
        List<Slot> unfinishedSlots = slots.stream()
                .filter(slot -> !isDone(service, current, slot) && !isWithinNodeGrace(service, slot)).toList();
        // As in a rollout. A new or a larger service has asked for its slots, though.
        boolean allPassed = (rollback || (step.hasBefore() && !addsReplicas(step, service)))
                && unfinishedSlots.size() < slots.size()
                && unfinishedSlots.stream().allMatch(slot -> PassedSlots.waitsForNode(state, service, slot));
        if (!unfinishedSlots.isEmpty() && !allPassed) {
            return statusOfUnfinished(step, service, slots, unfinishedSlots);
        }
        boolean allSlotsCreated = service.hasGlobal()
                ? !slots.isEmpty() || !GlobalPlanner.hasEligibleNodes(state, service)
                : slots.size() == service.getReplicated().getReplicas();
        // A task that fails its check keeps its revision from becoming stable, which a rollback does not wait for.
        boolean monitoring =
                !service.hasJob() && !slots.isEmpty() && isUnproven(service) && !(rollback && slots.stream()
                        .flatMap(slot -> slot.desiredTasks().stream()).anyMatch(TaskStates::failsCheck));
        if (monitoring) {
            return StepStatus.waiting(Gate.MONITOR, "being monitored");
        }
        return allSlotsCreated ? StepStatus.HEALTHY : StepStatus.ADVANCING;
    }

    private boolean isUnproven(Service service) {
        return state.currentRevision(service)
                .filter(revision -> revision.getStable() || !revision.getFailedRequests().isEmpty()).isEmpty();
    }

    /** The operator has chosen not to replace such a slot's task yet. That is no evidence for a new release, though. */
    private boolean isWithinNodeGrace(Service service, Slot slot) {
        return !service.hasJob() && !isUnproven(service) && slot.desiredTasks().size() == 1
                && nowMillis < NodeGrace.endMillis(state, slot.desiredTasks().getFirst());
    }

    private boolean isDone(Service service, CurrentSpec current, Slot slot) {
        return service.hasJob()
                ? JobRuns.isFinished(state, service, slot)
                : slot.tasks().stream().filter(current::isUpToDate)
                        .filter(task -> rollback || !TaskStates.failsCheck(task))
                        .anyMatch(task -> EffectiveTaskState.hasSucceeded(state, task) || isActive(task));
    }

    private boolean isActive(Task task) {
        return EffectiveTaskState.fillsSlot(state, task) && TaskStates.isRunning(task);
    }

    private StepStatus statusOfUnfinished(StackStep step, Service service, List<Slot> slots,
            List<Slot> unfinishedSlots) {
        Optional<StepStatus> failure =
                unfinishedSlots.stream().flatMap(slot -> failure(service, slot).stream())
                        .max(Comparator.comparing(StepStatus::kind));
        Task task = unfinishedSlots.getFirst().tasks().getLast();
        StopWaits stopWaits = new StopWaits(state);
        String problem = new TaskProblem(state).describeOrError(task);
        StepStatus status = failure.orElse(problem.isEmpty()
                ? StepStatus.ADVANCING
                : StepStatus.waiting(Gate.START, SlotName.of(state, task) + ": " + problem));
        long since = Math.max(step.getClockMillis(), service.hasJob() ? lastActiveMillis(slots) : 0);
        List<Task> waiting = unfinishedSlots.stream().flatMap(slot -> slot.desiredTasks().stream()).toList();
        since = Math.max(since, new MoveFence(state).lastMovingMillis(waiting, nowMillis).orElse(0L));
        for (Task next : waiting) {
            // Restarts are gated too, but a crash loop is no progress.
            if (!next.hasRestart()) {
                since = Math.max(since, stopWaits.endMillis(next));
            }
        }
        long deadline = UpdatePolicy.of(service, SpecDefaults.complete(service.getUpdate()), 1).progressDeadline(since);
        if (nowMillis < deadline || status.kind() == Kind.FAILED) {
            return status;
        }
        return StepStatus.failed(
                service.getName() + " does not run after " + GoDuration.formatRemaining(nowMillis - since)
                        + (status.message().isEmpty() ? "" : ": " + status.message()),
                status.failure());
    }

    /**
     * Returns the last time at which the job was active. A running job has no deadline, because aborting a migration
     * halfway does more harm than waiting.
     */
    private long lastActiveMillis(List<Slot> slots) {
        return slots.stream().flatMap(slot -> slot.tasks().stream())
                .filter(task -> isActive(task) || EffectiveTaskState.hasSucceeded(state, task))
                .mapToLong(task -> isActive(task) ? nowMillis : task.getStatus().getClockMillis())
                .max().orElse(0);
    }

    /**
     * Returns the status that the slot's last attempt implies, if that attempt failed and the next one has not started.
     */
    private Optional<StepStatus> failure(Service service, Slot slot) {
        if (slot.tasks().stream().anyMatch(task -> EffectiveTaskState.mayBeRunning(state, task))) {
            return Optional.empty();
        }
        return slot.tasks().stream()
                .filter(task -> hasFailed(service, task))
                .reduce((older, newer) -> newer)
                .or(() -> TaskFailures.predecessorOf(state, slot.tasks().getLast())
                        .filter(task -> hasFailed(service, task)))
                .map(task -> failed(severity(slot, task), service, report(task)));
    }

    private boolean hasFailed(Service service, Task task) {
        return TaskStates.isTerminal(task) && new CurrentSpec(state, service).isInCurrentRun(task)
                && task.getStatus().getState() != TaskState.TASK_STATE_SHUTDOWN
                && new FailureRule(state).isFailure(task);
    }

    private RolloutFailure report(Task failed) {
        return new FailureRule(state).report(failed, failed.getStatus().getError().isEmpty()
                ? "ended with exit code 0, but its restart policy requires it to keep running"
                : failed.getStatus().getError());
    }

    private Kind severity(Slot slot, Task failed) {
        if (slot.desiredTasks().isEmpty() || failed.getStatus().getFailure() == FailureKind.FAILURE_KIND_IMAGE) {
            return Kind.FAILED;
        }
        return failed.getStatus().getClockMillis() >= lastDoneMillis && !EffectiveTaskState.wasRefusedByNode(failed)
                && slot.desiredTasks().getLast().getRestart().getInARow() >= CRASH_LOOP_RESTARTS
                        ? Kind.CRASHING
                        : Kind.IN_PROGRESS;
    }

    private StepStatus failed(Kind kind, Service service, RolloutFailure failure) {
        String message = service.getName() + (Verdicts.isVerdict(failure) ? "" : "." + failure.getSlot())
                + (failure.getNodeName().isEmpty() ? "" : " on " + failure.getNodeName()) + ": " + describe(failure);
        return new StepStatus(kind, kind == Kind.FAILED ? Gate.GIVEN_UP : Gate.START, message, Optional.of(failure),
                false);
    }

    /** Includes the remedy for a set-up container, because a rollback may leave no service to explain. */
    private String describe(RolloutFailure failure) {
        boolean completed = state.task(failure.getTaskId())
                .filter(task -> task.getStatus().getState() == TaskState.TASK_STATE_COMPLETE).isPresent();
        return completed
                ? "ended with exit code 0; if it is meant to exit, add \"restart: on-failure\" to it in the compose file"
                : failure.getError();
    }
}
