package dev.mure.it.bench;

import static dev.mure.it.bench.FleetWorkload.UPDATED_TASKS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.ObservedService;
import dev.mure.it.Specs;
import dev.mure.it.browser.Browser;
import dev.mure.it.cluster.CpuTime;
import dev.mure.it.cluster.PreviousVersion;
import dev.mure.it.cluster.ProcessMemory;
import dev.mure.it.fleet.Fleet;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.Distribution;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.MureProcess;
import dev.mure.lab.Network;
import dev.mure.v1.ListStacksRequest;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.NodeView;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.Task;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

/**
 * Measures three real managers with a fleet of simulated nodes: while idle, with the web UI open, during a rolling
 * update, and when the leader or nodes die.
 */
final class FleetBenchmark implements Benchmark {

    private static final int LEADER_SESSIONS_PERCENT = 80;
    /**
     * Number of nodes to kill one at a time. Several samples are needed because the recovery time depends on when the
     * last heartbeat was sent.
     */
    private static final int SINGLE_NODE_KILLS = 3;
    private static final String UPDATED_SERVICE = FleetWorkload.serviceName(0);
    private static final String MANAGER_HOST_IMAGE = "redis:3.0.6";
    private static final Duration IDLE_PERIOD = Duration.ofSeconds(10);
    /** Time for the tasks of a node that was marked down to start elsewhere. */
    private static final Duration SETTLING_PERIOD = Duration.ofSeconds(5);
    /** Counting the tasks of a large fleet takes CPU time from it. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    @Override
    public List<String> options() {
        return List.of("--agents", "--tasks", "--only", "--rounds");
    }

    @Override
    public List<String> flags() {
        return List.of("--stacks", "--one-network", "--beside-plain", "--published", "--no-page", "--busy",
                "--previous");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws IOException, InterruptedException {
        int agents = options.number("--agents", 100);
        int tasks = options.number("--tasks", 20 * agents);
        if (agents < 10 || tasks < UPDATED_TASKS) {
            throw new IllegalArgumentException("a fleet has at least 10 agents and " + UPDATED_TASKS + " tasks");
        }
        Scenario scenario = new Scenario(agents, tasks, options.choice("--only", "all", "update", "leader-host"),
                options.number("--rounds", 1));
        JsonObject json = new JsonObject();
        json.addProperty("measured", "three managers with simulated nodes");
        json.addProperty("agents", agents);
        json.addProperty("tasks", tasks);
        FleetWorkload workload = workload(options);
        measure(Distribution.ofThisBuild(), workload, scenario, options, json);
        if (options.has("--beside-plain")) {
            BenchMain.progress("The same without networks");
            JsonObject plain = new JsonObject();
            measure(Distribution.ofThisBuild(), FleetWorkload.PLAIN, scenario, options, plain);
            json.add("plain", plain);
        }
        if (options.has("--previous")) {
            BenchMain.progress("The same with the managers of the previous release");
            JsonObject previous = new JsonObject();
            measure(PreviousVersion.distribution(PreviousVersion.commit()), workload, scenario, options,
                    previous);
            json.add("previous", previous);
        }
        return json;
    }

    private static FleetWorkload workload(CommandLineOptions options) {
        if (!options.has("--one-network")) {
            return options.has("--stacks") ? FleetWorkload.STACKS : FleetWorkload.PLAIN;
        }
        if (options.has("--stacks")) {
            throw new IllegalArgumentException("--stacks and --one-network exclude each other");
        }
        return FleetWorkload.ONE_NETWORK;
    }

    private static void measure(Distribution managers, FleetWorkload workload, Scenario scenario,
            CommandLineOptions options, JsonObject json) throws IOException, InterruptedException {
        // Linux divides CPU time evenly among sessions. Without a session per process, a manager's single GC thread
        // would queue behind the threads of all processes.
        ClusterShape shape = ClusterShape.of(3, 0).with(Set.of(ClusterShape.Equipment.SESSION));
        try (ClusterHarness cluster =
                ClusterHarness.start(shape, new AgentRuntime.Processes(), new Network.Loopback(), managers);
                Fleet fleet = new Fleet(cluster)) {
            Run run = new Run(cluster, fleet, scenario.tasks(), json);
            fleet.growTo(scenario.agents());
            BenchMain.progress("All nodes have joined");
            long term = cluster.reader().cluster().getTerm();
            run.deploy(workload, options.has("--published"));
            if (scenario.includes("idle")) {
                run.measureIdle();
                run.measureServiceList();
                if (Browser.isInstalled() && !options.has("--no-page")) {
                    new UiMeasurements(cluster, FleetWorkload.serviceName(1)).measure(json);
                }
            }
            if (scenario.includes("update")) {
                run.measureUpdate("update", "web:2");
                // With a digest, so that nodes are told to pull ahead.
                run.measureUpdate("second_update", "web:3@sha256:" + "3".repeat(64));
            }
            if (scenario.includes("workers")) {
                for (int i = 1; i <= SINGLE_NODE_KILLS; i++) {
                    run.killNodes("dead_node_" + i, 1);
                }
                run.killNodes("dead_tenth", scenario.agents() / 10);
            }
            run.report("elections_without_a_fault", cluster.reader().cluster().getTerm() - term);
            if (scenario.includes("leader")) {
                run.killLeader();
            }
            if (scenario.includes("leader-host")) {
                for (int round = 1; round <= scenario.rounds(); round++) {
                    run.killLeaderHost(round, options.has("--busy"));
                }
            }
        }
    }

    private record Scenario(int agents, int tasks, String only, int rounds) {

        boolean includes(String part) {
            return only.equals("all") || only.equals(part);
        }
    }

    private record Run(ClusterHarness cluster, Fleet fleet, int tasks, JsonObject json) {

        void deploy(FleetWorkload workload, boolean published) {
            measureChange("all_started", tasks, () -> workload.deploy(cluster.control(), tasks, published),
                    () -> fleet.runningTasks() >= tasks);
            report("nodes_with_tasks", fleet.nodesWithTasks());
            // An update would otherwise become a part of its stack's first deployment.
            await("the stacks").atMost(TIMEOUT).pollInterval(Duration.ofSeconds(1)).until(() -> cluster.control()
                    .control().listStacks(ListStacksRequest.getDefaultInstance()).getStacksList().stream()
                    .allMatch(stack -> stack.getState() == RolloutState.ROLLOUT_STATE_COMPLETED));
        }

        /** The CPU times include the reports that the managers process after the last task has started. */
        private void measureChange(String name, int newTasks, Runnable change, Callable<Boolean> done) {
            CpuTime leader = new CpuTime(cluster.leader().process().pid());
            List<CpuTime> managers =
                    cluster.managers().stream().map(manager -> new CpuTime(manager.process().pid())).toList();
            CpuTime nodes = new CpuTime(ProcessHandle.current().pid());
            long startedBefore = fleet.startedTasks();
            long messagesBefore = fleet.routeMessages();
            reportTime(name + "_s", change, done);
            await(name).atMost(TIMEOUT).pollDelay(Duration.ZERO).pollInterval(Duration.ofSeconds(1)).until(
                    () -> cluster.control().services().stream().mapToLong(ServiceView::getRunningTasks).sum() == tasks);
            reportRounded(name + "_leader_processor_s", leader.used().toMillis() / 1e3);
            reportRounded(name + "_managers_processor_s",
                    managers.stream().mapToLong(cpu -> cpu.used().toMillis()).sum() / 1e3);
            reportRounded(name + "_nodes_processor_s", nodes.used().toMillis() / 1e3);
            report(name + "_other_tasks_replaced", fleet.startedTasks() - startedBefore - newTasks);
            report(name + "_route_messages_per_node", (fleet.routeMessages() - messagesBefore) / fleet.size());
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

        /** The first update also pays for compiling the code of updates, in all three managers. */
        void measureUpdate(String name, String image) {
            measureChange(name, UPDATED_TASKS, () -> cluster.control().updateImage(UPDATED_SERVICE, image),
                    () -> fleet.runningTasks(image) == UPDATED_TASKS);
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

        /** Silences the leader, which holds most sessions, and a real agent on its node. */
        void killLeaderHost(int round, boolean busy) throws IOException, InterruptedException {
            cluster.processes().stream().filter(process -> !process.isAlive()).forEach(MureProcess::start);
            await("all managers").atMost(TIMEOUT).until(() -> managers().stream().allMatch(NodeView::getReachable));
            ManagerNode leader = cluster.awaitLeader();
            MureProcess agent = cluster.createUntracked("agent", leader.name(), List.of("--join", leader.address()));
            agent.start();
            await("the new agent").atMost(TIMEOUT).until(() -> managers().stream().map(NodeView::getNode)
                    .anyMatch(node -> node.getName().equals(leader.name())
                            && node.getState() == NodeState.NODE_STATE_READY
                            && node.hasSession() && node.getSession().getLostClockMillis() == 0));
            ObservedService service = new ObservedService(cluster, "on-manager-" + round);
            startOnLeader(service);
            fleet.gatherSessions(leader, fleet.size() * LEADER_SESSIONS_PERCENT / 100);
            checkStartingState(leader, service);

            String name = "dead_leader_host_" + round;
            report(name + "_sessions", fleet.sessionsOn(leader));
            List<MureProcess> host = List.of(leader.process(), agent);
            long startedBefore = fleet.startedTasks();
            long attemptsBefore = fleet.attempts();
            try (BusyProcesses _ = new BusyProcesses(busy ? 1 : 0)) {
                long startNanos = System.nanoTime();
                host.forEach(MureProcess::pause);
                CompletableFuture<Void> replaced = CompletableFuture.runAsync(() -> reportTime(
                        name + "_task_elsewhere_s", startNanos,
                        () -> fleet.runningTasks(MANAGER_HOST_IMAGE) == round));
                reportTime(name + "_all_back_s", startNanos, () -> fleet.hasLeft(leader));
                replaced.join();
                Thread.sleep(SETTLING_PERIOD);
            }
            report(name + "_attempts", fleet.attempts() - attemptsBefore);
            report(name + "_other_tasks_replaced", fleet.startedTasks() - startedBefore - 1);
            host.forEach(MureProcess::kill);
            // The task's shell stops its child, which SIGKILL would leave behind.
            cluster.taskProcesses().values().stream().flatMap(Set::stream)
                    .forEach(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroy));
        }

        /** The new agent need not be the only node without tasks. Removing the constraint leaves the task running. */
        private void startOnLeader(ObservedService service) {
            ServiceSpec spec = Specs.service(service.name(), MANAGER_HOST_IMAGE, 1);
            ServiceSpec.Builder pinned = spec.toBuilder();
            pinned.getTaskBuilder().getPlacementBuilder().addConstraints("node.id==" + leaderNode().getId());
            cluster.control().create(pinned.build());
            service.awaitRunning(1, 1);
            cluster.control().update(service.name(), _ -> spec);
        }

        private Node leaderNode() {
            return managers().stream().filter(NodeView::getLeader).findFirst().orElseThrow().getNode();
        }

        /** Fails unless the manager still leads, and its node runs the service's first and only task. */
        private void checkStartingState(ManagerNode leader, ObservedService service) {
            Node node = leaderNode();
            assertThat(node.getName()).as("the leader before the fault").isEqualTo(leader.name());
            List<Task> tasks = service.tasks();
            assertThat(tasks).as("the task must not be replaced before the fault").hasSize(1);
            assertThat(tasks.getFirst().getNodeId()).as("the task must be placed on %s", node.getName())
                    .isEqualTo(node.getId());
        }

        private List<NodeView> managers() {
            return cluster.reader().nodes().stream().filter(node -> node.getNode().hasManager()).toList();
        }

        private void reportTime(String name, Runnable action, Callable<Boolean> done) {
            long startNanos = System.nanoTime();
            action.run();
            reportTime(name, startNanos, done);
        }

        private void reportTime(String name, long startNanos, Callable<Boolean> done) {
            await(name).atMost(TIMEOUT).pollInterval(POLL_INTERVAL).until(done);
            reportRounded(name, (System.nanoTime() - startNanos) / 1e9);
        }

        private void reportRounded(String name, double value) {
            report(name, Measurements.rounded(value));
        }

        synchronized void report(String name, Number value) {
            json.addProperty(name, value);
            BenchMain.progress(name + ": " + json.get(name));
        }
    }
}
