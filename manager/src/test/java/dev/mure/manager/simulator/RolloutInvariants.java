package dev.mure.manager.simulator;

import com.google.protobuf.util.Durations;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.PauseCause;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Checks the rollout invariants, independently of the planners. */
final class RolloutInvariants {

    private static final long DRAIN_PERIOD_MILLIS = 30_000;
    private static final long STOP_EXTENSION_MILLIS = 30_000;

    private final FailureCountInvariant failures;
    /** A release outlives the revision as which it ran, if a later one differs only in content. */
    private final List<Revision> pruned = new ArrayList<>();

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
        if (rollout.getNoPrimaryClockMillis() > 0) {
            Invariant.PAUSE_HAS_CAUSE.check(PauseInvariant.hasPrimaryCommand(after, service),
                    "an update waits for a primary that it cannot have", rollout);
        }
        checkSlotStarts(before, after, service, previous, rollout);
        checkHealthySlots(after, service, previous, rollout);
        checkStateTransition(after, service, previous, rollout);
        boolean sameRollout = previous.getToRevision() == rollout.getToRevision()
                && previous.getStartedClockMillis() == rollout.getStartedClockMillis();
        if (sameRollout && previous.getProgressDeadlineClockMillis() != rollout.getProgressDeadlineClockMillis()
                && !returnsToItsShareStage(previous, rollout) && !repeatsLostStage(after, previous, rollout)
                && !needsNoPrimaryAnyMore(after, service, previous)) {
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
        Invariant.ROLLOUT_STATUS.check(sorted, "slots in order, each once", rollout);
        Invariant.ROLLOUT_STATUS.check(rollout.getSlotsTotal() > 0, "slots to update", rollout);
        Invariant.ROLLOUT_STATUS.check(messageMatches, "the message matches the state", rollout);
        Invariant.ROLLOUT_STATUS.check(rollout.hasCompletedAt() == completed, "a completion time only when completed",
                rollout);
        Invariant.ROLLOUT_STATUS.check(
                (rollout.getPauseCause() != PauseCause.PAUSE_CAUSE_UNSPECIFIED) == ObservedRollouts.isPaused(rollout),
                "a cause only while it is paused", rollout);
        Invariant.ROLLOUT_STATUS.check(
                (rollout.getProgressDeadlineClockMillis() > 0) == ObservedRollouts.isInProgress(rollout),
                "a deadline only while it is in progress", rollout);
        Invariant.ROLLOUT_STATUS.check(
                rollout.getPauseCause() != PauseCause.PAUSE_CAUSE_FAILURE || rollout.hasFailure(),
                "a failure pause records the failure",
                rollout);
    }

