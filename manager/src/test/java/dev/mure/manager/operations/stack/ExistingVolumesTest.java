package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Timestamp;
import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.object.ReleaseVolume;
import dev.mure.manager.operations.service.EmptyStarts;
import dev.mure.manager.operations.service.ForeignWriters;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.SurveyedPaths;
import dev.mure.manager.operations.service.VolumeAdoption;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.data.DataCauses;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.storage.SoleCopies;
import dev.mure.manager.planning.storage.backups.BackupPreconditions;
import dev.mure.manager.planning.storage.location.MoveUsers;
import dev.mure.manager.planning.storage.location.PathCopies;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.planning.storage.location.VolumeSurvey;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.TaskName;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.Explanation;
import dev.mure.v1.ForeignWriter;
import dev.mure.v1.GenericResource;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.PathCopy;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.SoleCopy;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.VolumeCopy;
import dev.mure.v1.VolumeMeasured;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests deployments onto nodes that have volumes already, and of services that share new ones. */
class ExistingVolumesTest {

    private static final String ADOPTED =
            "volume data exists on n2 (1MiB, changed 1970-01-01T00:00:02Z), so its services start there";

    private final StackScenario shop = new StackScenario();
    private final List<VolumeSurvey.Copy> copies = new ArrayList<>();
    private final Map<String, ResolvedImage> images = new HashMap<>();
    private final List<PathCopy> paths = new ArrayList<>();
    private Set<String> silent = Set.of();

    private static VolumeCopy.Builder copy(String volume, long changedSeconds) {
        return VolumeCopy.newBuilder().setVolume(volume).setMeasured(VolumeMeasured.newBuilder().setSizeBytes(1 << 20)
                .setChangedAt(Timestamp.newBuilder().setSeconds(changedSeconds)));
    }

    private void has(String node, VolumeCopy.Builder copy) {
        copies.add(new VolumeSurvey.Copy(shop.state().node(node).orElseThrow(), copy.build()));
    }

    /** Returns the settings of a service with one replica and volumes that its stack declares. */
    private static UnaryOperator<ServiceSpec.Builder> mounting(String... volumes) {
        return spec -> {
            for (String volume : volumes) {
                spec.getTaskBuilder().getContainerBuilder().addMountsBuilder().setSource(volume)
                        .setTarget("/" + List.of(volumes).indexOf(volume)).getVolumeOptionsBuilder()
                        .addAllLabels(StackLabel.withStack(List.of(), "shop"));
            }
            return StackScenario.replicas(1).apply(spec).addAllLabels(StackLabel.withStack(List.of(), "shop"));
        };
    }

    private static UnaryOperator<ServiceSpec.Builder> mounting(String volume, Consumer<ServiceSpec.Builder> change) {
        return spec -> {
            change.accept(mounting(volume).apply(spec));
            return spec;
        };
    }

    private static Consumer<ServiceSpec.Builder> mountedAt(String target) {
        return spec -> spec.getTaskBuilder().getContainerBuilder().getMountsBuilder(0).setTarget(target);
    }

    private static Consumer<ServiceSpec.Builder> on(String node) {
        return spec -> spec.getTaskBuilder().getPlacementBuilder().addConstraints("node.id==" + node);
    }

    private List<String> deploy() throws RejectedException {
        StackSpec stack = shop.stackSpec();
        List<ServiceSpec> specs = stack.getServicesList().stream().map(StackService::getSpec).toList();
        VolumeSurvey survey = new VolumeSurvey(VolumeAdoption.unknownVolumes(shop.state(), specs), copies, silent);
        DeployStack deployment =
                new DeployStack(DeployStackRequest.newBuilder().setStack(stack).build(), images, shop::nextId, "");
        DeployStackResponse response = shop.decide(new ForeignWriters(shop.state(), specs).extend(
                VolumeAdoption.extend(new EmptyStarts(specs, true)
                        .extend(new SurveyedPaths(specs, paths).inStack("shop", deployment), survey,
                                new PathCopies(paths)),
                        specs, survey),
                survey, new PathCopies(paths)));
        shop.advance(25);
        return response.getWarningsList();
    }

    /** Returns the nodes of the running tasks, as {@code app.1=n1 db.1=n2}. */
    private String placement() {
        return shop.state().tasks().stream().filter(TaskStates::isRunning)
                .map(task -> MoveUsers.slotName(shop.state(), task).replace("shop_", "") + '=' + task.getNodeId())
                .sorted().collect(Collectors.joining(" "));
    }

