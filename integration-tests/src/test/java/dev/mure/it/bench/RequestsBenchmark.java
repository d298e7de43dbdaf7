package dev.mure.it.bench;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.cluster.NamespaceNetwork;
import dev.mure.it.cluster.TestImages;
import dev.mure.it.https.H2load;
import dev.mure.it.traffic.EngineHosts;
import dev.mure.it.traffic.MachineLoss;
import dev.mure.it.traffic.RequestLoad;
import dev.mure.it.traffic.RequestLoad.SlowRequest;
import dev.mure.it.traffic.ServiceLifecycle;
import dev.mure.it.traffic.ServiceLifecycle.Workload;
import dev.mure.it.traffic.Visitors;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.Network;
import dev.mure.v1.NodeState;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts failed requests to a published port on three hosts while the service is updated, scaled, drained and rolled
 * back and leaders are killed. With the process runtime, one request in fifty takes a second. With containers, the
 * agents are restarted too. With {@code --https}, h2load sends requests to a domain instead, as fast as it can.
 * With {@code --machine}, GETs go to a domain while one of the machines falls silent or reboots. Requires root, to give each node its own network namespace.
 */
final class RequestsBenchmark implements Benchmark {

    private static final List<String> NODES = List.of("a1", "a2", "a3");
    /** Together the clients of all nodes send 500 requests per second. */
    private static final int CLIENTS_PER_NODE = 6;
    /** The requests of one run of h2load, which keeps its connections for that long. */
    private static final int HTTPS_BATCH = 5_000;

    @Override
    public List<String> options() {
        return List.of("--rounds", "--runtime", "--https", "--machine");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws Exception {
        int httpsRequests = options.number("--https", 0);
        String machine = options.choice("--machine", "stays", "silent", "rebooted");
        if (!machine.equals("stays")) {
            return measureLoss(machine.equals("rebooted"), options.number("--rounds", 3));
        }
        return httpsRequests > 0 ? measureHttps(httpsRequests) : measurePublishedPort(options);
    }

    private static JsonObject measureLoss(boolean reboots, int rounds) throws Exception {
        Network network = NamespaceNetwork.create();
        try (ClusterHarness cluster =
                ClusterHarness.start(ClusterShape.of(3, 3), new AgentRuntime.Processes(), network)) {
            MachineLoss loss = new MachineLoss(cluster, network);
            loss.prepareShutdown("a3");
            loss.createService(3);
            long failed = 0;
            List<Double> seconds = new ArrayList<>();
            for (int round = 1; round <= rounds; round++) {
                try (Visitors visitors = new Visitors(cluster, network, "a1", MachineLoss.DOMAIN)) {
                    visitors.awaitResponses(20);
                    if (reboots) {
                        loss.shutDown("a3");
                    } else {
                        loss.silence("a3");
                    }
                    loss.awaitState("a3", NodeState.NODE_STATE_DOWN);
                    visitors.awaitResponses(50);
                    Visitors.Result result = visitors.stop();
                    failed += result.failed();
                    seconds.addAll(result.seconds());
                }
                network.heal();
                cluster.restore();
                cluster.cli().run("service", "update", "--force", "web").succeeded();
                BenchMain.progress("round " + round + " of " + rounds);
            }
            JsonObject json = new JsonObject();
            json.addProperty("measured", "GETs to a domain while a machine " + (reboots ? "reboots" : "falls silent"));
            json.addProperty("requests", seconds.size());
            json.addProperty("lost", failed);
            json.addProperty("over_5_s", seconds.stream().filter(time -> time >= 5).count());
            json.addProperty("slowest_ms", Math.round(1000 * Collections.max(seconds)));
            return json;
        }
    }

    /** Repeats the changes until that many requests have been sent. */
    private static JsonObject measureHttps(int requests) throws Exception {
        Network network = NamespaceNetwork.create();
        try (ClusterHarness cluster =
                ClusterHarness.start(ClusterShape.of(3, 3), new AgentRuntime.Processes(), network);
                ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
            ServiceLifecycle service = new ServiceLifecycle(cluster, Workload.HTTPS_PROCESS);
            service.create();
            String _ = service.awaitDomains(network);
            Path body = Files.writeString(cluster.directory().resolve("body"), "order");
            LongAdder sent = new LongAdder();
            LongAdder lost = new LongAdder();
            AtomicBoolean stopped = new AtomicBoolean();
            List<Future<?>> running = new ArrayList<>();
            for (String node : NODES) {
                for (String protocol : List.of("--h1", "--max-concurrent-streams=2")) {
                    List<String> command = new ArrayList<>(network.host("visitors").launcher());
                    // POST, because the proxy would retry a GET.
                    command.addAll(H2load.command(ServiceLifecycle.url(node), network.host(node).address() + ":443",
                            List.of(protocol, "--clients=2", "--requests=" + HTTPS_BATCH, "--data=" + body)));
                    running.add(clients.submit(() -> sendBatches(command, stopped, sent, lost)));
                }
            }
            long startNanos = System.nanoTime();
            int rounds = 0;
            try {
                for (; sent.sum() < requests && running.stream().noneMatch(Future::isDone); rounds++) {
                    service.applyChanges();
                    BenchMain.progress(sent + " requests, " + lost + " lost");
                }
            } finally {
                stopped.set(true);
            }
            for (Future<?> client : running) {
                client.get();
            }
            JsonObject json = new JsonObject();
            json.addProperty("measured", "failed HTTPS requests to a domain during cluster changes");
            json.addProperty("requests", sent.sum());
            json.addProperty("lost", lost.sum());
            json.addProperty("rounds", rounds);
            json.addProperty("took_s", TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos));
            return json;
        }
    }

