package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.ImportService;
import dev.mure.manager.operations.service.OneWriterCheck;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.services.TaskProblem;
import dev.mure.manager.planning.notifications.NotifiedScenario;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.Arrival;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.Explanation;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateServiceResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that two replicas never run on the data of an exclusive mount, unless they did so before. */
class OneWriterTest {

    private static final String NFS = "type: VOLUME source: 'pg' target: '/data' volume_options { driver_config {"
            + " options { key: 'type' value: 'nfs' } } }";
    private static final String LOCAL = "type: VOLUME source: 'pg' target: '/data'";
    private static final String ONE_PER_NODE = "task { placement { max_replicas: 1 } }";

    private final StackScenario shop = new StackScenario();

    private static UnaryOperator<ServiceSpec.Builder> with(String mount, int replicas, String settings) {
        return spec -> MountClassesTest.with(StackScenario.replicas(replicas).apply(spec),
                "task { container { mounts { " + mount + " } } } " + settings);
    }

    /** Deploys as the API does. */
    private DeployStackResponse deploy() throws RejectedException {
        DeployStackRequest request = DeployStackRequest.newBuilder().setStack(shop.stackSpec()).build();
        DeployStackResponse response = shop.decide(OneWriterCheck
                .forDeployment(new DeployStack(request, Map.of(), shop::nextId, "admin"), request.getStack()));
        shop.advance(20);
        return response;
    }

    private void deployDb(String mount, int replicas, String settings) throws RejectedException {
        shop.service("db", "db:1", with(mount, replicas, settings));
        deploy();
    }

    private UpdateServiceResponse update(boolean fromDocker, String settings) throws RejectedException {
        ServiceSpec.Builder change = MountClassesTest.with(ServiceSpec.newBuilder(), settings);
        ServiceSpec spec = shop.spec("db").toBuilder().mergeFrom(change.build()).build();
        UpdateServiceResponse response = shop.decide(OneWriterCheck.forService(
                new UpdateService(ServiceChanges.request(shop.storedService("db"), spec).build(), ResolvedImage.NONE),
                spec, fromDocker));
        shop.advance(20);
        return response;
    }

    private void scale(int replicas) throws RejectedException {
        update(false, "replicated { replicas: " + replicas + " }");
    }

    private List<Task> running() {
        return shop.state().tasksOfService(shop.storedService("db").getId()).stream()
                .filter(task -> EffectiveTaskState.isRunning(shop.state(), task)).toList();
    }

    private List<Explanation> explain() {
        return new Explanations(shop.state(), shop.cluster.now(), ManagerObservations.HEALTHY)
                .of(shop.storedService("db"));
    }

    static Stream<Arguments> requests() {
        return Stream.of(Arguments.of(LOCAL, "", 0), Arguments.of(NFS, "", 0), Arguments.of(NFS, ONE_PER_NODE, 0),
                Arguments.of(NFS, "global {}", 0), Arguments.of("type: BIND source: '/srv/pg' target: '/data'", "", 0),
                Arguments.of(LOCAL, "task { placement { max_replicas: 2 } }", 0), Arguments.of(LOCAL, ONE_PER_NODE, 2),
                Arguments.of(LOCAL, "global {}", 2), Arguments.of(NFS, "share_volumes: true", 2),
                Arguments.of(NFS, "global {} task { placement { constraints: 'node.id==n1' } }", 1),
                Arguments.of(NFS.replace("pg", "pg-{{.Task.Slot}}"), "", 2),
                Arguments.of(NFS.replace("pg", "pg-{{.Node.ID}}"), "global {}", 2),
                Arguments.of(NFS.replace("/data", "/uploads"), "", 2));
    }

    @ParameterizedTest
    @MethodSource("requests")
    void twoReplicasRunOrAreRefused(String mount, String settings, int expected) throws Exception {
        if (expected > 0) {
            deployDb(mount, 2, settings);
            assertThat(running()).hasSize(expected);
            assertThat(explain()).isEmpty();
        } else {
            assertThatThrownBy(() -> deployDb(mount, 2, settings)).hasMessageContainingAll("service shop_db: ",
                    "at /data allows one writer", "share-volumes: true");
            shop.deploy();
            shop.advance(20);
            assertThat(running()).as("without the check, as for a rollback").hasSize(1);
            assertThat(explain()).extracting(Explanation::getCause).contains("second-writer");
        }
    }