    private List<Explanation> explain() {
        return new Explanations(shop.state(), shop.cluster.now(), ManagerObservations.HEALTHY,
                new VolumeSurvey(DataCauses.volumesToSurvey(shop.state()), copies, silent)).all();
    }

    private void constrain(String service, String node) throws RejectedException {
        shop.updateManually(service, spec -> {
            spec.getTaskBuilder().clearPlacement();
            on(node).accept(spec);
            return spec;
        });
    }

    @Test
    void theFirstTaskGoesToTheNodeWithContent() throws RejectedException {
        has("n1", VolumeCopy.newBuilder().setVolume("data").setEmpty(true));
        has("n2", copy("data", 2));
        shop.service("db", "db:1", mounting("data"));

        assertThat(deploy()).containsExactly(ADOPTED);

        assertThat(placement()).isEqualTo("db.1=n2");
        assertThat(explain()).isEmpty();
        assertThat(deploy()).isEmpty();
    }

    @Test
    void theCopyThatChangedLastWinsAndNoOtherIsRecorded() throws RejectedException {
        has("n1", copy("data", 1));
        has("n2", copy("data", 2));
        shop.service("db", "db:1", mounting("data"));

        assertThat(deploy()).singleElement().asString()
                .startsWith(ADOPTED + "; it also exists on n1 (1MiB, changed 1970-01-01T00:00:01Z)");

        assertThat(placement()).isEqualTo("db.1=n2");
        assertThat(VolumeRecords.onNode(shop.state(), "n1")).isEmpty();
    }

    @Test
    void eachSlotFindsItsOwnVolume() throws RejectedException {
        has("n2", copy("data-1", 1));
        has("n2", copy("data-2", 1));
        shop.service("db", "db:1", mounting("data-{{.Task.Slot}}", spec -> spec.getReplicatedBuilder().setReplicas(3)));

        assertThat(deploy()).hasSize(2);

        assertThat(placement()).isEqualTo("db.1=n2 db.2=n2 db.3=n1");
    }

    @Test
    void aTaskWaitsForADrainedNode() throws RejectedException {
        shop.cluster.availability("n2", Node.Availability.DRAIN);
        has("n2", copy("data", 2));
        shop.service("db", "db:1", mounting("data"));

        assertThat(deploy()).containsExactly(ADOPTED + "; they wait, because n2 is drained");
        assertThat(placement()).isEmpty();
        assertThat(explain().getFirst().getCommand()).isEqualTo("mure node update --availability active n2");

        shop.cluster.availability("n2", Node.Availability.ACTIVE).settle();
        assertThat(placement()).isEqualTo("db.1=n2");
    }

    @Test
    void theConstraintsOfOneServiceKeepNoOtherFromTheData() throws RejectedException {
        has("n2", copy("data", 2));
        shop.service("cron", "cron:1", mounting("data", on("n1"))).service("db", "db:1", mounting("data"), "cron")
                .service("load", "load:1", mounting("other", on("n2")));
        assertThatThrownBy(this::deploy).hasMessageStartingWith("service shop_cron would start without the data");

        has("n1", copy("data", 1));
        assertThat(deploy()).hasSize(2).anyMatch(line -> line.startsWith(ADOPTED))
                .anyMatch(line -> line.contains("has data on n2, but the constraints of shop_cron exclude that node"));

        assertThat(placement()).isEqualTo("cron.1=n1 db.1=n2 load.1=n2");
    }

    @Test
    void aGlobalServiceThatStartsFirstDoesNotHideTheData() throws RejectedException {
        has("n2", copy("data", 2));
        shop.service("agent", "agent:1", mounting("data", spec -> spec.setGlobal(GlobalMode.getDefaultInstance())))
                .service("db", "db:1", mounting("data"), "agent");

        assertThat(deploy()).containsExactly(ADOPTED);

        assertThat(placement()).endsWith("db.1=n2");
        assertThat(explain()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "constraint, the constraints of shop_db exclude that node",
        "silent, cannot look for volume data on n2",
        "outdated, its copy on n2 is outdated"})
    void aStartWithoutTheDataGetsAWarning(String reason, String warning) throws RejectedException {
        shop.service("db", "db:1", mounting("data", spec -> {
            switch (reason) {
                case "constraint" -> {
                    has("n2", copy("data", 2));
                    on("n1").andThen(mountedAt("/cache")).accept(spec);
                }
                case "silent" -> silent = Set.of("n2");
                default -> has("n2", copy("data", 2).setOutdated(true));
            }
        }));

        assertThat(deploy()).singleElement().asString().contains(warning);

        assertThat(placement()).isEqualTo("db.1=n1");
        assertThat(VolumeRecords.onNode(shop.state(), "n2")).isEmpty();
    }

