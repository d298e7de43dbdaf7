package dev.mure.manager.operations.stack;

import static dev.mure.manager.operations.stack.MountClassesTest.with;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import com.google.protobuf.Message;
import dev.mure.docker.StackLabel;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.Node;
import dev.mure.v1.RemoveServiceRequest;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.SentSpec;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackSpec;
import dev.mure.v1.UpdateServiceRequest;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Crosses every kind of mount with every change, each state of the database's node, and both clients, through the real
 * handlers. Each combination keeps every acknowledged write, waits with a reason, or is refused.
 */
@Tag("volumes")
class DataCombinationsTest {

    /** What is at the database's path. */
    enum Kind {
        VOLUME("type: VOLUME source: 'NAME'"),
        VOLUME_PER_SLOT("type: VOLUME source: 'NAME-{{.Task.Slot}}'"),
        NETWORK_VOLUME("type: VOLUME source: 'nfs-NAME' volume_options { driver_config {"
                + " options { key: 'type' value: 'nfs' } } }"),
        DIRECTORY("type: BIND source: '/srv/NAME'"),
        SHARED_DIRECTORY("type: BIND source: '" + SimulatedDatabases.SHARE + "NAME'"),
        IMAGE_VOLUME(""),
        UNNAMED_VOLUME("type: VOLUME"),
        TMPFS("type: TMPFS");

        private final String mount;

        Kind(String mount) {
            this.mount = mount;
        }

        ServiceSpec.Builder mount(ServiceSpec.Builder spec, String name, String target) {
            spec.getTaskBuilder().getContainerBuilder().clearMounts();
            return this == IMAGE_VOLUME
                    ? spec
                    : with(spec, "task { container { mounts { " + mount.replace("NAME", name) + " target: '" + target
                            + "' } } }");
        }
    }

    enum Change {
        NONE, CRASH, VARIABLE, IMAGE, IMAGE_AND_ROLLBACK, START_FIRST, AUTO_ORDER, DOMAIN_AND_START_FIRST, TARGET,
        TO_VOLUME, TO_VOLUME_PER_SLOT, TO_NETWORK_VOLUME, TO_DIRECTORY, TO_SHARED_DIRECTORY, TO_IMAGE_VOLUME,
        TO_UNNAMED_VOLUME, TO_TMPFS, TWO_REPLICAS, ZERO_REPLICAS_AND_BACK, OTHER_NODE, RENAME, RENAME_AND_PRUNE,
        RENAME_WITH_NEW_DATA, SECOND_STACK, REMOVAL_AND_RETURN, TWIN, TWIN_WITH_A_VARIABLE, SIDECAR_AND_START_FIRST
    }

    /** The database's node, from before the change until long after it. */
    enum Condition {
        UP, DRAINED, SILENT
    }

    enum Client {
        MURE, DOCKER
    }

    /** The manual's list, by the words with which each item begins. */
    enum Loss {
        TEMPORARY("A `tmpfs` or a volume without a name"),
        IMAGE_VOLUME("An image's `VOLUME` that you do not mount"),
        NEW_NAMES("A new service on a new volume or directory"),
        DRIVER("A new volume with driver options"),
        PARTNER("Two databases that count as [partners]");

        final String words;

        Loss(String words) {
            this.words = words;
        }
    }

    record Case(Kind kind, String path, Change change, Condition condition, Client client) {

        Optional<Loss> permittedLoss() {
            if (kind == Kind.TMPFS || kind == Kind.UNNAMED_VOLUME) {
                return Optional.of(Loss.TEMPORARY);
            }
            if (kind == Kind.IMAGE_VOLUME) {
                boolean takenOver = condition == Condition.UP && switch (change) {
                    case NONE, CRASH, VARIABLE, TARGET, TO_IMAGE_VOLUME -> true;
                    case IMAGE -> !path.equals(PLAIN_PATH);
                    default -> false;
                };
                return takenOver ? Optional.empty() : Optional.of(Loss.IMAGE_VOLUME);
            }
            return switch (change) {
                case RENAME_WITH_NEW_DATA -> Optional.of(Loss.NEW_NAMES);
                case TO_NETWORK_VOLUME -> Optional.of(Loss.DRIVER);
                case TWIN_WITH_A_VARIABLE -> Optional.of(Loss.PARTNER).filter(_ -> !path.startsWith("/var/lib/"));
                default -> Optional.empty();
            };
        }
    }

