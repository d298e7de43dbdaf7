package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.MountClassesTest.with;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.OneWriterCheck;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.SurveyedPaths;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.storage.location.MountClasses;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.Explanation;
import dev.mure.v1.Node;
import dev.mure.v1.PathCopy;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.Task;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that two services with one program never write exclusive data at once, unless they did so before. */
class TwinsTest {

    /** The data that both services mount. */
    enum Data {
        VOLUME("type: VOLUME source: 'pg'"),
        DIRECTORY("type: BIND source: '/srv/pg'"),
        PER_SLOT("type: VOLUME source: 'pg-{{.Task.Slot}}'"),
        NFS("type: VOLUME source: 'pg' volume_options { driver_config { options { key: 'type' value: 'nfs' } } }");

        final String source;

        Data(String source) {
            this.source = source;
        }

        String at(String target) {
            return " task { container { mounts { " + source + " target: '" + target + "' } } } ";
        }
    }

    /** The ways in which a user adds the twin of {@code shop_db}. */
    enum Way {
        SERVICE_CREATE, DOCKER_SERVICE_CREATE, SAME_FILE, OTHER_STACK, DOCKER_OTHER_STACK, DOCKER_SAME_STACK
    }

    private final StackScenario shop = new StackScenario();
    private int mostRunning;

    private static ServiceSpec spec(String name, String image, String settings) {
        return with(SpecSamples.redis(name, image).toBuilder(), settings).build();
    }

    private static String inStack(String name) {
        return " labels { key: 'com.docker.stack.namespace' value: '" + name + "' } ";
    }

    private void deploy(boolean prune, StackSpec stack) throws RejectedException {
        shop.decide(OneWriterCheck.forDeployment(
                new DeployStack(DeployStackRequest.newBuilder().setStack(stack).setPrune(prune).build(), Map.of(),
                        shop::nextId, ""),
                stack));
        advance(30);
    }

    private void deployDb(String settings) throws RejectedException {
        deploy(false, shop.service("db", "db:1", spec -> with(spec, settings)).stackSpec());
    }

    private void create(ServiceSpec spec, boolean fromDocker) throws RejectedException {
        List<PathCopy> copies = shop.state().nodes().stream().map(node -> PathCopy.newBuilder().setPath("/srv/pg")
                .setNodeId(node.getId())
                .setKind(shop.state().tasksOnNode(node.getId()).isEmpty() ? PathCopy.Kind.EMPTY : PathCopy.Kind.CONTENT)
                .build()).toList();
        shop.decide(OneWriterCheck.forService(new SurveyedPaths(List.of(spec), copies).inService(
                new CreateService(shop.nextId(), spec, new RequestLogin(Optional.empty()), ResolvedImage.NONE)), spec,
                fromDocker));
        advance(20);
    }

    private void update(String name, String settings) throws RejectedException {
        ServiceSpec spec =
                shop.spec(name).toBuilder().mergeFrom(with(ServiceSpec.newBuilder(), settings).build()).build();
        shop.decide(OneWriterCheck.forService(
                new UpdateService(ServiceChanges.request(shop.storedService(name), spec).build(), ResolvedImage.NONE),
                spec, false));
        advance(30);
    }

    private void addTwin(Way way, String settings) throws RejectedException {
        switch (way) {
            case SERVICE_CREATE -> create(spec("shop_twin", "db:2", settings), false);
            case DOCKER_SERVICE_CREATE -> create(spec("shop_twin", "db:2", settings), true);
            case SAME_FILE -> deploy(false, shop.service("twin", "db:2", spec -> with(spec, settings)).stackSpec());
            case OTHER_STACK -> deploy(false, StackSpec.newBuilder().setName("copy")
                    .addServices(StackService.newBuilder().setSpec(spec("copy_db", "db:2", settings))).build());
            case DOCKER_OTHER_STACK -> create(spec("copy_db", "db:2", settings + inStack("copy")), true);
            case DOCKER_SAME_STACK -> create(spec("shop_twin", "db:2", settings + inStack("shop")), true);
        }
    }

    private void advance(int seconds) {
        for (int step = 0; step < seconds * 2; step++) {
            do {
                mostRunning = Math.max(mostRunning, running().size());
            } while (shop.cluster.stepAgents());
            shop.cluster.advance(500);
            shop.reconcile();
        }
    }

    private List<Task> running() {
        return shop.state().tasks().stream().filter(TaskStates::isRunning).toList();
    }

