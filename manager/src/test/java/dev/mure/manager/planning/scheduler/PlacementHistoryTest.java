package dev.mure.manager.planning.scheduler;

import static dev.mure.manager.planning.scheduler.PlacementScenario.CPU;
import static dev.mure.manager.planning.scheduler.PlacementScenario.constraint;
import static dev.mure.manager.planning.scheduler.PlacementScenario.cpus;
import static dev.mure.manager.planning.scheduler.PlacementScenario.nodes;
import static dev.mure.manager.planning.scheduler.PlacementScenario.port;
import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Node;
import dev.mure.v1.Node.Availability;
import dev.mure.v1.PortConfig;
import dev.mure.v1.Revision;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig.Order;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks on random histories that no node is overcommitted and that no task stays pending although a node could
 * run it. All usage is recomputed from the tasks, independently of the node loads cached in the state.
 */
@Tag("long")
@Tag("services")
class PlacementHistoryTest {

    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final List<String> SERVICES = List.of("small", "large", "ported", "picky", "beside");

    static Stream<Long> seeds() {
        Long selected = Long.getLong("mure.placement.seed");
        return selected == null
                ? Stream.iterate(1L, seed -> seed + 1).limit(Long.getLong("mure.placement.seeds", 150))
                : Stream.of(selected);
    }

    @ParameterizedTest(name = "-Dmure.placement.seed={0}")
    @MethodSource("seeds")
    void neverOvercommitsANodeOrLeavesASchedulableTaskPending(long seed) {
        Random random = new Random(seed);
        PlacementScenario scenario = nodes(NODES.toArray(String[]::new)).service("small", cpus(0.5))
                .service("large", cpus(2))
                .service("ported", cpus(0.5), port(80))
                .service("picky", cpus(1), port(80), constraint("node.labels.zone==a"))
                .service("beside", cpus(1), port(81))
                .rollout("beside", Order.START_FIRST, Order.ORDER_UNSPECIFIED);
        for (int step = 0; step < 60; step++) {
            applyRandomAction(scenario, random);
            checkInvariants(scenario.state());
        }
    }

    private static void applyRandomAction(PlacementScenario scenario, Random random) {
        String service = SERVICES.get(random.nextInt(SERVICES.size()));
        String node = NODES.get(random.nextInt(NODES.size()));
        int slot = 1 + random.nextInt(4);
        switch (random.nextInt(9)) {
            case 0 -> scenario.availability(node, Availability.forNumber(1 + random.nextInt(3)));
            case 1 -> scenario.label(node, "zone", random.nextBoolean() ? "a" : "b");
            case 2, 3, 4 -> addTask(scenario, service, slot);
            default -> {
                List<Task> tasks = List.copyOf(scenario.state().tasks());
                if (!tasks.isEmpty()) {
                    advance(scenario, tasks.get(random.nextInt(tasks.size())), random);
                }
            }
        }
    }

    private static void addTask(PlacementScenario scenario, String service, int slot) {
        List<Task> slotTasks = scenario.state().tasksOfSlot(service, slot);
        if (slotTasks.isEmpty()) {
            scenario.task(service, slot);
        } else if (slotTasks.stream().filter(task -> !TaskStates.isTerminal(task)).count() < 3) {
            scenario.successor(service, slot);
        }
    }

    /**
     * Advances a task as planners and agents would: in a stop-first slot, no task runs before the others have
     * terminated.
     */
    private static void advance(PlacementScenario scenario, Task task, Random random) {
        boolean hasOtherOccupants = scenario.state()
                .tasksOfSlot(task.getServiceId(), task.getSlot())
                .stream()
                .anyMatch(other -> !other.getId().equals(task.getId()) && TaskStates.occupiesNode(other));
        switch (random.nextInt(4)) {
            case 0 -> scenario.stop(task.getId());
            case 1 -> {
                if (TaskStates.occupiesNode(task)) {
                    scenario.observe(task.getId(), TaskState.TASK_STATE_FAILED);
                }
            }
            case 2 -> {
                if (TaskStates.isDesired(task) && (!hasOtherOccupants || isStartFirst(task))) {
                    scenario.desire(task.getId(), TaskState.TASK_STATE_RUNNING);
                }
            }
            default -> {
                if (!TaskStates.isDesired(task)) {
                    scenario.removeTask(task.getId());
                }
            }
        }
    }

