package dev.mure.manager.simulator;

import com.google.protobuf.util.Durations;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.HookOutcomes;
import dev.mure.v1.FailedHook;
import dev.mure.v1.NodeState;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks that a rollout pauses or rolls back by itself only for a cause that the history bears out, and that the pauses
 * without blame hold an update. {@link FailureCountInvariant} checks the failures of slots.
 */
final class PauseInvariant {
    /** Managers may notice a change this late, because of an election. */
    private static final long REACTION_MILLIS = 4_000;

    /** What has happened since a rollout began. */
    private static final class Observed {
        /** The slots that have had a node during their turn, since the last resume. */
        final Set<Integer> hadNode = new TreeSet<>();
        final Set<PauseCause> resumed = EnumSet.noneOf(PauseCause.class);
        boolean hookFailedInTurn;
        boolean hasStoppedTask;
        boolean lackedPrimary;
    }

    private record Key(String serviceId, long revision, boolean rollback) {
        static Key of(Rollout rollout) {
            return new Key(rollout.getServiceId(), rollout.getToRevision(), ObservedRollouts.isRollback(rollout));
        }
    }

    private final Map<Key, Observed> byRollout = new HashMap<>();
    private final Set<String> servicesWithFailedHook = new HashSet<>();

    void onApplied(ClusterState before, ClusterState after, boolean byUser) {
        for (Service service : after.services()) {
            Optional<Rollout> previous = before.rollout(service.getId());
            Optional<Rollout> rollout = after.rollout(service.getId());
            if (after.tasksOfService(service.getId()).stream().anyMatch(PauseInvariant::hasFailedHook)) {
                servicesWithFailedHook.add(service.getId());
            }
            if (rollout.isEmpty() || rollout.get().hasCompletedAt() || service.getRemoved()) {
                previous.map(Key::of).ifPresent(byRollout::remove);
                continue;
            }
            Observed observed = byRollout.computeIfAbsent(Key.of(rollout.get()), _ -> new Observed());
            Optional<Rollout> same = previous.filter(old -> Key.of(old).equals(Key.of(rollout.get())));
            if (byUser && same.isPresent() && !ObservedRollouts.isPaused(rollout.get())) {
                observed.resumed.add(same.get().getPauseCause());
            }
            observe(before, after, service, rollout.get(), observed);
            if (byUser) {
                continue;
            }
            same.ifPresent(old -> checkTimeouts(before, old, rollout.get(), observed));
            if (ObservedRollouts.isPaused(rollout.get())
                    && same.filter(old -> old.getPauseCause() == rollout.get().getPauseCause()).isEmpty()) {
                Coverage.record(rollout.get().getPauseCause().name());
                Invariant.PAUSE_HAS_CAUSE.check(isBorneOut(before, service, same, rollout.get(), observed),
                        "a rollout pauses without its cause", rollout.get(), before.tasksOfService(service.getId()));
            } else if (same.isEmpty() && ObservedRollouts.isRollback(rollout.get())
                    && rollout.get().getMessage().contains("progress")) {
                Invariant.PAUSE_HAS_CAUSE.check(isStalled(before, service, previous.orElseThrow(), after.clockMillis()),
                        "an update is rolled back although nothing held it up", rollout.get(),
                        before.tasksOfService(service.getId()));
            }
        }
    }

    private static void observe(ClusterState before, ClusterState state, Service service, Rollout rollout,
            Observed observed) {
        observed.lackedPrimary |= lacksPrimary(state, service) || lacksPrimary(before, service);
        ObservedRelease current = new ObservedRelease(state, service);
        for (SlotProgress progress : rollout.getSlotsList()) {
            ObservedSlot slot = ObservedSlot.of(state, service.getId(), progress.getSlot());
            if (progress.getStartedClockMillis() > 0) {
                if (slot.hasNode(state) || ObservedSlot.of(before, service.getId(), slot.number()).hasNode(before)) {
                    observed.hadNode.add(slot.number());
                }
                observed.hookFailedInTurn |= rollout.getToRevision() == service.getRevision()
                        && state.currentRevision(service).orElseThrow().getTask().getPreStopCount() > 0
                        && slot.tasks().stream()
                                .anyMatch(task -> hasFailedHook(task) && !current.isUpToDate(task)
                                        && task.getDesired().getStopCause() == StopCause.STOP_CAUSE_UPDATE
                                        && task.getStatus().getClockMillis() > progress.getStartedClockMillis());
            }
        }
    }

    private static boolean hasFailedHook(Task task) {
        FailedHook hook = task.getStatus().getContainer().getFailedHook();
        return hook.getNumber() > 0 && !hook.getOutcome().equals(HookOutcomes.UNKNOWN);
    }

    /** A slot that is passed has no deadline. */
    private static void checkTimeouts(ClusterState state, Rollout previous, Rollout rollout, Observed observed) {
        for (SlotProgress progress : rollout.getSlotsList()) {
            boolean failsWaiting =
                    state.task(progress.getFailedTaskId()).filter(ObservedTasks::isUnassigned).isPresent()
                            && previous.getSlotsList().stream()
                                    .noneMatch(old -> old.getFailedTaskId().equals(progress.getFailedTaskId()));
            if (failsWaiting) {
                Invariant.EMPTY_SLOT_PASSED.check(
                        !isPassed(state, ObservedSlot.of(state, rollout.getServiceId(), progress.getSlot()), observed),
                        "a slot that had no node fails a rollout", progress.getSlot(), rollout);
            }
        }
    }