    /** Only the image's {@code VOLUME} tells that this is a database's. */
    private static final String PLAIN_PATH = "/srv/store";

    private static InMemoryManager manager;
    private static ManagedChannel channel;

    private final StackScenario shop = new StackScenario();

    @BeforeAll
    static void start() throws IOException {
        manager = new InMemoryManager("m1", new FakeState(), Duration.ofSeconds(5));
        channel = manager.connect();
    }

    @AfterAll
    static void stop() {
        channel.shutdownNow();
        manager.close();
    }

    static Stream<Case> all() {
        return Sets.cartesianProduct(EnumSet.allOf(Kind.class), EnumSet.allOf(Change.class),
                ImmutableSet.of("/data", "/var/lib/db", PLAIN_PATH), EnumSet.allOf(Condition.class),
                EnumSet.allOf(Client.class)).stream()
                .map(row -> new Case((Kind) row.get(0), (String) row.get(2), (Change) row.get(1),
                        (Condition) row.get(3),
                        (Client) row.get(4)));
    }

    /** Has each kind of mount with each change once, and takes turns with the rest. */
    static Stream<Case> sample() {
        List<List<Case>> pairs =
                Lists.partition(all().toList(), 3 * Condition.values().length * Client.values().length);
        return IntStream.range(0, pairs.size()).mapToObj(i -> pairs.get(i).get(5 * i % pairs.get(i).size()));
    }

    @Test
    void theManualListsThePermittedLosses() throws IOException {
        String page = Files.readString(Path.of("../docs/volumes.md"));

        assertThat(Loss.values()).allSatisfy(loss -> assertThat(page).contains("\n- " + loss.words));
    }

    @ParameterizedTest
    @MethodSource("sample")
    @Tag("ci")
    void noWriteIsLost(Case combination) {
        SimulatedDatabases databases = new SimulatedDatabases(shop, combination.path);
        User user = new User(combination, databases);
        boolean accepted = user.deploy("shop", false, user.db());
        databases.run(10);
        // Only an image's VOLUME that looks like a database's is refused at once.
        assertThat(databases.hasWrites()).isEqualTo(accepted);
        assertThat(accepted || combination.kind == Kind.IMAGE_VOLUME).as(user.refusals.toString()).isTrue();
        if (!accepted) {
            return;
        }
        String node = databases.nodeOfDatabase().orElseThrow();
        switch (combination.condition) {
            case UP -> {}
            case DRAINED -> shop.cluster.availability(node, Node.Availability.DRAIN);
            case SILENT -> databases.cutOff(node);
        }

        user.change(node);
        databases.run(20);
        assertRunsOrIsExplained();
        if (combination.condition != Condition.UP) {
            shop.cluster.availability(node, Node.Availability.ACTIVE);
            databases.connect(node);
            databases.run(20);
            assertRunsOrIsExplained();
        }

        if (combination.permittedLoss().isEmpty()) {
            assertThat(databases.losses()).isEmpty();
        }
        assertThat(user.refusals).noneMatch(refusal -> refusal.contains("volume-elsewhere"));
        if (combination.condition == Condition.UP && combination.change.compareTo(Change.DOMAIN_AND_START_FIRST) <= 0) {
            assertThat(user.refusals).as("an ordinary change").isEmpty();
            assertThat(databases.nodeOfDatabase()).isPresent();
        }
    }

    @ParameterizedTest
    @MethodSource("all")
    @Tag("long")
    void noWriteIsLostInAnyCombination(Case combination) {
        noWriteIsLost(combination);
    }

