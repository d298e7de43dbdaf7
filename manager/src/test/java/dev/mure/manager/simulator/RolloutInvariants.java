package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.storage.MoveFence;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Eviction;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.ShutdownDelay;
import dev.mure.v1.Node;
import dev.mure.v1.PauseCause;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Checks the rollout invariants I15 to I18, independently of the planners. */
final class RolloutInvariants {

    private final FailureCountInvariant failures;

    RolloutInvariants(FailureCountInvariant failures) {
        this.failures = failures;
    }

    // ---- rollout state

    /** Checks a rollout that has just been written. */
    void check(ClusterState before, ClusterState after, String serviceId, boolean byUser) {
        Optional<Rollout> written = after.rollout(serviceId);
        Rollout previous = before.rollout(serviceId).orElseGet(Rollout::getDefaultInstance);
        if (written.isEmpty()) {
            return;
        }
        Rollout rollout = written.get();
        Service service = after.service(serviceId).orElseThrow();
        checkWellFormed(rollout);
        failures.onRolloutWritten(before, after, previous, rollout);
        if (byUser) {
            return;
        }
        checkSlotStarts(before, after, service, previous, rollout);
        checkHealthySlots(after, service, previous, rollout);
        checkStateTransition(after, service, previous, rollout);
        boolean sameRollout = previous.getToRevision() == rollout.getToRevision()
                && previous.getStartedClockMillis() == rollout.getStartedClockMillis();
        if (sameRollout && previous.getProgressDeadlineClockMillis() != rollout.getProgressDeadlineClockMillis()
                && !returnsToItsShareStage(previous, rollout)) {
            checkDeadlineReset(before, after, previous, rollout);
        }
    }

    private static void checkWellFormed(Rollout rollout) {
        RolloutState state = rollout.getState();
        boolean completed = state == RolloutState.ROLLOUT_STATE_COMPLETED
                || state == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
        boolean sorted = IntStream.range(1, rollout.getSlotsCount())
                .allMatch(i -> rollout.getSlots(i - 1).getSlot() < rollout.getSlots(i).getSlot());
        boolean messageMatches = rollout.getMessage().startsWith(switch (state) {
            case ROLLOUT_STATE_UPDATING -> "update in progress";
            case ROLLOUT_STATE_PAUSED -> "update paused ";
            case ROLLOUT_STATE_COMPLETED -> "update completed";
            case ROLLOUT_STATE_ROLLBACK_STARTED -> "";
            case ROLLOUT_STATE_ROLLBACK_PAUSED -> "rollback paused ";
            case ROLLOUT_STATE_ROLLBACK_COMPLETED -> "rollback completed";
            default -> "no such state";
        });
        assertHolds(sorted, "slots in order, each once", rollout);
        assertHolds(rollout.getSlotsTotal() > 0, "slots to update", rollout);
        assertHolds(messageMatches, "the message matches the state", rollout);
        assertHolds(rollout.hasCompletedAt() == completed, "a completion time only when completed", rollout);
        assertHolds((rollout.getPauseCause() != PauseCause.PAUSE_CAUSE_UNSPECIFIED) == RolloutStates.isPaused(rollout),
                "a cause only while it is paused", rollout);
        assertHolds((rollout.getProgressDeadlineClockMillis() > 0) == RolloutStates.isInProgress(rollout),
                "a deadline only while it is in progress", rollout);
        assertHolds(rollout.getPauseCause() != PauseCause.PAUSE_CAUSE_FAILURE || rollout.hasFailure(),
                "a failure pause records the failure",
                rollout);
    }

    private static void assertHolds(boolean condition, String description, Rollout rollout) {
        if (!condition) {
            assertThat(rollout).as(description).isNull();
        }
    }

