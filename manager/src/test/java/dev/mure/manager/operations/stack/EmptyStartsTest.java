package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.Message;
import dev.mure.compose.ComposeProject;
import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.object.ReleaseSource;
import dev.mure.manager.operations.service.EmptyStarts;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.operations.service.VolumeAdoption;
import dev.mure.manager.planning.storage.location.PathCopies;
import dev.mure.manager.planning.storage.location.VolumeSurvey;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.SlotKey;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.Task;
import dev.mure.v1.VolumeCopy;
import dev.mure.v1.VolumeHolder;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the requests that would start a service on an empty volume. */
class EmptyStartsTest {

    private final StackScenario shop = new StackScenario();
    private final List<VolumeSurvey.Copy> copies = new ArrayList<>();
    private Set<String> silent = Set.of();

    @BeforeEach
    void addEngines() {
        shop.cluster.report("n1", node -> node.setRuntime("docker")).report("n2", node -> node.setRuntime("docker"));
    }

    private void has(String node, String volume, boolean empty) {
        copies.add(new VolumeSurvey.Copy(shop.state().node(node).orElseThrow(),
                VolumeCopy.newBuilder().setVolume(volume).setEmpty(empty).build()));
    }

    private void define(String service, String volume, String traits) {
        shop.service(service, service + ":1", spec -> {
            Mount.Builder mount = spec.getTaskBuilder().getContainerBuilder().addMountsBuilder().setSource(volume)
                    .setTarget(traits.contains("cache") ? "/cache" : "/data").setReadOnly(traits.contains("read-only"));
            if (!traits.contains("external")) {
                mount.getVolumeOptionsBuilder().addAllLabels(StackLabel.withStack(List.of(), "shop"));
            }
            if (traits.contains("device")) {
                mount.getVolumeOptionsBuilder().getDriverConfigBuilder().addOptionsBuilder().setKey("device")
                        .setValue("/srv");
            }
            if (traits.contains("pinned")) {
                spec.getTaskBuilder().getPlacementBuilder().addConstraints("node.id==n1");
            }
            if (traits.contains("elsewhere")) {
                spec.getTaskBuilder().getPlacementBuilder().setVolumesElsewhere(true);
            }
            return StackScenario.replicas(1).apply(spec).addAllLabels(StackLabel.withStack(List.of(), "shop"));
        });
    }

    /** The nodes report only the volumes for which they are queried. */
    private <R extends Message> void request(Decision<R> decision, EmptyStarts check) throws RejectedException {
        Set<String> volumes = new TreeSet<>(VolumeAdoption.unknownVolumes(shop.state(), check.specs()));
        volumes.addAll(check.replacedVolumes(shop.state()));
        VolumeSurvey survey = new VolumeSurvey(volumes,
                copies.stream().filter(copy -> volumes.contains(copy.content().getVolume())).toList(), silent);
        shop.decide(VolumeAdoption.extend(check.extend(decision, survey, new PathCopies(List.of())), check.specs(),
                survey));
        shop.advance(25);
    }

    private void deploy() throws RejectedException {
        deploy(shop.stackSpec());
    }

    private void deployFile(String yaml, Map<String, String> shell, Path directory) throws RejectedException {
        deploy(ComposeProject.load(new ComposeProject.Input(Optional.of("shop"), List.of("-"),
                new ByteArrayInputStream(yaml.getBytes(StandardCharsets.UTF_8)), shell, directory, List.of(), List.of(),
                true)).stack("shop"));
    }

    private void deploy(StackSpec stack) throws RejectedException {
        request(new DeployStack(DeployStackRequest.newBuilder().setStack(stack).build(), Map.of(),
                shop::nextId, ""),
                new EmptyStarts(stack.getServicesList().stream().map(StackService::getSpec).toList(), true));
    }

    private void update(ServiceSpec.Builder spec) throws RejectedException {
        request(new UpdateService(ServiceChanges.request(shop.storedService("db"), spec.build()).build(),
                ResolvedImage.NONE), new EmptyStarts(List.of(spec.build()), false));
    }

    private static void assertRefused(ThrowingCallable request, String... texts) {
        assertThatThrownBy(request).isInstanceOf(RejectedException.class).hasMessageContainingAll(texts);
    }

