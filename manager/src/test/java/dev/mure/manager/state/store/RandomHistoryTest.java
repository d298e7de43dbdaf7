package dev.mure.manager.state.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.Batch;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.PortConfig;
import dev.mure.v1.SnapshotRecord;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.Transaction;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks on random histories that replicas agree, that snapshots lose nothing, and that the indexes match the objects.
 */
class RandomHistoryTest {

    private static final TaskState[] STATES = {TaskState.TASK_STATE_READY, TaskState.TASK_STATE_RUNNING,
        TaskState.TASK_STATE_COMPLETE, TaskState.TASK_STATE_SHUTDOWN, TaskState.TASK_STATE_FAILED};

    static Stream<Long> seeds() {
        Long singleSeed = Long.getLong("mure.store.seed");
        return singleSeed == null ? Stream.iterate(1L, seed -> seed + 1).limit(60) : Stream.of(singleSeed);
    }

    @ParameterizedTest(name = "-Dmure.store.seed={0}")
    @MethodSource("seeds")
    void replicasSnapshotsAndIndexesAgree(long seed) {
        Random random = new Random(seed);
        ClusterState ahead = ClusterState.empty();
        ClusterState replica = ClusterState.empty();
        StateDelta sinceStart = StateDelta.NONE;
        for (int entry = 0; entry < 40; entry++) {
            Batch batch = randomBatch(random);
            for (Transaction transaction : batch.getTransactionsList()) {
                ApplyResult step = Applier.applyAhead(ahead, transaction);
                sinceStart = sinceStart.merge(step.delta());
                ahead = step.state();
            }
            replica = Applier.apply(replica, batch, batch.getTerm()).state();
            if (random.nextInt(5) == 0) {
                replica = snapshotRoundTrip(replica);
            }
        }
        assertThat(replica.records()).containsExactlyElementsOf(ahead.records().toList());
        assertThat(replica.convertedRecords()).containsExactlyElementsOf(ahead.convertedRecords().toList());
        assertThat(replica.snapshotHeader().build()).isEqualTo(ahead.snapshotHeader().build());
        assertThat(ahead.sizeBytes()).isEqualTo(replica.sizeBytes()).isEqualTo(snapshotRoundTrip(ahead).sizeBytes());
        assertIndexesConsistent(ahead);
        assertIndexesConsistent(replica);
        assertThat(sinceStart.tasks()).containsExactlyElementsOf(ahead.tasks().stream().map(Task::getId).toList());
    }

    private static ClusterState snapshotRoundTrip(ClusterState state) {
        List<SnapshotRecord> records = state.records().toList();
        assertThat(state.recordCount()).isEqualTo(records.size());
        return ClusterState.restore(state.snapshotHeader().build(), records.iterator());
    }

    private static void assertIndexesConsistent(ClusterState state) {
        for (String name : List.of("x", "y")) {
            assertThat(state.objects().stream()
                    .filter(object -> object.getName().equals(name) && !object.getSuperseded()).toList())
                    .isEqualTo(state.objectNamed(NamedObject.KindCase.SECRET, name).stream().toList());
        }
        for (String service : List.of("a", "b")) {
            assertThat(state.tasksOfService(service))
                    .containsExactlyInAnyOrderElementsOf(
                            state.tasks().stream().filter(task -> task.getServiceId().equals(service)).toList());
            for (int slot = 1; slot <= 3; slot++) {
                int expectedSlot = slot;
                assertThat(state.tasksOfSlot(service, slot))
                        .containsExactlyElementsOf(
                                state.tasksOfService(service).stream().filter(task -> task.getSlot() == expectedSlot)
                                        .toList());
            }
        }
        for (String node : List.of("n1", "n2")) {
            assertThat(state.tasksOnNode(node))
                    .containsExactlyElementsOf(
                            state.tasks().stream().filter(task -> task.getNodeId().equals(node)).toList());
            assertLoadsConsistent(state, node);
        }
        assertThat(state.hasUnassignedTasks()).isEqualTo(!state.unassignedTasks().isEmpty());
        assertThat(state.unassignedTasks())
                .containsExactlyElementsOf(state.tasks().stream()
                        .filter(task -> task.getNodeId().isEmpty() && TaskStates.isDesired(task))
                        .toList());
    }