    /**
     * I16, I18: a slot takes a lane only while the rollout is in progress, a lane is free, and the stage allows it. A
     * slot is exempt if an earlier, discarded rollout already started its new task alongside the predecessor, because
     * it is only being completed. A new rollout likewise takes over a slot that is between two tasks.
     */
    private static void checkSlotStarts(ClusterState before, ClusterState after, Service service, Rollout previous,
            Rollout rollout) {
        CurrentSpec current = new CurrentSpec(after, service);
        Set<Integer> inProgress = previous.getSlotsList()
                .stream()
                .filter(slot -> slot.getStartedClockMillis() > 0 && slot.getSettledClockMillis() == 0)
                .map(SlotProgress::getSlot)
                .collect(Collectors.toSet());
        Set<Integer> newlyStarted = rollout.getSlotsList()
                .stream()
                .filter(slot -> slot.getStartedClockMillis() > 0 && slot.getSettledClockMillis() == 0)
                .map(SlotProgress::getSlot)
                .filter(slot -> !inProgress.contains(slot))
                .filter(slot -> previous.getToRevision() == rollout.getToRevision()
                        || !isBetweenTasks(before, new SlotId(service.getId(), slot)))
                .filter(slot -> Slot.of(before, new SlotId(service.getId(), slot))
                        .tasks()
                        .stream()
                        .noneMatch(task -> current.isUpToDate(task) && EffectiveTaskState.holdsSlot(before, task)
                                && task.getDesired().getState() == TaskState.TASK_STATE_RUNNING))
                .collect(Collectors.toSet());
        if (newlyStarted.isEmpty()) {
            return;
        }
        assertThat(RolloutStates.isInProgress(rollout))
                .as("starts " + newlyStarted + " while it is " + rollout.getState())
                .isTrue();
        int size = Slot.existingOf(after, rollout.getServiceId()).size();
        UpdateConfig policy = rollout.getPolicy();
        long delay = Durations.toMillis(policy.getDelay());
        long occupied = rollout.getSlotsList()
                .stream()
                .filter(slot -> slot.getStartedClockMillis() > 0 && (slot.getSettledClockMillis() == 0
                        || after.clockMillis() < slot.getSettledClockMillis() + delay))
                .map(slot -> Slot.of(after, new SlotId(rollout.getServiceId(), slot.getSlot())))
                .filter(slot -> slot.exists() && hasUsableNode(after, slot.tasks().getLast()))
                .count();
        assertThat(occupied).as("lanes in use, including those of " + newlyStarted)
                .isLessThanOrEqualTo(DisruptionBudgetInvariant.lanes(policy.getParallelism(), size));
        int startedSlots =
                (int) rollout.getSlotsList().stream().filter(slot -> slot.getStartedClockMillis() > 0).count();
        stageLimit(rollout, size).ifPresent(
                limit -> assertThat(startedSlots).as("slots started, including " + newlyStarted)
                        .isLessThanOrEqualTo(limit));
    }

    private static boolean isBetweenTasks(ClusterState state, SlotId id) {
        Slot slot = Slot.of(state, id);
        return !slot.hasNoStoppingTasks(state)
                && slot.desiredTasks().stream().noneMatch(task -> EffectiveTaskState.isRunning(state, task));
    }

    /** Returns the number of slots that may be started before the rollout has to pause. */
    private static OptionalInt stageLimit(Rollout rollout, int size) {
        IntStream steps = IntStream.of(rollout.getStepUntilSlots()).filter(slots -> slots > 0);
        if (rollout.getPromoted()) {
            return steps.min();
        }
        UpdateConfig policy = rollout.getPolicy();
        IntStream canary = policy.hasCanary()
                ? IntStream.of(Math.max(1, DisruptionBudgetInvariant.slotCount(policy.getCanary(), size)))
                : IntStream.empty();
        IntStream stages =
                policy.getPauseAfterList().stream().mapToInt(share -> DisruptionBudgetInvariant.slotCount(share, size));
        return IntStream.concat(steps, IntStream.concat(canary, stages)
                .filter(slots -> slots > rollout.getReleasedSlots())).min();
    }

