package dev.mure.manager.simulator;

import dev.mure.manager.state.spec.PersistentData;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mutation;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.NodeState;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.Transaction;
import dev.mure.v1.VolumeMove;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Checks the safety invariants that must hold for every applied transaction and at every moment, under any fault. */
final class Invariants {

    private final Trace trace;
    private final DataLocalityInvariant volumes = new DataLocalityInvariant();
    private final DisruptionBudgetInvariant budget = new DisruptionBudgetInvariant();
    private final FailureCountInvariant failures = new FailureCountInvariant();
    private final RolloutInvariants rollouts = new RolloutInvariants(failures);
    private final FirstBatchInvariant firstBatch = new FirstBatchInvariant();
    private final RejectionInvariant rejections = new RejectionInvariant();
    private final EvidenceInvariant evidence = new EvidenceInvariant();
    private final PauseInvariant pauses = new PauseInvariant();
    private final Set<Transaction> userTransactions = Collections.newSetFromMap(new IdentityHashMap<>());
    /** Tasks that were on a node while it was marked down; they may run concurrently with their successors. */
    private final Set<String> exemptTasks = new HashSet<>();
    /** Tasks that were started alongside the task that they replace (start-first). */
    private final Set<String> startFirstTasks = new HashSet<>();

    Invariants(Trace trace) {
        this.trace = trace;
    }

    RolloutInvariants rollouts() {
        return rollouts;
    }

    RejectionInvariant rejections() {
        return rejections;
    }

    EvidenceInvariant evidence() {
        return evidence;
    }

    /** Marks the transaction as requested by a user. */
    void markUserRequested(Transaction transaction) {
        userTransactions.add(transaction);
    }

    void check(ClusterState before, ClusterState after, Transaction transaction) {
        boolean byUser = userTransactions.remove(transaction);
        Set<String> services = new TreeSet<>();
        for (Mutation mutation : transaction.getMutationsList()) {
            trace.log(() -> "#" + after.index() + (byUser ? " USER " : " ") + Trace.mutation(after, mutation));
            if (mutation.hasSetNodeState() && mutation.getSetNodeState().getState() == NodeState.NODE_STATE_DOWN) {
                before.tasksOnNode(mutation.getSetNodeState().getNodeId())
                        .forEach(task -> exemptTasks.add(task.getId()));
            }
            switch (mutation.getKindCase()) {
                case PUT_ROLLOUT -> services.add(mutation.getPutRollout().getServiceId());
                case REMOVE_REVISION -> {
                    String serviceId = mutation.getRemoveRevision().getServiceId();
                    long number = mutation.getRemoveRevision().getNumber();
                    checkRevisionRemoval(before, after, serviceId, number);
                    before.revision(serviceId, number).ifPresent(rollouts::onPruned);
                }
                case PUT_OBJECT -> {
                    if (mutation.getPutObject().getVolumeMove().getPhase() == VolumeMove.Phase.SWITCHED) {
                        volumes.onSwitched(mutation.getPutObject().getId(), mutation.getPutObject().getVolumeMove());
                    }
                    if (byUser) {
                        volumes.onReleased(mutation.getPutObject());
                    }
                }
                case PUT_REVISION -> {
                    Revision revision = mutation.getPutRevision();
                    checkStableRevision(before, after, revision);
                    if (before.revision(revision.getServiceId(), revision.getNumber()).isEmpty()) {
                        rejections.onRevisionCreated(after, revision);
                    }
                }
                default -> {}
            }
        }
        services.forEach(id -> rollouts.check(before, after, id, byUser));
        services.forEach(id -> rejections.check(before, after, id, byUser));
        firstBatch.onApplied(after);
        budget.onApplied(before, after);
        pauses.onApplied(before, after, byUser);
        evidence.onApplied(before, after, byUser);
        if (!byUser) {
            SimulatedShares.check(before, after);
        }
        Set<String> nodes = new TreeSet<>();
        for (String id : changedTasks(transaction)) {
            Optional<Task> latest = after.task(id);
            Optional<Task> previous = before.task(id);
            latest.map(Task::getServiceId).ifPresent(services::add);
            latest.map(Task::getNodeId).ifPresent(nodes::add);
            latest.filter(task -> !task.getNodeId().isEmpty() && previous.map(Task::getNodeId).orElse("").isEmpty())
                    .ifPresent(task -> DataLocalityInvariant.checkPlacement(before, after, task));
            if (latest.isPresent() && previous.isPresent()) {
                checkMonotonic(previous.get(), latest.get());
                checkStopReason(before, after, previous.get(), latest.get());
                failures.onTaskChanged(before, after, previous.get(), latest.get());
                volumes.onTaskChanged(after, previous.get(), latest.get());
            } else if (previous.isPresent()) {
                checkTaskRemoval(before, after, previous.get());
            }
            latest.ifPresent(task -> checkExclusiveStart(before, after, previous, task));
            latest.filter(task -> previous.isEmpty())
                    .ifPresent(task -> rollouts.checkRestartBackoff(before, after, task));
        }
        nodes.forEach(node -> CapacityInvariant.check(after, node));
        services.stream().map(after::service).flatMap(Optional::stream).forEach(
                service -> budget.pruneRecovered(after, service));
    }

