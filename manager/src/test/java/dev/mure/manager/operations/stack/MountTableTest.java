package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import dev.mure.manager.operations.service.InPlaceWarnings;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.operations.service.SurveyedPaths;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.events.BindRecords;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.Mount;
import dev.mure.v1.Node;
import dev.mure.v1.PathCopy;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackService;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig.Order;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs every cell of the manual's table of mounts through the planners, and the exceptions that follow the table. */
class MountTableTest {

    private static final String PATH = "/srv/data";
    private static final String IN_PLACE = "n1 has the data of /srv/data, but no capacity for a second task:"
            + " shop_app.1 is replaced stop-first in place";

    private final StackScenario shop = new StackScenario();
    private final Mount.Builder mount = Mount.newBuilder().setType(Mount.Type.BIND).setSource(PATH).setTarget("/data");
    private final PathCopy.Builder copy = PathCopy.newBuilder().setPath(PATH).setKind(PathCopy.Kind.CONTENT);
    private int replicas = 1;
    private int maxPerNode;
    private Order order = Order.STOP_FIRST;
    private boolean changing = true;
    private boolean emptyOnN2;

    static List<Arguments> cells() throws IOException {
        List<List<String>> rows = Files.readAllLines(Path.of("../docs/volumes.md")).stream()
                .dropWhile(line -> !line.startsWith("| Mount |")).takeWhile(line -> line.startsWith("|"))
                .map(line -> List.of(line.substring(2, line.length() - 2).split(" \\| ", -1))).toList();
        List<Arguments> cells = new ArrayList<>();
        for (List<String> row : rows.subList(2, rows.size())) {
            for (String kind : row.getFirst().toLowerCase(Locale.ROOT).split(", | or ", -1)) {
                for (int column = 1; column < row.size(); column++) {
                    cells.add(Arguments.of(kind, rows.getFirst().get(column), row.get(column)));
                }
            }
        }
        return cells;
    }

    private void choose(String kind) {
        switch (kind) {
            case "named volume" -> mount.setType(Mount.Type.VOLUME).setSource("data");
            case "read-only named volume" -> mount.setType(Mount.Type.VOLUME).setSource("data").setReadOnly(true);
            case "scratch volume" -> mount.setType(Mount.Type.VOLUME).setSource("data").setTarget("/cache");
            case "exclusive network volume" -> mount.setType(Mount.Type.VOLUME).setSource("data")
                    .getVolumeOptionsBuilder().getDriverConfigBuilder().setName("rclone");
            case "other network volume" -> {
                choose("exclusive network volume");
                mount.setTarget("/files");
            }
            case "directory", "exclusive directory" -> copy.setFile(false);
            case "directory that is empty elsewhere" -> {
                mount.setTarget("/files");
                emptyOnN2 = true;
            }
            case "directory that has content elsewhere" -> mount.setTarget("/files");
            case "scratch directory" -> {
                mount.setTarget("/cache");
                emptyOnN2 = true;
            }
            case "exclusive directory on shared storage" -> copy.setShared(true);
            case "other directory on shared storage" -> {
                copy.setShared(true);
                mount.setTarget("/files");
            }
            case "changing file on shared storage" -> copy.setFile(true).setShared(true);
            case "changing file" -> copy.setFile(true);
            case "unchanged file", "unchanged file on shared storage" -> {
                copy.setFile(true).setShared(kind.endsWith("storage"));
                changing = false;
            }
            case "file of several replicas" -> {
                copy.setFile(true);
                replicas = 2;
            }
            case "read-only bind mount" -> mount.setReadOnly(true);
            case "socket" -> copy.setKind(PathCopy.Kind.SPECIAL);
            case "system path" -> mount.setSource("/var/log");
            case "anonymous volume" -> mount.setType(Mount.Type.VOLUME).clearSource();
            case "tmpfs" -> mount.setType(Mount.Type.TMPFS).clearSource();
            default -> throw new AssertionError("no such mount: " + kind);
        }
    }

    /** Deploys as the API does, and returns the warnings. The step of {@code app} waits for that of {@code cache}. */
    private List<String> deploy(String app, String web) throws RejectedException {
        shop.service("app", app, spec -> {
            spec.getTaskBuilder().getContainerBuilder().addMounts(mount);
            spec.getTaskBuilder().getPlacementBuilder().setMaxReplicas(maxPerNode);
            spec.getUpdateBuilder().setOrder(order);
            spec.getRollbackBuilder().setOrder(order);
            return StackScenario.replicas(replicas).apply(spec);
        }, "cache").service("cache", app.replace("app", "cache")).service("web", web, "app");
        if (changing || !copy.hasChangedAt()) {
            copy.setChangedAt(StateTime.wallTime(shop.state(), shop.cluster.now()));
        }
        DeployStackRequest request = DeployStackRequest.newBuilder().setStack(shop.stackSpec()).build();
        return run(new DeployStack(request, Map.of(), shop::nextId, "admin")).getWarningsList();
    }