    /**
     * I16: a slot is marked healthy only when its new task has been running for the policy's minimum time, or has
     * completed.
     */
    private static void checkHealthySlots(ClusterState after, Service service, Rollout previous, Rollout rollout) {
        CurrentSpec current = new CurrentSpec(after, service);
        long minHealthy = Durations.toMillis(rollout.getPolicy().getMinHealthy());
        for (SlotProgress slot : rollout.getSlotsList()) {
            boolean newlyHealthy = slot.getGood() && previous.getSlotsList()
                    .stream()
                    .noneMatch(other -> other.getSlot() == slot.getSlot() && other.getGood());
            boolean carriedOver = previous.getStartedClockMillis() != rollout.getStartedClockMillis();
            if (newlyHealthy && !carriedOver) {
                assertThat(Slot.of(after, new SlotId(service.getId(), slot.getSlot())).tasks())
                        .as("healthy task of slot " + slot.getSlot())
                        .anyMatch(task -> current.isUpToDate(task) && (task.getStatus()
                                .getState() == TaskState.TASK_STATE_COMPLETE
                                || (TaskStates.isRunning(task) && after.clockMillis() >= minHealthy
                                        + task.getStatus().getRunningClockMillis())));
            }
        }
    }

    /**
     * I17: checks the conditions for completing, pausing and rolling back, and that a rollback is never itself rolled
     * back.
     */
    private static void checkStateTransition(ClusterState after, Service service, Rollout previous, Rollout rollout) {
        RolloutState state = rollout.getState();
        boolean finished = state == RolloutState.ROLLOUT_STATE_COMPLETED
                || state == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
        if (finished && state != previous.getState()) {
            CurrentSpec current = new CurrentSpec(after, service);
            for (Slot slot : Slot.existingOf(after, service.getId())) {
                Task representative = slot.desiredTasks().isEmpty()
                        ? slot.lastDesired().orElseThrow()
                        : slot.desiredTasks().getFirst();
                assertThat(current.isUpToDate(representative) || !hasUsableNode(after, representative))
                        .as("completed with " + Trace.task(representative))
                        .isTrue();
            }
        }
        if (RolloutStates.isPaused(previous) && previous.getToRevision() == service.getRevision()) {
            boolean monitored = previous.getPauseCause() == PauseCause.PAUSE_CAUSE_CANARY
                    || previous.getPauseCause() == PauseCause.PAUSE_CAUSE_STAGE;
            assertThat(
                    monitored || (state == previous.getState() && rollout.getPauseCause() == previous.getPauseCause()))
                    .as("advances automatically from " + previous.getMessage() + " to " + rollout.getMessage())
                    .isTrue();
            assertThat(RolloutStates.isInProgress(rollout) && !RolloutStates.isRollback(rollout)
                    && !returnsToItsShareStage(previous, rollout))
                    .as("advances automatically from " + previous.getMessage())
                    .isFalse();
        }
        boolean startsRollback = state == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED
                && (previous.getToRevision() != rollout.getToRevision() || !RolloutStates.isRollback(previous));
        if (startsRollback) {
            assertThat(after.revision(service.getId(), rollout.getToRevision())).as("target of an automatic rollback")
                    .hasValueSatisfying(revision -> Invariants.checkHasRun(after, revision));
            assertThat(RolloutStates.isRollback(previous)).as("rolls back during a rollback").isFalse();
        }
    }

    /** True if a rollout continues only to regain the tasks of the share stage at which it was paused. */
    private static boolean returnsToItsShareStage(Rollout previous, Rollout rollout) {
        return previous.getPauseCause() == PauseCause.PAUSE_CAUSE_CANARY
                && !RolloutStates.remainingShares(previous).isEmpty()
                && rollout.getPassedShares() == previous.getPassedShares() && !rollout.getPromoted();
    }

    private static boolean hasUsableNode(ClusterState state, Task task) {
        return task.getOnlyNodeId().isEmpty() || state.node(task.getOnlyNodeId())
                .filter(node -> node.getState() == dev.mure.v1.NodeState.NODE_STATE_READY
                        && node.getAvailability() == Node.Availability.ACTIVE)
                .isPresent();
    }