    static Set<String> changedTasks(Transaction transaction) {
        Set<String> ids = new TreeSet<>();
        for (Mutation mutation : transaction.getMutationsList()) {
            switch (mutation.getKindCase()) {
                case CREATE_TASK -> ids.add(mutation.getCreateTask().getId());
                case SET_DESIRED_STATE -> ids.add(mutation.getSetDesiredState().getTaskId());
                case ASSIGN_TASK -> ids.add(mutation.getAssignTask().getTaskId());
                case OBSERVE_TASK -> ids.add(mutation.getObserveTask().getTaskId());
                case REMOVE_TASK -> ids.add(mutation.getRemoveTask());
                case ORPHAN_TASK -> ids.add(mutation.getOrphanTask().getTaskId());
                case DISCARD_UNKNOWN_TASK -> ids.add(mutation.getDiscardUnknownTask().getTaskId());
                default -> {}
            }
        }
        return ids;
    }

    // ---- tasks

    /**
     * Desired and observed states only move forward, a terminal state is final, and a task never changes its node.
     */
    private static void checkMonotonic(Task old, Task task) {
        boolean forward = task.getDesired().getState().getNumber() >= old.getDesired().getState().getNumber()
                && task.getStatus().getState().getNumber() >= old.getStatus().getState().getNumber()
                && (!TaskStates.isTerminal(old) || task.getStatus().getState() == old.getStatus().getState())
                && (old.getNodeId().isEmpty() || task.getNodeId().equals(old.getNodeId()));
        Invariant.TASK_STATES_ADVANCE.check(forward, "a state regresses or the node changes", old, task);
    }

    /**
     * Checks that a task gets desired state RUNNING only if all other tasks of its slot have terminated, or its agent
     * is instructed to wait for the last one. The exception is a start-first replacement of a serving task, with no
     * further task in the slot.
     */
    private void checkExclusiveStart(ClusterState before, ClusterState after, Optional<Task> previous, Task task) {
        boolean justStarted = task.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                && previous.filter(old -> old.getDesired().getState() == TaskState.TASK_STATE_RUNNING).isEmpty();
        if (!justStarted || task.getServiceId().isEmpty()) {
            return;
        }
        ObservedSlot slot = slotOf(after, task);
        List<Task> blocking = slot.otherTasks(task)
                .stream()
                .filter(other -> !ObservedTasks.isReleased(after, other)
                        || ObservedTasks.fillsSlot(after, other))
                .filter(other -> other.getDesired().getState() != TaskState.TASK_STATE_READY)
                .filter(other -> TaskStates.isDesired(other)
                        || !other.getId().equals(task.getDesired().getStartAfterStopOf())
                        || !other.getNodeId().equals(task.getNodeId()))
                .toList();
        if (blocking.size() == 1 && isStartedWithNewerTask(before, task, blocking.getFirst())) {
            return;
        }
        // A later plan in the same transaction may have stopped the serving task for a move.
        if (blocking.size() == 1 && (ObservedTasks.mayBeRunning(after, blocking.getFirst())
                || (ObservedVolumes.moveThatStops(after, blocking.getFirst()).isPresent()
                        && before.task(blocking.getFirst().getId()).filter(TaskStates::isDesired).isPresent()))) {
            startFirstTasks.add(task.getId());
            rollouts.checkStartFirst(before, after, slot, task, blocking.getFirst());
        } else {
            Invariant.ONE_TASK_PER_SLOT.check(blocking.isEmpty(), "a task starts alongside others", task, blocking);
        }
        Optional<Service> job = after.service(task.getServiceId()).filter(Service::hasJob);
        if (job.isPresent()) {
            SimulatedJobs.checkStart(after, job.get(), task);
        } else {
            rollouts.checkStart(before, after, task);
        }
        if (task.getRestart().getNotBeforeClockMillis() > 0) {
            boolean restored = after.task(task.getPredecessorId()).filter(failed -> TaskStates.isTerminal(failed)
                    && ObservedVolumes.wasRestoredSince(after, task, failed.getStatus().getClockMillis())).isPresent();
            Invariant.RESTART_POLICY.check(
                    task.getRestart().getNotBeforeClockMillis() <= after.clockMillis() || restored,
                    "a task starts before its delay has passed", task);
        }
    }