    /**
     * A slot takes a lane only while the rollout is in progress, a lane is free, and the stage allows it. A
     * slot is exempt if an earlier, discarded rollout already started its new task alongside the predecessor, because
     * it is only being completed. A new rollout likewise takes over a slot that is between two tasks.
     */
    private static void checkSlotStarts(ClusterState before, ClusterState after, Service service, Rollout previous,
            Rollout rollout) {
        ObservedRelease current = new ObservedRelease(after, service);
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
                        || !isBetweenTasks(before, ObservedSlot.of(before, service.getId(), slot)))
                .filter(slot -> ObservedSlot.of(before, service.getId(), slot)
                        .tasks()
                        .stream()
                        .noneMatch(task -> current.isUpToDate(task) && ObservedTasks.fillsSlot(before, task)
                                && task.getDesired().getState() == TaskState.TASK_STATE_RUNNING))
                .collect(Collectors.toSet());
        if (newlyStarted.isEmpty()) {
            return;
        }
        Invariant.REPLACED_IN_TURN.check(ObservedRollouts.isInProgress(rollout),
                "slots start although the rollout is not in progress", newlyStarted, rollout);
        int size = ObservedRollouts.size(after, service, rollout);
        UpdateConfig policy = rollout.getPolicy();
        long delay = Durations.toMillis(policy.getDelay());
        long occupied = rollout.getSlotsList()
                .stream()
                .filter(slot -> slot.getStartedClockMillis() > 0 && (slot.getSettledClockMillis() == 0
                        || after.clockMillis() < slot.getSettledClockMillis() + delay))
                .map(slot -> ObservedSlot.of(after, rollout.getServiceId(), slot.getSlot()))
                .filter(slot -> slot.exists()
                        ? ObservedTasks.hasUsableNode(after, slot.tasks().getLast())
                        : isSlotGivenUp(rollout, slot.number()))
                .count();
        Invariant.PARALLELISM.check(occupied <= DisruptionBudgetInvariant.lanes(policy.getParallelism(), size),
                "too many slots are in progress", rollout);
        int startedSlots =
                (int) rollout.getSlotsList().stream().filter(slot -> slot.getStartedClockMillis() > 0).count();
        stageLimit(rollout, size).ifPresent(
                limit -> Invariant.STAGE_LIMIT.check(startedSlots <= limit, "slots start beyond the stage", rollout));
    }

    private static boolean isSlotGivenUp(Rollout rollout, int number) {
        return rollout.getSlotsList().stream().anyMatch(slot -> slot.getSlot() == number && slot.getExcluded());
    }

    private static boolean isBetweenTasks(ClusterState state, ObservedSlot slot) {
        return slot.tasks().stream()
                .anyMatch(task -> !TaskStates.isDesired(task) && !ObservedTasks.isReleased(state, task))
                && slot.desiredTasks().stream().noneMatch(task -> ObservedTasks.isRunning(state, task));
    }

    /** Returns the number of slots that may be started before the rollout has to pause. */
    static OptionalInt stageLimit(Rollout rollout, int size) {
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
     * A slot is marked healthy only when its new task has been running for the policy's minimum time, or has
     * completed.
     */
    private static void checkHealthySlots(ClusterState after, Service service, Rollout previous, Rollout rollout) {
        ObservedRelease current = new ObservedRelease(after, service);
        long minHealthy = Durations.toMillis(rollout.getPolicy().getMinHealthy());
        for (SlotProgress slot : rollout.getSlotsList()) {
            boolean newlyHealthy = slot.getGood() && previous.getSlotsList()
                    .stream()
                    .noneMatch(other -> other.getSlot() == slot.getSlot() && other.getGood());
            boolean carriedOver = previous.getStartedClockMillis() != rollout.getStartedClockMillis();
            boolean givenUp = service.hasGlobal() && !ObservedSlot.of(after, service.getId(), slot.getSlot()).exists();
            if (newlyHealthy && !carriedOver && !givenUp) {
                boolean healthy = ObservedSlot.of(after, service.getId(), slot.getSlot()).tasks().stream()
                        .filter(current::isUpToDate)
                        .anyMatch(task -> task.getStatus().getState() == TaskState.TASK_STATE_COMPLETE || (TaskStates
                                .isRunning(task)
                                && after.clockMillis() >= minHealthy + task.getStatus().getRunningClockMillis()));
                Invariant.MIN_HEALTHY.check(healthy, "a slot counts as healthy too early", slot.getSlot(), rollout);
            }
        }
    }

    /**
     * Checks the conditions for completing, pausing and rolling back, and that a rollback is never itself rolled
     * back.
     */
    private void checkStateTransition(ClusterState after, Service service, Rollout previous, Rollout rollout) {
        RolloutState state = rollout.getState();
        boolean finished = state == RolloutState.ROLLOUT_STATE_COMPLETED
                || state == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
        if (finished && state != previous.getState()) {
            ObservedRelease current = new ObservedRelease(after, service);
            for (ObservedSlot slot : ObservedSlot.existingOf(after, service.getId())) {
                Task representative = slot.desiredTasks().isEmpty()
                        ? slot.lastDesired().orElseThrow()
                        : slot.desiredTasks().getFirst();
                // Such a node is given up outside the rollout, perhaps by a later plan.
                boolean isGivenUp = after.node(slot.pinnedNodeId())
                        .filter(node -> !CapacityInvariant
                                .meetsConstraints(after.currentRevision(service).orElseThrow().getTask(), node))
                        .filter(node -> !slot.isAvailable(after)
                                || slot.desiredTasks().stream().anyMatch(
                                        task -> !CapacityInvariant.meetsConstraints(ObservedTasks.spec(after, task),
                                                node)))
                        .isPresent();
                Invariant.COMPLETED_IS_CURRENT.check(
                        isGivenUp || current.isUpToDate(representative)
                                || !ObservedTasks.hasUsableNode(after, representative),
                        "a rollout completes with an old task", representative);
            }
        }
        if (ObservedRollouts.isPaused(previous) && previous.getToRevision() == service.getRevision()) {
            boolean monitored = previous.getPauseCause() == PauseCause.PAUSE_CAUSE_CANARY
                    || previous.getPauseCause() == PauseCause.PAUSE_CAUSE_STAGE || ObservedRollouts.isHeld(previous);
            Invariant.PAUSE_HOLDS.check(
                    monitored || (state == previous.getState() && rollout.getPauseCause() == previous.getPauseCause()),
                    "a pause changes by itself", previous, rollout);
            Invariant.PAUSE_HOLDS.check(
                    state != RolloutState.ROLLOUT_STATE_UPDATING || returnsToItsShareStage(previous, rollout)
                            || (monitored && repeatsLostStage(after, previous, rollout))
                            || needsNoPrimaryAnyMore(after, service, previous),
                    "an update resumes by itself", previous);
        }
        boolean startsRollback = state == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED
                && (previous.getToRevision() != rollout.getToRevision() || !ObservedRollouts.isRollback(previous));
        if (startsRollback) {
            checkHasRun(after, after.revision(service.getId(), rollout.getToRevision()).orElseThrow());
            Invariant.ROLLS_BACK_ONCE.check(!ObservedRollouts.isRollback(previous), "a rollback is rolled back",
                    rollout);
        }
    }

    void onPruned(Revision revision) {
        pruned.add(revision);
    }

    /** Checks that all slots have run the revision, if perhaps with other versions of its secrets and configs. */
    void checkHasRun(ClusterState state, Revision target) {
        boolean hasRun = Stream.concat(state.revisionsOf(target.getServiceId()).stream(), pruned.stream())
                .filter(revision -> revision.getServiceId().equals(target.getServiceId()) && revision.hasStableAt())
                .anyMatch(revision -> FileReference.in(target.getTask())
                        .reduce(revision.getTask(), (task, file) -> file.applyTo(task), (_, task) -> task)
                        .equals(target.getTask()));
        Invariant.TARGET_HAS_RUN.check(hasRun, "the target never ran in all slots", target);
    }

    /** True if the update was paused for lack of a primary, and has one now, no such command, or no task left to stop. */
    private static boolean needsNoPrimaryAnyMore(ClusterState state, Service service, Rollout previous) {
        List<Task> tasks = state.tasksOfService(service.getId());
        return previous.getPauseCause() == PauseCause.PAUSE_CAUSE_NO_PRIMARY
                && (!PauseInvariant.hasPrimaryCommand(state, service)
                        || tasks.stream().anyMatch(task -> ObservedTasks.isPrimary(state, task))
                        || tasks.stream()
                                .filter(task -> TaskStates.isDesired(task) && ObservedTasks.hasUsableNode(state, task))
                                .allMatch(new ObservedRelease(state, service)::isUpToDate));
    }

    /** True if a rollout continues only to regain the tasks of the share stage at which it was paused. */
    private static boolean returnsToItsShareStage(Rollout previous, Rollout rollout) {
        return previous.getPauseCause() == PauseCause.PAUSE_CAUSE_CANARY
                && ObservedRollouts.hasSharesAhead(previous)
                && rollout.getPassedShares() == previous.getPassedShares() && !rollout.getPromoted();
    }

    /** True if a rollout begins a stage by number of slots again, because none of that stage's tasks runs any more. */
    private static boolean repeatsLostStage(ClusterState after, Rollout previous, Rollout rollout) {
        Set<Integer> lost = previous.getSlotsList().stream().filter(slot -> slot.getStartedClockMillis() > 0)
                .map(SlotProgress::getSlot).collect(Collectors.toSet());
        boolean lackedReplicas = previous.getMessage().contains("too few replicas");
        return (!lost.isEmpty() || lackedReplicas) && !rollout.getPromoted()
                && rollout.getReleasedSlots() == previous.getReleasedSlots()
                && (rollout.getPolicy().hasCanary() || rollout.getPolicy().getPauseAfterCount() > 0)
                && rollout.getSlotsList().stream()
                        .noneMatch(slot -> lost.contains(slot.getSlot()) && slot.getStartedClockMillis() > 0)
                && after.tasksOfService(rollout.getServiceId()).stream().filter(TaskStates::isDesired)
                        .noneMatch(task -> task.getRevision() == rollout.getToRevision()
                                && ObservedTasks.isRunning(after, task));
    }

    /**
     * The progress deadline is reset only by progress, by the move of a volume, by a task that runs on probation,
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
        // A slot that has failed may get its next turn in the same step.
        boolean failed = rollout.getSlotsList().stream().map(SlotProgress::getFailedTaskId).anyMatch(id -> !id.isEmpty()
                && previous.getSlotsList().stream().map(SlotProgress::getFailedTaskId).noneMatch(id::equals));
        boolean delayedByMove = after.clockMillis() >= previous.getProgressDeadlineClockMillis()
                && after.tasksOfService(rollout.getServiceId()).stream()
                        .anyMatch(task -> ObservedVolumes.movesOf(after, task).findAny().isPresent());
        boolean onProbation = rollout.getSlotsList().stream().filter(SlotProgress::getOnProbation)
                .flatMap(slot -> after.tasksOfSlot(rollout.getServiceId(), slot.getSlot()).stream())
                .filter(TaskStates::isRunning)
                .anyMatch(task -> after.clockMillis() - task.getStatus().getRunningClockMillis() < ObservedRollouts
                        .monitorMillis(rollout.getPolicy()));
        boolean waitedForPrimary = previous.getNoPrimaryClockMillis() > 0;
        boolean waitsForStop =
                waitsForStop(before, before, rollout.getServiceId())
                        || waitsForStop(before, after, rollout.getServiceId());
        Invariant.PROGRESS_DEADLINE.check(
                healthy > healthyBefore || canaryFinished || finished || failed || delayedByMove || onProbation
                        || waitsForStop
                        || waitedForPrimary,
                "the deadline moves without progress", rollout);
        Invariant.PROGRESS_DEADLINE.check(
                deadline - after.clockMillis() <= configuredMillis(after, rollout)
                        + (waitsForStop ? STOP_EXTENSION_MILLIS : 0),
                "the deadline is later than the settings explain", rollout);
    }

    /** Returns the longer of the two deadlines, plus every wait that the service's settings ask for. */
    private static long configuredMillis(ClusterState state, Rollout rollout) {
        UpdateConfig policy = rollout.getPolicy();
        EndpointSpec endpoint = state.service(rollout.getServiceId()).orElseThrow().getEndpoint();
        // One slot may still be monitored before the next one begins, which is monitored too.
        // As in Swarm, monitoring lasts a second longer than a delay that is at least as long.
        boolean outlastsDelay = Durations.toMillis(policy.getDelay()) >= ObservedRollouts.monitorMillis(policy);
        return Math.max(ObservedRollouts.progressDeadlineMillis(policy), ObservedRollouts.startDeadlineMillis(policy))
                + 2 * ObservedRollouts.monitorMillis(policy) + (outlastsDelay ? 1_000 : 0)
                + Stream.of(policy.getMinHealthy(), policy.getDelay(), endpoint.getShutdownDelay())
                        .mapToLong(Durations::toMillis).sum()
                + (endpoint.getDomainsCount() > 0 ? DRAIN_PERIOD_MILLIS : 0);
    }

    /**
     * True if a task has yet to start, while a process of its service, of a removed one or on its data is being stopped. The task may
     * have been created and replaced since the state {@code before}, as in a fallback to stop-first. A node that is given
     * up is waited for without such a task.
     */
    private static boolean waitsForStop(ClusterState before, ClusterState state, String serviceId) {
        boolean givesUpNode = state.tasksOfService(serviceId).stream().anyMatch(task -> !task.getOnlyNodeId().isEmpty()
                && task.getDesired().getState() == TaskState.TASK_STATE_REMOVE
                && !ObservedTasks.isReleased(state, task));
        List<Task> waiting = state.tasksOfService(serviceId).stream()
                .filter(task -> (TaskStates.isDesired(task) || before.task(task.getId()).isEmpty())
                        && !TaskStates.hasStarted(task))
                .toList();
        return givesUpNode || state.tasks().stream()
                .filter(old -> !TaskStates.isDesired(old) && TaskStates.hasStarted(old)
                        && !ObservedTasks.isReleased(state, old))
                .anyMatch(old -> waiting.stream().anyMatch(task -> old.getServiceId().equals(serviceId)
                        || state.service(old.getServiceId()).filter(Service::getRemoved).isPresent()
                        || SimulatedRemovals.shareData(ObservedTasks.spec(state, task),
                                ObservedTasks.spec(state, old))));
    }

    // ---- effects on tasks

    /**
     * A task whose revision differs from its predecessor's starts only in a slot that the rollout has
     * started.
     */
    void checkStart(ClusterState before, ClusterState after, Task task) {
        Optional<Service> service = after.service(task.getServiceId()).filter(existing -> !existing.getRemoved());
        Optional<Task> predecessor = after.task(task.getPredecessorId())
                .filter(old -> old.getDesired().getState() != TaskState.TASK_STATE_REMOVE);
        if (service.isEmpty() || predecessor.isEmpty()) {
            return;
        }
        ObservedRelease current = new ObservedRelease(after, service.get());
        boolean sameRevision = task.getRevision() == predecessor.get().getRevision();
        if (!current.isUpToDate(task) || current.isUpToDate(predecessor.get()) || sameRevision) {
            return;
        }
        Optional<Rollout> rollout = rollout(after, service.get());
        // A swap that an earlier rollout left unfinished is completed, even if the slot turns out to have the desired
        // spec already.
        boolean existing = before.task(task.getId()).isPresent();
        boolean leftOver = before.task(predecessor.get().getId())
                .filter(old -> !TaskStates.isDesired(old) || (existing && !ObservedTasks.fillsSlot(after, old)))
                .isPresent();
        Invariant.REPLACED_IN_TURN.check(leftOver || isSlotStarted(rollout, task.getSlot())
                || isPassed(before, after, service.get(), task),
                "a new task starts before its slot's turn", task);
        boolean paused = rollout.filter(ObservedRollouts::isPaused).isPresent()
                && rollout(before, service.get()).filter(ObservedRollouts::isPaused).isPresent();
        if (paused) {
            Invariant.PAUSE_HOLDS.check(!ObservedTasks.mayBeRunning(after, predecessor.get()),
                    "a task starts alongside another", task);
        }
    }

    /**
     * Checks a start-first overlap: one extra task per slot, only if the policy requests or allows start-first, and in
     * at most as many slots as there are lanes.
     */
    void checkStartFirst(ClusterState before, ClusterState after, ObservedSlot slot, Task task, Task other) {
        Service service = after.service(task.getServiceId()).orElseThrow();
        ObservedRelease current = new ObservedRelease(after, service);
        boolean updated =
                current.isUpToDate(task) && !current.isUpToDate(other) && task.getRevision() != other.getRevision();
        if (!updated) {
            Invariant.START_FIRST.check(
                    ObservedTasks.mustBeReplaced(after, other) || ObservedTasks.mustBeReplaced(before, other),
                    "tasks overlap without an update or eviction", task, other);
            Invariant.START_FIRST.check(service.getUpdate().getOrder() != UpdateConfig.Order.STOP_FIRST,
                    "an eviction ignores stop-first", task);
            return;
        }
        Optional<Rollout> rollout = rollout(after, service);
        boolean startsFirst = rollout.stream()
                .flatMap(update -> update.getSlotsList().stream())
                .filter(progress -> progress.getSlot() == slot.number())
                .map(SlotProgress::getOrder).anyMatch(UpdateConfig.Order.START_FIRST::equals);
        Invariant.START_FIRST.check(startsFirst, "an update ignores stop-first", task);
        long slotsWithExtraTask = ObservedSlot.existingOf(after, service.getId())
                .stream()
                .filter(candidate -> ObservedTasks.hasUsableNode(after, candidate.tasks().getLast()))
                .filter(candidate -> candidate.tasks().stream()
                        .filter(slotTask -> ObservedTasks.mayBeRunning(after, slotTask))
                        .count() > 1)
                .filter(candidate -> candidate.desiredTasks().stream()
                        .anyMatch(slotTask -> !current.isUpToDate(slotTask)))
                .count();
        int size = ObservedRollouts.size(after, service, rollout.orElseThrow());
        Invariant.START_FIRST.check(
                slotsWithExtraTask <= DisruptionBudgetInvariant
                        .lanes(rollout.orElseThrow().getPolicy().getParallelism(), size),
                "too many slots have an extra task", task);
    }

    /** A paused rollout stops no serving task, unless the new task has already taken over. */
    void checkReplacement(ClusterState before, ClusterState after, Service service, Task task, boolean served) {
        Optional<Rollout> rollout = rollout(after, service);
        Invariant.REPLACED_IN_TURN.check(isSlotStarted(rollout, task.getSlot()),
                "an old task stops before its slot's turn", task);
        boolean paused = rollout.filter(ObservedRollouts::isPaused).isPresent()
                && rollout(before, service).filter(ObservedRollouts::isPaused).isPresent();
        if (paused) {
            Invariant.PAUSE_HOLDS.check(served, "a slot's only running task stops", task);
        }
    }

    /** A passed slot needs no turn. An update replaces its task only after all other slots. */
    private static boolean isPassed(ClusterState before, ClusterState after, Service service, Task task) {
        ObservedRelease current = new ObservedRelease(after, service);
        return rollout(after, service).isPresent()
                && (Invariants.slotOf(after, task).findsNoNode(after)
                        || Invariants.slotOf(before, task).foundNoNode(before))
                && (ObservedRollouts.isRollback(rollout(after, service).orElseThrow())
                        || before.tasksOfService(service.getId()).stream()
                                .filter(other -> ObservedTasks.isServing(before, other)
                                        && ObservedTasks.hasUsableNode(before, other))
                                .allMatch(other -> current.isUpToDate(other) || rollout(after, service).orElseThrow()
                                        .getSlotsList().stream()
                                        .anyMatch(slot -> slot.getSlot() == other.getSlot() && slot.getGood())));
    }

    private static Optional<Rollout> rollout(ClusterState state, Service service) {
        return state.rollout(service.getId()).filter(update -> update.getToRevision() == service.getRevision());
    }

    static boolean isSlotStarted(Optional<Rollout> rollout, int slot) {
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
        Invariant.RESTART_POLICY.check(
                task.getRestart().getNotBeforeClockMillis() == failed.get().getStatus().getClockMillis()
                        + (long) Math.min(delay, cap),
                "the delay does not double up to its limit", task, task.getRestart());
        if (policy.getMaxAttempts() > 0 && Durations.toMillis(policy.getWindow()) == 0) {
            Invariant.RESTART_POLICY.check(task.getRestart().getAttempts() <= policy.getMaxAttempts(),
                    "a slot has too many attempts", task);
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
