package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.node.AgentCompatibility;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.storage.MoveFence;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Eviction;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.spec.FileReference;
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
    private final SimulatedVolumes volumes;
    private final DisruptionBudgetInvariant budget = new DisruptionBudgetInvariant();
    private final FailureCountInvariant failures = new FailureCountInvariant();
    private final RolloutInvariants rollouts = new RolloutInvariants(failures);
    private final RejectionInvariant rejections = new RejectionInvariant();
    private final EvidenceInvariant evidence = new EvidenceInvariant();
    private final Set<Transaction> userTransactions = Collections.newSetFromMap(new IdentityHashMap<>());
    /** Tasks that were on a node while it was marked down; they may run concurrently with their successors. */
    private final Set<String> exemptTasks = new HashSet<>();
    /** Tasks that were started alongside the task that they replace (start-first). */
    private final Set<String> startFirstTasks = new HashSet<>();

    Invariants(Trace trace, SimulatedVolumes volumes) {
        this.trace = trace;
        this.volumes = volumes;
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
                case REMOVE_REVISION -> checkRevisionRemoval(before, after,
                        mutation.getRemoveRevision().getServiceId(), mutation.getRemoveRevision().getNumber());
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
     * I11: desired and observed states only move forward, a terminal state is final, and a task never changes its node.
     */
    private static void checkMonotonic(Task old, Task task) {
        boolean forward = task.getDesired().getState().getNumber() >= old.getDesired().getState().getNumber()
                && task.getStatus().getState().getNumber() >= old.getStatus().getState().getNumber()
                && (!TaskStates.isTerminal(old) || task.getStatus().getState() == old.getStatus().getState())
                && (old.getNodeId().isEmpty() || task.getNodeId().equals(old.getNodeId()));
        if (!forward) {
            assertThat(Trace.task(task)).as("a task's state regresses or its node changes")
                    .isEqualTo(Trace.task(old));
        }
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
        Slot slot = slotOf(after, task);
        List<Task> blocking = slot.otherTasks(task)
                .stream()
                .filter(other -> !EffectiveTaskState.isReleased(after, other)
                        || EffectiveTaskState.holdsSlot(after, other))
                .filter(other -> other.getDesired().getState() != TaskState.TASK_STATE_READY)
                .filter(other -> TaskStates.isDesired(other)
                        || !other.getId().equals(task.getDesired().getStartAfterStopOf())
                        || !other.getNodeId().equals(task.getNodeId()))
                .toList();
        if (blocking.size() == 1 && isStartedWithNewerTask(before, task, blocking.getFirst())) {
            return;
        }
        // A later plan in the same transaction may have stopped the serving task for a move.
        if (blocking.size() == 1 && (EffectiveTaskState.mayBeRunning(after, blocking.getFirst())
                || (SimulatedMoves.stopping(after, blocking.getFirst()).isPresent()
                        && before.task(blocking.getFirst().getId()).filter(TaskStates::isDesired).isPresent()))) {
            startFirstTasks.add(task.getId());
            rollouts.checkStartFirst(before, after, slot, task, blocking.getFirst());
        } else {
            assertThat(blocking.stream().map(Trace::task))
                    .as("tasks running alongside the started " + Trace.task(task))
                    .isEmpty();
        }
        Optional<Service> job = after.service(task.getServiceId()).filter(Service::hasJob);
        if (job.isPresent()) {
            SimulatedJobs.checkStart(after, job.get(), task);
        } else {
            rollouts.checkStart(before, after, task);
        }
        if (task.getRestart().getNotBeforeClockMillis() > after.clockMillis()
                && !new MoveFence(after).wasRestoredSinceFailure(task)) {
            assertThat(task).as("started before its restart delay is over").isNull();
        }
    }

    /** True if both tasks are started in one transaction and the other one is newer; only the newer task is checked. */
    private static boolean isStartedWithNewerTask(ClusterState before, Task task, Task other) {
        return before.task(other.getId())
                .filter(old -> old.getDesired().getState() == TaskState.TASK_STATE_RUNNING)
                .isEmpty() && other.getMeta().getCreatedVersion() > task.getMeta().getCreatedVersion();
    }

    /**
     * I13: an active task is never stopped without a reason, and the slots taken out of service must fit the disruption
     * budget.
     */
    private void checkStopReason(ClusterState before, ClusterState after, Task old, Task task) {
        if (!EffectiveTaskState.mayBeRunning(after, old.toBuilder().setStatus(task.getStatus()).build())
                || TaskStates.isDesired(task)) {
            return;
        }
        Service service = after.service(task.getServiceId()).orElseThrow();
        if (service.getRemoved() || SimulatedJobs.mayStop(after, service, task)) {
            return;
        }
        // A move ignores the budget. It stops a job only if a forced restore had taken that job for lost.
        Optional<VolumeMove> move = SimulatedMoves.stopping(after, task);
        if (move.isPresent() && (service.hasJob()
                ? move.get().getRestore().getForce()
                : !slotOf(after, task).desiredTasks().isEmpty())) {
            return;
        }
        if (service.hasJob() && !AgentCompatibility.isUnsupported(after, old)) {
            assertThat(service.hasReplicated() && task.getDesired().getState() == TaskState.TASK_STATE_REMOVE)
                    .as("only scaling down stops the running job " + Trace.task(task))
                    .isTrue();
        }
        if (task.getDesired().getState() == TaskState.TASK_STATE_REMOVE) {
            rollouts.checkRemoval(after, service, task);
            return;
        }
        Slot slot = slotOf(after, task);
        List<Task> remaining =
                slot.desiredTasks().stream().filter(other -> EffectiveTaskState.holdsSlot(after, other)).toList();
        boolean served = remaining.stream().anyMatch(TaskStates::isRunning);
        boolean redundant = remaining.stream().anyMatch(other -> EffectiveTaskState.mayBeRunning(after, other)
                && ((TaskStates.isRunning(other) && !TaskStates.isRunning(task))
                        || other.getMeta().getCreatedVersion() <= task.getMeta().getCreatedVersion()));
        CurrentSpec current = new CurrentSpec(after, service);
        boolean wasWaiting = !TaskStates.hasStarted(task)
                && after.task(old.getDesired().getStartAfterStopOf()).filter(TaskStates::occupiesNode).isPresent();
        if (wasWaiting && !redundant) {
            // It served nothing, so its successor need not be prepared.
            assertThat(remaining).as("successor of " + Trace.task(task)).isNotEmpty();
            assertThat(!current.isUpToDate(task) || Eviction.isDue(after, old))
                    .as("reason to cancel " + Trace.task(task)).isTrue();
        } else if (!redundant) {
            assertThat(remaining).as("successor of " + Trace.task(task))
                    .anyMatch(other -> TaskStates.isRunning(other)
                            || SimulatedVolumes.isWaitingForDataNode(after, other, task)
                            || !TaskStates.isBefore(other.getStatus().getState(), TaskState.TASK_STATE_READY));
            // Evaluates the old task, because a task counts as unsupported by an older agent only while it is desired.
            boolean evicted = Eviction.isDue(after, old);
            boolean replaced = !current.isUpToDate(task) && remaining.stream()
                    .anyMatch(other -> current.isUpToDate(other) && other.getRevision() != task.getRevision());
            assertThat(evicted || replaced).as("reason to stop " + Trace.task(task)).isTrue();
            if (!evicted || replaced) {
                rollouts.checkReplacement(before, after, service, task, served);
            }
        }
        if (TaskStates.isRunning(task) && !served) {
            budget.onSlotStopped(before, after, service, task.getSlot());
        }
    }

    private static void checkTaskRemoval(ClusterState before, ClusterState after, Task old) {
        boolean retainedForData = EffectiveTaskState.isLost(before, old) && PersistentData.isUsedBy(before, old)
                && after.node(old.getNodeId()).isPresent();
        assertThat(!retainedForData
                && (EffectiveTaskState.isReleased(before, old) || EffectiveTaskState.isReleased(after, old)))
                .as("deletes a task that may be running: " + Trace.task(old))
                .isTrue();
    }

    static Slot slotOf(ClusterState state, Task task) {
        return Slot.of(state, new SlotId(task.getServiceId(), task.getSlot()));
    }

    // ---- revisions

    /** Checks that a revision is marked stable only when every slot is running it or has completed it successfully. */
    private static void checkStableRevision(ClusterState before, ClusterState after, Revision revision) {
        boolean newlyStable = revision.getStable() && before.revision(revision.getServiceId(), revision.getNumber())
                .filter(Revision::getStable)
                .isEmpty();
        if (!newlyStable) {
            return;
        }
        Service service = after.service(revision.getServiceId()).orElseThrow();
        CurrentSpec current = new CurrentSpec(after, service);
        // A scheduled job's next run may begin in the same step, and prune the tasks of the last one.
        CurrentSpec earlier = new CurrentSpec(before, before.service(service.getId()).orElseThrow());
        List<Slot> slots = Slot.existingOf(after, service.getId());
        assertThat(slots).as("slots of the stable revision").isNotEmpty();
        assertThat(service.getRevision()).isEqualTo(revision.getNumber());
        if (service.hasReplicated()) {
            assertThat(slots).hasSize(service.getReplicated().getReplicas());
        }
        for (Slot slot : slots) {
            List<Task> tasks = new ArrayList<>(slot.tasks());
            Slot.of(before, slot.id()).tasks().stream()
                    .filter(task -> after.task(task.getId()).isEmpty() && EffectiveTaskState.hasSucceeded(before, task))
                    .forEach(tasks::add);
            assertThat(tasks).as("tasks in slot " + slot.number() + " of a stable revision")
                    .filteredOn(task -> current.isUpToDate(task) || earlier.isInCurrentRun(task))
                    .anyMatch(task -> EffectiveTaskState.hasSucceeded(after, task)
                            || (TaskStates.isRunning(task) && (EffectiveTaskState.holdsSlot(after, task)
                                    // A node drain may take the task out of service in the same step.
                                    || before.task(task.getId())
                                            .filter(old -> EffectiveTaskState.holdsSlot(before, old))
                                            .isPresent())));
        }
    }

    private static void checkRevisionRemoval(ClusterState before, ClusterState after, String serviceId,
            long number) {
        boolean serviceRemoved = after.service(serviceId).filter(service -> !service.getRemoved()).isEmpty();
        boolean hasNewerStable = after.revisionsOf(serviceId)
                .stream()
                .anyMatch(other -> other.getStable() && other.getNumber() > number);
        boolean stable = before.revision(serviceId, number).filter(Revision::getStable).isPresent();
        assertThat(serviceRemoved || hasNewerStable || !stable)
                .as("prunes revision " + number + ", the newest stable one").isTrue();
    }

    /** Checks the target of an aborted update: a stable revision, or else one that all slots ran at least briefly. */
    static void checkAbortTarget(ClusterState state, Service service) {
        assertThat(state.currentRevision(service)).as("the rollback target")
                .hasValueSatisfying(revision -> checkHasRun(state, revision));
    }

    /** Checks that all slots have run the revision, if perhaps with other versions of its secrets and configs. */
    static void checkHasRun(ClusterState state, Revision target) {
        assertThat(state.revisionsOf(target.getServiceId())).as("revisions like target " + target.getNumber())
                .anyMatch(revision -> revision.hasStableAt() && FileReference.in(target.getTask())
                        .reduce(revision.getTask(), (task, file) -> file.applyTo(task), (_, task) -> task)
                        .equals(target.getTask()));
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
        Map<SlotId, String> alive = new HashMap<>();
        Set<SlotId> slotsWithTwoTasks = new HashSet<>();
        for (SimulatedAgent agent : simulation.agents()) {
            List<TaskSpec> running = new ArrayList<>();
            Set<NetworkAddress> addresses = new HashSet<>();
            checkExclusiveDataAccess(agent);
            for (SimulatedContainer container : agent.containers()) {
                Task task = container.task;
                if (container.isAlive() && !exemptTasks.contains(task.getId())) {
                    running.add(container.spec);
                    task.getAddressesList().forEach(address -> assertThat(addresses.add(address))
                            .as(address.getAddress() + " of " + task.getId() + " is unique").isTrue());
                    SlotId slot = new SlotId(task.getServiceId(), task.getSlot());
                    String other = alive.put(slot, task.getId());
                    boolean allowed = other == null
                            || ((startFirstTasks.contains(task.getId()) || startFirstTasks.contains(other))
                                    && slotsWithTwoTasks.add(slot));
                    assertThat(allowed).as(task.getId() + " runs alongside " + other + " in slot " + task.getSlot())
                            .isTrue();
                }
            }
            CapacityInvariant.check(agent.description(), running);
        }
    }

    /**
     * I20: a slot's volumes and bind mounts on a node are used by one task at a time, even if the node was marked down
     * in between.
     */
    private void checkExclusiveDataAccess(SimulatedAgent agent) {
        Map<SlotId, String> alive = new HashMap<>();
        for (SimulatedContainer container : agent.containers()) {
            Task task = container.task;
            if (container.isAlive() && PersistentData.isUsedBy(container.spec)) {
                int slot = task.getOnlyNodeId().isEmpty() ? task.getSlot() : 0;
                String other = alive.put(new SlotId(task.getServiceId(), slot), task.getId());
                assertThat(other == null || startFirstTasks.contains(task.getId()) || startFirstTasks.contains(other))
                        .as(task.getId() + " runs alongside " + other + " on " + agent.nodeId() + ", on the same data")
                        .isTrue();
            }
        }
    }
}