    @ParameterizedTest
    @CsvSource({
        "new, '', true",
        "new, silent, true",
        "new, new exists, true",
        "'old-{{.Task.Slot}}', '', true",
        "new, old is empty, false",
        "new, new has data, false",
        "new, scaled to 0, false",
        "new, elsewhere, false",
        "new, cache, false",
        "new, read-only, true",
        "new, device, false"})
    void aVolumeWithDataIsReplacedOnlyOnPurpose(String volume, String traits, boolean refused)
            throws RejectedException {
        define("db", "old", traits.equals("cache") ? "cache pinned" : "pinned");
        deploy();
        if (traits.equals("silent")) {
            silent = Set.of("n1");
        } else {
            has("n1", "old", traits.equals("old is empty"));
        }
        if (traits.startsWith("new")) {
            has("n1", "new", traits.equals("new exists"));
        } else if (traits.equals("scaled to 0")) {
            shop.updateManually("db", StackScenario.replicas(0));
        }
        define("db", volume, traits);

        if (refused) {
            assertRefused(this::deploy, "in place of old, which has data on n1", "'mure service scale shop_db=0'");
        } else {
            deploy();
            assertThat(shop.spec("db").getTask().getContainer().getMounts(0).getSource()).isEqualTo(volume);
        }
    }

