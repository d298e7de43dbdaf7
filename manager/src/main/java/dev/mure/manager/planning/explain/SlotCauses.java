package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.NodeUnavailability;
import dev.mure.manager.planning.PlacementFailure;
import dev.mure.manager.planning.RestartDelay;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.scheduler.RejectedNode;
import dev.mure.manager.planning.scheduler.ResourceShortage;
import dev.mure.manager.planning.scheduler.Scheduler;
import dev.mure.manager.planning.storage.DataLocator;
import dev.mure.manager.planning.storage.MoveFence;
import dev.mure.manager.planning.storage.RemovalFence;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.placement.Constraints;
import dev.mure.v1.Node;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.function.Function;
import java.util.function.Supplier;

/** Finds the reason why a slot does not run its desired task. */
final class SlotCauses {

    /** A start that takes longer than this is reported. */
    private static final long SLOW_START_MILLIS = 15_000;
    /** Time that a task must run after several consecutive restarts before these are no longer reported. */
    private static final long STABLE_RUN_MILLIS = 30_000;
    private static final int CRASH_LOOP_RESTARTS = 2;
    /** The problems for permanent placement failures on nodes that meet the constraints, in reporting order. */
    private static final Map<PlacementFailure, ProblemKind> PERMANENT_PROBLEMS = new EnumMap<>(Map.of(
            PlacementFailure.PLATFORM, ProblemKind.PLATFORM_NOT_MET,
            PlacementFailure.OLDER_AGENT, ProblemKind.OLDER_AGENT,
            PlacementFailure.UNSUPPORTED, ProblemKind.NOT_SUPPORTED,
            PlacementFailure.DEVICE, ProblemKind.DEVICE_MISSING,
            PlacementFailure.NETWORK, ProblemKind.NO_NETWORKS,
            PlacementFailure.ADDRESS, ProblemKind.NO_ADDRESS));

    private final ClusterState state;
    private final long nowMillis;
    private final DataLocator dataLocator;
    private final RemovalFence fence;
    private final MoveFence moves;
    private final TaskProblem taskProblems;
    /** Created lazily, only if a task is unschedulable, because it scans all nodes. */
    private final Supplier<Function<Task, List<RejectedNode>>> rejectedNodes;
    /** Caches the causes of unschedulable tasks, because thousands may wait for the same reason. */
    private final Map<String, Cause> unschedulableCache = new HashMap<>();

    SlotCauses(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.dataLocator = new DataLocator(state);
        this.fence = new RemovalFence(state);
        this.moves = new MoveFence(state);
        this.taskProblems = new TaskProblem(state);
        this.rejectedNodes = new Supplier<>() {
            private Optional<Function<Task, List<RejectedNode>>> cached = Optional.empty();

            @Override
            public Function<Task, List<RejectedNode>> get() {
                cached = cached.or(() -> Optional.of(Scheduler.rejectedNodes(state, nowMillis)));
                return cached.orElseThrow();
            }
        };
    }

    /** Returns the slot's problem; empty if the slot has converged or is converging normally. */
    Optional<Cause> of(Slot slot) {
        List<Task> desired = slot.desiredTasks();
        if (desired.isEmpty()) {
            return slot.lastDesired().filter(last -> !taskProblems.describe(last).isEmpty())
                    .map(Cause.NotRestarted::new);
        }
        Task newest = desired.getLast();
        Optional<Cause> moving = moves.awaitedBy(newest).map(Cause.Moving::new);
        if (moving.isPresent()) {
            return moving;
        }
        // A held-back successor may have no problem of its own while its predecessor has one.
        return of(newest).or(() -> newest.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                ? Optional.empty()
                : of(desired.getFirst()));
    }

    /** Returns the problem of a task whose desired state is READY or RUNNING. */
    private Optional<Cause> of(Task task) {
        if (EffectiveTaskState.isLost(state, task)) {
            return Optional.of(new Cause.NodeDown(task));
        }
        if (EffectiveTaskState.isUnassigned(task) && !task.getStatus().getError().isEmpty()) {
            return Optional.of(unschedulableCache.computeIfAbsent(task.getServiceId() + '/' + task.getRevision() + '/'
                    + task.getOnlyNodeId() + '/' + task.getStatus().getError(), _ -> unschedulable(task)));
        }
        if (EffectiveTaskState.isWaitingForRegistry(task)) {
            return Optional.of(new Cause.Failed(FailureClassifier.classify(task), task, 0, 0));
        }
        Optional<Cause> fenced = fence.blockerOf(task).map(blocker -> new Cause.DataInUse(task, blocker));
        if (fenced.isPresent()) {
            return fenced;
        }
        Optional<Task> predecessor = failedPredecessor(state, task);
        if (TaskStates.isRunning(task)) {
            return predecessor.filter(_ -> mayBeCrashLooping(task, nowMillis)).map(failed -> failure(failed, task))
                    .or(() -> RefusedDomains.of(state, task));
        }
        if (predecessor.isPresent()) {
            return predecessor.map(failed -> failure(failed, task));
        }
        if (!task.getStatus().getError().isEmpty()) {
            return Optional.of(new Cause.Failed(FailureClassifier.classify(task), task, 0, 0));
        }
        if (task.hasRestart() && state.task(task.getPredecessorId()).isEmpty()) {
            return Optional.of(failure(task, task));
        }
        return isSlow(task)
                ? Optional.of(RefusedDomains.of(state, task).map(Cause.class::cast).orElse(new Cause.SlowStart(task)))
                : Optional.empty();
    }

