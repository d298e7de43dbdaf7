package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.FailureKind;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Stack;
import dev.mure.v1.StackStep;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Counts rollout failures independently from observed task states, and compares the result with each rollout's own
 * count and its reaction.
 */
final class FailureCountInvariant {

    /** Number of failures of a slot that may be attributed to the infrastructure before one counts. */
    private static final int INFRASTRUCTURE_LIMIT = 3;
    /** A crash is not blamed on an update until its dependencies have run for this long. */
    private static final long DEPENDENCY_MARGIN_MILLIS = 2_000;

    private record RolloutKey(String serviceId, long toRevision, long startedClockMillis) {
        static RolloutKey of(Rollout rollout) {
            return new RolloutKey(rollout.getServiceId(), rollout.getToRevision(), rollout.getStartedClockMillis());
        }
    }

    /** Observed failures of the slots of one rollout. */
    private static final class ObservedFailures {
        /** Slots whose failure must be counted. */
        private final Set<Integer> certain = new TreeSet<>();
        /**
         * Slots whose failure may be counted: the slot was added meanwhile, or a concurrent change made the failure
         * irrelevant.
         */
        private final Set<Integer> possible = new TreeSet<>();
        /** Slots whose new task missed its deadline. */
        private final Set<Integer> timedOut = new TreeSet<>();
        private final Map<Integer, Integer> infrastructureFailures = new TreeMap<>();
        private boolean policyChanged;
    }

    private final Map<RolloutKey, ObservedFailures> byRollout = new HashMap<>();

    void onTaskChanged(ClusterState before, ClusterState after, Task old, Task task) {
        if (TaskStates.isTerminal(old) || !TaskStates.isTerminal(task) || !TaskStates.isDesired(task)) {
            return;
        }
        Service service = before.service(task.getServiceId()).orElseThrow();
        Optional<Rollout> rollout = before.rollout(service.getId())
                .filter(update -> ObservedRollouts.isInProgress(update) || ObservedRollouts.isPaused(update))
                .filter(update -> update.getToRevision() == service.getRevision());
        ObservedRelease current = new ObservedRelease(before, service);
        if (rollout.isEmpty() || service.getRemoved() || !current.isUpToDate(task) || !isFailure(before, task)) {
            return;
        }
        ObservedSlot slot = ObservedSlot.of(before, service.getId(), task.getSlot());
        boolean tracked =
                rollout.get().getSlotsList().stream().anyMatch(progress -> progress.getSlot() == slot.number());
        boolean hasDirtyTask = slot.desiredTasks().stream().anyMatch(other -> !current.isUpToDate(other));
        ObservedFailures observed =
                byRollout.computeIfAbsent(RolloutKey.of(rollout.get()), key -> new ObservedFailures());
        boolean excused = task.getStatus().getFailure() == FailureKind.FAILURE_KIND_INFRASTRUCTURE
                && observed.infrastructureFailures.merge(slot.number(), 1, Integer::sum) <= INFRASTRUCTURE_LIMIT;
        boolean alone =
                slot.otherTasks(task).stream()
                        .noneMatch(other -> ObservedTasks.fillsSlot(before, other) && current.isUpToDate(other));
        if (excused) {
            return;
        }
        observed.possible.add(slot.number());
        boolean inRollout = tracked || hasDirtyTask;
        if (task.getStatus().getFailure() != FailureKind.FAILURE_KIND_INFRASTRUCTURE && inRollout && alone
                && ObservedTasks.hasUsableNode(after, task) && hasSteadyDependencies(after, service.getName())) {
            observed.certain.add(slot.number());
        }
    }

