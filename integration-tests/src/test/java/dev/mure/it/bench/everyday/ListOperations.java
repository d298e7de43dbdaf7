package dev.mure.it.bench.everyday;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.mure.it.bench.BenchMain;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.EngineApi;
import dev.mure.it.swarm.RealSwarm;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/**
 * Lists one stack's services and tasks in Mure and in a real Swarm. Each service has one task, which stays pending
 * because no node meets its constraint. Mure has no agent, so that no registry is asked about the images.
 */
final class ListOperations {

    private static final int SERVICES = 100;
    /** Swarm's default subnet has 254 addresses for services and tasks. */
    private static final int SERVICES_PER_NETWORK = 100;
    /** A single request is too short for the clock that counts CPU time. */
    private static final int REQUESTS = 10;
    private static final int WARM_UP_RUNS = 8;
    private static final int CREATORS = 16;
    private static final String SERVICE_LS = "service ls --format '{{.Name}} {{.Mode}} {{.Replicas}} {{.Image}}'";
    private static final String STACK_PS = "stack ps shop --format '{{.Name}} {{.Image}} {{.DesiredState}}'";

    private final ClusterHarness cluster;
    private final ManagerNode manager;
    private final DockerEngine swarm;

    private ListOperations(ClusterHarness cluster, DockerEngine swarm) {
        this.cluster = cluster;
        this.manager = cluster.awaitLeader();
        this.swarm = swarm;
    }

    static void measure(Report report) throws IOException {
        RealSwarm swarm = new RealSwarm(List.of());
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 0), swarm.start(), swarm.network())) {
            ListOperations operations = new ListOperations(cluster, swarm.engine(RealSwarm.MANAGER));
            int created = 0;
            for (Size size : report.sizes()) {
                operations.create(created, size.of(SERVICES));
                created = size.of(SERVICES);
                operations.measure(report, created);
            }
        }
    }

    private void create(int from, int to) {
        for (Path socket : List.of(swarm.socket(), manager.socket())) {
            EngineApi api = new EngineApi(socket);
            BenchMain.progress("creating services at " + socket);
            for (int first = from; first < to; first += SERVICES_PER_NETWORK) {
                api.createOverlayNetwork("shop_" + first / SERVICES_PER_NETWORK);
                // Concurrently, because Swarm rewrites all pending tasks whenever its scheduler has run.
                var _ = IntStream.range(first, first + SERVICES_PER_NETWORK).boxed()
                        .gather(Gatherers.mapConcurrent(CREATORS, number -> api.createService(spec(number)))).toList();
            }
            Awaitility.await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).until(() -> api.taskCount() == to);
        }
    }

    /** Returns what {@code docker stack deploy} sends. */
    private static String spec(int number) {
        return """
                {"Name":"shop_%1$d","Labels":{"com.docker.stack.image":"app:%1$d","com.docker.stack.namespace":"shop"},
                 "TaskTemplate":{
                   "ContainerSpec":{"Image":"app:%1$d@sha256:%1$064x",
                     "Labels":{"com.docker.stack.namespace":"shop"},
                     "Env":["DATABASE=postgres://db/shop%1$d","LOG_LEVEL=info"],
                     "Privileges":{"CredentialSpec":null,"SELinuxContext":null}},
                   "Resources":{"Limits":{"MemoryBytes":268435456}},
                   "Placement":{"Constraints":["node.labels.none==there"]},
                   "Networks":[{"Target":"shop_%2$d","Aliases":["app%1$d"]}]},
                 "Mode":{"Replicated":{"Replicas":1}},"EndpointSpec":{}}""".formatted(number,
                number / SERVICES_PER_NETWORK);
    }

    private void measure(Report report, int services) throws IOException {
        manager.process().terminate();
        manager.process().start();
        cluster.awaitReady();
        Meter onMure = new Meter(cluster.cli().with("DOCKER_HOST", manager.host()),
                Map.of("manager", manager.process().pid()));
        Meter onSwarm = new Meter(cluster.cli().with("DOCKER_HOST", "unix://" + swarm.socket()),
                Map.of("engine", swarm.pid()));
        for (String path : List.of("services?status=true", "tasks")) {
            report.add("get_%s_%d_times_%d".formatted(path.split("\\?")[0], services, REQUESTS), new Contest()
                    .add("mure", withWarmUp(() -> get(onMure, manager.socket(), path)))
                    .add("swarm", () -> get(onSwarm, swarm.socket(), path)));
        }
        for (String command : List.of(SERVICE_LS, STACK_PS)) {
            String line = command + " | sort | cksum";
            report.add((command.equals(SERVICE_LS) ? "service_ls_" : "stack_ps_") + services, new Contest()
                    .add("mure", () -> onMure.run("mure " + line))
                    .add("docker_on_mure", withWarmUp(() -> onMure.run("docker " + line)))
                    .add("swarm", () -> onSwarm.run("docker " + line)));
        }
    }

    /** Repeats the cold run without counting that, or the warm runs would mostly measure the JIT compiler. */
    private static Contest.Contender withWarmUp(Contest.Contender contender) {
        AtomicInteger remaining = new AtomicInteger(WARM_UP_RUNS);
        return () -> {
            Cost cost = contender.run();
            while (remaining.getAndDecrement() > 0) {
                var _ = contender.run();
            }
            return cost;
        };
    }

    /** The result is the container spec of each service or task. */
    private Cost get(Meter meter, Path socket, String path) throws IOException {
        Path file = cluster.directory().resolve("list.json");
        Cost cost = meter.run("curl -fsS --noproxy '*' --unix-socket " + socket
                + " -o %s 'http://localhost/v1.41/%s'".formatted(file, path).repeat(REQUESTS));
        List<String> containers = JsonParser.parseString(Files.readString(file)).getAsJsonArray().asList().stream()
                .map(ListOperations::container).sorted().toList();
        return cost.withResult(containers.size() + " with the hash " + containers.hashCode());
    }

    private static String container(JsonElement serviceOrTask) {
        JsonObject spec = serviceOrTask.getAsJsonObject().getAsJsonObject("Spec");
        JsonObject container = (spec.has("TaskTemplate") ? spec.getAsJsonObject("TaskTemplate") : spec)
                .getAsJsonObject("ContainerSpec");
        // Only newer engines have all of its fields.
        container.remove("Privileges");
        return container.toString();
    }
}