    @Test
    void volumeElsewhereIgnoresTheData() throws RejectedException {
        has("n2", copy("data", 2));
        shop.service("db", "db:1",
                mounting("data", spec -> spec.getTaskBuilder().getPlacementBuilder().setVolumesElsewhere(true)));

        assertThat(deploy()).isEmpty();
        assertThat(placement()).isEqualTo("db.1=n1");
    }

    @Test
    void aReleasedCopyIsNotAdoptedAgain() throws RejectedException {
        has("n2", copy("data", 2));
        shop.service("db", "db:1", mounting("data"));
        deploy();
        shop.remove();
        shop.advance(5).decide(new ReleaseVolume("data"));

        assertThat(deploy()).isEmpty();
        assertThat(placement()).isEqualTo("db.1=n1");
    }

    @ParameterizedTest
    @CsvSource({
        "other:1, old, db, docker compose -p old down",
        "docker.io/library/db:0, '', '', docker stop c1"})
    void theSameProgramOnTheVolumeStopsTheRequest(String image, String project, String service, String command) {
        has("n2", copy("data", 2).addWriters(ForeignWriter.newBuilder().setName("c1").setImage(image)
                .setComposeProject(project).setComposeService(service)));
        shop.service("db", "db:1", mounting("data"));

        assertThatThrownBy(this::deploy).isInstanceOf(RejectedException.class)
                .hasMessageContaining("in use by container c1 on n2").hasMessageContaining(command);
    }

    @Test
    void aWriterMattersAtEachFirstStartAndOnlyThen() throws RejectedException {
        has("n2", copy("data", 2).addWriters(ForeignWriter.newBuilder().setName("c1").setImage("backup:1")));
        shop.service("db", "db:1", mounting("data"));
        assertThat(deploy()).anyMatch(line -> line.contains("in use by container c1 on n2"));

        shop.service("db", "db:2", mounting("data"));
        assertThat(deploy()).isEmpty();

        shop.service("backup", "backup:1", mounting("data"));
        assertThatThrownBy(this::deploy).hasMessageContaining("shop_backup would run a second time");
    }

    @ParameterizedTest
    @CsvSource({"data", "/srv"})
    void aServiceThatHasStoppedIsCheckedAgain(String source) throws RejectedException {
        shop.service("db", "db:1", mounting("data", binding(false)));
        deploy();
        has("n1", copy(source, 2).addWriters(ForeignWriter.newBuilder().setName("c1").setImage("db:1")));
        shop.service("db", "db:2", mounting("data", binding(false)));
        assertThat(deploy()).isEmpty();

        shop.updateManually("db", StackScenario.replicas(0)).advance(5);
        assertThatThrownBy(this::deploy).hasMessageContaining(source + " is in use by container c1 on n1");
        shop.remove();
        shop.advance(5);
        assertThatThrownBy(this::deploy).hasMessageContaining(source + " is in use by container c1 on n1");

        copies.clear();
        silent = Set.of("n2");
        assertThat(deploy()).anyMatch(line -> line
                .startsWith("cannot check whether a container on n2 writes to bind source /srv, volume data,"));
    }