    private List<Explanation> explain() {
        return new Explanations(shop.state(), shop.cluster.now(), ManagerObservations.HEALTHY).all().stream()
                .filter(found -> !found.getCause().equals("changed-by-hand")).toList();
    }

    static Stream<Arguments> waysAndData() {
        return Stream.of(Way.values()).flatMap(way -> Stream.of(Data.values()).map(data -> Arguments.of(way, data)));
    }

    @ParameterizedTest
    @MethodSource("waysAndData")
    void aTwinIsRefusedWhereMureSeesAllOfItAndWaitsOtherwise(Way way, Data data) throws Exception {
        deployDb(data.at("/data"));

        if (way == Way.DOCKER_SAME_STACK) {
            addTwin(way, data.at("/data"));
            assertThat(explain()).singleElement().returns("second-writer", Explanation::getCause)
                    .returns("mure service scale shop_db=0", Explanation::getCommand);
        } else {
            assertThatThrownBy(() -> addTwin(way, data.at("/data"))).hasMessageContainingAll("allows one writer",
                    "would write it with the same program", "share-volumes");
            assertThat(shop.state().services()).hasSize(1);
        }
        assertThat(mostRunning).isOne();
    }

    @ParameterizedTest
    @MethodSource("waysAndData")
    void twinsShareOnlyIfBothSaySo(Way way, Data data) throws Exception {
        String sharing = data.at("/data") + "share_volumes: true";
        deployDb(sharing);

        addTwin(way, sharing);

        assertThat(running()).hasSize(2);
        assertThat(explain()).isEmpty();
        assertThatThrownBy(() -> update("db", "share_volumes: false")).hasMessageContaining("allows one writer");
    }

    @ParameterizedTest
    @EnumSource
    void aMountThatIsExclusiveForTheFirstAloneIsEnough(Data data) throws Exception {
        deployDb(data.at("/data"));

        assertThatThrownBy(() -> addTwin(Way.SAME_FILE, data.at("/files") + "share_volumes: true"))
                .hasMessageContaining("allows one writer");
    }

    static Stream<Arguments> eventsAndData() {
        return Stream.of("crash", "update", "drain", "node", "leader")
                .flatMap(event -> Stream.of(Data.values()).map(data -> Arguments.of(event, data)));
    }

