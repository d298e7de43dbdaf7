package dev.mure.manager.planning;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.planning.orchestrator.Planners;
import dev.mure.manager.state.events.TransactionWithEvents;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.ObserveTask;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PutNode;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.Transaction;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Prints the CPU time that the leader's thread spends per task of a rolling update with 20 lanes, in a warm JVM: it
 * applies the agents' reports, plans, applies the plan and derives the events. The results are for comparison only; no
 * threshold is asserted.
 */
@Tag("benchmark")
class PlanningBenchmarkTest {

    private static final List<Integer> SLOTS = List.of(250, 1_000, 2_000);
    private static final int LANES = 20;
    private static final int TASKS_PER_OTHER_SERVICE = 10;
    /** About as many as a real leader finds queued after a step. */
    private static final int REPORTS_PER_STEP = 10;
    private static final int RUNS = Integer.getInteger("mure.bench.runs", 5);

    @Test
    void rollingUpdate() {
        print("100 nodes", new Leader(ClusterState.empty()).createCluster(100, 0), List.of());
        print("100 nodes, a constraint", new Leader(ClusterState.empty()).createCluster(100, 0),
                List.of("node.role==worker"));
        print("1,000 nodes, 200 other services", new Leader(ClusterState.empty()).createCluster(1_000, 200), List.of());
    }

    /** Prints the best of several runs, of which the first ones warm up the JVM. */
    private static void print(String label, ClusterState cluster, List<String> constraints) {
        List<ClusterState> deployed =
                SLOTS.stream().map(slots -> new Leader(cluster).deploy("web", 1, slots, constraints)).toList();
        double[] best = SLOTS.stream().mapToDouble(_ -> Double.MAX_VALUE).toArray();
        for (int run = 0; run < RUNS; run++) {
            for (int i = 0; i < best.length; i++) {
                best[i] = Math.min(best[i], new Leader(deployed.get(i)).millisPerTask(SLOTS.get(i), constraints));
            }
        }
        System.out.printf("%s: %.3f, %.3f and %.3f ms per task with %s slots; ratio %.1f%n", label, best[0], best[1],
                best[2], SLOTS, best[2] / best[0]);
    }

    /** Runs the leader's steps against agents that report in the order in which their tasks changed. */
    private static final class Leader {

        private final PlanningRound round = new PlanningRound(Planners.inOrder(this::nextId));
        private final SequencedSet<String> tasksToReport = new LinkedHashSet<>();
        private ClusterState state;
        private long nowMillis;
        private int lastId;

        Leader(ClusterState state) {
            this.state = state;
            this.nowMillis = state.clockMillis();
            this.lastId = state.nodes().size() + state.tasks().size();
        }

        ClusterState createCluster(int nodes, int services) {
            List<Mutation> mutations = new ArrayList<>();
            mutations.add(Mutation.newBuilder()
                    .setPutCluster(Cluster.newBuilder().setId("cluster").setTaskHistoryLimit(5)
                            .setFeatureLevel(FeatureLevel.CURRENT))
                    .build());
            for (int i = 0; i < nodes; i++) {
                String id = nextId();
                mutations.add(Mutation.newBuilder()
                        .setPutNode(
                                PutNode.newBuilder().setId(id).setName(id).setAvailability(Node.Availability.ACTIVE))
                        .build());
                mutations.add(Mutation.newBuilder()
                        .setOpenSession(OpenSession.newBuilder().setNodeId(id).setSessionId("session")
                                .setDescription(NodeDescription.newBuilder().setFeatureLevel(FeatureLevel.CURRENT)))
                        .build());
            }
            step(mutations);
            for (int i = 0; i < services; i++) {
                deploy("other" + i, 1, TASKS_PER_OTHER_SERVICE, List.of());
            }
            return state;
        }

        double millisPerTask(int slots, List<String> constraints) {
            long startNanos = cpuNanos();
            deploy("web", 2, slots, constraints);
            double millis = (cpuNanos() - startNanos) / 1e6;
            assertThat(state.rollout("web").orElseThrow().getSlotsList()).hasSize(slots)
                    .allMatch(SlotProgress::getGood);
            return millis / slots;
        }

        ClusterState deploy(String name, long number, int slots, List<String> constraints) {
            Revision.Builder revision = Revision.newBuilder().setServiceId(name).setNumber(number);
            revision.getTaskBuilder().getContainerBuilder().setImage("web:" + number);
            revision.getTaskBuilder().getPlacementBuilder().addAllConstraints(constraints);
            Service.Builder service = Service.newBuilder().setId(name).setName(name).setRevision(number);
            service.getReplicatedBuilder().setReplicas(slots);
            service.getUpdateBuilder().setMonitor(Durations.fromSeconds(5)).getParallelismBuilder().setCount(LANES);
            step(List.of(Mutation.newBuilder().setPutRevision(revision).build(),
                    Mutation.newBuilder().setPutService(service).build()));
            while (!tasksToReport.isEmpty()) {
                List<Mutation> reports = new ArrayList<>();
                while (!tasksToReport.isEmpty() && reports.size() < REPORTS_PER_STEP) {
                    state.task(tasksToReport.removeFirst()).flatMap(this::report).ifPresent(reports::add);
                }
                step(reports);
            }
            return state;
        }

        private void step(List<Mutation> mutations) {
            nowMillis += 10;
            Changes changes = Changes.NONE;
            for (Mutation mutation : mutations) {
                ClusterState before = state;
                ApplyResult applied = apply(List.of(mutation));
                changes = changes.plus(Changes.between(before, applied.delta(), state));
            }
            while (!changes.isEmpty()) {
                Plan plan = round.run(state, changes, nowMillis);
                ApplyResult _ = apply(plan.mutations());
                changes = Changes.due(plan.wakeups().times().keySet().stream()
                        .filter(key -> plan.wakeups().times().getOrDefault(key, 0L) <= nowMillis).toList());
            }
        }

        private ApplyResult apply(List<Mutation> mutations) {
            ApplyResult applied = TransactionWithEvents.of(state,
                    Transaction.newBuilder().setClockMillis(nowMillis).addAllMutations(mutations).build(), "")
                    .applied();
            state = applied.state();
            for (String id : applied.delta().tasks()) {
                Task changed = state.task(id).orElseThrow();
                state.tasksOfSlot(changed.getServiceId(), changed.getSlot())
                        .forEach(task -> tasksToReport.add(task.getId()));
            }
            return applied;
        }

        private Optional<Mutation> report(Task task) {
            return nextState(task).map(next -> Mutation.newBuilder()
                    .setObserveTask(ObserveTask.newBuilder().setTaskId(task.getId()).setNodeId(task.getNodeId())
                            .setSessionId("session").setStatus(TaskStatus.newBuilder().setState(next)))
                    .build());
        }

        private Optional<TaskState> nextState(Task task) {
            if (!TaskStates.occupiesNode(task)) {
                return Optional.empty();
            }
            if (!TaskStates.isDesired(task)) {
                return Optional.of(TaskState.TASK_STATE_SHUTDOWN);
            }
            if (TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_READY)) {
                return Optional.of(TaskState.TASK_STATE_READY);
            }
            boolean mayStart = task.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                    && state.task(task.getDesired().getStartAfterStopOf()).map(TaskStates::isTerminal).orElse(true);
            return Optional.of(TaskState.TASK_STATE_RUNNING).filter(_ -> mayStart && !TaskStates.isRunning(task));
        }

        /** Scatters the ids, as real ones are. */
        private String nextId() {
            return Integer.toHexString(Integer.reverse(++lastId));
        }

        private static long cpuNanos() {
            return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        }
    }
}
