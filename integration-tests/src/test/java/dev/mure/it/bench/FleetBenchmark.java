package dev.mure.it.bench;

import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.Specs;
import dev.mure.it.browser.Browser;
import dev.mure.it.cluster.CpuTime;
import dev.mure.it.cluster.ProcessMemory;
import dev.mure.it.fleet.Fleet;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.LocalCluster;
import dev.mure.lab.ManagerNode;
import dev.mure.v1.IngressPort;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Share;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;

/**
 * Measures three real managers with a fleet of simulated nodes: while idle, with the web UI open, during a rolling
 * update, and when the leader or nodes die. One of the 200 services has 1,000 tasks; the others share the rest.
 */
final class FleetBenchmark implements Benchmark {

    private static final int SERVICES = 200;
    private static final int UPDATED_TASKS = 1_000;
    private static final int PARALLELISM = 20;
    /**
     * Number of nodes to kill one at a time. Several samples are needed because the recovery time depends on when the
     * last heartbeat was sent.
     */
    private static final int DEAD_NODES = 3;
    private static final String UPDATED = "updated";
    private static final Duration REST = Duration.ofSeconds(10);
    private static final Duration LIMIT = Duration.ofMinutes(5);

    @Override
    public List<String> options() {
        return List.of("--agents", "--tasks");
    }

    @Override
    public List<String> flags() {
        return List.of("--published", "--no-page");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws IOException, InterruptedException {
        int agents = options.number("--agents", 100);
        int tasks = options.number("--tasks", 20 * agents);
        if (agents < 10 || tasks < UPDATED_TASKS) {
            throw new IllegalArgumentException("a fleet has at least 10 agents and " + UPDATED_TASKS + " tasks");
        }
        JsonObject json = new JsonObject();
        json.addProperty("measured", "three managers with simulated nodes");
        json.addProperty("agents", agents);
        json.addProperty("tasks", tasks);
        // Linux divides CPU time evenly among sessions. Without a session per process, a manager's single GC thread
        // would queue behind the threads of all processes.
        ClusterShape shape = ClusterShape.of(3, 0).with(Set.of(ClusterShape.Equipment.SESSION));
        try (LocalCluster cluster = LocalCluster.start(shape, new AgentRuntime.Processes());
                Fleet fleet = new Fleet(cluster)) {
            Run run = new Run(cluster, fleet, tasks, json);
            fleet.growTo(agents);
            run.deploy(options.has("--published"));
            long term = cluster.reader().cluster().getTerm();
            run.rest();
            run.list();
            if (Browser.isInstalled() && !options.has("--no-page")) {
                new UiMeasurements(cluster, "service-0").measure(json);
            }
            run.update();
            for (int i = 1; i <= DEAD_NODES; i++) {
                run.killNodes("dead_node_" + i, 1);
            }
            run.killNodes("dead_tenth", agents / 10);
            run.count("elections_without_a_fault", cluster.reader().cluster().getTerm() - term);
            run.killLeader();
        }
        return json;
    }

    private record Run(LocalCluster cluster, Fleet fleet, int tasks, JsonObject json) {

        void deploy(boolean published) {
            ServiceSpec.Builder updated = Specs.service(UPDATED, "web:1", UPDATED_TASKS).toBuilder();
            updated.getUpdateBuilder().setParallelism(Share.newBuilder().setCount(PARALLELISM));
            if (published) {
                updated.getEndpointBuilder().addPorts(IngressPort.newBuilder().setTargetPort(80));
            }
            time("all_started_s", () -> {
                cluster.control().create(updated.build());
                for (int i = 0; i < SERVICES - 1; i++) {
                    cluster.control().create(
                            Specs.service("service-" + i, "other:1", (tasks - UPDATED_TASKS + i) / (SERVICES - 1)));
                }
            }, () -> fleet.running() == tasks);
        }

        void rest() throws IOException, InterruptedException {
            Thread.sleep(REST);
            long leader = cluster.leader().process().pid();
            CpuTime processor = new CpuTime(leader);
            Thread.sleep(REST);
            note("rest_leader_cores", processor.cores());
            count("leader_resident_mb", ProcessMemory.resident(leader) >> 10);
        }

        void list() {
            Measurements times = new Measurements();
            for (int i = 0; i < 5; i++) {
                var listing = cluster.cli().run("service", "ls");
                listing.succeeded();
                times.add(listing.took());
            }
            note("service_ls_s", times.median());
        }

        void update() {
            CpuTime processor = new CpuTime(cluster.leader().process().pid());
            time("update_s", () -> cluster.control().updateImage(UPDATED, "web:2"),
                    () -> fleet.running("web:2") == UPDATED_TASKS);
            note("update_leader_processor_s", processor.used().toMillis() / 1e3);
        }

        void killNodes(String name, int count) {
            long started = fleet.started();
            long begun = System.nanoTime();
            time(name + "_first_task_s", () -> fleet.kill(count), () -> fleet.started() > started);
            await(name).atMost(LIMIT).until(() -> fleet.running() == tasks);
            note(name + "_tasks_elsewhere_s", (System.nanoTime() - begun) / 1e9);
        }

        /** Measures the heap last, because that pauses the leader long enough to trigger an election. */
        void killLeader() throws IOException, InterruptedException {
            ManagerNode leader = cluster.leader();
            long started = fleet.started();
            time("killed_leader_all_back_s", leader::kill, fleet::isAttached);
            Thread.sleep(REST);
            count("killed_leader_tasks_replaced", fleet.started() - started);
            count("leader_heap_mb", ProcessMemory.afterCollection(cluster.leader().process().pid()).heap() >> 10);
        }

        private void time(String name, Runnable cause, Callable<Boolean> done) {
            long begun = System.nanoTime();
            cause.run();
            await(name).atMost(LIMIT).until(done);
            note(name, (System.nanoTime() - begun) / 1e9);
        }

        private void note(String name, double figure) {
            count(name, Measurements.rounded(figure));
        }

        void count(String name, Number figure) {
            json.addProperty(name, figure);
            BenchMain.progress(name + ": " + json.get(name));
        }
    }
}