    @ParameterizedTest
    @MethodSource("eventsAndData")
    void theFirstServiceKeepsItsDataUntilItIsStopped(String event, Data data) throws Exception {
        deployDb(data.at("/data"));
        addTwin(Way.DOCKER_SAME_STACK, data.at("/data"));
        Task first = running().getFirst();

        switch (event) {
            case "crash" -> shop.cluster.crash(first, ErrorReason.Code.NON_ZERO_EXIT);
            case "update" -> update("db", "task { container { image: 'db:3' } }");
            case "drain" -> shop.cluster.availability(first.getNodeId(), Node.Availability.DRAIN);
            case "node" -> shop.cluster.nodeDown(first.getNodeId());
            default -> shop.cluster.leaderChange();
        }
        advance(30);
        shop.cluster.availability(first.getNodeId(), Node.Availability.ACTIVE).nodeUp(first.getNodeId());
        advance(30);
        assertThat(running()).singleElement().returns(first.getServiceId(), Task::getServiceId);

        update("db", "replicated { replicas: 0 }");
        assertThat(shop.runningImages()).isEqualTo("db= twin=db:2");
        assertThat(mostRunning).isOne();
        assertThat(explain()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void aRenameWithPruneHandsTheDataOver(Data data) throws Exception {
        deployDb(data.at("/data"));

        deploy(true, shop.without("db").service("redis", "db:1", spec -> with(spec, data.at("/data"))).stackSpec());

        assertThat(shop.runningImages()).isEqualTo("redis=db:1");
        assertThat(mostRunning).isOne();
    }

    @ParameterizedTest
    @EnumSource
    void twinsThatStartTogetherTakeTurns(Data data) throws Exception {
        shop.service("db", "db:1", spec -> with(spec, data.at("/data")))
                .service("twin", "db:1", spec -> with(spec, data.at("/data"))).deploy();

        advance(30);

        assertThat(mostRunning).as("without the check, as for a rollback").isOne();
    }

    @Test
    void tasksThatOnlyLackANodeTakeTurnsToo() throws Exception {
        shop.cluster.availability("n1", Node.Availability.PAUSE).availability("n2", Node.Availability.PAUSE);
        for (String name : List.of("shop_db", "shop_twin")) {
            create(spec(name, "db:1", Data.NFS.at("/data") + "share_volumes: true"), false);
        }
        shop.updateManually("db", ServiceSpec.Builder::clearShareVolumes);

        shop.cluster.availability("n1", Node.Availability.ACTIVE);
        advance(30);

        assertThat(shop.runningImages()).isEqualTo("db=db:1 twin=");
    }

    @ParameterizedTest
    @ValueSource(strings = {"task { container { args: 'dump' } }", "task { container { image: 'backup:1' } }",
        "replicated_job {}", "task { placement { constraints: 'node.id==n2' } }"})
    void aToolAJobAndAnotherNodesDirectoryMakeNoTwin(String difference) throws Exception {
        deployDb(Data.DIRECTORY.at("/var/lib/db") + "task { placement { constraints: 'node.id==n1' } }");
        ServiceSpec.Builder other = spec("other", "db:1", Data.DIRECTORY.at("/var/lib/db")).toBuilder();

        create(other.mergeFrom(with(ServiceSpec.newBuilder(), difference).build()).build(), false);

        assertThat(running()).hasSize(2);
    }

    @Test
    void twinsWithAnUnknownImageWaitOnlyUntilItIsKnown() throws Exception {
        deployDb(Data.VOLUME.at("/uploads"));

        addTwin(Way.SERVICE_CREATE, Data.VOLUME.at("/uploads"));

        assertThat(running()).hasSize(2);
    }

    @ParameterizedTest
    @EnumSource
    void storedTwinsKeepSharingUntilOneIsRemoved(Data data) throws Exception {
        String sharing = data.at("/data") + "share_volumes: true";
        deployDb(sharing);
        addTwin(Way.SAME_FILE, sharing);
        MountClassesTest.asStoredByPreviousRelease(shop, "shop_db", "shop_twin");

        running().forEach(task -> shop.cluster.crash(task, ErrorReason.Code.NON_ZERO_EXIT));
        update("twin", "task { container { image: 'db:3' } }");
        assertThat(shop.runningImages()).isEqualTo("db=db:1 twin=db:3");

        shop.decide(new RemoveService("shop_twin"));
        assertThat(MountClasses.exclusive(shop.state(), shop.storedService("db"))).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource
    void storedTwinsKeepSharingIfOneIsBetweenTwoTasks(Data data) throws Exception {
        String sharing = data.at("/data") + "share_volumes: true task { restart { delay { seconds: 20 } } }";
        deployDb(sharing);
        addTwin(Way.SAME_FILE, sharing);
        shop.cluster.crash(running().getFirst(), ErrorReason.Code.NON_ZERO_EXIT);
        advance(1);

        MountClassesTest.asStoredByPreviousRelease(shop, "shop_db", "shop_twin");
        advance(30);

        assertThat(running()).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"mounts", "image"})
    void oneOfTwoThatShareMayChange(String field) throws Exception {
        String shell = "task { container { args: ['sh', '%s'] } }";
        shop.service("twin", "db:1", spec -> with(spec, Data.VOLUME.at("/data") + shell.formatted("work")));
        deployDb(Data.VOLUME.at("/data") + shell.formatted("serve"));

        shop.service("twin", field.equals("image") ? "tar:1" : "db:1", spec -> {
            with(spec, Data.VOLUME.at("/data") + shell.formatted("work")).getTaskBuilder().getContainerBuilder()
                    .getMountsBuilder(0).setReadOnly(field.equals("mounts"));
            return spec;
        });
        deploy(false, shop.stackSpec());

        assertThat(running()).hasSize(2).extracting(Task::getRevision).containsExactlyInAnyOrder(1L, 2L);
        assertThat(MountClasses.exclusive(shop.state(), shop.storedService("db"))).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"redis-server", "/usr/bin/redis-server", "--appendonly"})
    void theImagesOwnProgramIsOneInEverySpelling(String word) throws Exception {
        create(spec("first", "redis:7", Data.VOLUME.at("/data")), false);

        assertThatThrownBy(() -> create(
                spec("second", "redis:7", Data.VOLUME.at("/data") + "task { container { args: '" + word + "' } }"),
                false))
                .hasMessageContaining("allows one writer");
    }

    @Test
    void aBackupSidecarLeavesItsDatabaseStopFirst() throws Exception {
        shop.service("backup", "tar:1", spec -> with(spec, Data.VOLUME.at("/backup/db")));
        deployDb(Data.VOLUME.at("/data") + "update { order: START_FIRST }");

        update("db", "task { container { env: 'A=1' } }");

        assertThat(shop.runningImages()).isEqualTo("backup=tar:1 db=db:1");
        assertThat(mostRunning).isEqualTo(2);
    }
}