    private static void sendBatches(List<String> command, AtomicBoolean stopped, LongAdder sent, LongAdder lost) {
        while (!stopped.get()) {
            H2load.Result batch = H2load.run(command);
            sent.add(HTTPS_BATCH);
            lost.add(HTTPS_BATCH - batch.succeeded());
            if (batch.succeeded() < HTTPS_BATCH) {
                BenchMain.progress(batch.output());
            }
        }
    }

    private static JsonObject measurePublishedPort(CommandLineOptions options) {
        int rounds = options.number("--rounds", 10);
        JsonObject json = new JsonObject();
        json.addProperty("measured", "failed requests to a published port during cluster changes");
        boolean containers = options.choice("--runtime", "process", "docker").equals("docker");
        EngineHosts hosts = new EngineHosts(NODES.toArray(String[]::new));
        AgentRuntime runtime = containers ? hosts.start() : new AgentRuntime.Processes();
        Network network = containers ? hosts.network() : NamespaceNetwork.create();
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(3, 3), runtime, network)) {
            TestImages.addTo(cluster);
            NavigableMap<Instant, String> steps = new TreeMap<>(Map.of(Instant.MIN, "creation"));
            ServiceLifecycle service = new ServiceLifecycle(cluster, containers ? Workload.CONTAINER : Workload.PROCESS,
                    step -> steps.put(Instant.now(), step));
            service.create();
            long startNanos = System.nanoTime();
            try (RequestLoad load = containers
                    ? RequestLoad.toRedis(network, 8080, NODES, CLIENTS_PER_NODE)
                    : RequestLoad.toHttp(8080, network, NODES, CLIENTS_PER_NODE)) {
                for (int round = 1; round <= rounds; round++) {
                    service.applyChanges();
                    if (containers) {
                        service.restartAgents();
                    }
                    BenchMain.progress("round " + round + " of " + rounds + " after "
                            + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos) + " s");
                }
                RequestLoad.Result result = load.stop();
                json.addProperty("requests", result.sent());
                json.addProperty("lost", result.lost());
                json.addProperty("slowest_ms", result.maxLatencyMillis());
                json.addProperty("took_s", TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos));
                result.slowest().forEach(request -> BenchMain.progress(describe(request, steps, network)));
                result.losses().forEach(BenchMain::progress);
            }
        }
        return json;
    }

    /**
     * @param steps the names of the steps, by their start
     */
    private static String describe(SlowRequest request, NavigableMap<Instant, String> steps, Network network) {
        String node = NODES.stream().filter(name -> request.address().startsWith(network.host(name).address() + ":"))
                .findFirst().orElseThrow();
        Collection<String> during = steps.subMap(steps.floorKey(request.start()), true,
                request.start().plusMillis(request.millis()), true).values();
        return "slow request to " + node + " at " + request.start() + ": " + request.millis() + " ms, of which "
                + request.connectMillis() + " ms to connect, during: " + String.join(", ", during);
    }
}
