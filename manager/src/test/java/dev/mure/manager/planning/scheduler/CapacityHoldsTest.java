package dev.mure.manager.planning.scheduler;

import static dev.mure.manager.planning.scheduler.PlacementScenario.CPU;
import static dev.mure.manager.planning.scheduler.PlacementScenario.GIB;
import static dev.mure.manager.planning.scheduler.PlacementScenario.constraint;
import static dev.mure.manager.planning.scheduler.PlacementScenario.cpus;
import static dev.mure.manager.planning.scheduler.PlacementScenario.memory;
import static dev.mure.manager.planning.scheduler.PlacementScenario.nodes;
import static dev.mure.manager.planning.scheduler.PlacementScenario.port;
import static dev.mure.manager.planning.scheduler.PlacementScenario.volume;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.start.SampleTasks;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.Explanation;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node.Availability;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig.Order;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a slot keeps its capacity on its only node, and the advice when it has none. Nodes have 8 GiB. */
class CapacityHoldsTest {

    /** A history limit of 1 leaves the new task without a node for the whole restart delay. */
    @ParameterizedTest
    @CsvSource({"volume, 5", "volume, 1", "constraint, 5", "constraint, 1"})
    void aDatabaseReturnsAfterAnOutageAlthoughReplicasWaitedLonger(String tie, int historyLimit) {
        Scenario cluster = withDatabase(3, tie).updateCluster(settings -> settings.setTaskHistoryLimit(historyLimit))
                .scale(5).settleFor(10_000);
        List<Task> lost = cluster.state().tasksOnNode("n1");

        cluster.nodeDown("n1").settleFor(10_000).nodeDown("n2").settleFor(10_000).report("n1", node -> node);
        lost.forEach(task -> cluster.crash(task, ErrorReason.Code.CODE_UNSPECIFIED));
        cluster.settleFor(10_000).report("n2", node -> node).settleFor(30_000);

        assertThat(databaseNodes(cluster)).containsExactly("n1");
        assertThat(cluster.countRunning("v1")).isEqualTo(5);
    }

    @ParameterizedTest
    @CsvSource({"volume, 1", "volume, 2", "directory, 2", "constraint, 2"})
    void aRestartKeepsItsCapacityDuringTheBackoff(String tie, int nodes) {
        Scenario cluster = withDatabase(nodes, tie).scale(9).settleFor(10_000);

        cluster.crash(database(cluster), ErrorReason.Code.OUT_OF_MEMORY)
                .observe(database(cluster), TaskState.TASK_STATE_REJECTED).leaderChange().settleFor(60_000);

        assertThat(databaseNodes(cluster)).containsExactly("n1");
    }

    @Test
    void aDatabaseReturnsAfterADrain() {
        Scenario cluster = withDatabase(2, "volume").scale(9).settleFor(10_000);

        cluster.availability("n1", Availability.DRAIN).settleFor(10_000).availability("n1", Availability.ACTIVE);

        assertThat(databaseNodes(cluster.settleFor(10_000))).containsExactly("n1");
    }

    @ParameterizedTest
    @CsvSource({"false, 5", "true, 5", "false, 0"})
    void aServiceThatNeverRanDoesNotBlockAFailover(boolean global, int historyLimit) {
        Scenario cluster =
                sized(2).updateCluster(settings -> settings.setTaskHistoryLimit(historyLimit)).scale(2)
                        .settleFor(10_000);
        TaskSpec.Builder spec = constraint("node.hostname==n1").apply(memory(7).apply(TaskSpec.newBuilder()));
        Mutation.Builder report = databaseWith(1);
        if (global) {
            report.getPutServiceBuilder().getGlobalBuilder();
        }
        cluster.commit(revision(spec), report).settleFor(10_000);

        cluster.nodeDown("n2").settleFor(10_000);

        assertThat(cluster.placement()).isEqualTo("1@n1 2@n1");
        assertThat(databaseNodes(cluster)).isEmpty();
    }

    @Test
    void aServiceWithAMissingImageHoldsNothingBetweenItsAttempts() {
        Scenario cluster = sized(2).availability("n1", Availability.PAUSE).scale(1).settleFor(10_000)
                .availability("n1", Availability.ACTIVE);
        TaskSpec.Builder spec = constraint("node.hostname==n1").apply(memory(7).apply(TaskSpec.newBuilder()));
        spec.getContainerBuilder().setImage("bad:1");
        spec.getRestartBuilder().setCondition(RestartPolicy.Condition.ANY).setDelay(Durations.fromSeconds(5));
        cluster.commit(revision(spec), databaseWith(1)).settleFor(10_000);

        cluster.nodeDown("n2").settleFor(60_000);

        assertThat(cluster.placement()).isEqualTo("1@n1");
    }