    private static void checkInvariants(ClusterState state) {
        for (String node : NODES) {
            assertThat(usedCpus(state, node, List.of(), PlacementHistoryTest::neverRan)).as("CPUs on " + node)
                    .isLessThanOrEqualTo(4 * CPU);
            assertThat(portClaims(state, node)).as("ports on " + node).doesNotHaveDuplicates();
        }
        for (Task task : state.unassignedTasks()) {
            assertThat(state.nodes()).as("nodes for " + task.getId() + ": " + task.getStatus().getError())
                    .noneMatch(node -> canRun(state, node, task));
        }
    }

    private static boolean canRun(ClusterState state, Node node, Task task) {
        boolean constrained = task.getServiceId().equals("picky");
        List<String> ports = ports(state, task).toList();
        boolean portsFree = occupants(state, node.getId())
                .filter(other -> !takesOver(task, other))
                .flatMap(other -> ports(state, other))
                .noneMatch(ports::contains);
        boolean isNewReplica =
                state.task(task.getPredecessorId()).filter(old -> old.getNodeId().equals(node.getId())).isEmpty();
        return node.getAvailability() == Availability.ACTIVE
                && (!constrained || isInZoneA(node))
                && portsFree
                && usedCpus(state, node.getId(), List.of(task), PlacementHistoryTest::isGated) <= 4 * CPU
                && (constrained || !isNewReplica || !isAwaited(state, node));
    }

    /** True if a task of "picky" has no other node, and lacks only CPUs there. No new replica then gets them. */
    private static boolean isAwaited(ClusterState state, Node node) {
        return state.nodes().stream().filter(PlacementHistoryTest::isInZoneA).toList().equals(List.of(node))
                && state.unassignedTasks().stream().anyMatch(task -> task.getServiceId().equals("picky")
                        && occupants(state, node.getId()).filter(other -> !takesOver(task, other))
                                .flatMap(other -> ports(state, other)).noneMatch("80"::equals));
    }

    private static boolean isInZoneA(Node node) {
        return node.getLabelsList().stream().anyMatch(label -> label.getValue().equals("a"));
    }

    private static boolean takesOver(Task task, Task other) {
        return isSameSlot(task, other) && !isStartFirst(task) && (isGated(task) || isGated(other));
    }

    /**
     * Returns the peak CPU reservation of the node's tasks plus {@code extra}. Of the tasks of a slot that run
     * sequentially, only the largest counts.
     */
    private static long usedCpus(ClusterState state, String node, List<Task> extra, Predicate<Task> isWaiting) {
        return Stream.concat(occupants(state, node), extra.stream())
                .collect(Collectors.groupingBy(task -> task.getServiceId() + "." + task.getSlot()))
                .values()
                .stream()
                .mapToLong(slot -> {
                    long running = slot.stream()
                            .filter(task -> isStartFirst(task) || !isWaiting.test(task))
                            .mapToLong(task -> reservedCpus(state, task))
                            .sum();
                    return Math.max(running,
                            slot.stream().mapToLong(task -> reservedCpus(state, task)).max().orElse(0));
                })
                .sum();
    }

    /** Returns each host port once per slot that holds it, or once per task if the slot is start-first. */
    private static List<String> portClaims(ClusterState state, String node) {
        return occupants(state, node)
                .flatMap(task -> ports(state, task)
                        .map(port -> port + (isStartFirst(task)
                                ? " " + task.getId()
                                : " " + task.getServiceId() + "." + task.getSlot())))
                .distinct()
                .map(claim -> claim.substring(0, claim.indexOf(' ')))
                .toList();
    }

    private static Stream<Task> occupants(ClusterState state, String node) {
        return state.tasks().stream().filter(task -> TaskStates.occupiesNode(task) && task.getNodeId().equals(node));
    }

    private static Stream<String> ports(ClusterState state, Task task) {
        return spec(state, task).getPortsList().stream().map(PortConfig::getPublishedPort).map(String::valueOf);
    }

    private static long reservedCpus(ClusterState state, Task task) {
        return spec(state, task).getResources().getReservations().getNanoCpus();
    }

    private static TaskSpec spec(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision()).map(Revision::getTask).orElseThrow();
    }

    private static boolean isSameSlot(Task selected, Task other) {
        return selected.getServiceId().equals(other.getServiceId()) && selected.getSlot() == other.getSlot();
    }

    private static boolean isStartFirst(Task task) {
        return task.getServiceId().equals("beside");
    }

    /** True if the task does not start until the others of its slot have terminated. */
    private static boolean isGated(Task task) {
        return task.getDesired().getState() == TaskState.TASK_STATE_READY;
    }

    /**
     * A manager cannot determine whether a task that was stopped before it was observed starting ever ran. In this
     * test, none did.
     */
    private static boolean neverRan(Task task) {
        return isGated(task) || (!TaskStates.isDesired(task)
                && TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_STARTING));
    }
}