    private static boolean isPassed(ClusterState state, ObservedSlot slot, Observed observed) {
        return !slot.hasNode(state) && !observed.hadNode.contains(slot.number())
                && slot.desiredTasks().stream().filter(ObservedTasks::isUnassigned).allMatch(
                        task -> !task.getStatus().getError().isEmpty() && !ObservedVolumes.awaitsMove(state, task))
                && slot.findsNoNode(state)
                && ObservedSlot.existingOf(state, slot.id().serviceId()).stream()
                        .anyMatch(other -> other.hasNode(state) && isUpdated(state, other));
    }

    /** False for a global slot that the rollout skips or gives up. */
    private static boolean isUpdated(ClusterState state, ObservedSlot slot) {
        TaskSpec spec = state.service(slot.id().serviceId()).flatMap(state::currentRevision).orElseThrow().getTask();
        return ObservedTasks.hasUsableNode(state, slot.tasks().getLast())
                && state.node(slot.pinnedNodeId()).map(node -> CapacityInvariant.meetsConstraints(spec, node))
                        .orElse(true);
    }

    private boolean isBorneOut(ClusterState state, Service service, Optional<Rollout> previous, Rollout rollout,
            Observed observed) {
        boolean mayHold = !ObservedRollouts.isRollback(rollout)
                && state.revision(service.getId(), rollout.getToRevision()).filter(Revision::getStable).isEmpty();
        boolean isNew = !observed.resumed.contains(rollout.getPauseCause());
        return switch (rollout.getPauseCause()) {
            case PAUSE_CAUSE_FAILURE ->
                    rollout.getSlotsList().stream().anyMatch(slot -> !slot.getFailedTaskId().isEmpty())
                            || ObservedRollouts.isJudgedBad(rollout) || rollout.getVerdict().getInconclusive();
            case PAUSE_CAUSE_NO_PROGRESS -> previous
                    .filter(old -> isStalled(state, service, old, old.getProgressDeadlineClockMillis())).isPresent();
            case PAUSE_CAUSE_CANARY, PAUSE_CAUSE_STAGE -> ObservedRollouts.hasStages(rollout);
            case PAUSE_CAUSE_STEP -> rollout.getStepUntilSlots() > 0 && rollout.getSlotsList().stream()
                    .filter(slot -> slot.getStartedClockMillis() > 0).count() >= rollout.getStepUntilSlots();
            case PAUSE_CAUSE_HOOK_FAILED -> mayHold && isNew && servicesWithFailedHook.contains(service.getId());
            case PAUSE_CAUSE_NO_PRIMARY -> mayHold && isNew && observed.lackedPrimary
                    && state.tasksOfService(service.getId())
                            .stream()
                            .noneMatch(task -> ObservedTasks.isPrimary(state, task) && TaskStates.isAvailable(task));
            case PAUSE_CAUSE_NODE_LOST -> mayHold && rollout.getSlotsList().stream()
                    .filter(slot -> slot.getStartedClockMillis() > 0 && slot.getSettledClockMillis() == 0)
                    .flatMap(slot -> state.tasksOfSlot(service.getId(), slot.getSlot()).stream())
                    .flatMap(task -> state.node(task.getOnlyNodeId()).stream())
                    .anyMatch(
                            node -> node.getState() == NodeState.NODE_STATE_DOWN || node.getSession().getId().isEmpty()
                                    || node.getSession().getLostClockMillis() > 0);
            case PAUSE_CAUSE_REQUEST, PAUSE_CAUSE_UNSPECIFIED, UNRECOGNIZED -> false;
        };
    }

    /** True if something that the manual names has held the rollout up until its progress deadline. */
    private boolean isStalled(ClusterState state, Service service, Rollout rollout, long nowMillis) {
        Observed observed = byRollout.getOrDefault(Key.of(rollout), new Observed());
        Service updated = state.service(service.getId()).orElseThrow();
        ObservedRelease current = new ObservedRelease(state, updated);
        List<ObservedSlot> slots = ObservedSlot.existingOf(state, service.getId());
        long provingMillis = REACTION_MILLIS + ObservedRollouts.monitorMillis(rollout.getPolicy())
                + Durations.toMillis(rollout.getPolicy().getMinHealthy());
        boolean slotIsSlow = slots.stream().filter(slot -> !isPassed(state, slot, observed))
                .flatMap(slot -> slot.tasks().stream())
                .anyMatch(task -> nowMillis - task.getStatus().getClockMillis() < provingMillis
                        || isUnderWay(state, current, task));
        boolean hasFailed = rollout.getSlotsList().stream()
                .anyMatch(slot -> !slot.getFailedTaskId().isEmpty() || slot.getOnProbation()
                        || slot.getInfrastructureFailures() > 0);
        boolean runsNowhere = service.hasGlobal() && slots.stream().filter(slot -> isUpdated(state, slot))
                .flatMap(slot -> slot.tasks().stream())
                .noneMatch(task -> current.isUpToDate(task) && ObservedTasks.isAvailable(state, task))
                && slots.stream().anyMatch(slot -> !isUpdated(state, slot));
        return slotIsSlow || hasFailed || runsNowhere || DisruptionBudgetInvariant.isUsedUp(state, updated)
                || waitsForBudget(state, updated) || waitsForData(state, updated);
    }

