package dev.mure.it.bench;

import com.google.gson.JsonObject;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.HostImages;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.it.traffic.Visitors;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.SystemCommand;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Measures a start-first update whose image must be pulled, has a health check with Docker's defaults, and needs time
 * to start: from the start of the command until the update has completed. Docker Swarm then does the same on the same
 * engines. Every update pulls a layer that no engine has.
 */
final class RealisticUpdate {

    private static final List<String> NODES = List.of("a1", "a2", "a3");
    private static final String FIRST_NODE = NODES.getFirst();
    private static final int REPLICAS = 6;
    private static final int LAYER_MEGABYTES = 30;
    private static final int MEGABITS_PER_SECOND = 20;
    private static final int START_SECONDS = 2;
    private static final int FIRST_BATCH_SECONDS = 5;
    private static final int MONITOR_SECONDS = 5;
    private static final double FLOOR_SECONDS = LAYER_MEGABYTES * 8.0 / MEGABITS_PER_SECOND + REPLICAS * START_SECONDS
            + FIRST_BATCH_SECONDS + MONITOR_SECONDS;
    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final String DOMAIN = "shop.test";
    private static final String CREATE = "service create --quiet --name shop --replicas " + REPLICAS
            + " --update-order start-first --update-monitor " + MONITOR_SECONDS + "s";
    private static final String DOCKERFILE = """
            FROM busybox:latest
            COPY www /www
            HEALTHCHECK CMD wget -q -Y off -O /dev/null http://127.0.0.1/
            CMD trap exit TERM; busybox sleep %d; httpd -f -h /www & wait
            """.formatted(START_SECONDS);

    private final EngineHosts hosts;
    private final ClusterHarness cluster;
    private final JsonObject json = new JsonObject();
    private int releases;
    private long requests;
    private long failedRequests;

    private RealisticUpdate(EngineHosts hosts, ClusterHarness cluster) {
        this.hosts = hosts;
        this.cluster = cluster;
    }