    @ParameterizedTest
    @CsvSource({
        "db:0, db, '', refusal",
        "db:0, '', '', refusal",
        "db:0, db, auto, refusal",
        "db:0, db, global, refusal",
        "db:0, db, excluded shared, refusal",
        "db:0, dump, '', warning",
        "other:1, db, '', warning",
        "db:0, db, start-first, warning",
        "db:0, db, start-first database, refusal",
        "db:0, db, start-first with an unknown image, refusal",
        "db:0, db, on purpose, warning",
        "db:0, db, file, warning",
        "db:0, db, socket, nothing",
        "db:0, db, excluded, nothing",
        "db:0, db, read-only, nothing"})
    void aWriterOfADirectory(String image, String composeService, String traits, String outcome)
            throws RejectedException {
        has("n2", VolumeCopy.newBuilder().setVolume("/srv").addWriters(
                ForeignWriter.newBuilder().setName("c1").setImage(image).setComposeService(composeService)));
        paths.add(PathCopy.newBuilder().setPath("/srv").setNodeId("n2").setShared(traits.contains("shared"))
                .setKind(traits.equals("socket") ? PathCopy.Kind.SPECIAL : PathCopy.Kind.CONTENT)
                .setFile(traits.equals("file")).build());
        shop.service("db", "db:1", mounting("data", binding(traits.equals("read-only")).andThen(spec -> {
            switch (traits) {
                case "auto" -> spec.getUpdateBuilder().setOrder(UpdateConfig.Order.AUTO);
                case "start-first", "start-first with an unknown image" ->
                        spec.getUpdateBuilder().setOrder(UpdateConfig.Order.START_FIRST);
                case "start-first database" -> {
                    spec.getUpdateBuilder().setOrder(UpdateConfig.Order.START_FIRST);
                    spec.getTaskBuilder().getContainerBuilder().getMountsBuilderList().getLast().setTarget("/pgdata");
                }
                case "on purpose" -> spec.setShareVolumes(true);
                case "global" -> spec.setGlobal(GlobalMode.getDefaultInstance());
                default -> on(traits.contains("excluded") ? "n1" : "n2").accept(spec);
            }
        })));

        if (!traits.contains("unknown image")) {
            images.put("shop_db",
                    new ResolvedImage(Optional.empty(), List.of(), Optional.of(ImageDetails.getDefaultInstance())));
        }

        String fact = "bind source /srv is in use by container c1 on n2";
        if (outcome.equals("refusal")) {
            assertThatThrownBy(this::deploy).hasMessageContaining(fact);
        } else {
            assertThat(deploy()).filteredOn(line -> line.contains(fact)).hasSize(outcome.equals("warning") ? 1 : 0);
        }
    }

    @Test
    void aTaskOnASharedEngineIsNoForeignWriter() throws RejectedException {
        shop.service("app", "app:1", mounting("data"));
        deploy();
        has("n2", copy("data", 2).addWriters(ForeignWriter.newBuilder().setImage("app:1")
                .setName(TaskName.of(shop.state(), shop.state().tasks().iterator().next()))));

        shop.service("cron", "app:1", mounting("data"));
        assertThat(deploy()).isEmpty();
    }

    @Test
    void anExcludedCopyIsExplainedUntilItIsUsed() throws RejectedException {
        has("n1", copy("data", 1));
        has("n2", copy("data", 2));
        shop.service("first", "app:1").service("db", "db:1", mounting("data", on("n1")), "first");
        deploy();
        shop.remove();
        shop.advance(5);
        deploy();

        assertThat(explain()).extracting(Explanation::getCause).containsExactly("volume-data-excluded");
        assertThat(explain().getFirst().getCommand()).endsWith("--constraint-add node.hostname==n2 shop_db");
        assertThat(BackupPreconditions.ofData(shop.state(), "data")).isEmpty();
        assertThat(SoleCopies.lostWith(shop.state(), "n2")).map(SoleCopy::getDescription)
                .containsExactly("the earlier data of volume data");
        assertThat(new Explanations(shop.state(), shop.cluster.now() + Duration.ofDays(7).toMillis(),
                ManagerObservations.HEALTHY).all()).isEmpty();

        constrain("db", "n2");
        assertThat(explain()).extracting(Explanation::getCause).containsExactly("data-elsewhere", "changed-by-hand");
        shop.decide(new ReleaseVolume("data"));
        shop.advance(15);
        assertThat(placement()).startsWith("db.1=n2");
        assertThat(explain()).extracting(Explanation::getCause).containsExactly("changed-by-hand");
    }

    @Test
    void anExcludedCopyIsForgottenOrAdoptedIfNoTaskHasStarted() throws RejectedException {
        has("n2", copy("data", 2));
        shop.service("db", "db:1", mounting("data", on("none").andThen(mountedAt("/cache"))));
        deploy();
        shop.remove();
        assertThat(shop.advance(5).state().objects(NamedObject.KindCase.VOLUME)).isEmpty();

        deploy();
        shop.service("db", "db:1", mounting("data"));
        assertThat(deploy()).contains(ADOPTED);
        assertThat(placement()).isEqualTo("db.1=n2");
    }

    @Test
    void servicesThatShareANewVolumeStartTogether() throws RejectedException {
        shop.service("app", "app:1", mounting("files")).service("cron", "cron:1", mounting("files"));

        assertThat(deploy()).isEmpty();
        assertThat(placement()).isEqualTo("app.1=n1 cron.1=n1");
    }

    @Test
    void servicesThatAreCreatedOneByOneFollowATaskThatHasNotStarted() throws RejectedException {
        shop.createStandalone("app", "app:1", mounting("files")).createStandalone("cron", "cron:1", mounting("files"))
                .advance(1);

        assertThat(placement()).isEqualTo("app.1=n1 cron.1=n1");
    }