    /**
     * I15: the progress deadline is reset only by progress, by the move of a volume, by a task that runs on probation,
     * by the wait for an old task, or when a canary wait or share stage ends.
     */
    private static void checkDeadlineReset(ClusterState before, ClusterState after, Rollout previous, Rollout rollout) {
        long deadline = rollout.getProgressDeadlineClockMillis();
        if (deadline == 0) {
            return;
        }
        long healthy = rollout.getSlotsList().stream().filter(SlotProgress::getGood).count();
        long healthyBefore = previous.getSlotsList().stream().filter(SlotProgress::getGood).count();
        boolean canaryFinished = rollout.getReleasedSlots() > previous.getReleasedSlots()
                || (previous.getShareSinceClockMillis() > 0 && rollout.getShareSinceClockMillis() == 0)
                || rollout.getPassedShares() > previous.getPassedShares();
        boolean finished = rollout.getSlotsList()
                .stream()
                .anyMatch(slot -> slot.getSettledClockMillis() > 0 && previous.getSlotsList()
                        .stream()
                        .anyMatch(other -> other.getSlot() == slot.getSlot() && other.getSettledClockMillis() == 0));
        boolean delayedByMove = after.clockMillis() >= previous.getProgressDeadlineClockMillis()
                && new MoveFence(after).lastMovingMillis(after.tasksOfService(rollout.getServiceId()), 0).isPresent();
        long probationLeft = rollout.getSlotsList().stream().filter(SlotProgress::getOnProbation)
                .flatMap(slot -> after.tasksOfSlot(rollout.getServiceId(), slot.getSlot()).stream())
                .filter(TaskStates::isRunning)
                .mapToLong(task -> task.getStatus().getRunningClockMillis()
                        + monitorMillis(rollout.getPolicy()) - after.clockMillis())
                .max().orElse(0);
        boolean waitsForStop =
                waitsForStop(before, rollout.getServiceId()) || waitsForStop(after, rollout.getServiceId());
        long waitLeft = Math.max(probationLeft, waitsForStop ? 30_000 : 0);
        assertThat(healthy > healthyBefore || canaryFinished || finished || delayedByMove || waitLeft > 0)
                .as("the deadline moves without progress")
                .isTrue();
        UpdateConfig policy = rollout.getPolicy();
        long start = orDefault(Durations.toMillis(policy.getStartDeadline()), 5 * 60_000)
                + Math.max(minHealthyMillis(policy),
                        policy.getSharesCount() > 0 ? monitorMillis(policy) : 0);
        long limit = Math.max(start, orDefault(Durations.toMillis(policy.getProgressDeadline()), 10 * 60_000));
        long firstBatchWait = RolloutStates.isRollback(rollout) || Durations.toMillis(policy.getMinHealthy()) > 0
                ? 0
                : Math.min(5_000, monitorMillis(policy));
        assertThat(deadline - after.clockMillis()).as("time until the deadline")
                .isLessThanOrEqualTo(
                        limit + Math.max(Math.max(firstBatchWait, waitLeft), Durations.toMillis(policy.getDelay()))
                                + after.service(rollout.getServiceId()).map(RolloutInvariants::drainMillis).orElse(0L));
    }

    /** Services with a domain have a drain period of 30 s by default. */
    private static long drainMillis(Service service) {
        return ShutdownDelay.millis(service) + (service.getEndpoint().getDomainsCount() > 0 ? 30_000 : 0);
    }

    /** True if a task has yet to start, while a process of its service or of a removed one is being stopped. */
    private static boolean waitsForStop(ClusterState state, String serviceId) {
        return state.tasksOfService(serviceId).stream()
                .anyMatch(task -> TaskStates.isDesired(task) && !TaskStates.hasStarted(task))
                && state.services().stream().filter(owner -> owner.getRemoved() || owner.getId().equals(serviceId))
                        .flatMap(owner -> state.tasksOfService(owner.getId()).stream())
                        .anyMatch(task -> !TaskStates.isDesired(task) && TaskStates.hasStarted(task)
                                && !EffectiveTaskState.isReleased(state, task));
    }

    private static long monitorMillis(UpdateConfig policy) {
        return orDefault(Durations.toMillis(policy.getMonitor()), 5_000);
    }