    /** True if the task is stopping, or is a new one that is neither prepared and waiting nor available. */
    private static boolean isUnderWay(ClusterState state, ObservedRelease current, Task task) {
        if (!TaskStates.isDesired(task)) {
            return !ObservedTasks.isReleased(state, task);
        }
        boolean waitsPrepared = task.getDesired().getState() == TaskState.TASK_STATE_READY
                && task.getStatus().getState() == TaskState.TASK_STATE_READY && !task.hasRestart();
        boolean isAskedInVain = ObservedTasks.spec(state, task).getPrimaryCommandCount() > 0
                && state.node(task.getNodeId()).filter(node -> node.getSession().getLostClockMillis() > 0).isPresent();
        return isAskedInVain || (current.isUpToDate(task) && !waitsPrepared
                && (!ObservedTasks.isAvailable(state, task) || TaskStates.failsCheck(task)));
    }

    /** Tasks that are expected back count against any budget, although they may not use it up for good. */
    private static boolean waitsForBudget(ClusterState state, Service service) {
        return state.tasksOfService(service.getId()).stream()
                .filter(task -> ObservedTasks.isUnassigned(task)
                        ? TaskStates.isDesired(task) && task.getStatus().getError().isEmpty()
                        : !ObservedTasks.isReleased(state, task))
                .map(task -> Invariants.slotOf(state, task)).filter(slot -> !slot.isAvailable(state))
                .map(ObservedSlot::number).distinct()
                .count() >= DisruptionBudgetInvariant.maxUnavailable(state, service);
    }

    /** True if the new tasks' data is being moved, or another slot or a lost task may be using it. */
    private static boolean waitsForData(ClusterState state, Service service) {
        return state.tasksOfService(service.getId()).stream()
                .filter(task -> task.getDesired().getState() == TaskState.TASK_STATE_READY)
                .anyMatch(task -> ObservedVolumes.awaitsMove(state, task) || state.tasks().stream()
                        .filter(other -> TaskStates.occupiesNode(other) && (ObservedTasks.isLost(state, other)
                                || other.getSlot() != task.getSlot() || !other.getServiceId().equals(service.getId())))
                        .anyMatch(other -> SimulatedRemovals.shareData(ObservedTasks.spec(state, task),
                                ObservedTasks.spec(state, other))));
    }

    /** Checks that no hold forbids an update to stop this available task. */
    void onReplaced(ClusterState before, ClusterState after, Service service, Task task) {
        Optional<Rollout> update = after.rollout(service.getId()).filter(ObservedRollouts::isUnfinishedUpdate)
                .filter(_ -> !after.currentRevision(service).orElseThrow().getStable());
        Observed observed = update.map(Key::of).map(byRollout::get).orElseGet(Observed::new);
        if (observed.hookFailedInTurn) {
            Invariant.HANDOVER_HOLDS.check(observed.resumed.contains(PauseCause.PAUSE_CAUSE_HOOK_FAILED),
                    "an update stops a task after a failed hook", task);
        }
        ObservedRelease current = new ObservedRelease(before, service);
        boolean isFirst = !observed.hasStoppedTask && ObservedSlot.existingOf(before, service.getId()).stream()
                .allMatch(slot -> slot.tasks().stream()
                        .anyMatch(old -> ObservedTasks.isAvailable(before, old) && !ObservedTasks.isLost(after, old)
                                && !current.isUpToDate(old) && !ObservedTasks.mustBeReplaced(after, old)));
        boolean allStillRun = ObservedSlot.existingOf(after, service.getId()).stream()
                .allMatch(slot -> ObservedSlot.of(before, service.getId(), slot.number()).exists());
        if (update.isPresent() && isFirst && allStillRun && lacksPrimary(before, service)) {
            Invariant.HANDOVER_HOLDS.check(observed.resumed.contains(PauseCause.PAUSE_CAUSE_NO_PRIMARY),
                    "an update stops its first task while none leads", task);
        }
        observed.hasStoppedTask = true;
    }

    static boolean hasPrimaryCommand(ClusterState state, Service service) {
        return state.currentRevision(service).filter(current -> current.getTask().getPrimaryCommandCount() > 0)
                .isPresent();
    }

    private static boolean lacksPrimary(ClusterState state, Service service) {
        return hasPrimaryCommand(state, service) && ObservedSlot.existingOf(state, service.getId()).stream()
                .allMatch(slot -> slot.isAvailable(state)
                        && slot.tasks().stream().noneMatch(task -> ObservedTasks.isPrimary(state, task)));
    }
}
