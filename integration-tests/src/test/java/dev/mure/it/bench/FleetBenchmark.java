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
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureProcess;
import dev.mure.v1.IngressPort;
import dev.mure.v1.NodeView;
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
    private static final int SINGLE_NODE_KILLS = 3;
    private static final String UPDATED_SERVICE = "updated";
    private static final String MANAGER_HOST_IMAGE = "redis:3.0.6";
    private static final Duration IDLE_PERIOD = Duration.ofSeconds(10);
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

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
        try (ClusterHarness cluster = ClusterHarness.start(shape, new AgentRuntime.Processes());
                Fleet fleet = new Fleet(cluster)) {
            Run run = new Run(cluster, fleet, tasks, json);
            fleet.growTo(agents);
            run.deploy(options.has("--published"));
            long term = cluster.reader().cluster().getTerm();
            run.measureIdle();
            run.measureServiceList();
            if (Browser.isInstalled() && !options.has("--no-page")) {
                new UiMeasurements(cluster, "service-0").measure(json);
            }
            run.measureUpdate();
            for (int i = 1; i <= SINGLE_NODE_KILLS; i++) {
                run.killNodes("dead_node_" + i, 1);
            }
            run.killNodes("dead_tenth", agents / 10);
            run.report("elections_without_a_fault", cluster.reader().cluster().getTerm() - term);
            run.killLeader();
            run.killManagerHost();
        }
        return json;
    }

    private record Run(ClusterHarness cluster, Fleet fleet, int tasks, JsonObject json) {

        void deploy(boolean published) {
            ServiceSpec.Builder updated = Specs.service(UPDATED_SERVICE, "web:1", UPDATED_TASKS).toBuilder();
            updated.getUpdateBuilder().setParallelism(Share.newBuilder().setCount(PARALLELISM));
            if (published) {
                updated.getEndpointBuilder().addPorts(IngressPort.newBuilder().setTargetPort(80));
            }
            reportTime("all_started_s", () -> {
                cluster.control().create(updated.build());
                for (int i = 0; i < SERVICES - 1; i++) {
                    cluster.control().create(
                            Specs.service("service-" + i, "other:1", (tasks - UPDATED_TASKS + i) / (SERVICES - 1)));
                }
            }, () -> fleet.runningTasks() == tasks);
        }

        void measureIdle() throws IOException, InterruptedException {
            Thread.sleep(IDLE_PERIOD);
            long leader = cluster.leader().process().pid();
            CpuTime cpu = new CpuTime(leader);
            Thread.sleep(IDLE_PERIOD);
            reportRounded("rest_leader_cores", cpu.cores());
            report("leader_resident_mb", ProcessMemory.resident(leader) >> 10);
        }

        void measureServiceList() {
            Measurements times = new Measurements();
            for (int i = 0; i < 5; i++) {
                var listing = cluster.cli().run("service", "ls");
                listing.succeeded();
                times.add(listing.took());
            }
            reportRounded("service_ls_s", times.median());
        }

        void measureUpdate() {
            CpuTime cpu = new CpuTime(cluster.leader().process().pid());
            reportTime("update_s", () -> cluster.control().updateImage(UPDATED_SERVICE, "web:2"),
                    () -> fleet.runningTasks("web:2") == UPDATED_TASKS);
            reportRounded("update_leader_processor_s", cpu.used().toMillis() / 1e3);
        }

        void killNodes(String name, int count) {
            long startedBefore = fleet.startedTasks();
            long startNanos = System.nanoTime();
            long lost = fleet.kill(count);
            await(name).atMost(TIMEOUT).until(() -> fleet.startedTasks() > startedBefore);
            reportRounded(name + "_first_task_s", (System.nanoTime() - startNanos) / 1e9);
            await(name).atMost(TIMEOUT).until(() -> fleet.runningTasks() == tasks);
            reportRounded(name + "_tasks_elsewhere_s", (System.nanoTime() - startNanos) / 1e9);
            report(name + "_other_tasks_replaced", fleet.startedTasks() - startedBefore - lost);
        }

        /** Measures the heap last, because that pauses the leader long enough to trigger an election. */
        void killLeader() throws IOException, InterruptedException {
            ManagerNode leader = cluster.leader();
            long startedBefore = fleet.startedTasks();
            reportTime("killed_leader_all_back_s", leader::kill, fleet::isConnected);
            Thread.sleep(IDLE_PERIOD);
            report("killed_leader_tasks_replaced", fleet.startedTasks() - startedBefore);
            report("leader_heap_mb", ProcessMemory.afterCollection(cluster.leader().process().pid()).heap() >> 10);
        }

        /** Silences the leader and a real agent on its node, so that the leader's other agents reconnect at once. */
        void killManagerHost() {
            ManagerNode leader = cluster.awaitLeader();
            MureProcess agent = cluster.createUntracked("agent", leader.name(), List.of("--join", leader.address()));
            agent.start();
            cluster.processes().stream().filter(process -> !process.isAlive()).forEach(MureProcess::start);
            await("all managers and the new agent").atMost(TIMEOUT).until(this::managersAndTheirAgentAreReady);
            // The task is scheduled on the new agent, which has the fewest tasks.
            cluster.control().create(Specs.service("on-manager", MANAGER_HOST_IMAGE, 1));
            await("the task on the manager's node").atMost(TIMEOUT).until(() -> !cluster.taskProcesses().isEmpty());
            List<MureProcess> host = List.of(leader.process(), agent);
            long startedBefore = fleet.startedTasks();
            reportTime("dead_manager_host_task_elsewhere_s", () -> host.forEach(MureProcess::pause),
                    () -> fleet.runningTasks(MANAGER_HOST_IMAGE) == 1);
            report("dead_manager_host_other_tasks_replaced", fleet.startedTasks() - startedBefore - 1);
            host.forEach(MureProcess::kill);
        }

        private boolean managersAndTheirAgentAreReady() {
            List<NodeView> managers = cluster.reader().nodes().stream()
                    .filter(node -> node.getNode().hasManager()).toList();
            return managers.stream().allMatch(NodeView::getReachable)
                    && managers.stream().anyMatch(node -> node.getNode().hasSession());
        }

        private void reportTime(String name, Runnable action, Callable<Boolean> done) {
            long startNanos = System.nanoTime();
            action.run();
            await(name).atMost(TIMEOUT).until(done);
            reportRounded(name, (System.nanoTime() - startNanos) / 1e9);
        }

        private void reportRounded(String name, double value) {
            report(name, Measurements.rounded(value));
        }

        void report(String name, Number value) {
            json.addProperty(name, value);
            BenchMain.progress(name + ": " + json.get(name));
        }
    }
}
