package dev.mure.it.bench.everyday;

import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.HostImages;
import dev.mure.it.swarm.RealSwarm;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Reads and follows logs through Mure's CLI and its Docker API, beside Swarm and {@code docker logs}. Each service
 * exists twice: in Mure on its only agent, and in Swarm on its worker.
 */
final class LogOperations {

    private static final String MURE_NODE = RealSwarm.MANAGER;

    private final RealSwarm swarm;
    private final ClusterHarness cluster;
    private final Report report;
    /** For the slow operations. At the larger size they run once: the daemons have warmed up on the usual one. */
    private final Report longReport;
    private final Meter mureMeter;
    private final Meter swarmMeter;
    private final Meter engineMeter;
    private final Path output;

    private LogOperations(RealSwarm swarm, ClusterHarness cluster, Report report, Size size) {
        this.swarm = swarm;
        this.cluster = cluster;
        this.report = report;
        longReport = new Report(report.sizes(), size == Size.USUAL ? 1 : 0, report.json());
        long engine = swarm.engine(MURE_NODE).pid();
        mureMeter = new Meter(cluster.cli(), Map.of("manager", cluster.awaitLeader().process().pid(), "agent",
                cluster.agent(MURE_NODE).pid(), "engine", engine));
        swarmMeter =
                new Meter(cluster.cli(), Map.of("manager", engine, "engine", swarm.engine(RealSwarm.WORKER).pid()));
        engineMeter = new Meter(cluster.cli(), Map.of("engine", engine));
        output = cluster.directory().resolve("output");
    }