    @ParameterizedTest
    @EnumSource
    void aFirstStartWaitsForASilentNodeThatHadTheVolume(Client client) {
        SimulatedDatabases databases = new SimulatedDatabases(shop, "/data");
        User user = new User(new Case(Kind.VOLUME, "/data", Change.NONE, Condition.SILENT, client), databases);
        databases.install("n2", "old");
        databases.run(5);
        databases.cutOff("n2");

        assertThat(user.deploy("shop", false, user.db())).isTrue();
        databases.run(20);
        assertThat(databases.nodeOfDatabase()).isEmpty();
        assertRunsOrIsExplained();

        databases.connect("n2");
        databases.run(20);
        assertThat(databases.nodeOfDatabase()).contains("n2");
        assertThat(databases.losses()).isEmpty();
    }

    private void assertRunsOrIsExplained() {
        for (Service service : shop.state().services()) {
            long running = shop.state().tasksOfService(service.getId()).stream()
                    .filter(task -> EffectiveTaskState.isRunning(shop.state(), task)).count();
            if (!service.getRemoved() && running < service.getReplicated().getReplicas()) {
                assertThat(new Explanations(shop.state(), shop.cluster.now() + 20_000, ManagerObservations.HEALTHY)
                        .of(service)).as("the reason why %s waits", service.getName())
                        .anyMatch(reason -> !reason.getSummary().isEmpty() && !reason.getStep().isEmpty());
            }
        }
    }

    /** Sends a stack's file as the client does: Mure's as a whole, and Docker's service by service. */
    private final class User {

        final List<String> refusals = new ArrayList<>();
        private final Case combination;
        private final SimulatedDatabases databases;

        User(Case combination, SimulatedDatabases databases) {
            this.combination = combination;
            this.databases = databases;
            manager.agents = databases;
        }

        ServiceSpec.Builder db() {
            return combination.kind.mount(
                    StackScenario.replicas(1).apply(SpecSamples.redis("db", "db:1").toBuilder()), "old",
                    combination.path);
        }

        void change(String node) {
            String variable = " task { container { env: 'A=1' } } ";
            String startFirst = variable + " update { order: START_FIRST } ";
            ServiceSpec.Builder upgraded = db();
            upgraded.getTaskBuilder().getContainerBuilder().setImage("db:2");
            switch (combination.change) {
                case NONE -> {}
                case CRASH -> databases.crashDatabases();
                case VARIABLE -> deploy(with(db(), variable));
                case IMAGE -> deploy(upgraded);
                case IMAGE_AND_ROLLBACK -> {
                    deploy(upgraded);
                    databases.run(15);
                    send(control -> control
                            .rollbackService(RollbackServiceRequest.newBuilder().setService("shop_db").build()));
                }
                case START_FIRST -> deploy(with(db(), startFirst));
                case AUTO_ORDER -> deploy(with(db(), variable + "update { order: AUTO }"));
                case DOMAIN_AND_START_FIRST -> deploy(with(db(), startFirst + "labels { key: 'caddy' }"));
                case TARGET -> deploy(combination.kind.mount(db(), "old", "/opt/other"));
                case TO_VOLUME, TO_VOLUME_PER_SLOT, TO_NETWORK_VOLUME, TO_DIRECTORY, TO_SHARED_DIRECTORY,
                        TO_IMAGE_VOLUME,
                        TO_UNNAMED_VOLUME, TO_TMPFS ->
                        deploy(Kind.valueOf(combination.change.name().substring("TO_".length())).mount(db(), "new",
                                combination.path));
                case TWO_REPLICAS -> deploy(StackScenario.replicas(2).apply(db()));
                case ZERO_REPLICAS_AND_BACK -> {
                    deploy(StackScenario.replicas(0).apply(db()));
                    databases.run(10);
                    deploy(db());
                }
                case OTHER_NODE -> deploy(with(db(), "task { placement { constraints: 'node.id!=" + node + "' } }"));
                case RENAME -> deploy(db().setName("renamed"));
                case RENAME_AND_PRUNE -> deploy("shop", true, db().setName("renamed"));
                case RENAME_WITH_NEW_DATA ->
                        deploy("shop", true, combination.kind.mount(db(), "new", combination.path).setName("renamed"));
                case SECOND_STACK -> deploy("copy", false, db());
                case REMOVAL_AND_RETURN -> {
                    send(control -> control
                            .removeService(RemoveServiceRequest.newBuilder().setService("shop_db").build()));
                    databases.run(5);
                    deploy(db());
                }
                case TWIN -> deploy(db(), db().setName("twin"));
                case TWIN_WITH_A_VARIABLE -> deploy(db(), with(db().setName("twin"), variable));
                case SIDECAR_AND_START_FIRST -> {
                    ServiceSpec.Builder sidecar =
                            combination.kind.mount(SpecSamples.redis("backup", "tar:1").toBuilder(), "old",
                                    "/backup/db");
                    deploy(db(), sidecar);
                    databases.run(10);
                    deploy(with(db(), startFirst), sidecar);
                }
            }
        }

