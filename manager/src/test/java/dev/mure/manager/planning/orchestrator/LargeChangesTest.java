package dev.mure.manager.planning.orchestrator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.PlanningRound;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.PutNode;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.Transaction;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that large changes are planned in batches, here of three, because a single step of thousands would block the
 * leader.
 */
class LargeChangesTest {

    private static final int BATCH_SIZE = 3;

    private static Scenario running(int replicas) {
        return Scenario.nodes(2).create("v1", replicas).settle();
    }

    private static Scenario pending(int replicas) {
        return Scenario.nodes(1).availability("n1", Node.Availability.PAUSE).create("v1", replicas);
    }

    private static Scenario pendingBehindOversizedTasks(int oversized, int replicas) {
        TaskSpec.Builder spec = TaskSpec.newBuilder();
        spec.getResourcesBuilder().getReservationsBuilder().setNanoCpus(Long.MAX_VALUE);
        return Scenario.nodes(1)
                .availability("n1", Node.Availability.PAUSE)
                .commit(Mutation.newBuilder()
                        .setPutRevision(Revision.newBuilder().setServiceId("large").setNumber(1).setTask(spec)),
                        Mutation.newBuilder()
                                .setPutService(Service.newBuilder()
                                        .setId("large")
                                        .setName("large")
                                        .setReplicated(ReplicatedMode.newBuilder().setReplicas(oversized))
                                        .setRevision(1)))
                .create("v1", replicas);
    }

    /** Returns the cases: the initial state, the change, and the number of desired/scheduled tasks after each round. */
    static Stream<Arguments> changes() {
        return Stream.of(
                arguments("more replicas", running(2), replicas(10), "5/5 8/8 10/10"),
                arguments("fewer replicas", running(8), replicas(1), "5/5 2/2 1/1"),
                arguments("fewer replicas, none of which runs", pending(8), replicas(1), "5/0 2/0 1/0"),
                arguments("a service goes", running(8), removal(), "5/5 2/2 0/0"),
                arguments("a service goes that waits", pending(8), removal(), "5/0 2/0 0/0"),
                arguments("a task for each node", Scenario.nodes(8).create("v1", 0),
                        modifyService(web -> web.setGlobal(GlobalMode.getDefaultInstance())), "3/3 6/6 8/8"),
                arguments("none of the nodes has one any more", Scenario.nodes(8).createGlobal("v1").settle(),
                        setAllNodes(Node.Availability.DRAIN), "5/5 2/2 0/0"),
                arguments("a node for those that wait", pending(8), setAllNodes(Node.Availability.ACTIVE),
                        "8/3 8/6 8/8"),
                arguments("a node for those whose own was lost",
                        Scenario.nodes(2).availability("n2", Node.Availability.PAUSE).create("v1", 8).settle()
                                .nodeDown("n1"),
                        setAllNodes(Node.Availability.ACTIVE), "16/11 16/14 16/16"),
                arguments("a node for those behind others that no node can take", pendingBehindOversizedTasks(4, 8),
                        setAllNodes(Node.Availability.ACTIVE), "12/3 12/6 12/8"));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("changes")
    void areAppliedInBatches(String name, Scenario before, Function<ClusterState, List<Mutation>> change,
            String expectedCounts) {
        AtomicInteger ids = new AtomicInteger();
        PlanningRound round = new PlanningRound(Planners.inOrder(() -> "new" + ids.incrementAndGet(), BATCH_SIZE));
        ApplyResult applied = apply(before.state(), change.apply(before.state()));
        ClusterState state = applied.state();
        Changes changes = Changes.between(before.state(), applied.delta(), state);
        List<String> counts = new ArrayList<>();
        while (!changes.isEmpty()) {
            Plan plan = round.run(state, changes, state.clockMillis());
            state = apply(state, plan.mutations()).state();
            counts.add(countTasks(state));
            long now = state.clockMillis();
            changes = Changes.due(plan.wakeups().times().entrySet().stream().filter(wakeup -> wakeup.getValue() <= now)
                    .map(Map.Entry::getKey).toList());
        }
        assertThat(counts).containsExactly(expectedCounts.split(" ", -1));
        assertThat(round.run(state, Changes.everything(state), state.clockMillis()).mutations())
                .as("remaining mutations")
                .isEmpty();
    }

    private static String countTasks(ClusterState state) {
        List<String> nodes =
                state.tasks().stream().filter(TaskStates::isDesired).map(task -> task.getNodeId()).toList();
        return nodes.size() + "/" + nodes.stream().filter(node -> !node.isEmpty()).count();
    }

    private static ApplyResult apply(ClusterState state, List<Mutation> mutations) {
        return Applier.applyAhead(state,
                Transaction.newBuilder().setClockMillis(state.clockMillis()).addAllMutations(mutations).build());
    }

    private static Function<ClusterState, List<Mutation>> replicas(int count) {
        return modifyService(web -> web.setReplicated(ReplicatedMode.newBuilder().setReplicas(count)));
    }

    private static Function<ClusterState, List<Mutation>> removal() {
        return modifyService(web -> web.setRemoved(true));
    }

    private static Function<ClusterState, List<Mutation>> modifyService(UnaryOperator<Service.Builder> change) {
        return state -> List.of(Mutation.newBuilder()
                .setPutService(change.apply(state.services().iterator().next().toBuilder())).build());
    }

    private static Function<ClusterState, List<Mutation>> setAllNodes(Node.Availability availability) {
        return state -> state.nodes().stream().map(node -> Mutation.newBuilder()
                .setPutNode(PutNode.newBuilder().setId(node.getId()).setName(node.getName())
                        .setAvailability(availability))
                .build()).toList();
    }
}