    static JsonObject run(int rounds, boolean withSwarm) throws IOException, InterruptedException {
        EngineHosts hosts = new EngineHosts(NODES.toArray(String[]::new));
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(3, NODES.size()),
                hosts.start(DockerEngine.Trait.DEFAULT_BRIDGE), hosts.network())) {
            SlowRegistry.start(hosts.network(), NODES, MEGABITS_PER_SECOND, cluster.directory());
            HostImages.createImagesForManual(hosts.engine(FIRST_NODE).api());
            return new RealisticUpdate(hosts, cluster).measure(rounds, withSwarm);
        }
    }

    private JsonObject measure(int rounds, boolean withSwarm) throws IOException, InterruptedException {
        json.addProperty("measured", "start-first update of " + REPLICAS + " replicas with a pull and a health check:"
                + " command starts -> update completed");
        json.addProperty("engine", hosts.engine(FIRST_NODE).api().version());
        String firstImage = pushRelease(0);
        mure(CREATE + " --domain name=" + DOMAIN + ",target=80,tls=off " + firstImage);
        CommandWaits.awaiting("the domain is served")
                .until(() -> hosts.httpStatus(FIRST_NODE, cluster.httpPort(), DOMAIN) == 200);
        Measurements updates = new Measurements();
        for (int round = 0; round < rounds; round++) {
            updates.add(updateMure("--image " + pushRelease(LAYER_MEGABYTES)).seconds());
        }
        updates.describe(json);
        json.addProperty("floor_s", FLOOR_SECONDS);
        json.addProperty("ratio_to_floor", Measurements.rounded(updates.median() / FLOOR_SECONDS));
        measureSingleReplica(rounds);
        json.addProperty("requests", requests);
        json.addProperty("failed_requests", failedRequests);
        mure("service rm shop");
        if (withSwarm) {
            measureSwarm(firstImage, updates.median());
        }
        return json;
    }

    /** The proxy holds requests while the only task is replaced, so the slowest one shows the downtime. */
    private void measureSingleReplica(int rounds) throws IOException, InterruptedException {
        mure("service update --quiet --replicas 1 --update-order stop-first shop");
        Measurements downtimes = new Measurements();
        for (int round = 0; round < rounds; round++) {
            downtimes.add(updateMure("--force").slowestRequestSeconds());
        }
        downtimes.describe(json, "stop_first_downtime_");
    }

    private record Update(double seconds, double slowestRequestSeconds) {}

    private Update updateMure(String flags) throws IOException, InterruptedException {
        try (Visitors visitors = new Visitors(cluster, hosts.network(), FIRST_NODE, DOMAIN)) {
            visitors.awaitResponses(10);
            double seconds = time("Mure " + flags, () -> mure("service update --quiet " + flags + " shop"));
            Visitors.Result result = visitors.stop();
            requests += result.seconds().size();
            failedRequests += result.failed();
            return new Update(seconds, result.seconds().getFirst());
        }
    }

    private void measureSwarm(String firstImage, double mureSeconds) throws IOException {
        String address = hosts.network().host(FIRST_NODE).address();
        // A long heartbeat period, so that a busy host does not get a node marked down.
        docker(FIRST_NODE, "swarm init --dispatcher-heartbeat 30s --advertise-addr " + address);
        String token = docker(FIRST_NODE, "swarm join-token -q worker");
        for (String node : NODES.subList(1, NODES.size())) {
            docker(node, "swarm join --token " + token + " " + address);
        }
        docker(FIRST_NODE, CREATE + " --health-interval 1s --health-start-period 1m " + firstImage);
        json.addProperty("swarm_1s_interval_s", Measurements.rounded(updateSwarm("--health-interval 1s")));
        // Zero returns to the image's settings.
        double seconds = updateSwarm("--health-interval 0s --health-start-period 0s");
        json.addProperty("swarm_s", Measurements.rounded(seconds));
        json.addProperty("swarm_to_mure", Measurements.rounded(seconds / mureSeconds));
    }

    /** Does not let Docker's client wait, because it adds a monitor time of its own. */
    private double updateSwarm(String flags) throws IOException {
        String image = pushRelease(LAYER_MEGABYTES);
        return time("Swarm " + flags, () -> {
            docker(FIRST_NODE, "service update --detach " + flags + " --image " + image + " shop");
            for (String state : List.of("updating", "completed")) {
                CommandWaits.awaiting("Swarm's update is " + state).atMost(TIMEOUT).pollInterval(Duration.ofMillis(500))
                        .until(() -> docker(FIRST_NODE, "service inspect shop").contains("\"State\": \"" + state));
            }
        });
    }

    private static double time(String name, Runnable update) {
        long startNanos = System.nanoTime();
        update.run();
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        BenchMain.progress(name + ": " + Measurements.rounded(seconds) + " s, load average "
                + Measurements.rounded(ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage()));
        return seconds;
    }

    /** Returns a new image with an incompressible layer, which only the registry has. */
    private String pushRelease(int megabytes) throws IOException {
        releases++;
        String image = SlowRegistry.NAME + "/shop:" + releases;
        Path context = cluster.directory().resolve("build");
        Path www = Files.createDirectories(context.resolve("www"));
        byte[] content = new byte[megabytes * 1_000_000];
        ThreadLocalRandom.current().nextBytes(content);
        Files.write(www.resolve("content"), content);
        Files.writeString(www.resolve("index.html"), image);
        Files.writeString(context.resolve("Dockerfile"), DOCKERFILE);
        docker(FIRST_NODE, "build --quiet --tag " + image + " " + context);
        docker(FIRST_NODE, "push " + image);
        docker(FIRST_NODE, "rmi " + image);
        return image;
    }

    private void mure(String commandLine) {
        cluster.cli().start(commandLine.split(" ")).await(TIMEOUT).succeeded();
    }

    private String docker(String node, String commandLine) {
        // BuildKit's cache would keep the new layer on the node that builds it.
        List<String> command = new ArrayList<>(
                List.of("env", "DOCKER_BUILDKIT=0", DockerEngine.client().toString(), "--host",
                        "unix://" + hosts.engine(node).socket()));
        command.addAll(List.of(commandLine.split(" ")));
        return SystemCommand.run(command);
    }
}
