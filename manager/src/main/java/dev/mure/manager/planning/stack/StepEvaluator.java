package dev.mure.manager.planning.stack;

import dev.mure.manager.planning.CurrentSpec;
import dev.mure.manager.planning.RolloutStates;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.explain.RolloutViews;
import dev.mure.manager.planning.explain.SlotName;
import dev.mure.manager.planning.explain.TaskProblem;
import dev.mure.manager.planning.orchestrator.GlobalPlanner;
import dev.mure.manager.planning.rollout.FailureRule;
import dev.mure.manager.planning.rollout.UpdatePolicy;
import dev.mure.manager.planning.stack.StepStatus.Kind;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.SpecDefaults;
import dev.mure.spec.TimeText;
import dev.mure.v1.FailureKind;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutFailure;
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
    private static final int CRASH_LOOP = 5;

    private final ClusterState state;
    private final boolean back;
    private final long nowMillis;
    private final long lastDoneMillis;

    private StepEvaluator(ClusterState state, StackRollout rollout, long nowMillis) {
        this.state = state;
        this.back = StackStates.rollback(rollout);
        this.nowMillis = nowMillis;
        this.lastDoneMillis = rollout.getStepsList().stream().filter(step -> step.getProgress() == Progress.DONE)
                .mapToLong(StackStep::getClockMillis).max().orElse(0);
    }

    /**
     * Returns the status of each in-progress step, by service name. Compose files written for Swarm rely on restarts
     * instead of a start order, so a crash loop fails the deployment only when no other step can make progress.
     */
    public static SortedMap<String, StepStatus> judge(ClusterState state, StackRollout rollout, long nowMillis) {
        StepEvaluator judge = new StepEvaluator(state, rollout, nowMillis);
        SortedMap<String, StepStatus> statuses = new TreeMap<>();
        rollout.getStepsList().stream().filter(step -> step.getProgress() == Progress.UNDER_WAY)
                .forEach(step -> statuses.put(step.getServiceName(), judge.of(step)));
        if (statuses.values().stream().allMatch(status -> status.kind() == Kind.CRASHING)) {
            statuses.replaceAll((_, status) -> new StepStatus(Kind.FAILED, status.words(), status.failure()));
        }
        return statuses;
    }

    private StepStatus of(StackStep step) {
        if (step.getGoes()) {
            return hasStopped(step.getServiceName()) ? StepStatus.GOOD : new StepStatus(Kind.UNDER_WAY, "");
        }
        Optional<Service> found = state.serviceByName(step.getServiceName());
        if (found.isEmpty()) {
            return step.getFilesOnly()
                    ? StepStatus.GOOD
                    : new StepStatus(Kind.FAILED, step.getServiceName() + " was removed meanwhile");
        }
        Service service = found.get();
        Optional<StepStatus> byRollout = state.rollout(service.getId())
                .filter(rollout -> rollout.getToRevision() == service.getRevision())
                .flatMap(rollout -> byRollout(step, service, rollout));
        if (byRollout.isPresent()) {
            return byRollout.get();
        }
        StepStatus status = !back && startsNothing(step, service)
                ? StepStatus.GOOD
                : failedTakeover(step, service).orElseGet(() -> bySlots(step, service));
        boolean tolerated = service.getUpdate().getFailureAction() == UpdateConfig.FailureAction.CONTINUE;
        return tolerated && status.kind() != Kind.UNDER_WAY ? StepStatus.GOOD : status;
    }

    /**
     * A new service that took over another's port or volume fails on its first task failure, because nothing serves
     * meanwhile.
     */
    private Optional<StepStatus> failedTakeover(StackStep step, Service service) {
        if (back || step.hasBefore() || step.getTakesOverFromCount() == 0 || service.hasJob()) {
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
                .allMatch(task -> EffectiveTaskState.released(state, task));
    }

    /** True if the step starts no tasks. A change of labels or a scale-down must not be blamed for earlier failures. */
    private static boolean startsNothing(StackStep step, Service service) {
        ServiceSpec before = step.getBefore().getSpec();
        return !StackRollbackPlan.startedRun(step, service) && service.getReplicated().getReplicas() <= Math
                .max(before.getReplicated().getReplicas(), before.getReplicatedJob().getTotalCompletions());
    }

    /** Returns the status that the service's rollout implies; empty if that rollout ended before the step started. */
    private Optional<StepStatus> byRollout(StackStep step, Service service, Rollout rollout) {
        boolean turned = !back && RolloutStates.rollback(rollout) && service.getRevision() != step.getRevision();
        boolean stopped = RolloutStates.paused(rollout) && (rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_FAILURE
                || rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_NO_PROGRESS);
        if (turned || stopped) {
            return Optional.of(rollout.hasFailure()
                    ? failed(Kind.FAILED, service, rollout.getFailure())
                    : new StepStatus(Kind.FAILED, service.getName() + ": " + rollout.getMessage()));
        }
        if (RolloutStates.paused(rollout)) {
            return Optional.of(new StepStatus(Kind.PAUSED, rollout.getMessage()));
        }
        if (RolloutStates.underWay(rollout)) {
            return Optional.of(new StepStatus(Kind.UNDER_WAY,
                    new RolloutViews(state, nowMillis).of(service, rollout).getWaitingForList().stream().findFirst()
                            .orElse("")));
        }
        return Optional.of(StepStatus.GOOD).filter(_ -> rollout.getStartedClockMillis() >= step.getClockMillis());
    }

    private StepStatus bySlots(StackStep step, Service service) {
        List<Slot> slots = Slot.existingOf(state, service.getId());
        CurrentSpec current = new CurrentSpec(state, service);
        List<Slot> open = slots.stream().filter(slot -> !isDone(service, current, slot)).toList();
        if (!open.isEmpty()) {
            return unfinished(step, service, slots, open);
        }
        boolean planned = service.hasGlobal()
                ? !slots.isEmpty() || !GlobalPlanner.hasNodes(state, service)
                : slots.size() == service.getReplicated().getReplicas();
        boolean watched = !service.hasJob() && !slots.isEmpty()
                && state.currentRevision(service).filter(Revision::getStable).isEmpty();
        return planned && !watched ? StepStatus.GOOD : new StepStatus(Kind.UNDER_WAY, watched ? "being watched" : "");
    }

    private boolean isDone(Service service, CurrentSpec current, Slot slot) {
        return service.hasJob()
                ? JobRuns.isFinished(state, service, slot)
                : slot.tasks().stream().filter(current::clean)
                        .anyMatch(task -> EffectiveTaskState.accomplished(state, task) || isAtWork(task));
    }

    private boolean isAtWork(Task task) {
        return EffectiveTaskState.holds(state, task) && TaskStates.running(task);
    }

    private StepStatus unfinished(StackStep step, Service service, List<Slot> slots, List<Slot> open) {
        Optional<StepStatus> failure =
                open.stream().flatMap(slot -> failure(service, slot).stream())
                        .max(Comparator.comparing(StepStatus::kind));
        Task task = open.getFirst().tasks().getLast();
        String trouble = new TaskProblem(state).orError(task);
        StepStatus status = failure.orElseGet(
                () -> new StepStatus(Kind.UNDER_WAY,
                        trouble.isEmpty() ? "" : SlotName.of(state, task) + ": " + trouble));
        long since = Math.max(step.getClockMillis(), service.hasJob() ? lastAtWork(slots) : 0);
        long deadline = UpdatePolicy.of(service, SpecDefaults.complete(service.getUpdate()), 1).progressDeadline(since);
        if (nowMillis < deadline || status.kind() == Kind.FAILED) {
            return status;
        }
        return new StepStatus(Kind.FAILED, service.getName() + " does not run after " + TimeText.left(nowMillis - since)
                + (status.words().isEmpty() ? "" : ": " + status.words()), status.failure());
    }

    /**
     * Returns the last time at which the job was active. A running job has no deadline, because aborting a migration
     * halfway does more harm than waiting.
     */
    private long lastAtWork(List<Slot> slots) {
        return slots.stream().flatMap(slot -> slot.tasks().stream())
                .filter(task -> isAtWork(task) || EffectiveTaskState.accomplished(state, task))
                .mapToLong(task -> isAtWork(task) ? nowMillis : task.getStatus().getClockMillis())
                .max().orElse(0);
    }

    /**
     * Returns the status that the slot's last attempt implies, if that attempt failed and the next one has not started.
     */
    private Optional<StepStatus> failure(Service service, Slot slot) {
        if (slot.tasks().stream().anyMatch(task -> EffectiveTaskState.serves(state, task))) {
            return Optional.empty();
        }
        return slot.tasks().stream()
                .filter(task -> hasFailed(service, task))
                .reduce((older, newer) -> newer)
                .map(task -> failed(weight(slot, task), service, report(task)));
    }

    private boolean hasFailed(Service service, Task task) {
        return TaskStates.ended(task) && new CurrentSpec(state, service).inRun(task)
                && task.getStatus().getState() != TaskState.TASK_STATE_SHUTDOWN
                && new FailureRule(state).isFailure(task);
    }

    private RolloutFailure report(Task failed) {
        return new FailureRule(state).report(failed, failed.getStatus().getError().isEmpty()
                ? "ended with exit code 0, and its restart policy wants it to run"
                : failed.getStatus().getError());
    }

    private Kind weight(Slot slot, Task failed) {
        if (slot.wanted().isEmpty() || failed.getStatus().getFailure() == FailureKind.FAILURE_KIND_IMAGE) {
            return Kind.FAILED;
        }
        return failed.getStatus().getClockMillis() >= lastDoneMillis
                && slot.wanted().getLast().getRestart().getInARow() >= CRASH_LOOP ? Kind.CRASHING : Kind.UNDER_WAY;
    }

    private static StepStatus failed(Kind kind, Service service, RolloutFailure failure) {
        return new StepStatus(kind, service.getName() + '.' + failure.getSlot()
                + (failure.getNodeName().isEmpty() ? "" : " on " + failure.getNodeName()) + ": " + failure.getError(),
                Optional.of(failure));
    }
}