    /**
     * Handles a rollout write. If the rollout records a failure for a task that has not terminated, the slot's deadline
     * must have expired, or the task must be kept although it is unhealthy.
     */
    void onRolloutWritten(ClusterState before, ClusterState after, Rollout previous, Rollout rollout) {
        ObservedFailures observed = byRollout.computeIfAbsent(RolloutKey.of(rollout), key -> new ObservedFailures());
        if (RolloutKey.of(previous).equals(RolloutKey.of(rollout))
                && !previous.getPolicy().equals(rollout.getPolicy())) {
            observed.policyChanged = true;
        }
        for (SlotProgress slot : rollout.getSlotsList()) {
            Optional<SlotProgress> tracked =
                    previous.getSlotsList().stream().filter(other -> other.getSlot() == slot.getSlot()).findFirst();
            boolean newlyFailed = !slot.getFailedTaskId().isEmpty()
                    && tracked.filter(other -> !other.getFailedTaskId().isEmpty()).isEmpty();
            if (before.task(slot.getFailedTaskId()).filter(TaskStates::isKeptUnhealthy).isPresent()) {
                observed.possible.add(slot.getSlot());
            }
            if (newlyFailed && RolloutKey.of(previous).equals(RolloutKey.of(rollout))) {
                long deadline = tracked.map(SlotProgress::getDeadlineClockMillis).orElse(0L);
                if (deadline > 0 && after.clockMillis() >= deadline) {
                    observed.timedOut.add(slot.getSlot());
                }
                observed.policyChanged = false;
            }
        }
    }

    private static boolean isFailure(ClusterState state, Task task) {
        RestartPolicy policy =
                state.revision(task.getServiceId(), task.getRevision()).orElseThrow().getTask().getRestart();
        return task.getStatus().getState() != TaskState.TASK_STATE_ORPHANED
                && (task.getStatus().getState() != TaskState.TASK_STATE_COMPLETE
                        || policy.getCondition() == RestartPolicy.Condition.ANY);
    }

    private static boolean hasSteadyDependencies(ClusterState state, String serviceName) {
        for (NamedObject stack : state.objects(NamedObject.KindCase.STACK)) {
            for (String name : dependencies(stack.getStack(), serviceName)) {
                boolean steady = state.serviceByName(name).map(other -> other.hasJob() || hasSteadyTask(state, other))
                        .orElse(true);
                if (!steady || !hasSteadyDependencies(state, name)) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Returns the service's {@code depends_on}. After a rollback, the files of either deployment may apply. */
    private static List<String> dependencies(Stack stack, String serviceName) {
        List<StackStep> steps = new ArrayList<>(stack.getRollout().getStepsList());
        if (ObservedRollouts.isRollback(stack.getRollout())) {
            steps.addAll(stack.getPrevious().getStepsList());
        }
        return steps.stream().filter(step -> step.getServiceName().equals(serviceName) && !step.getGoes())
                .flatMap(step -> step.getDependsOnList().stream()).toList();
    }

    private static boolean hasSteadyTask(ClusterState state, Service service) {
        return state.tasksOfService(service.getId()).stream().anyMatch(task -> ObservedTasks.isRunning(state, task)
                && task.getStatus().getRunningClockMillis() + DEPENDENCY_MARGIN_MILLIS <= state.clockMillis());
    }

    /** Checks all rollouts. Call only when no entry is in flight. */
    void check(ClusterState state) {
        for (Service service : state.services()) {
            state.rollout(service.getId()).filter(rollout -> !service.getRemoved())
                    .ifPresent(FailureCountInvariant.this::check);
        }
    }

    private void check(Rollout rollout) {
        Set<Integer> counted = failedSlots(rollout);
        ObservedFailures observed = byRollout.getOrDefault(RolloutKey.of(rollout), new ObservedFailures());
        Set<Integer> explained = new TreeSet<>(observed.possible);
        explained.addAll(observed.timedOut);
        if (!observed.certain.isEmpty()) {
            Invariant.FAILURE_COUNT.check(counted.containsAll(observed.certain), "a failure is not counted",
                    observed.certain, rollout);
        }
        if (!counted.isEmpty()) {
            Invariant.FAILURE_COUNT.check(explained.containsAll(counted), "a slot counts without a failure", explained,
                    rollout);
        }
        boolean ratioExceeded =
                (float) counted.size() / rollout.getSlotsTotal() > rollout.getPolicy().getMaxFailureRatio();
        boolean stopsOnFailure = rollout.getPolicy().getFailureAction() != UpdateConfig.FailureAction.CONTINUE;
        if (ratioExceeded && stopsOnFailure && !observed.policyChanged) {
            Invariant.FAILURE_ACTION.check(!ObservedRollouts.isInProgress(rollout),
                    "a rollout continues beyond its failure ratio", rollout);
        }
    }

    private static Set<Integer> failedSlots(Rollout rollout) {
        return rollout.getSlotsList()
                .stream()
                .filter(slot -> !slot.getFailedTaskId().isEmpty())
                .map(SlotProgress::getSlot)
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