    /** A task that starts first may have to run for the monitor time. */
    private static long minHealthyMillis(UpdateConfig policy) {
        boolean mayStartFirst =
                policy.getOrder() == UpdateConfig.Order.START_FIRST || policy.getOrder() == UpdateConfig.Order.AUTO;
        return orDefault(Durations.toMillis(policy.getMinHealthy()), mayStartFirst ? monitorMillis(policy) : 0);
    }

    private static long orDefault(long millis, long fallback) {
        return millis > 0 ? millis : fallback;
    }

    // ---- effects on tasks

    /**
     * I16, I18: a task whose revision differs from its predecessor's starts only in a slot that the rollout has
     * started.
     */
    void checkStart(ClusterState before, ClusterState after, Task task) {
        Optional<Service> service = after.service(task.getServiceId()).filter(existing -> !existing.getRemoved());
        Optional<Task> predecessor = after.task(task.getPredecessorId())
                .filter(old -> old.getDesired().getState() != TaskState.TASK_STATE_REMOVE);
        if (service.isEmpty() || predecessor.isEmpty()) {
            return;
        }
        CurrentSpec current = new CurrentSpec(after, service.get());
        boolean sameRevision = task.getRevision() == predecessor.get().getRevision();
        if (!current.isUpToDate(task) || current.isUpToDate(predecessor.get()) || sameRevision) {
            return;
        }
        Optional<Rollout> rollout = rollout(after, service.get());
        // A swap that an earlier rollout left unfinished is completed, even if the slot turns out to have the desired
        // spec already.
        boolean existing = before.task(task.getId()).isPresent();
        boolean leftOver = before.task(predecessor.get().getId())
                .filter(old -> !TaskStates.isDesired(old) || (existing && !EffectiveTaskState.holdsSlot(after, old)))
                .isPresent();
        assertThat(leftOver || isSlotStarted(rollout, task.getSlot()))
                .as("a rollout that starts " + Trace.task(task))
                .isTrue();
        boolean paused = rollout.filter(RolloutStates::isPaused).isPresent()
                && rollout(before, service.get()).filter(RolloutStates::isPaused).isPresent();
        assertThat(paused && EffectiveTaskState.mayBeRunning(after, predecessor.get()))
                .as("starts alongside another task while paused: " + Trace.task(task))
                .isFalse();
    }

    /**
     * Checks a start-first overlap: one extra task per slot, only if the policy requests or allows start-first, and in
     * at most as many slots as there are lanes.
     */
    void checkStartFirst(ClusterState before, ClusterState after, Slot slot, Task task, Task other) {
        Service service = after.service(task.getServiceId()).orElseThrow();
        CurrentSpec current = new CurrentSpec(after, service);
        boolean updated =
                current.isUpToDate(task) && !current.isUpToDate(other) && task.getRevision() != other.getRevision();
        if (!updated) {
            assertThat(Eviction.isDue(after, other) || Eviction.isDue(before, other))
                    .as("runs alongside " + Trace.task(other))
                    .isTrue();
            assertThat(service.getUpdate().getOrder()).isNotEqualTo(UpdateConfig.Order.STOP_FIRST);
            return;
        }
        Optional<Rollout> rollout = rollout(after, service);
        assertThat(rollout.stream()
                .flatMap(update -> update.getSlotsList().stream())
                .filter(progress -> progress.getSlot() == slot.number())
                .map(SlotProgress::getOrder)).as("order of the slot of " + Trace.task(task))
                .contains(UpdateConfig.Order.START_FIRST);
        long slotsWithExtraTask = Slot.existingOf(after, service.getId())
                .stream()
                .filter(candidate -> hasUsableNode(after, candidate.tasks().getLast()))
                .filter(candidate -> candidate.tasks().stream()
                        .filter(slotTask -> EffectiveTaskState.mayBeRunning(after, slotTask))
                        .count() > 1)
                .filter(candidate -> candidate.desiredTasks().stream()
                        .anyMatch(slotTask -> !current.isUpToDate(slotTask)))
                .count();
        int size = Slot.existingOf(after, service.getId()).size();
        assertThat(slotsWithExtraTask).as("slots with an extra task")
                .isLessThanOrEqualTo(
                        DisruptionBudgetInvariant.lanes(rollout.orElseThrow().getPolicy().getParallelism(), size));
    }