    /** The stack was deployed with the meaning that the changelog's line keeps. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            pg17                               | !override | ''  | pg17      | shop_data
            ${COMPOSE_PROJECT_NAME:-app}_data  | ''        | app | shop_data | app_data
            """)
    void aNameInComposesReadingReplacesNoData(String name, String tag, String project, String volume,
            String deployed, @TempDir Path directory) throws RejectedException {
        String files = """
                services: {db: {image: db:1, volumes: ["data:/data"], deploy: {placement: {constraints: [node.id==n1]}}}}
                volumes: {data: {name: "%s"}}
                ---
                volumes: {data: %s {labels: {stage: prod}}}
                """;
        deployFile(files.formatted(name, tag), Map.of("COMPOSE_PROJECT_NAME", project), directory);
        has("n1", deployed, false);

        assertRefused(() -> deployFile(files.formatted(name, ""), Map.of(), directory),
                "new, empty volume " + volume + " at /data in place of " + deployed + ", which has data on n1");
    }

    @Test
    void aSidecarFollowsTheStoppedDatabaseAndBothMayReturn() throws RejectedException {
        define("db", "old", "");
        define("sidecar", "old", "");
        deploy();
        has("n1", "old", false);
        shop.updateManually("db", StackScenario.replicas(0));
        define("db", "new", "");
        define("sidecar", "new", "");
        deploy();

        has("n1", "new", false);
        define("db", "old", "");
        define("sidecar", "old", "");
        deploy();
        assertThat(shop.state().tasks()).filteredOn(TaskStates::isRunning).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"global {}", "replicated_job {}"})
    void aReleaseLetsTheNextChangeOfAGlobalServiceOrAJobLeaveTheData(String mode) throws RejectedException {
        shop.createStandalone("db", "db:1",
                spec -> MountClassesTest.with(MountClassesTest.mounting("old", "/data").apply(spec), mode)).advance(25);
        has("n1", "old", false);
        ThrowingCallable removeMount = () -> {
            ServiceSpec.Builder spec = shop.spec("db").toBuilder();
            spec.getTaskBuilder().getContainerBuilder().clearMounts();
            update(spec);
        };
        assertRefused(removeMount, "would get nothing at /data in place of old",
                "'mure volume release --service shop_db old' first");

        shop.decide(new ReleaseSource("shop_db", "old"));
        update(shop.spec("db").toBuilder().addLabels(Label.newBuilder().setKey("other")));
        assertRefused(removeMount, "'mure volume release --service shop_db old' first");

        shop.decide(new ReleaseSource("shop_db", "old"));
        assertThatCode(removeMount).doesNotThrowAnyException();
    }

    @Test
    void aReleaseForAJobLeavesAStoppedDatabaseItsData() throws RejectedException {
        define("db", "old", "");
        shop.service("dump", "tar:1",
                spec -> StackScenario.job().apply(MountClassesTest.mounting("old", "/in").apply(spec)));
        deploy();
        shop.updateManually("db", StackScenario.replicas(0)).advance(5);

        shop.decide(new ReleaseSource("shop_dump", "old"));

        assertThat(
                shop.state().objectNamed(NamedObject.KindCase.VOLUME, "old").orElseThrow().getVolume().getHoldersList())
                .flatExtracting(VolumeHolder::getSlotsList).extracting(SlotKey::getServiceId)
                .contains(shop.storedService("db").getId());
        assertRefused(() -> shop.decide(new ReleaseSource("shop_dump", "/srv/db")), "does not write");
        assertRefused(() -> shop.decide(new ReleaseSource("shop_db", "old")), "'mure service scale shop_db=0'");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # The other's repository, its target, the change, refused
            db,  /data,   replace, false
            db,  /data,   remove,  false
            db,  /data,   alone,   true
            db,  /backup, replace, true
            db,  /backup, remove,  true
            tar, /data,   replace, true
            tar, /data,   remove,  false
            """)
    void aServiceMayLeaveSharedDataThatAnotherKeepsWritingAtThatTarget(String repository, String target, String change,
            boolean refused) throws RejectedException {
        define("db", "old", "");
        shop.service("worker", repository + ":1", spec -> MountClassesTest
                .with(MountClassesTest.mounting("old", target).apply(spec), "task { container { args: 'work' } }"));
        has("n1", "old", false);
        deploy();
        ServiceSpec.Builder alone = shop.spec("db").toBuilder();
        alone.getTaskBuilder().getContainerBuilder().getMountsBuilder(0).setSource("new");

        if (change.equals("remove")) {
            shop.service("db", "db:1", spec -> spec);
        } else {
            define("db", "new", "");
        }

        assertThat(catchThrowable(change.equals("alone") ? () -> update(alone) : this::deploy) != null)
                .isEqualTo(refused);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            /uploads | node.id==n2 | ""                                        | true
            /uploads | node.id==n1 | ""                                        | false
            /uploads | node.id==n9 | ""                                        | false
            /cache   | node.id==n2 | ""                                        | false
            /uploads | node.id==n2 | task { placement { max_replicas: 1 } }    | false
            /uploads | node.id==n2 | task { placement { volumes_elsewhere: true } } | false
            """)
    void constraintsMayForceSeparateCopiesOnlyOnRequest(String target, String constraint, String settings,
            boolean refused) throws RejectedException {
        define("db", "files", "pinned");
        shop.service("web", "web:1",
                spec -> MountClassesTest.with(MountClassesTest.mounting("files", target).apply(spec),
                        "task { placement { constraints: '" + constraint + "' } } " + settings));

        if (refused) {
            assertRefused(this::deploy,
                    "service shop_db and service shop_web would get separate copies of volume files");
        } else {
            deploy();
            assertThat(shop.state().services()).hasSize(2);
        }
    }

    @Test
    void aParentsContentDoesNotReplaceAnInnerVolume() throws RejectedException {
        UnaryOperator<ServiceSpec.Builder> outer = MountClassesTest.mounting("outer", "/data");
        shop.service("db", "db:1", spec -> MountClassesTest.mounting("inner", "/data/db").apply(outer.apply(spec)));
        has("n1", "outer", false);
        has("n1", "inner", false);
        deploy();

        shop.service("db", "db:1", outer);

        assertRefused(this::deploy, "would get nothing at /data/db in place of inner");
    }

    @Test
    void anExternalVolumeMustExistOnlyAtItsFirstUse() throws RejectedException {
        define("db", "data-{{.Task.Slot}}", "external");
        assertRefused(this::deploy, "external volume data-1 of service shop_db", "'docker volume create data-1'");
        silent = Set.of("n2");
        assertRefused(this::deploy, "was found on no node (no response from n2)");

        has("n1", "data-1", true);
        deploy();
        update(StackScenario.replicas(2).apply(shop.spec("db").toBuilder()));
        assertThat(shop.state().tasks()).filteredOn(TaskStates::isRunning).hasSize(2);
    }

    @Test
    void aMountThatIsAddedByHandIsNotExternal() throws RejectedException {
        define("db", "data", "");
        deploy();
        ServiceSpec.Builder spec = shop.spec("db").toBuilder();
        Mount.Builder added =
                spec.getTaskBuilder().getContainerBuilder().addMountsBuilder().setSource("more").setTarget("/more");

        added.getVolumeOptionsBuilder(); // As 'docker stack deploy' sends an external volume.
        assertRefused(() -> update(spec), "external volume more");
        added.clearVolumeOptions();
        update(spec);
    }

    @ParameterizedTest
    @CsvSource({"pinned elsewhere", "pinned cache"})
    void aConstraintIgnoresDataOnlyOnPurpose(String traits) throws RejectedException {
        has("n2", "data", false);
        define("db", "data", "pinned");
        assertRefused(this::deploy, "the data that volume data has on n2", "another name");

        define("db", "data", traits);
        deploy();
        assertThat(shop.state().tasks()).filteredOn(TaskStates::isRunning).map(Task::getNodeId).containsExactly("n1");
    }

    @Test
    void aConstraintDoesNotDrawAWaitingTaskAwayFromFoundData() throws RejectedException {
        shop.cluster.availability("n2", Node.Availability.DRAIN);
        has("n2", "data", false);
        define("db", "data", "");
        deploy();

        define("db", "data", "pinned");
        assertRefused(this::deploy, "the data that volume data has on n2");
    }

    @Test
    void aServiceThatExcludesTheDataAlreadyMayChange() throws RejectedException {
        shop.cluster.availability("n1", Node.Availability.DRAIN);
        define("db", "data", "pinned");
        deploy();
        has("n2", "data", false);
        ServiceSpec.Builder spec = shop.spec("db").toBuilder();
        spec.getTaskBuilder().getContainerBuilder().setImage("db:2");

        update(spec);

        assertThat(shop.storedService("db").getRevision()).isEqualTo(2);
    }
}