    @Test
    void replicasThatWaitForAnExclusiveMountHoldNothing() {
        Scenario cluster = sized(1).update(spec -> {
            spec.getContainerBuilder().addMountsBuilder().setType(Mount.Type.VOLUME).setSource("queue")
                    .setTarget("/data");
            return memory(3).apply(spec);
        }).scale(1).settleFor(10_000).scale(3).settleFor(10_000);
        assertThat(cluster.countRunning("v1")).isOne();

        cluster.commit(revision(memory(4).apply(TaskSpec.newBuilder())), databaseWith(1)).settleFor(10_000);

        assertThat(databaseNodes(cluster)).containsExactly("n1");
    }

    @Test
    void theAdvisedRestartMakesRoomForAServiceThatNeverRan() {
        Scenario cluster = sized(2).scale(2).settleFor(10_000);
        cluster.commit(revision(constraint("node.hostname==n1").apply(memory(7).apply(TaskSpec.newBuilder()))),
                databaseWith(1)).settleFor(10_000);
        assertThat(explain(cluster)).extracting(Explanation::getCommand)
                .containsExactly("mure service update --force web");

        cluster.update(spec -> spec.setForceUpdate(1)).settleFor(60_000);

        assertThat(databaseNodes(cluster)).containsExactly("n1");
    }

    @Test
    void aPinnedTaskGetsItsPortBeforeAnOlderTask() {
        PlacementScenario cluster = nodes("n1", "n2").availability("n1", Availability.PAUSE).service("web", port(80))
                .tasks("web", 2).service("proxy", port(80)).taskOn("proxy", 1, "n1");

        assertThat(cluster.availability("n1", Availability.ACTIVE).placement("proxy")).isEqualTo("n1");
        assertThat(cluster.placement("web")).isEqualTo("n2 -");
    }

    @Test
    void freedCapacityAddsUpForTheWaitingTask() {
        PlacementScenario cluster = crowded(6).observe("web.1", TaskState.TASK_STATE_FAILED);
        assertThat(cluster.nodeOf("web.3")).isEqualTo("-");
        assertThat(cluster.service("other", cpus(1)).tasks("other", 1).placement("other")).isEqualTo("n1");

        assertThat(cluster.observe("web.2", TaskState.TASK_STATE_FAILED).placement("db")).isEqualTo("n1");
    }

    @Test
    void theCapacityIsFreeOnceTheTaskNoLongerWaits() {
        assertThat(crowded(6).observe("web.1", TaskState.TASK_STATE_FAILED).stop("db.1").nodeOf("web.3"))
                .isEqualTo("n1");
    }

    @Test
    void aSlotWithNowhereElseToGoRestartsInPlace() {
        PlacementScenario cluster = crowded(6).observe("web.1", TaskState.TASK_STATE_FAILED).successor("web", 1);

        assertThat(cluster.nodeOf("web.1.2")).isEqualTo("n1");
    }

    @ParameterizedTest
    @ValueSource(ints = {7, 9})
    void aTaskThatCouldNeverFitHoldsNothing(int gibibytes) {
        PlacementScenario cluster = crowded(gibibytes).service("agent", memory(2)).taskOn("agent", 1, "n1");

        assertThat(cluster.observe("web.1", TaskState.TASK_STATE_FAILED).nodeOf("web.3")).isEqualTo("n1");
    }

    @Test
    void aHoldIsNotCountedTwiceForServicesThatShareAVolume() {
        PlacementScenario cluster = nodes("n1", "n2")
                .service("app", volume("data"), memory(2),
                        spec -> spec.setContainer(spec.getContainer().toBuilder().addArgs("app")))
                .service("db", volume("data"), memory(5), constraint("node.hostname==n2"));

        cluster.commit(firstTask("app"), firstTask("db"));

        assertThat(cluster.placement("app") + cluster.placement("db")).isEqualTo("n2n2");
    }

    @ParameterizedTest
    @EnumSource(names = {"STOP_FIRST", "START_FIRST", "AUTO"})
    void theAdvisedRestartMakesRoomForADatabaseThatHasLostIt(Order order) {
        Scenario cluster = withDatabase(3, "volume").updatePolicy(policy -> policy.setOrder(order));
        scaleDatabase(cluster, 0).availability("n3", Availability.PAUSE).scale(6).settleFor(10_000);
        scaleDatabase(cluster, 1).scale(7);
        assertThat(explain(cluster).getFirst().getStep()).startsWith("make room on n1: scale down web, or add a node");
        assertThat(explain(cluster).getLast().getDetailsList())
                .contains("n1: needs 2.5GiB of memory, 0B left, counting db.1, which waits for it");

        cluster.scale(6).availability("n3", Availability.ACTIVE);
        assertThat(explain(cluster)).extracting(Explanation::getCommand)
                .containsExactly("mure service update --force web");
        cluster.update(spec -> spec.setForceUpdate(1)).settleFor(60_000);

        assertThat(databaseNodes(cluster)).containsExactly("n1");
        assertThat(cluster.update()).startsWith("completed");
        assertThat(explain(cluster)).isEmpty();
    }

