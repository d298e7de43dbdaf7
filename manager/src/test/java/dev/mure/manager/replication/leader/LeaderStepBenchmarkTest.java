package dev.mure.manager.replication.leader;

import com.google.protobuf.Timestamp;
import dev.mure.manager.NodeMutations;
import dev.mure.manager.planning.PlanningRound;
import dev.mure.manager.planning.orchestrator.Planners;
import dev.mure.manager.planning.start.SampleTasks;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.replication.raft.CommitOutcome;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PutNode;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.Transaction;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Prints how long a single step occupies the leader thread while 20,000 tasks are scheduled, and how long a client
 * waits meanwhile. If the test runs alone, the first run represents a freshly started manager. The results are for
 * comparison only; no threshold is asserted.
 */
@Tag("benchmark")
class LeaderStepBenchmarkTest {

    private static final int NODES = 100;
    private static final int TASKS = 20_000;
    private static final int RUNS = 8;
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @Test
    void schedulingThousandsOfPendingTasks() throws Exception {
        List<Mutation> setup = new ArrayList<>(nodes(Node.Availability.PAUSE));
        setup.addAll(service(TASKS));
        IntStream.rangeClosed(1, TASKS).forEach(slot -> setup.add(Mutation.newBuilder()
                .setCreateTask(SampleTasks.running(() -> "task" + slot, new SlotId("web", slot), 1)).build()));
        print("nodes for tasks that wait", setup, nodes(Node.Availability.ACTIVE));
    }

    @Test
    void scalingToThousandsOfReplicas() throws Exception {
        print("more replicas", nodes(Node.Availability.ACTIVE), service(TASKS));
    }

    private static void print(String label, List<Mutation> setup, List<Mutation> request) throws Exception {
        for (int i = 1; i <= RUNS; i++) {
            System.out.printf("%s, attempt %d: %s%n", label, i, measure(setup, request));
        }
    }

    private static String measure(List<Mutation> setup, List<Mutation> request) throws Exception {
        ClusterState initialState = Applier.applyAhead(ClusterState.empty(),
                Transaction.newBuilder().addAllMutations(setup).build()).state();
        StepTimer timer = new StepTimer();
        AtomicLong ids = new AtomicLong();
        TermDecisions leadership = new TermDecisions();
        try (ExecutorService log = Executors.newSingleThreadExecutor()) {
            leadership.startTerm(() -> new LeaderLoop(1, new TermStart(1, false),
                    _ -> CompletableFuture.supplyAsync(() -> new CommitOutcome.Applied(List.of(), 0), log),
                    initialState, timer::startStep, Timestamp::getDefaultInstance,
                    new ContainedPlanning(new PlanningRound(Planners.inOrder(() -> "new" + ids.incrementAndGet()))),
                    () -> {}));
            // Lets the planners finish their initial full reconcile.
            for (int i = 0; i < 500; i++) {
                long _ = countAssigned(leadership);
            }
            timer.longestNanos = 0;
            long startNanos = System.nanoTime();
            boolean _ = leadership.commit((_, _) -> new DecisionResult<>(request, Optional.empty(), true), TIMEOUT);
            long longestWait = System.nanoTime() - startNanos;
            for (long assigned = 0; assigned < TASKS;) {
                long requestNanos = System.nanoTime();
                assigned = countAssigned(leadership);
                longestWait = Math.max(longestWait, System.nanoTime() - requestNanos);
            }
            return "longest step %.0f ms of CPU, longest wait of a client %.0f ms, all placed after %.0f ms".formatted(
                    timer.longestNanos / 1e6, longestWait / 1e6, (System.nanoTime() - startNanos) / 1e6);
        } finally {
            leadership.endTerm();
        }
    }

    private static long countAssigned(TermDecisions leadership) throws Exception {
        return leadership.commit((pending, _) -> DecisionResult.unchanged(
                pending.nodes().stream().mapToLong(node -> pending.taskCountOnNode(node.getId())).sum()), TIMEOUT);
    }

    /**
     * Measures steps through the clock: the loop reads it whenever it starts to decide or plan, so the CPU time between
     * two reads is one step.
     */
    private static final class StepTimer {
        private volatile long longestNanos;
        private long stepStartNanos;

        /** Starts the next step and returns a constant state time. */
        long startStep() {
            long now = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
            longestNanos = Math.max(longestNanos, now - stepStartNanos);
            stepStartNanos = now;
            return 1_000;
        }
    }

    private static List<Mutation> nodes(Node.Availability availability) {
        List<Mutation> mutations = new ArrayList<>();
        mutations.add(Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId("cluster")).build());
        for (int i = 1; i <= NODES; i++) {
            String id = "node" + i;
            mutations.add(Mutation.newBuilder()
                    .setPutNode(PutNode.newBuilder().setId(id).setName(id).setAvailability(availability)).build());
            mutations.add(Mutation.newBuilder()
                    .setOpenSession(OpenSession.newBuilder()
                            .setNodeId(id)
                            .setSessionId("session")
                            .setDescription(NodeMutations.agent()
                                    .setNanoCpus(64_000_000_000L)
                                    .setMemoryBytes(256L << 30)))
                    .build());
        }
        return mutations;
    }

    private static List<Mutation> service(int replicas) {
        TaskSpec.Builder spec = TaskSpec.newBuilder();
        spec.getResourcesBuilder().getReservationsBuilder().setNanoCpus(100_000_000).setMemoryBytes(64 << 20);
        return List.of(
                Mutation.newBuilder()
                        .setPutRevision(Revision.newBuilder().setServiceId("web").setNumber(1).setTask(spec)).build(),
                Mutation.newBuilder()
                        .setPutService(Service.newBuilder()
                                .setId("web")
                                .setName("web")
                                .setReplicated(ReplicatedMode.newBuilder().setReplicas(replicas))
                                .setRevision(1))
                        .build());
    }
}