    static void measure(Report report) throws IOException {
        RealSwarm swarm = new RealSwarm();
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 1), swarm.start(), swarm.network())) {
            swarm.nodes().forEach(node -> HostImages.createBusybox(swarm.engine(node).api()));
            for (Size size : report.sizes()) {
                LogOperations operations = new LogOperations(swarm, cluster, report, size);
                operations.readOneTask(size.of(100_000));
                operations.startCommands();
                operations.follow(size.of(1_000));
                operations.readTenTasks(size.of(100_000));
            }
        }
    }

    private void readOneTask(int lines) throws IOException {
        Service service = create("one" + lines, 1, lines);
        longReport.add("logs_" + lines + "_lines", withPeers(service, "", this::read));
        report.add("logs_tail_100_of_" + lines, withEngine(service, "--tail 100"));
        // A fixed time, so that all get the same lines: those of the last 5 s, at 10,000 a second for the larger size.
        String since = type(docker(MURE_NODE) + " logs -t --tail " + lines / 20 + " " + service.containers.getFirst()
                + " | sed -n '1s/ .*//p'");
        longReport.add("logs_since_5s_of_" + lines, withEngine(service, "--since " + since));
    }

    /** Measures the start of the commands and one request, to subtract that from the short reads. */
    private void startCommands() throws IOException {
        report.add("logs_command_start", new Contest().add("mure", () -> mureMeter.run("mure secret ls -q"))
                .add("docker_logs", () -> engineMeter.run(docker(MURE_NODE) + " volume ls -q")));
    }

    /** Swarm may not finish this read, so it has a time limit, and its lines are counted instead of compared. */
    private void readTenTasks(int lines) throws IOException {
        Service service = create("ten" + lines, 10, lines / 10);
        String name = "logs_" + lines + "_lines_of_10_tasks";
        longReport.add(name, withEngine(service, ""));
        String command = "{ timeout " + (20 + lines / 15_000) + " " + docker(RealSwarm.MANAGER) + " service logs "
                + service.name + " || true; } >" + output;
        new Report(report.sizes(), 0, report.json()).add(name + "_on_swarm",
                new Contest().add("swarm", () -> swarmMeter.run(command)));
        report.json().addProperty(name + "_printed_by_swarm", type("wc -l <" + output));
    }

    private void follow(int linesPerSecond) throws IOException {
        Service service = create("follow" + linesPerSecond, 1, 0);
        String name = "logs_follow_" + linesPerSecond + "_lines_per_s";
        LogFollower follower = new LogFollower(cluster.directory(), linesPerSecond);
        longReport.add(name, withPeers(service, "--follow --tail 0", reader -> {
            String node = reader.meter == swarmMeter ? RealSwarm.WORKER : MURE_NODE;
            String pid = type(docker(node) + " inspect -f {{.State.Pid}} " + containers(node, service.name).getFirst());
            return follower.run(reader.name, reader.meter, reader.command, Path.of("/proc", pid, "fd/1"));
        }));
        report.json().add(name + "_delay", follower.delays());
    }

    /** @param containers those of Mure's tasks */
    private record Service(String name, List<String> containers) {}

    /** Creates a service in Mure and in Swarm, and waits until each task has written its lines. */
    private Service create(String name, int tasks, int lines) {
        String options = " service create -d --no-resolve-image --name " + name + " --replicas " + tasks
                + " --log-driver json-file --log-opt max-size=1g --stop-signal KILL";
        String writer = """
                /bin/busybox awk 'BEGIN { for (i = 1; i <= %d; i++) { printf "%%07d 10.0.0.7 - GET /products/4711\
                ?session=5f3a9c1e 200 1832 bytes in 12 ms (Mozilla/5.0 X11)\\n", i; fflush() } }'
                exec /bin/busybox sleep 100000""".formatted(lines);
        String command = " bb:1 /bin/busybox sh -c \"$WRITER\"";
        cluster.cli().with("WRITER", writer)
                .type("mure" + options + command + " && " + docker(RealSwarm.MANAGER) + options
                        + " --constraint node.role==worker" + command)
                .succeeded();
        for (String node : swarm.nodes()) {
            CommandWaits.awaiting("the tasks have written their logs").atMost(Duration.ofMinutes(5))
                    .pollInterval(Duration.ofSeconds(1)).until(() -> containers(node, name).stream()
                            .filter(id -> lines == 0 || type(docker(node) + " logs --tail 1 " + id)
                                    .startsWith("%07d".formatted(lines)))
                            .count() == tasks);
        }
        return new Service(name, containers(MURE_NODE, name));
    }

    private List<String> containers(String node, String service) {
        return type(docker(node) + " ps -q --filter 'name=" + service + "[.]'").lines().toList();
    }

    /** One way to read a service's log. */
    private record Reader(String name, Meter meter, String command) {}

    private interface Operation {
        Cost run(Reader reader) throws IOException;
    }

    private Contest withEngine(Service service, String options) {
        Contest contest = withMure(service, options, this::read);
        Reader engine = engineReader(service, options);
        return contest.add(engine.name, () -> read(engine));
    }

    private Contest withPeers(Service service, String options, Operation operation) {
        Reader engine = engineReader(service, options);
        Reader peer = new Reader("swarm", swarmMeter,
                docker(RealSwarm.MANAGER) + " service logs " + options + " " + service.name);
        return withMure(service, options, operation).add(engine.name, () -> operation.run(engine))
                .addOnce(peer.name, () -> operation.run(peer));
    }

    private Contest withMure(Service service, String options, Operation operation) {
        Contest contest = new Contest();
        Map<String, String> programs = new LinkedHashMap<>();
        programs.put("mure", "mure");
        programs.put("docker_on_mure",
                DockerEngine.client() + " -H unix://" + cluster.leader().socket());
        programs.forEach((name, program) -> contest.add(name, () -> operation
                .run(new Reader(name, mureMeter, program + " service logs " + options + " " + service.name))));
        return contest;
    }

    private Reader engineReader(Service service, String options) {
        return new Reader("docker_logs", engineMeter, "for id in " + String.join(" ", service.containers) + "; do "
                + docker(MURE_NODE) + " logs " + options + " $id; done");
    }

    /** The result ignores prefixes and the order, in which only Mure merges several tasks. */
    private Cost read(Reader reader) throws IOException {
        Cost cost = reader.meter.run(reader.command + " >" + output);
        try (Stream<String> lines = Files.lines(output)) {
            return cost.withResult(lines.mapToLong(line -> line.substring(line.indexOf('|') + 1).strip().hashCode())
                    .summaryStatistics().toString());
        }
    }

    private String docker(String node) {
        return DockerEngine.client() + " -H " + swarm.address(node);
    }

    private String type(String line) {
        return cluster.cli().type(line).succeeded().strip();
    }
}