    /** True if a running task may be just another iteration of a crash loop. */
    static boolean mayBeCrashLooping(Task task, long nowMillis) {
        return task.getRestart().getInARow() >= CRASH_LOOP_RESTARTS
                && nowMillis - task.getStatus().getRunningClockMillis() < STABLE_RUN_MILLIS;
    }

    /** Returns the terminated predecessor that this task is a restart of, if any. */
    static Optional<Task> failedPredecessor(ClusterState state, Task task) {
        return task.hasRestart()
                ? state.task(task.getPredecessorId())
                        .filter(predecessor -> switch (predecessor.getStatus().getState()) {
                            case TASK_STATE_FAILED, TASK_STATE_REJECTED, TASK_STATE_COMPLETE -> true;
                            default -> false;
                        })
                : Optional.empty();
    }

    private Cause failure(Task failed, Task next) {
        long retryAt = RestartDelay.endMillis(state, next);
        return new Cause.Failed(FailureClassifier.classify(failed), failed, next.getRestart().getInARow(),
                retryAt > nowMillis ? retryAt : 0);
    }

    /**
     * True if the task could make progress but has stayed in its state for long. A prepared task that is held back is
     * not slow.
     */
    private boolean isSlow(Task task) {
        boolean preparing = TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_READY);
        boolean mayStart = task.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                && state.task(task.getDesired().getStartAfterStopOf()).map(TaskStates::isTerminal).orElse(true);
        return !EffectiveTaskState.isUnassigned(task) && (preparing || mayStart)
                && nowMillis - task.getStatus().getClockMillis() >= SLOW_START_MILLIS;
    }

    private Cause unschedulable(Task task) {
        Optional<SortedSet<String>> holders = dataLocator.allowedNodes(task).required();
        if (holders.isPresent()) {
            List<Node> holderNodes = holders.get().stream().flatMap(id -> state.node(id).stream()).toList();
            if (holderNodes.stream()
                    .noneMatch(node -> NodeUnavailability.of(node).isEmpty() && meetsConstraints(task, node))) {
                return new Cause.DataUnavailable(task, holderNodes.stream().findFirst());
            }
        }
        List<RejectedNode> nodes = rejectedNodes.get().apply(task);
        return new Cause.Unschedulable(classify(nodes), task, nodes);
    }

    private boolean meetsConstraints(Task task, Node node) {
        return state.revision(task.getServiceId(), task.getRevision())
                .filter(revision -> !Constraints.areMet(revision.getTask().getPlacement(), node))
                .isEmpty();
    }

    /**
     * Picks the placement failure that is closest to being resolved, preferring nodes that would fit if they were empty
     * and active.
     */
    private static ProblemKind classify(List<RejectedNode> rejectedNodes) {
        List<RejectedNode> suitable = rejectedNodes.stream().filter(node -> node.permanentFailure().isEmpty()).toList();
        if (suitable.isEmpty()) {
            return PERMANENT_PROBLEMS.entrySet()
                    .stream()
                    .filter(rule -> anyFailsWith(rejectedNodes, rule.getKey()))
                    .map(Map.Entry::getValue)
                    .findFirst()
                    .orElse(rejectedNodes.isEmpty() ? ProblemKind.NO_NODES : ProblemKind.CONSTRAINT_NOT_MET);
        }
        if (suitable.stream().anyMatch(node -> node.failure() == PlacementFailure.HOST_PORT)) {
            return ProblemKind.PORT_TAKEN;
        }
        if (suitable.stream().anyMatch(node -> node.failure() == PlacementFailure.MAX_REPLICAS)) {
            return ProblemKind.MAX_REPLICAS_REACHED;
        }
        if (suitable.stream().anyMatch(node -> node.failure() == PlacementFailure.ADDRESS)) {
            return ProblemKind.NO_ADDRESS;
        }
        if (suitable.stream().anyMatch(node -> node.failure() == PlacementFailure.VOLUME)) {
            return ProblemKind.VOLUME_BEING_REMOVED;
        }
        if (suitable.stream().anyMatch(node -> node.failure() == PlacementFailure.DATA_IN_USE)) {
            return ProblemKind.DATA_IN_USE;
        }
        if (suitable.stream().anyMatch(node -> node.failure() == PlacementFailure.VOLUME_OUTDATED)) {
            return ProblemKind.VOLUME_OUTDATED;
        }
        List<ResourceShortage> shortages = suitable.stream().flatMap(node -> node.shortages().stream()).toList();
        return shortages.stream().map(ResourceShortage::resource).max(Comparator.naturalOrder())
                .map(resource -> switch (resource) {
                    case CPUS -> ProblemKind.NO_CPUS;
                    case MEMORY -> ProblemKind.NO_MEMORY;
                    case GENERIC -> ProblemKind.NO_GENERIC_RESOURCE;
                })
                .orElse(ProblemKind.NODES_NOT_IN_USE);
    }

    private static boolean anyFailsWith(List<RejectedNode> rejectedNodes, PlacementFailure permanentFailure) {
        return rejectedNodes.stream()
                .anyMatch(node -> node.permanentFailure().filter(permanentFailure::equals).isPresent());
    }
}