    @Test
    void aLaterServiceWithTwoVolumesBringsTheirUsersToItsNode() throws RejectedException {
        shop.service("app", "app:1", mounting("files")).service("db", "db:1", mounting("data"))
                .service("backup", "backup:1", spec -> {
                    on("n2").accept(spec);
                    return mounting("files", "data").apply(spec);
                }, "app", "db");

        assertThat(deploy()).isEmpty();
        assertThat(placement()).isEqualTo("app.1=n2 backup.1=n2 db.1=n2");
    }

    private static Consumer<ServiceSpec.Builder> binding(boolean readOnly) {
        return spec -> spec.getTaskBuilder().getContainerBuilder().addMountsBuilder().setType(Mount.Type.BIND)
                .setSource("/srv").setTarget("/srv").setReadOnly(readOnly);
    }

    @ParameterizedTest
    @CsvSource({"EMPTY, false", "MISSING, true"})
    void theBindSourceOfALaterServiceBringsTheGroupToItsNode(PathCopy.Kind onN1, boolean readOnly)
            throws RejectedException {
        paths.add(PathCopy.newBuilder().setPath("/srv").setNodeId("n1").setKind(onN1).build());
        paths.add(PathCopy.newBuilder().setPath("/srv").setNodeId("n2").setKind(PathCopy.Kind.CONTENT).build());
        shop.service("app", "app:1", mounting("files")).service("web", "web:1", mounting("files", binding(readOnly)),
                "app");

        assertThat(deploy()).isEmpty();
        assertThat(placement()).isEqualTo("app.1=n2 web.1=n2");
    }

    @Test
    void aNewVolumeDoesNotDrawAServiceAwayFromItsDirectory() throws RejectedException {
        shop.service("web", "web:1", spec -> {
            binding(false).andThen(on("n2")).accept(spec);
            return StackScenario.replicas(1).apply(spec);
        });
        deploy();

        shop.service("app", "app:1", mounting("files")).service("web", "web:1", mounting("files", binding(false)),
                "app");
        deploy();

        assertThat(placement()).isEqualTo("app.1=n2 web.1=n2");
    }

    @Test
    void unitingAVolumeLeavesAServiceWithItsDirectory() throws RejectedException {
        shop.cluster.reportVolumeSupport("n1", "").reportVolumeSupport("n2", "");
        shop.service("app", "app:1", mounting("files", on("n1"))).service("db", "db:1",
                mounting("files", binding(false).andThen(on("n2"))));
        shop.deploySuccessfully();

        assertThat(explain().getFirst().getDetails(1)).contains("mure volume move --from n1 files n2");
    }

    @Test
    void theNodeHasRoomForAllTogether() throws RejectedException {
        GenericResource.Builder disks = GenericResource.newBuilder();
        disks.getDiscreteResourceSpecBuilder().setKind("disk").setValue(2);
        shop.cluster.declareResources("n1", disks.build()).declareResources("n2", disks.build());
        disks.getDiscreteResourceSpecBuilder().setValue(1);
        Consumer<ServiceSpec.Builder> half =
                spec -> spec.getTaskBuilder().getResourcesBuilder().getReservationsBuilder().addGenericResources(disks);
        shop.createStandalone("large", "large:1", mounting("large", half.andThen(on("n1"))))
                .createStandalone("small", "small:1", mounting("small", on("n2")))
                .service("app", "app:1", mounting("files", half)).service("cron", "cron:1", mounting("files", half));

        assertThat(deploy()).isEmpty();
        assertThat(placement()).startsWith("app.1=n2 cron.1=n2");
    }

    @Test
    void furtherReplicasAndALaterServiceJoinTheFirst() throws RejectedException {
        has("n2", copy("data", 2));
        shop.service("app", "app:1", mounting("data", spec -> spec.getReplicatedBuilder().setReplicas(2)))
                .service("cron", "cron:1", mounting("data"), "app");

        deploy();

        assertThat(placement()).isEqualTo("app.1=n2 app.2=n2 cron.1=n2");
        assertThat(explain()).isEmpty();
    }