    /** Recomputes the node's load from its tasks and compares it with the incrementally maintained one. */
    private static void assertLoadsConsistent(ClusterState state, String node) {
        NodeLoad load = state.loadOn(node);
        List<Task> occupants = state.tasksOnNode(node)
                .stream()
                .filter(task -> TaskStates.occupiesNode(task) && !task.getServiceId().isEmpty())
                .toList();
        List<ResourceDemand> demands = occupants.stream().map(state::demandOf).toList();
        assertThat(load.live()).isEqualTo((int) occupants.stream().filter(TaskStates::isDesired).count());
        assertThat(load.nanoCpus()).isEqualTo(demands.stream().mapToLong(ResourceDemand::nanoCpus).sum());
        assertThat(load.memoryBytes()).isEqualTo(demands.stream().mapToLong(ResourceDemand::memoryBytes).sum());
        assertThat(load.ports().stream().collect(Collectors.toMap(port -> port, load::holders)))
                .isEqualTo(demands.stream()
                        .flatMap(demand -> demand.ports().stream())
                        .collect(Collectors.toMap(port -> port, port -> 1, Integer::sum)));
        assertThat(load.sharedSlots()).containsExactlyInAnyOrderElementsOf(occupants.stream()
                .collect(Collectors.groupingBy(task -> new SharedSlot(task.getServiceId(), task.getSlot()),
                        Collectors.counting()))
                .entrySet()
                .stream()
                .filter(slot -> slot.getValue() > 1)
                .map(Map.Entry::getKey)
                .toList());
        for (String service : List.of("a", "b")) {
            int count = (int) occupants.stream()
                    .filter(task -> TaskStates.isDesired(task) && task.getServiceId().equals(service))
                    .count();
            assertThat(state.liveTasksByNode(service).get(node)).isEqualTo(count == 0 ? null : Integer.valueOf(count));
        }
    }

    private static Batch randomBatch(Random random) {
        Batch.Builder batch = Batch.newBuilder().setTerm(1);
        for (int i = random.nextInt(3); i >= 0; i--) {
            List<Mutation> mutations = new ArrayList<>();
            for (int j = random.nextInt(4); j >= 0; j--) {
                mutations.add(randomMutation(random));
            }
            batch.addTransactions(MutationSamples.at(random.nextInt(100_000), mutations.toArray(Mutation[]::new)));
        }
        return batch.build();
    }

    private static Mutation randomMutation(Random random) {
        String service = random.nextBoolean() ? "a" : "b";
        String node = random.nextBoolean() ? "n1" : "n2";
        String task = "t" + random.nextInt(12);
        return switch (random.nextInt(10)) {
            case 0 -> MutationSamples.node(node);
            case 1 -> MutationSamples.session(node, "s" + random.nextInt(2));
            case 2 -> MutationSamples.service(service, random.nextBoolean() ? "x" : "y", random.nextInt(4) == 0);
            case 3 -> random.nextInt(4) == 0
                    ? MutationSamples.removeRevision(service, 1 + random.nextInt(3))
                    : MutationSamples.revision(service, 1 + random.nextInt(3), randomSpec(random));
            case 4, 5 -> MutationSamples.task(task, service, 1 + random.nextInt(3), 1 + random.nextInt(3));
            case 6 -> MutationSamples.assign(task, node);
            case 7 -> random.nextBoolean()
                    ? MutationSamples.desire(task, TaskState.TASK_STATE_SHUTDOWN)
                    : random.nextBoolean()
                            ? MutationSamples.removeTask(task)
                            : MutationSamples.discardUnknown(task, node);
            case 8 -> random.nextInt(4) == 0
                    ? MutationSamples.removeObject("o" + random.nextInt(4))
                    : MutationSamples.secret("o" + random.nextInt(4), random.nextBoolean() ? "x" : "y");
            default -> randomObservation(random, task, node);
        };
    }

    /** Some have the form of an agent without error codes, which is converted. */
    private static Mutation randomObservation(Random random, String task, String node) {
        Mutation.Builder observation = MutationSamples
                .observe(task, node, "s" + random.nextInt(2), STATES[random.nextInt(STATES.length)]).toBuilder();
        if (random.nextBoolean()) {
            observation.getObserveTaskBuilder().getStatusBuilder().setError("task: non-zero exit (1)")
                    .getContainerBuilder().setExitCode(1);
        }
        return observation.build();
    }

    private static TaskSpec randomSpec(Random random) {
        TaskSpec.Builder spec = TaskSpec.newBuilder();
        if (random.nextBoolean()) {
            spec.getResourcesBuilder().getReservationsBuilder().setNanoCpus(random.nextInt(3)).setMemoryBytes(
                    random.nextInt(3));
        }
        for (int i = random.nextInt(3); i > 0; i--) {
            spec.addPorts(PortConfig.newBuilder()
                    .setTargetPort(80)
                    .setPublishedPort(random.nextInt(3))
                    .setProtocolValue(random.nextInt(3))
                    .setMode(PortConfig.PublishMode.HOST));
        }
        return spec.build();
    }
}