    @Test
    void planListsTheMountsOfEveryStep() throws Exception {
        shop.service("cache", "cache:1").service("db", "db:1", with(LOCAL, 1, ""), "cache");

        assertThat(deploy().getChangesList()).extracting(change -> List.copyOf(change.getExclusiveMountsList()))
                .containsExactly(List.of(), List.of("/data"));
    }

    @Test
    void workersShareWithAServiceThatStartsAfterThem() throws Exception {
        shop.service("web", "web:1", with(NFS, 1, ""), "db");
        deployDb(NFS, 3, "");

        assertThat(running()).hasSize(3);
    }

    @Test
    void extraReplicasOfDockersStackWaitForTheOtherWriter() throws Exception {
        deployDb(LOCAL, 1, "");
        assertThatThrownBy(() -> scale(3)).hasMessageEndingWith("add --share-volumes");

        assertThat(update(true, "replicated { replicas: 3 }").getWarningsList())
                .anyMatch(warning -> warning.startsWith("the extra replicas wait"));
        Task first = running().getFirst();
        shop.cluster.crash(first, ErrorReason.Code.NON_ZERO_EXIT);
        shop.advance(20);
        assertThat(running()).extracting(Task::getSlot).containsExactly(first.getSlot());
        assertThat(explain()).singleElement().returns("mure service scale shop_db=1", Explanation::getCommand)
                .returns("only one task may write volume pg, and shop_db.1 has it", Explanation::getSummary);
        scale(2);

        shop.createStandalone("web", "web:1",
                with(LOCAL, 1, "labels { key: 'com.docker.stack.namespace' value: 'shop' }")).advance(20);
        assertThat(running()).hasSize(2);
    }

    @Test
    void replicasThatShareAlreadyKeepSharing() throws Exception {
        shop.service("web", "web:1", with(NFS, 1, ""));
        deployDb(NFS, 2, "");
        shop.decide(new RemoveService("shop_web"));
        shop.advance(20);
        assertThat(explain()).singleElement().returns("replicas-share-data", Explanation::getCause);

        scale(0);
        for (int release = 2; release < 20; release++) {
            update(false, "task { container { image: 'db:" + release + "' } }");
        }
        scale(3);
        assertThat(running()).hasSize(3);

        assertThatThrownBy(() -> update(false, "share_volumes: false")).hasMessageContaining("allows one writer");
        update(false, "share_volumes: true");
        assertThat(explain()).isEmpty();
    }

    @Test
    void replicasWithCopiesOfTheirOwnKeepThemAndStayApart() throws Exception {
        deployDb(LOCAL, 2, ONE_PER_NODE + " labels { key: 'caddy' }");
        shop.updateManually("db", spec -> {
            spec.getTaskBuilder().getPlacementBuilder().clearMaxReplicas().setVolumesElsewhere(true);
            return spec.removeLabels(0);
        }).advance(60);

        update(false, "task { container { image: 'db:2' } }");
        assertThat(running()).extracting(Task::getNodeId).containsExactlyInAnyOrder("n1", "n2");
        assertThatThrownBy(() -> scale(3)).hasMessageContaining("allows one writer");

        shop.cluster.nodeDown("n2");
        shop.advance(30);
        assertThat(running()).hasSize(1);
        assertThat(explain()).extracting(Explanation::getCause).contains("second-writer");
    }