    @Test
    void aSplitVolumeIsRefusedExplainedAndUnited() throws RejectedException {
        shop.service("app", "app:1", mounting("files", on("n1"))).service("cron", "cron:1",
                mounting("files", on("n2")));
        assertThatThrownBy(this::deploy).hasMessageContaining("would get separate copies of volume files");
        shop.deploySuccessfully(); // As an earlier release has deployed it.
        has("n1", copy("files", 1));
        has("n2", VolumeCopy.newBuilder().setVolume("files").setEmpty(true));

        assertThat(explain()).extracting(Explanation::getCause).containsExactly("volume-split");
        assertThat(explain().getFirst().getDetailsList()).containsExactly(
                "on n1: files (1MiB, changed 1970-01-01T00:00:01Z), used by shop_app",
                "  to keep it: mure service update -d --constraint-rm node.id==n2 --constraint-add node.hostname==n1"
                        + " shop_cron && mure volume release files",
                "on n2: files (empty), used by shop_cron",
                "  to keep it: mure service update -d --constraint-rm node.id==n1 --constraint-add node.hostname==n2"
                        + " shop_app && mure volume release files");
        assertThat(BackupPreconditions.ofData(shop.state(), "files").orElseThrow()).contains("how to unite them");

        constrain("cron", "n1");
        shop.decide(new ReleaseVolume("files"));
        shop.advance(15);
        assertThat(placement()).isEqualTo("app.1=n1 cron.1=n1");
        assertThat(explain()).extracting(Explanation::getCause).containsExactly("changed-by-hand");
    }

    @Test
    void twinsAreNotAdvisedToUniteTheirCopies() throws RejectedException {
        Consumer<ServiceSpec.Builder> exclusive = spec -> spec.setShareVolumes(false);
        shop.service("db", "db:1", mounting("files", on("n1").andThen(exclusive)))
                .service("twin", "db:1", mounting("files", on("n2").andThen(exclusive))).deploySuccessfully();

        assertThat(explain()).singleElement().satisfies(split -> {
            assertThat(split.getDetailsList()).isEmpty();
            assertThat(split.getStep()).startsWith("shop_db and shop_twin may not write one copy");
        });
    }

    @Test
    void noMessageNamesAServiceOutsideTheStack() throws RejectedException {
        shop.createStandalone("secret", "app:1", mounting("files", on("n1").andThen(spec -> spec.clearLabels())))
                .service("cron", "cron:1", mounting("files", on("n2")));

        assertThatThrownBy(this::deploy).hasMessageStartingWith("service shop_cron and a service outside the stack");

        shop.service("cron", "cron:1", mounting("files", on("n3")));
        assertThat(deploy()).singleElement().asString()
                .startsWith("no node fits all of services outside the stack, shop_cron,");
    }

    @Test
    void aServiceWithFurtherDataStaysAndTheKeptCopyMovesToIt() throws RejectedException {
        shop.cluster.reportVolumeSupport("n1", "").reportVolumeSupport("n2", "");
        shop.service("app", "app:1", mounting("files", on("n1"))).service("db", "db:1", spec -> {
            on("n2").accept(spec);
            return mounting("files", "data").apply(spec);
        });
        shop.deploySuccessfully();

        assertThat(explain().getFirst().getDetails(1)).isEqualTo("  to keep it: mure service update -d --constraint-rm"
                + " node.id==n1 shop_app && mure service scale shop_db=0"
                + " && sleep 20 && mure volume move --from n1 files n2; mure service scale shop_db=1");
    }

    @Test
    void adviceNeverMovesEmptyDataOverTheRealData() throws RejectedException {
        shop.cluster.reportVolumeSupport("n1", "").reportVolumeSupport("n2", "");
        shop.service("db", "db:1", mounting("data"));
        deploy();
        constrain("db", "n2");
        assertThat(explain().getFirst().getCommand()).isEqualTo("mure volume move data n2");
        silent = Set.of("n2");
        assertThat(explain().getFirst().getCommand()).isEqualTo("mure volume move data n2 --plan");

        silent = Set.of();
        has("n1", copy("data", 9));
        has("n2", copy("data", 2));
        Explanation choice = explain().getFirst();
        assertThat(choice.getCommand()).isEmpty();
        assertThat(choice.getSummary()).doesNotContain("volume move");
        assertThat(choice.getDetailsList()).containsExactly(
                "on n1: data (1MiB, changed 1970-01-01T00:00:09Z), which shop_db has now",
                "  to keep it: mure volume move data n2",
                "on n2: data (1MiB, changed 1970-01-01T00:00:02Z)",
                "  to keep it: mure volume release data");

        shop.decide(new ReleaseVolume("data"));
        shop.advance(15);
        assertThat(placement()).isEqualTo("db.1=n2");
    }
}
