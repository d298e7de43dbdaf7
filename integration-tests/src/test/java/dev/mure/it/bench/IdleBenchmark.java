package dev.mure.it.bench;

import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.Specs;
import dev.mure.it.bench.nomad.NomadCluster;
import dev.mure.it.cluster.CpuTime;
import dev.mure.it.cluster.ProcessMemory;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.EngineApi;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.SystemCommand;
import dev.mure.v1.ServiceView;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Measures the memory and CPU usage of idle managers and an idle agent, with one task and with many. For comparison it
 * concurrently measures two engines with the same number of containers: a standalone engine and the only manager of a
 * Docker Swarm. If Nomad is installed, it also measures three servers and a client with as many plain processes.
 * Last, it measures Mure alone with stacks.
 */
final class IdleBenchmark implements Benchmark {

    private static final String IMAGE = "redis:3.0.6";
    private static final String AGENT = "a1";
    private static final String STANDALONE = "alone";
    private static final String SWARM = "swarm";

    @Override
    public List<String> options() {
        return List.of("--tasks", "--stacks", "--seconds", "--election-ms");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws IOException, InterruptedException {
        DockerEngine.unavailableReason().ifPresent(reason -> {
            throw new IllegalArgumentException("rest: " + reason);
        });
        Duration period = Duration.ofSeconds(options.number("--seconds", 60));
        JsonObject json = new JsonObject();
        json.addProperty("measured", "resident memory and CPU usage when idle");
        EngineHosts hosts = new EngineHosts(AGENT, STANDALONE, SWARM);
        AgentRuntime runtime = hosts.start();
        int electionTimeoutMillis = options.number("--election-ms", 600);
        json.addProperty("election_timeout_ms", electionTimeoutMillis);
        ClusterShape shape = ClusterShape.of(3, 1).withElectionTimeout(Duration.ofMillis(electionTimeoutMillis));
        try (ClusterHarness cluster = ClusterHarness.start(shape, runtime, hosts.network());
                NomadCluster nomad = NomadCluster.startIfInstalled(BenchMain::progress).orElse(null)) {
            DockerEngine swarm = hosts.engine(SWARM);
            docker(swarm, "swarm init --advertise-addr " + hosts.network().host(SWARM).address());
            docker(swarm, "service create --detach --no-resolve-image --name redis --replicas 0 " + IMAGE);
            cluster.cli().run("service", "create", "--name", "redis", "--replicas", "0", IMAGE).succeeded();
            EngineApi standalone = hosts.engine(STANDALONE).api();
            int running = 0;
            for (int tasks : List.of(1, options.number("--tasks", 50))) {
                for (; running < tasks; running++) {
                    standalone.start(standalone.create(IMAGE));
                }
                docker(swarm, "service scale --detach redis=" + tasks);
                await("the swarm's tasks").atMost(Duration.ofMinutes(3))
                        .until(() -> docker(swarm, "ps --quiet").lines().count() == tasks);
                cluster.cli().run("service", "scale", "redis=" + tasks).succeeded();

                Map<String, Long> processes = mureProcesses(cluster, hosts);
                processes.put("dockerd_alone", hosts.engine(STANDALONE).pid());
                processes.put("dockerd_with_swarm", swarm.pid());
                if (nomad != null) {
                    nomad.runTasks(tasks);
                    processes.put("nomad_leader", nomad.leaderPid());
                    processes.put("nomad_follower", nomad.followerPid());
                    processes.put("nomad_client", nomad.clientPid());
                }
                json.add("tasks_" + tasks, measure(processes, period));
                BenchMain.progress(tasks + " tasks: " + json.get("tasks_" + tasks));
            }
            cluster.cli().run("service", "rm", "redis").succeeded();
            int stacks = options.number("--stacks", 8);
            deployStacks(cluster, stacks);
            json.add("stacks_" + stacks, measure(mureProcesses(cluster, hosts), period));
        }
        return json;
    }

    private static Map<String, Long> mureProcesses(ClusterHarness cluster, EngineHosts hosts) {
        Map<String, Long> processes = new LinkedHashMap<>();
        processes.put("leader", cluster.leader().process().pid());
        processes.put("follower", cluster.follower().process().pid());
        processes.put("agent", cluster.agent(AGENT).pid());
        processes.put("dockerd_under_mure", hosts.engine(AGENT).pid());
        return processes;
    }

    private static void deployStacks(ClusterHarness cluster, int count) {
        for (int i = 0; i < count; i++) {
            String name = "app-" + i;
            FleetWorkload.deployStack(cluster.control(), name,
                    List.of(Specs.service(name + "_web", IMAGE, 1), Specs.service(name + "_cache", IMAGE, 1)));
        }
        await("the stacks' tasks").atMost(Duration.ofMinutes(3)).pollInterval(Duration.ofSeconds(1)).until(
                () -> cluster.control().services().stream().mapToInt(ServiceView::getRunningTasks).sum() == 2 * count);
    }

    /** Lets the processes settle for {@code period}, then measures them for the same time. */
    private static JsonObject measure(Map<String, Long> processes, Duration period)
            throws IOException, InterruptedException {
        Thread.sleep(period);
        List<Map.Entry<String, CpuTime>> cpuTimes = processes.entrySet().stream()
                .map(process -> Map.entry(process.getKey(), new CpuTime(process.getValue())))
                .toList();
        Thread.sleep(period);
        JsonObject json = new JsonObject();
        cpuTimes.forEach(time -> json.addProperty(time.getKey() + "_percent_of_a_core",
                Measurements.rounded(100 * time.getValue().cores())));
        for (Map.Entry<String, Long> process : processes.entrySet()) {
            json.addProperty(process.getKey() + "_mb", ProcessMemory.resident(process.getValue()) >> 10);
        }
        return json;
    }

    private static String docker(DockerEngine engine, String arguments) {
        return SystemCommand.run(Stream.concat(
                Stream.of(DockerEngine.client().toString(), "--host", "unix://" + engine.socket()),
                Stream.of(arguments.split(" "))).toList());
    }
}