    /** I18: a paused rollout stops no serving task, unless the new task has already taken over. */
    void checkReplacement(ClusterState before, ClusterState after, Service service, Task task, boolean served) {
        Optional<Rollout> rollout = rollout(after, service);
        assertThat(isSlotStarted(rollout, task.getSlot())).as("a rollout that stops " + Trace.task(task)).isTrue();
        boolean paused = rollout.filter(RolloutStates::isPaused).isPresent()
                && rollout(before, service).filter(RolloutStates::isPaused).isPresent();
        assertThat(paused && !served).as("stopped while it is paused: " + Trace.task(task)).isFalse();
    }

    /** Checks that a slot is removed only if it is in excess or, for a global service, if it has to leave its node. */
    void checkRemoval(ClusterState after, Service service, Task task) {
        if (service.hasReplicated()) {
            assertThat(Slot.existingOf(after, service.getId()).size()).as("scaled down too far")
                    .isGreaterThanOrEqualTo(service.getReplicated().getReplicas());
        } else {
            TaskSpec spec = after.currentRevision(service).map(Revision::getTask).orElseThrow();
            assertThat(after.node(task.getOnlyNodeId())
                    .filter(node -> node.getAvailability() != Node.Availability.DRAIN
                            && CapacityInvariant.meetsConstraints(spec, node)))
                    .as("reason to remove " + Trace.task(task))
                    .isEmpty();
        }
    }

    private static Optional<Rollout> rollout(ClusterState state, Service service) {
        return state.rollout(service.getId()).filter(update -> update.getToRevision() == service.getRevision());
    }

    private static boolean isSlotStarted(Optional<Rollout> rollout, int slot) {
        return rollout.stream()
                .flatMap(update -> update.getSlotsList().stream())
                .anyMatch(progress -> progress.getSlot() == slot && progress.getStartedClockMillis() > 0);
    }

    // ---- restarts

    /**
     * Checks that the restart delay doubles with each consecutive restart up to its cap, and that the number of
     * attempts is limited.
     */
    void checkRestartBackoff(ClusterState before, ClusterState after, Task task) {
        Optional<Task> failed = after.task(task.getPredecessorId());
        if (task.getRestart().getNotBeforeClockMillis() == 0 || failed.isEmpty()
                || !TaskStates.isTerminal(failed.get()) || inheritsRestart(before, task)) {
            return;
        }
        RestartPolicy policy = after.revision(task.getServiceId(), failed.get().getRevision())
                .map(Revision::getTask)
                .orElseThrow()
                .getRestart();
        int consecutive = task.getRestart().getInARow();
        double initialDelay = Durations.toMillis(policy.getDelay());
        double delay = initialDelay > 0
                ? initialDelay * Math.pow(2, consecutive - 1)
                : consecutive < 2 ? 0 : 100 * Math.pow(2, consecutive - 2);
        double cap = Math.max(Durations.toMillis(policy.getDelay()),
                policy.hasMaxDelay() ? Durations.toMillis(policy.getMaxDelay()) : 5 * 60_000);
        assertThat((double) task.getRestart().getNotBeforeClockMillis()).as("restart of " + Trace.task(task))
                .isEqualTo(failed.get().getStatus().getClockMillis() + Math.min(delay, cap));
        if (policy.getMaxAttempts() > 0 && Durations.toMillis(policy.getWindow()) == 0) {
            assertThat(task.getRestart().getAttempts()).as("attempts of " + Trace.task(task))
                    .isLessThanOrEqualTo(policy.getMaxAttempts());
        }
    }

    /**
     * True if the task replaces one that was waiting for the same restart, as in a drain. That restart was checked when
     * it was scheduled, and the policy may have changed since.
     */
    private static boolean inheritsRestart(ClusterState before, Task task) {
        return before.tasksOfSlot(task.getServiceId(), task.getSlot()).stream()
                .anyMatch(waiting -> waiting.getPredecessorId().equals(task.getPredecessorId())
                        && waiting.getRestart().equals(task.getRestart()));
    }
}