        private void deploy(ServiceSpec.Builder... file) {
            deploy("shop", false, file);
        }

        /** Returns false if a request was refused. */
        boolean deploy(String stack, boolean prune, ServiceSpec.Builder... file) {
            List<ServiceSpec> specs = Stream.of(file).map(spec -> inStack(stack, spec.clone())).toList();
            if (combination.client == Client.MURE) {
                StackSpec.Builder whole = StackSpec.newBuilder().setName(stack);
                specs.forEach(spec -> whole.addServicesBuilder().setSpec(spec));
                return send(control -> control.deployStack(DeployStackRequest.newBuilder().setStack(whole)
                        .setPrune(prune).setImageChoice(ImageChoice.IMAGE_CHOICE_LOOK_UP).build()));
            }
            for (Service old : prune ? StackMembers.services(shop.state(), stack) : List.<Service>of()) {
                if (specs.stream().noneMatch(spec -> spec.getName().equals(old.getName()))) {
                    send(control -> control
                            .removeService(RemoveServiceRequest.newBuilder().setService(old.getId()).build()));
                }
            }
            return specs.stream().allMatch(this::sendAsDocker);
        }

        private static ServiceSpec inStack(String stack, ServiceSpec.Builder spec) {
            List<Label> labels = StackLabel.withStack(spec.getLabelsList(), stack);
            spec.getTaskBuilder().getContainerBuilder().getMountsBuilderList().stream()
                    .filter(mount -> mount.getType() == Mount.Type.VOLUME && !mount.getSource().isEmpty())
                    .forEach(mount -> mount.getVolumeOptionsBuilder()
                            .addAllLabels(StackLabel.withStack(List.of(), stack)));
            return spec.setName(stack + '_' + spec.getName()).clearLabels().addAllLabels(labels).build();
        }

        private boolean sendAsDocker(ServiceSpec spec) {
            Optional<Service> stored = shop.state().serviceByName(spec.getName());
            return send(control -> stored.isEmpty()
                    ? control.createService(CreateServiceRequest.newBuilder().setSpec(spec)
                            .setImageChoice(ImageChoice.IMAGE_CHOICE_LOOK_UP).setSent(SentSpec.getDefaultInstance())
                            .build())
                    : control.updateService(UpdateServiceRequest.newBuilder().setService(spec.getName()).setSpec(spec)
                            .setSpecVersion(stored.get().getSpecVersion())
                            .setImageChoice(ImageChoice.IMAGE_CHOICE_LOOK_UP).setSent(SentSpec.getDefaultInstance())
                            .build()));
        }

        /** The handlers decide on the scenario's state, whose leader then commits the result. */
        private boolean send(Function<ControlGrpc.ControlBlockingStub, Message> request) {
            manager.state.set(shop.state(), StateDelta.RESTORED);
            manager.state.advance(Duration.ofMillis(shop.cluster.now() - manager.state.nowMillis()));
            int committed = manager.decisions.transactions().size();
            try {
                Message _ = request.apply(ControlGrpc.newBlockingStub(channel));
            } catch (StatusRuntimeException e) {
                assertThat(e.getStatus().getCode()).as(e.getMessage()).isIn(Status.Code.FAILED_PRECONDITION,
                        Status.Code.INVALID_ARGUMENT);
                refusals.add(e.getMessage());
                return false;
            }
            manager.decisions.transactions().stream().skip(committed).forEach(shop::commit);
            return true;
        }
    }
}