    /** True if both tasks are started in one transaction and the other one is newer; only the newer task is checked. */
    private static boolean isStartedWithNewerTask(ClusterState before, Task task, Task other) {
        return before.task(other.getId())
                .filter(old -> old.getDesired().getState() == TaskState.TASK_STATE_RUNNING)
                .isEmpty() && other.getMeta().getCreatedVersion() > task.getMeta().getCreatedVersion();
    }

    /**
     * An active task is never stopped without a reason, and the slots taken out of service must fit the disruption
     * budget.
     */
    private void checkStopReason(ClusterState before, ClusterState after, Task old, Task task) {
        if (!ObservedTasks.mayBeRunning(after, old.toBuilder().setStatus(task.getStatus()).build())
                || TaskStates.isDesired(task)) {
            return;
        }
        Service service = after.service(task.getServiceId()).orElseThrow();
        if (service.getRemoved() || ObservedTasks.hasLeft(after, task.getNodeId())
                || SimulatedJobs.mayStop(after, service, task)) {
            return;
        }
        // A move stops a job only if a forced restore had taken that job for lost.
        Optional<VolumeMove> move = ObservedVolumes.moveThatStops(after, task);
        if (move.isPresent() && (service.hasJob()
                ? move.get().getRestore().getForce()
                : !slotOf(after, task).desiredTasks().isEmpty())) {
            if (!move.get().hasRestore() && ObservedTasks.isHealthy(task) && !slotOf(after, task).isAvailable(after)) {
                budget.onMoveStopped(before, after, service, task);
            }
            return;
        }
        if (service.hasJob() && !ObservedTasks.needsNewerAgent(after, old)) {
            Invariant.STOP_HAS_REASON.check(
                    service.hasReplicated() && task.getDesired().getState() == TaskState.TASK_STATE_REMOVE,
                    "a running job stops without a scale-down", task);
        }
        if (task.getDesired().getState() == TaskState.TASK_STATE_REMOVE) {
            SlotRemovalInvariant.check(before, after, service, task);
            if (service.hasGlobal() && ObservedTasks.isHealthy(task)) {
                budget.onNodeLeft(before, after, service, task);
            }
            return;
        }
        ObservedSlot slot = slotOf(after, task);
        List<Task> remaining =
                slot.desiredTasks().stream().filter(other -> ObservedTasks.fillsSlot(after, other)).toList();
        boolean served = remaining.stream().anyMatch(TaskStates::isRunning);
        boolean redundant = remaining.stream().anyMatch(other -> ObservedTasks.mayBeRunning(after, other)
                && ((TaskStates.isRunning(other) && !TaskStates.isRunning(task))
                        || (TaskStates.isAvailable(other) && TaskStates.isKeptUnhealthy(task))
                        || other.getMeta().getCreatedVersion() <= task.getMeta().getCreatedVersion()));
        ObservedRelease current = new ObservedRelease(after, service);
        boolean wasWaiting = !TaskStates.hasStarted(task)
                && after.task(old.getDesired().getStartAfterStopOf()).filter(TaskStates::occupiesNode).isPresent();
        boolean fallsBack = remaining.stream().anyMatch(other -> !current.isUpToDate(other));
        if ((hasFailedUnprepared(after, task) || awaitsRegistryAlone(after, task)) && current.isUpToDate(task)
                && !redundant
                && (fallsBack || !ObservedTasks.mustBeReplaced(after, old))) {
            Invariant.STOP_HAS_REASON.check(fallsBack,
                    "a failed task is cancelled without a fallback", task);
        } else if (wasWaiting && !redundant) {
            // It served nothing, so its successor need not be prepared.
            Invariant.STOP_HAS_REASON.check(!remaining.isEmpty(), "a cancelled task has no successor", task);
            Invariant.STOP_HAS_REASON.check(!current.isUpToDate(task) || ObservedTasks.mustBeReplaced(after, old),
                    "a waiting task is cancelled", task);
        } else if (!redundant) {
            boolean prepared =
                    remaining.stream().anyMatch(other -> DataLocalityInvariant.isWaitingForDataNode(after, other, task)
                            || !TaskStates.isBefore(other.getStatus().getState(), TaskState.TASK_STATE_READY));
            Invariant.SUCCESSOR_PREPARED.check(prepared, "a task stops too early", task, remaining);
            // Evaluates the old task, because a task counts as unsupported by an older agent only while it is desired.
            boolean evicted = ObservedTasks.mustBeReplaced(after, old);
            boolean replaced = !current.isUpToDate(task) && remaining.stream()
                    .anyMatch(other -> current.isUpToDate(other) && other.getRevision() != task.getRevision());
            Invariant.STOP_HAS_REASON.check(evicted || replaced, "a task is neither evicted nor replaced", task);
            if (!evicted || replaced) {
                rollouts.checkReplacement(before, after, service, task, served);
            }
            if (!evicted && ObservedTasks.isHealthy(task)) {
                firstBatch.onReplaced(after, task, served);
                pauses.onReplaced(before, after, service, task);
            }
        }
        if (ObservedTasks.isHealthy(task) && !served) {
            budget.onSlotStopped(before, after, service, task);
        }
    }

