package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.NodeUnavailability;
import dev.mure.manager.planning.PlacementFailure;
import dev.mure.manager.planning.RestartDelay;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.scheduler.RejectedNode;
import dev.mure.manager.planning.scheduler.Scheduler;
import dev.mure.manager.planning.scheduler.ResourceShortage;
import dev.mure.manager.planning.storage.DataLocator;
import dev.mure.manager.planning.storage.RemovalFence;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.Constraints;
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
    private static final long TIMEOUT_MILLIS = 15_000;
    /** Time that a task must run after several consecutive restarts before these are no longer reported. */
    private static final long STEADY_MILLIS = 30_000;
    private static final int LOOP = 2;
    /** The problems for permanent placement failures on nodes that meet the constraints, in reporting order. */
    private static final Map<PlacementFailure, ProblemKind> LASTING = new EnumMap<>(Map.of(
            PlacementFailure.PLATFORM, ProblemKind.PLATFORM_NOT_MET,
            PlacementFailure.OLDER_AGENT, ProblemKind.OLDER_AGENT,
            PlacementFailure.UNSUPPORTED, ProblemKind.NOT_SUPPORTED,
            PlacementFailure.NETWORK, ProblemKind.NO_NETWORKS,
            PlacementFailure.ADDRESS, ProblemKind.NO_ADDRESS));

    private final ClusterState state;
    private final long nowMillis;
    private final DataLocator data;
    private final RemovalFence fence;
    private final TaskProblem troubles;
    /** Created lazily, only if a task is unschedulable, because it scans all nodes. */
    private final Supplier<Function<Task, List<RejectedNode>>> refusing;
    /** Caches the causes of unschedulable tasks, because thousands may wait for the same reason. */
    private final Map<String, Cause> waiting = new HashMap<>();

    SlotCauses(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.data = new DataLocator(state);
        this.fence = new RemovalFence(state);
        this.troubles = new TaskProblem(state);
        this.refusing = new Supplier<>() {
            private Optional<Function<Task, List<RejectedNode>>> made = Optional.empty();

            @Override
            public Function<Task, List<RejectedNode>> get() {
                made = made.or(() -> Optional.of(Scheduler.refusing(state, nowMillis)));
                return made.orElseThrow();
            }
        };
    }

    /** Returns the slot's problem; empty if the slot has converged or is converging normally. */
    Optional<Cause> of(Slot slot) {
        List<Task> wanted = slot.wanted();
        if (wanted.isEmpty()) {
            return slot.last().filter(last -> !troubles.of(last).isEmpty()).map(Cause.GivenUp::new);
        }
        Task youngest = wanted.getLast();
        // A held-back successor may have no problem of its own while its predecessor has one.
        return of(youngest).or(() -> youngest.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                ? Optional.empty()
                : of(wanted.getFirst()));
    }

    /** Returns the problem of a task whose desired state is READY or RUNNING. */
    private Optional<Cause> of(Task task) {
        if (EffectiveTaskState.lost(state, task)) {
            return Optional.of(new Cause.NodeAway(task));
        }
        if (EffectiveTaskState.unassigned(task) && !task.getStatus().getError().isEmpty()) {
            return Optional.of(waiting.computeIfAbsent(task.getServiceId() + '/' + task.getRevision() + '/'
                    + task.getOnlyNodeId() + '/' + task.getStatus().getError(), _ -> unplaced(task)));
        }
        if (EffectiveTaskState.waitsForRegistry(task)) {
            return Optional.of(new Cause.Failed(FailureClassifier.of(task), task, 0, 0));
        }
        Optional<Cause> fenced = fence.blockerOf(task).map(blocker -> new Cause.DataInUse(task, blocker));
        if (fenced.isPresent()) {
            return fenced;
        }
        Optional<Task> before = failedBefore(state, task);
        if (TaskStates.running(task)) {
            return before.filter(_ -> isUnsteady(task, nowMillis)).map(failed -> failure(failed, task));
        }
        if (before.isPresent()) {
            return before.map(failed -> failure(failed, task));
        }
        if (!task.getStatus().getError().isEmpty()) {
            return Optional.of(new Cause.Failed(FailureClassifier.of(task), task, 0, 0));
        }
        if (task.hasRestart() && state.task(task.getPredecessorId()).isEmpty()) {
            return Optional.of(failure(task, task));
        }
        return isSlow(task) ? Optional.of(new Cause.Slow(task)) : Optional.empty();
    }

    /** True if a running task may be just another iteration of a crash loop. */
    static boolean isUnsteady(Task task, long nowMillis) {
        return task.getRestart().getInARow() >= LOOP
                && nowMillis - task.getStatus().getRunningClockMillis() < STEADY_MILLIS;
    }

    /** Returns the terminated predecessor that this task is a restart of, if any. */
    static Optional<Task> failedBefore(ClusterState state, Task task) {
        return task.hasRestart()
                ? state.task(task.getPredecessorId()).filter(before -> switch (before.getStatus().getState()) {
                    case TASK_STATE_FAILED, TASK_STATE_REJECTED, TASK_STATE_COMPLETE -> true;
                    default -> false;
                })
                : Optional.empty();
    }

    private Cause failure(Task failed, Task next) {
        long at = RestartDelay.endMillis(state, next);
        return new Cause.Failed(FailureClassifier.of(failed), failed, next.getRestart().getInARow(),
                at > nowMillis ? at : 0);
    }

    /**
     * True if the task could make progress but has stayed in its state for long. A prepared task that is held back is
     * not slow.
     */
    private boolean isSlow(Task task) {
        boolean prepares = TaskStates.before(task.getStatus().getState(), TaskState.TASK_STATE_READY);
        boolean mayStart = task.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                && state.task(task.getDesired().getStartAfterStopOf()).map(TaskStates::ended).orElse(true);
        return !EffectiveTaskState.unassigned(task) && (prepares || mayStart)
                && nowMillis - task.getStatus().getClockMillis() >= TIMEOUT_MILLIS;
    }

    private Cause unplaced(Task task) {
        Optional<SortedSet<String>> holders = data.of(task).only();
        if (holders.isPresent()) {
            List<Node> known = holders.get().stream().flatMap(id -> state.node(id).stream()).toList();
            if (known.stream().noneMatch(node -> NodeUnavailability.of(node).isEmpty() && meetsConstraints(task, node))) {
                return new Cause.DataAway(task, known.stream().findFirst());
            }
        }
        List<RejectedNode> nodes = refusing.get().apply(task);
        return new Cause.Unplaced(trouble(nodes), task, nodes);
    }

    private boolean meetsConstraints(Task task, Node node) {
        return state.revision(task.getServiceId(), task.getRevision())
                .filter(revision -> !Constraints.met(revision.getTask().getPlacement(), node))
                .isEmpty();
    }

    /**
     * Picks the placement failure that is closest to being resolved, preferring nodes that would fit if they were empty
     * and active.
     */
    private static ProblemKind trouble(List<RejectedNode> refusing) {
        List<RejectedNode> suitable = refusing.stream().filter(node -> node.lasting().isEmpty()).toList();
        if (suitable.isEmpty()) {
            return LASTING.entrySet()
                    .stream()
                    .filter(rule -> any(refusing, rule.getKey()))
                    .map(Map.Entry::getValue)
                    .findFirst()
                    .orElse(refusing.isEmpty() ? ProblemKind.NO_NODES : ProblemKind.CONSTRAINT_NOT_MET);
        }
        if (suitable.stream().anyMatch(node -> node.obstacle() == PlacementFailure.HOST_PORT)) {
            return ProblemKind.PORT_TAKEN;
        }
        if (suitable.stream().anyMatch(node -> node.obstacle() == PlacementFailure.MAX_REPLICAS)) {
            return ProblemKind.MAX_REPLICAS_REACHED;
        }
        if (suitable.stream().anyMatch(node -> node.obstacle() == PlacementFailure.ADDRESS)) {
            return ProblemKind.NO_ADDRESS;
        }
        if (suitable.stream().anyMatch(node -> node.obstacle() == PlacementFailure.VOLUME)) {
            return ProblemKind.VOLUME_BEING_REMOVED;
        }
        if (suitable.stream().anyMatch(node -> node.obstacle() == PlacementFailure.DATA_IN_USE)) {
            return ProblemKind.DATA_IN_USE;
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

    private static boolean any(List<RejectedNode> refusing, PlacementFailure lasting) {
        return refusing.stream().anyMatch(node -> node.lasting().filter(lasting::equals).isPresent());
    }
}