    private <R extends Message> R run(Decision<R> decision) throws RejectedException {
        List<ServiceSpec> specs = shop.stackSpec().getServicesList().stream().map(StackService::getSpec).toList();
        List<PathCopy> copies = List.of(copy.clone().setNodeId("n1").build(),
                copy.clone().setNodeId("n2").setKind(emptyOnN2 ? PathCopy.Kind.EMPTY : copy.getKind()).build());
        R response =
                shop.decide(InPlaceWarnings.extend(new SurveyedPaths(specs, copies).inStack("shop", decision), specs,
                        new StackProjection("shop")));
        assertThat(shop.runToEnd()).isIn(RolloutState.ROLLOUT_STATE_COMPLETED,
                RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        return response;
    }

    /** Starts everything on n1, so that a task which is free to move prefers n2. */
    private void start() throws RejectedException {
        shop.cluster.availability("n2", Node.Availability.PAUSE);
        shop.service("load", "load:1");
        deploy("app:1", "web:1");
        shop.advance(10).cluster.availability("n2", Node.Availability.ACTIVE);
    }

    private String whereabouts() {
        ClusterState state = shop.advance(30).state();
        String id = shop.storedService("app").getId();
        List<String> nodes = state.tasksOfService(id).stream().filter(task -> EffectiveTaskState.isRunning(state, task))
                .map(Task::getNodeId).toList();
        if (!nodes.contains("n2")) {
            return nodes.isEmpty() ? "Waits" : "Stays";
        }
        return BindRecords.of(state, id).getDeparturesCount() > 0 ? "Moves without it" : "Moves";
    }

    private String imageAfterRollback() throws RejectedException {
        deploy("app:2", "crash:2");
        return shop.runningImages().contains("app:2") ? "New image" : "Old image";
    }

    @ParameterizedTest(name = "{0}: {1}")
    @MethodSource("cells")
    void theManualSaysWhatHappens(String kind, String event, String documented) throws RejectedException {
        choose(kind);
        start();

        String outcome = switch (event) {
            case "Update" -> {
                deploy("app:2", "web:1");
                yield whereabouts().replace("Moves", "May move");
            }
            case "Rollback" -> imageAfterRollback();
            case "Drain" -> {
                shop.cluster.availability("n1", Node.Availability.DRAIN);
                yield whereabouts();
            }
            case "Dead node" -> {
                shop.cluster.nodeDown("n1");
                yield whereabouts();
            }
            default -> throw new AssertionError("no such event: " + event);
        };

        assertThat(outcome).isEqualTo(documented);
    }

    @ParameterizedTest
    @CsvSource({"directory, START_FIRST, 2, Old image", "named volume, START_FIRST, 2, Old image",
        "unchanged file, START_FIRST, 2, Old image", "changing file, START_FIRST, 1, Old image",
        "directory, START_FIRST, 1, New image", "directory, AUTO, 2, New image", "changing file, AUTO, 1, New image"})
    void theOrderDecidesWhetherAnUpgradeStays(String kind, Order updateOrder, int count, String expected)
            throws RejectedException {
        choose(kind);
        mount.setTarget("/files");
        order = updateOrder;
        replicas = count;
        start();

        assertThat(imageAfterRollback()).isEqualTo(expected);
        assertThat(shop.view().getWarningsList()).allMatch(warning -> warning.contains(PATH + " (add :ro"))
                .hasSize(expected.equals("New image") ? 1 : 0);
    }

    @ParameterizedTest
    @CsvSource({"changing file, New image", "unchanged file, Old image"})
    void aFileIsJudgedWithoutATaskHistory(String kind, String expected) throws RejectedException {
        choose(kind);
        shop.cluster.updateCluster(cluster -> cluster.setTaskHistoryLimit(0));
        start();

        assertThat(imageAfterRollback()).isEqualTo(expected);
    }

    @Test
    void anUpgradeOnAnExclusiveMountStaysDespiteStartFirst() throws RejectedException {
        order = Order.START_FIRST;
        replicas = 2;
        maxPerNode = 1;
        deploy("app:1", "web:1");

        assertThat(imageAfterRollback()).isEqualTo("New image");
    }

    @Test
    void deploymentsAndRollbacksAnnounceAReplacementInPlace() throws RejectedException {
        mount.setTarget("/files");
        order = Order.START_FIRST;
        maxPerNode = 1;
        emptyOnN2 = true;
        start();

        assertThat(deploy("app:1", "web:2")).isEmpty();
        assertThat(deploy("app:2", "web:2")).containsExactly(IN_PLACE);
        assertThat(new RollbackService(RollbackServiceRequest.newBuilder().setService("shop_app").build())
                .decide(shop.state(), shop.cluster.now()).response().getWarningsList()).containsExactly(IN_PLACE);
        assertThat(run(new RollBackStack("shop", 0, shop::nextId, "admin", Optional.empty())).getWarningsList())
                .contains(IN_PLACE);
        assertThat(whereabouts()).isEqualTo("Stays");
    }
}