    @Test
    void importedReplicasKeepSharing() throws Exception {
        ServiceSpec spec = with(LOCAL, 2, "").apply(SpecSamples.redis("shop_db", "db:1").toBuilder()).build();
        shop.decide(
                new ImportService(new CreateService("db", spec, new RequestLogin(Optional.empty()), ResolvedImage.NONE),
                        Arrival.newBuilder().setSwarmServiceId("old").setPhase(Arrival.Phase.HELD).addNodeIds("n1")
                                .addNodeIds("n1").build()));
        shop.advance(5).cluster.commit(Mutation.newBuilder().setPutService(shop.storedService("db").toBuilder()
                .setArrival(Arrival.newBuilder().setPhase(Arrival.Phase.STARTED).addNodeIds("n1").addNodeIds("n1"))));
        shop.advance(5).cluster
                .commit(Mutation.newBuilder().setPutService(shop.storedService("db").toBuilder().clearArrival()));

        update(false, "task { container { image: 'db:2' } }");

        assertThat(shop.runningImages()).isEqualTo("db=db:2,db:2");
    }

    private String loseNodeOfDb() throws RejectedException {
        deployDb(NFS, 1, "");
        String node = running().getFirst().getNodeId();
        shop.cluster.nodeDown(node);
        return node;
    }

    @Test
    void replacementWaitsUntilTheNodeIsRemoved() throws Exception {
        String node = loseNodeOfDb();
        NotifiedScenario notified = new NotifiedScenario(shop.cluster, shop::advance);

        assertThat(notified.run(5)).singleElement().asString().endsWith("shop_db writer-lost");
        assertThat(notified.last().getStep()).contains("bring " + node + " back", "switched off");
        assertThat(notified.last().getCommand()).isEqualTo("mure node rm " + node);
        shop.advance(120);
        assertThat(running()).isEmpty();
        assertThat(explain()).singleElement().returns("writer-lost", Explanation::getCause);

        shop.cluster.removeNode(node);
        shop.advance(10);
        assertThat(running()).hasSize(1);
    }

    @Test
    void everyViewNamesTheLostWriterBeforeATaskThatIsOnlyStopping() throws Exception {
        shop.service("db", "busy:1", with(NFS, 2, "share_volumes: true"));
        deploy();
        String node = running().getFirst().getNodeId();
        shop.decide(new RemoveService("shop_db"));
        shop.cluster.nodeDown(node);

        deployDb(NFS, 1, "");

        Task waiting = shop.state().tasksOfService(shop.storedService("db").getId()).getFirst();
        assertThat(new StartGate(shop.state()).conflictsOf(waiting)).hasSize(2);
        assertThat(explain().getFirst().getCause()).isEqualTo("writer-lost");
        assertThat(new TaskProblem(shop.state()).describe(waiting)).contains(node + " is down");
    }

    @Test
    void lostTaskContinuesWhenItsNodeReturns() throws Exception {
        String node = loseNodeOfDb();
        shop.advance(60).cluster.nodeUp(node);
        shop.advance(10);

        assertThat(running()).singleElement().returns(node, Task::getNodeId).returns(false, Task::hasRestart);
        assertThat(explain()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"update", "scale", "recreate", "drain"})
    void nothingButSharingStartsASecondWriter(String action) throws Exception {
        String node = loseNodeOfDb();
        switch (action) {
            case "update" -> update(false, "task { container { image: 'db:2' } }");
            case "scale" -> {
                scale(0);
                scale(1);
            }
            case "recreate" -> {
                shop.decide(new RemoveService("shop_db"));
                deploy();
            }
            default -> shop.cluster.availability(node, Node.Availability.DRAIN);
        }
        shop.advance(60);
        assertThat(running()).isEmpty();
        assertThat(explain().getFirst().getCause()).isEqualTo("writer-lost");

        update(false, "share_volumes: true");
        assertThat(running()).hasSize(1);
    }

    @Test
    void recreatedServiceStartsWhenTheNodeIsRemoved() throws Exception {
        String node = loseNodeOfDb();
        shop.decide(new RemoveService("shop_db"));
        deploy();
        shop.cluster.removeNode(node);

        assertThat(shop.advance(10).runningImages()).isEqualTo("db=db:1");
    }

    @Test
    void taskThatWasReportedAsStoppedIsReplaced() throws Exception {
        deployDb(NFS, 1, "");
        Task task = running().getFirst();
        shop.cluster.crash(task, ErrorReason.Code.NON_ZERO_EXIT).nodeDown(task.getNodeId());

        assertThat(shop.advance(30).runningImages()).isEqualTo("db=db:1");
    }
}