    @Test
    void advisesAMoveIfTheDataIsOnANodeThatIsTooSmall() {
        Scenario cluster = withDatabase(2, "volume").report("n1", node -> node.setMemoryBytes(GIB));
        cluster.crash(database(cluster), ErrorReason.Code.OUT_OF_MEMORY);
        assertThat(explain(cluster).getFirst().getStep())
                .isEqualTo("reserve less, or make room on n1, the only node that it can use");

        cluster.reportVolumeSupport("n1", "").reportVolumeSupport("n2", "");
        assertThat(explain(cluster).getFirst().getCommand()).startsWith("mure volume move ").contains("n2");
    }

    @Test
    void advisesTheOrderAutoIfStartFirstFindsNoCapacity() {
        Scenario cluster =
                sized(2).scale(6).settleFor(10_000).updatePolicy(policy -> policy.setOrder(Order.START_FIRST))
                        .update("v2").settleFor(10_000);
        assertThat(explain(cluster)).extracting(Explanation::getCommand)
                .containsOnly("mure service update --update-order auto web");

        // That command replaces the rollout's policy.
        Rollout.Builder rollout = cluster.rollout().toBuilder();
        rollout.getPolicyBuilder().setOrder(Order.AUTO);
        cluster.commit(Mutation.newBuilder().setPutRollout(rollout)).settleFor(60_000);
        assertThat(cluster.countRunning("v2")).isEqualTo(6);

        assertThat(explain(cluster.update(memory(4)).settleFor(10_000))).as("too large in any order")
                .extracting(Explanation::getCommand).containsOnly("mure swarm join-token worker");
    }

    /** Two replicas have 6 GiB of n1. A third one waits, and after it a database whose data is on n1. */
    private static PlacementScenario crowded(int databaseGibibytes) {
        return nodes("n1", "n2").availability("n2", Availability.PAUSE).service("web", memory(3)).tasks("web", 3)
                .service("db", volume("data"), memory(databaseGibibytes)).volumeHolders("data", "n1:db.1")
                .tasks("db", 1);
    }

    private static Mutation.Builder firstTask(String service) {
        return Mutation.newBuilder()
                .setCreateTask(SampleTasks.running(() -> service + ".1", new SlotId(service, 1), 1));
    }

    /** Three replicas of web fit on a node. */
    private static Scenario sized(int nodes) {
        Scenario cluster = Scenario.nodes(nodes);
        for (int i = 1; i <= nodes; i++) {
            cluster.report("n" + i, node -> node.setNanoCpus(4 * CPU).setMemoryBytes(8 * GIB));
        }
        return cluster.create("v1", 0).update(memory(2.5));
    }

    /** The database has half of n1. */
    private static Scenario withDatabase(int nodes, String tie) {
        UnaryOperator<TaskSpec.Builder> option = switch (tie) {
            case "volume" -> volume("data");
            case "constraint" -> constraint("node.hostname==n1");
            default -> task -> task.setContainer(task.getContainer().toBuilder()
                    .addMounts(Mount.newBuilder().setType(Mount.Type.BIND).setSource("/srv/db").setTarget("/data")));
        };
        TaskSpec.Builder spec = option.apply(memory(4).apply(TaskSpec.newBuilder())).setRestart(
                RestartPolicy.newBuilder().setCondition(RestartPolicy.Condition.ANY)
                        .setDelay(Durations.fromSeconds(5)));
        return sized(nodes).commit(revision(spec), databaseWith(1)).settleFor(10_000);
    }

    private static Mutation.Builder revision(TaskSpec.Builder spec) {
        return Mutation.newBuilder()
                .setPutRevision(Revision.newBuilder().setServiceId("db").setNumber(1).setTask(spec));
    }

    private static Scenario scaleDatabase(Scenario cluster, int replicas) {
        return cluster.commit(databaseWith(replicas)).settleFor(10_000);
    }

    private static Mutation.Builder databaseWith(int replicas) {
        return Mutation.newBuilder().setPutService(Service.newBuilder().setId("db").setName("db").setRevision(1)
                .setReplicated(ReplicatedMode.newBuilder().setReplicas(replicas)));
    }

    private static Task database(Scenario cluster) {
        return cluster.state().tasksOfSlot("db", 1).getLast();
    }

    private static List<String> databaseNodes(Scenario cluster) {
        return cluster.state().tasksOfService("db").stream().filter(TaskStates::isRunning).map(Task::getNodeId)
                .toList();
    }

    private static List<Explanation> explain(Scenario cluster) {
        return new Explanations(cluster.state(), cluster.now(), ManagerObservations.HEALTHY).all();
    }
}