    /** True if the rollout has given up on a task that was never prepared, so that its slot falls back. */
    private static boolean hasFailedUnprepared(ClusterState state, Task task) {
        return TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_READY)
                && state.rollout(task.getServiceId()).stream().flatMap(rollout -> rollout.getSlotsList().stream())
                        .anyMatch(slot -> slot.getFailedTaskId().equals(task.getId())
                                // Only a slot's first failure is recorded.
                                || (slot.getSlot() == task.getSlot() && !slot.getFailedTaskId().isEmpty()
                                        && slot.getSettledClockMillis() > 0 && !slot.getGood()));
    }

    /** True if the task waits for its registry while nothing runs in its slot, which then falls back. */
    private static boolean awaitsRegistryAlone(ClusterState state, Task task) {
        return task.getStatus().getRegistryTrouble() && slotOf(state, task).tasks().stream()
                .noneMatch(other -> ObservedTasks.isRunning(state, other));
    }

    private static void checkTaskRemoval(ClusterState before, ClusterState after, Task old) {
        boolean retainedForData = ObservedTasks.isLost(before, old) && PersistentData.isUsedBy(before, old)
                && after.node(old.getNodeId()).isPresent();
        Invariant.LIVE_TASK_RETAINED.check(!retainedForData
                && (ObservedTasks.isReleased(before, old) || ObservedTasks.isReleased(after, old)),
                "a task that may be running is deleted", old);
    }

    static ObservedSlot slotOf(ClusterState state, Task task) {
        return ObservedSlot.of(state, task.getServiceId(), task.getSlot());
    }

    // ---- revisions

    /**
     * Checks that a revision is marked stable only when every slot is running it or has completed it successfully. Slots
     * that a rollout passes or skips are left out, but one slot must remain.
     */
    private static void checkStableRevision(ClusterState before, ClusterState after, Revision revision) {
        boolean newlyStable = revision.getStable() && before.revision(revision.getServiceId(), revision.getNumber())
                .filter(Revision::getStable)
                .isEmpty();
        if (!newlyStable) {
            return;
        }
        Service service = after.service(revision.getServiceId()).orElseThrow();
        ObservedRelease current = new ObservedRelease(after, service);
        // A scheduled job's next run may begin in the same step, prune the tasks of the last one, and add nodes.
        ObservedRelease earlier = new ObservedRelease(before, before.service(service.getId()).orElseThrow());
        boolean startsGlobalRun = service.hasSchedule() && service.hasGlobal() && after.tasksOfService(service.getId())
                .stream().anyMatch(task -> current.isInCurrentRun(task) && !earlier.isInCurrentRun(task));
        List<ObservedSlot> slots = ObservedSlot.existingOf(startsGlobalRun ? before : after, service.getId());
        Invariant.STABLE_HAS_RUN.check(!slots.isEmpty(), "the revision has no slots", revision);
        Invariant.STABLE_HAS_RUN.check(service.getRevision() == revision.getNumber(), "the revision is not current",
                revision);
        if (service.hasReplicated()) {
            Invariant.STABLE_HAS_RUN.check(slots.size() == service.getReplicated().getReplicas(),
                    "the slots differ from the replicas", revision);
        }
        boolean anyRan = false;
        for (ObservedSlot slot : slots) {
            List<Task> tasks = new ArrayList<>(slot.tasks());
            ObservedSlot.of(before, service.getId(), slot.number()).tasks().stream()
                    .filter(task -> after.task(task.getId()).isEmpty() && ObservedTasks.hasSucceeded(before, task))
                    .forEach(tasks::add);
            // A node drain may take the task out of service in the same step.
            boolean ran = tasks.stream().filter(task -> current.isUpToDate(task) || earlier.isInCurrentRun(task))
                    .anyMatch(task -> ObservedTasks.hasSucceeded(after, task) || ObservedTasks.isServing(after, task)
                            || (TaskStates.isRunning(task) && before.task(task.getId())
                                    .filter(old -> ObservedTasks.fillsSlot(before, old)).isPresent()));
            boolean waitsForNode = !service.hasJob() && (!ObservedTasks.hasUsableNode(after, slot.tasks().getLast())
                    || slot.foundNoNode(after)
                    || ObservedSlot.of(before, service.getId(), slot.number()).foundNoNode(before));
            Invariant.STABLE_HAS_RUN.check(ran || waitsForNode, "a slot does not run the revision", tasks);
            anyRan |= ran;
        }
        Invariant.STABLE_HAS_RUN.check(anyRan, "no slot runs the revision", revision);
    }

    private static void checkRevisionRemoval(ClusterState before, ClusterState after, String serviceId, long number) {
        if (after.service(serviceId).filter(service -> !service.getRemoved()).isEmpty()) {
            return;
        }
        Revision pruned = before.revision(serviceId, number).orElse(Revision.getDefaultInstance());
        List<Revision> stable = after.revisionsOf(serviceId).stream().filter(Revision::getStable).toList();
        if (pruned.getStable()) {
            Invariant.GOOD_RELEASE_RETAINED.check(stable.stream().anyMatch(other -> other.getNumber() > number),
                    "the newest stable revision is pruned", serviceId, number);
        }
    }

    // ---- periodic checks

    /** Checks that each rollout has counted exactly the observed failures. Call only when no entry is in flight. */
    void checkFailureCounts(ClusterState state) {
        failures.check(state);
    }

    /**
     * Checks the running containers; called when a process starts. A slot has at most one, plus a start-first
     * replacement, and no node exceeds its capacity. Tasks whose node was marked down are exempt.
     */
    void checkContainers(Simulation simulation) {
        Map<ObservedSlot.Id, String> alive = new HashMap<>();
        Set<ObservedSlot.Id> slotsWithTwoTasks = new HashSet<>();
        for (SimulatedAgent agent : simulation.agents()) {
            List<TaskSpec> running = new ArrayList<>();
            Set<NetworkAddress> addresses = new HashSet<>();
            checkExclusiveDataAccess(agent);
            for (SimulatedContainer container : agent.containers()) {
                Task task = container.task;
                if (container.isAlive() && !exemptTasks.contains(task.getId())) {
                    running.add(container.spec);
                    task.getAddressesList().forEach(address -> Invariant.ADDRESSES.check(addresses.add(address),
                            "two containers share an address", address, task));
                    ObservedSlot.Id slot = new ObservedSlot.Id(task.getServiceId(), task.getSlot());
                    String other = alive.put(slot, task.getId());
                    boolean allowed = other == null
                            || ((startFirstTasks.contains(task.getId()) || startFirstTasks.contains(other))
                                    && slotsWithTwoTasks.add(slot));
                    Invariant.ONE_TASK_PER_SLOT.check(allowed, "a process runs alongside another", task, other);
                }
            }
            CapacityInvariant.check(agent.description(), running);
        }
    }

    /**
     * A slot's volumes and bind mounts on a node are used by one task at a time, even if the node was marked down
     * in between.
     */
    private void checkExclusiveDataAccess(SimulatedAgent agent) {
        Map<ObservedSlot.Id, String> alive = new HashMap<>();
        for (SimulatedContainer container : agent.containers()) {
            Task task = container.task;
            if (container.isAlive() && PersistentData.isUsedBy(container.spec)) {
                int slot = task.getOnlyNodeId().isEmpty() ? task.getSlot() : 0;
                String other = alive.put(new ObservedSlot.Id(task.getServiceId(), slot), task.getId());
                Invariant.ONE_WRITER.check(
                        other == null || startFirstTasks.contains(task.getId()) || startFirstTasks.contains(other),
                        "two tasks of a slot run on the same data", task, other);
            }
        }
    }
}
