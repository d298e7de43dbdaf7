package dev.mure.it.bench;

import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.cluster.CpuTime;
import dev.mure.it.cluster.PreviousVersion;
import dev.mure.it.cluster.ProcessMemory;
import dev.mure.it.cluster.TestImages;
import dev.mure.it.https.H2load;
import dev.mure.it.https.PeerProxy;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.Distribution;
import dev.mure.lab.FreePorts;
import dev.mure.lab.Network;
import dev.mure.lab.SystemCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Compares a domain with Caddy and Traefik, in alternating runs on loopback. All three have the same certificate and
 * the same task behind them. With {@code --previous}, the latest release takes part too, in a cluster of its own.
 * Requires {@code h2load}, {@code haproxy} and {@code openssl}.
 */
final class HttpsBenchmark implements Benchmark {

    private static final int WARM_UP_RUN_SECONDS = 2;
    private static final int WARM_UP_REQUESTS_PER_RUN = 500;
    /** The share of its steady rate at which a proxy counts as warm. */
    private static final double WARM = 0.9;
    private static final int HANDSHAKES_PER_RUN = 2_000;
    /** Slow enough for every proxy, and fast enough to end before an idle timeout. */
    private static final int CONNECTIONS_PER_SECOND = 250;

    private static final Workload HTTP1 = new Workload("http1", List.of("--h1", "--clients=32"));
    private static final Workload HTTP2 = new Workload("http2", List.of("--clients=4", "--max-concurrent-streams=8"));
    /** The task answers these requests with a page of {@link #PAGE_BYTES}. */
    private static final Workload GZIP =
            new Workload("gzip", List.of("--h1", "--clients=32", "--header=Accept-Encoding: gzip"));
    private static final int PAGE_BYTES = 50_000;
    private static final Workload HANDSHAKES =
            new Workload("handshake", List.of("--h1", "--clients=8", "--header=Connection: close"));

    /** @param options those of h2load */
    private record Workload(String label, List<String> options) {}

    /** @param seconds the time from the start of the warm-up to the end of this run */
    private record WarmUpRun(Workload workload, long seconds, double perSecond) {}

    private record Proxy(String name, int port, long pid) {

        /** Fails if any request fails. */
        H2load.Result load(Workload workload, String... more) throws IOException {
            H2load.Result result = H2load.run(command(workload.options, more));
            if (result.failed() > 0) {
                throw new IOException(name + " failed requests: " + result.output());
            }
            return result;
        }

        List<String> command(List<String> options, String... more) {
            return H2load.command("https://localhost:" + port + "/", "127.0.0.1:" + port,
                    Stream.concat(options.stream(), Stream.of(more)).toList());
        }
    }

    @Override
    public List<String> options() {
        return List.of("--rounds", "--seconds", "--warm-up", "--idle");
    }

    @Override
    public List<String> flags() {
        return List.of("--previous");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws IOException {
        int rounds = options.number("--rounds", 3);
        int seconds = options.number("--seconds", 5);
        Duration warmUp = Duration.ofSeconds(options.number("--warm-up", 90));
        int idleConnections = options.number("--idle", 10_000);
        List<Process> peers = new ArrayList<>();
        try (ClusterHarness cluster = startCluster(Distribution.ofThisBuild());
                ClusterHarness previous = options.has("--previous")
                        ? startCluster(PreviousVersion.distribution(PreviousVersion.commit()))
                        : null) {
            Path credentials = createCredentials(cluster.directory());
            int backendPort = FreePorts.next();
            List<Proxy> proxies = new ArrayList<>();
            proxies.add(serveDomain("mure", cluster, credentials, backendPort));
            if (previous != null) {
                proxies.add(serveDomain("previous", previous, credentials, FreePorts.next()));
            }
            for (PeerProxy peer : PeerProxy.values()) {
                int port = FreePorts.next();
                peer.start(cluster.directory(), port, backendPort, credentials).ifPresentOrElse(process -> {
                    peers.add(process);
                    proxies.add(new Proxy(peer.program(), port, process.pid()));
                }, () -> BenchMain.progress(peer.program() + " is not on the PATH, and is left out"));
            }
            for (Proxy proxy : proxies) {
                await(proxy.name()).atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                        .until(() -> H2load.run(proxy.command(List.of())).succeeded() == 1);
            }
            JsonObject json = new JsonObject();
            json.addProperty("measured", "a domain compared with other reverse proxies");
            List<WarmUpRun> warmUpRuns = warmUp(proxies.getFirst(), warmUp);
            if (previous != null) {
                var _ = warmUp(proxies.get(1), warmUp);
            }
            Comparison comparison = compare(proxies, seconds, cluster.directory().resolve("latencies"));
            comparison.measure(rounds);
            comparison.describe(json);
            describeWarmUp(warmUpRuns, comparison, json);
            BenchMain.progress("before the idle connections: " + json);
            for (Proxy proxy : proxies) {
                measureIdleConnections(proxy, idleConnections, json);
            }
            return json;
        } finally {
            peers.forEach(Process::destroyForcibly);
        }
    }

    private static ClusterHarness startCluster(Distribution build) {
        return ClusterHarness.start(ClusterShape.of(1, 1), new AgentRuntime.Processes(), new Network.Loopback(), build);
    }

    private static Proxy serveDomain(String name, ClusterHarness cluster, Path credentials, int backendPort)
            throws IOException {
        TestImages.addTo(cluster);
        cluster.cli().run("secret", "create", "localhost", credentials.toString()).succeeded();
        cluster.cli().run("service", "create", "--name", "web", "--env", "PORT=" + backendPort,
                "--env", "PORT_80=" + backendPort, "--env", "PORT_81=" + FreePorts.next(),
                "--env", "PAGE=" + createPage(cluster.directory()),
                "--domain", "name=localhost,target=80,certificate=localhost,compress", "fast:1").succeeded();
        return new Proxy(name, cluster.httpsPort(), cluster.agent("a1").pid());
    }

    /** Uses real prose, because repeated text would compress unrealistically fast. */
    private static Path createPage(Path directory) throws IOException {
        Path licenses = Path.of("/usr/share/common-licenses");
        String text = Files.readString(licenses.resolve("GPL-3")) + Files.readString(licenses.resolve("GFDL-1.3"));
        return Files.writeString(directory.resolve("page.html"), text.substring(0, PAGE_BYTES));
    }

    private static Path createCredentials(Path directory) throws IOException {
        Path key = directory.resolve("key.pem");
        Path certificate = directory.resolve("certificate.pem");
        String _ = SystemCommand.run(List.of("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                "ec_paramgen_curve:prime256v1", "-nodes", "-days", "90", "-subj", "/CN=localhost", "-addext",
                "subjectAltName=DNS:localhost", "-keyout", key.toString(), "-out", certificate.toString()));
        return Files.writeString(directory.resolve("localhost.pem"),
                Files.readString(certificate) + Files.readString(key));
    }

    /**
     * Lets the JVM compile the proxy. The workloads alternate, because each new one invalidates compiled code. The peers
     * are compiled ahead of time, so the first round of the comparison, which is discarded, is enough for them.
     */
    private static List<WarmUpRun> warmUp(Proxy mure, Duration duration) throws IOException {
        List<WarmUpRun> runs = new ArrayList<>();
        long start = System.nanoTime();
        while (System.nanoTime() - start < duration.toNanos()) {
            var _ = mure.load(GZIP, "--requests=" + WARM_UP_REQUESTS_PER_RUN);
            var _ = mure.load(HANDSHAKES, "--requests=" + WARM_UP_REQUESTS_PER_RUN);
            for (Workload workload : List.of(HTTP1, HTTP2)) {
                double perSecond = mure.load(workload, "--duration=" + WARM_UP_RUN_SECONDS).perSecond();
                long seconds = Duration.ofNanos(System.nanoTime() - start).toSeconds();
                runs.add(new WarmUpRun(workload, seconds, perSecond));
                BenchMain.progress("warm-up of " + mure.name() + ", " + seconds + " s: " + workload.label() + " "
                        + (long) perSecond + "/s");
            }
        }
        return runs;
    }

    /** Adds the rates of the cold proxy, and the time under full load until it was warm. */
    private static void describeWarmUp(List<WarmUpRun> runs, Comparison comparison, JsonObject json) {
        for (Workload workload : List.of(HTTP1, HTTP2)) {
            String label = workload.label();
            double steady = comparison.median(label + "_per_s_mure");
            List<WarmUpRun> own = runs.stream().filter(run -> run.workload().equals(workload)).toList();
            json.addProperty(label + "_cold_per_s_mure", Measurements.rounded(own.getFirst().perSecond()));
            own.stream().filter(run -> run.perSecond() >= WARM * steady).findFirst().ifPresentOrElse(
                    run -> json.addProperty(label + "_warm_after_s_mure", run.seconds()),
                    () -> BenchMain.progress(label + " was still getting faster after the warm-up: raise --warm-up"));
        }
    }

    private static Comparison compare(List<Proxy> proxies, int seconds, Path log) {
        Comparison comparison = new Comparison();
        for (Workload workload : List.of(HTTP1, HTTP2, GZIP, HANDSHAKES)) {
            // h2load never ends a timed run whose clients reconnect.
            String length = workload.equals(HANDSHAKES) ? "--requests=" + HANDSHAKES_PER_RUN : "--duration=" + seconds;
            for (Proxy proxy : proxies) {
                AtomicLong cpuMicrosPerRequest = new AtomicLong();
                comparison.add(workload.label() + "_per_s_" + proxy.name(), () -> {
                    if (workload.equals(HTTP1)) {
                        // Otherwise the first proxy alone would run in the wake of the last round's handshakes.
                        var _ = proxy.load(workload, "--duration=1");
                    }
                    Files.deleteIfExists(log);
                    CpuTime cpu = new CpuTime(proxy.pid());
                    H2load.Result result = proxy.load(workload, length, "--log-file=" + log);
                    cpuMicrosPerRequest.set(cpu.used().toNanos() / 1000 / result.succeeded());
                    return result.perSecond();
                });
                // These two describe the run above.
                comparison.add(workload.label() + "_p99_ms_" + proxy.name(), () -> p99Millis(log));
                comparison.add(workload.label() + "_cpu_us_" + proxy.name(), cpuMicrosPerRequest::get);
            }
        }
        return comparison;
    }

    /** Each line has the start time, the status and the latency in microseconds. */
    private static double p99Millis(Path log) throws IOException {
        Measurements latencies = new Measurements();
        for (String line : Files.readAllLines(log)) {
            latencies.add(Long.parseLong(line.substring(line.lastIndexOf('\t') + 1)) / 1000.0);
        }
        return latencies.quantile(0.99);
    }

    /** Each client sends one HTTP/1.1 request, and would send its second after 100 seconds. */
    private static void measureIdleConnections(Proxy proxy, int connections, JsonObject json) throws IOException {
        long residentBefore = ProcessMemory.resident(proxy.pid());
        long descriptorsBefore = descriptors(proxy);
        Process clients = new ProcessBuilder(proxy.command(List.of("--h1", "--clients=" + connections,
                "--requests=" + 2 * connections, "--rps=0.01", "--rate=" + CONNECTIONS_PER_SECOND / 10,
                "--rate-period=100ms"))).redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            // A margin for the proxy's connections to the task, which may expire meanwhile.
            await(proxy.name() + " holds " + connections
                    + " connections; if its limit of open files is too low, lower --idle")
                    .atMost(Duration.ofSeconds(70))
                    .during(Duration.ofSeconds(2))
                    .until(() -> descriptors(proxy) - descriptorsBefore >= connections * 0.98);
            json.addProperty("idle_connections", connections);
            json.addProperty("resident_mb_before_" + proxy.name(), residentBefore >> 10);
            json.addProperty("resident_mb_idle_" + proxy.name(), ProcessMemory.resident(proxy.pid()) >> 10);
        } finally {
            clients.destroyForcibly();
        }
    }

    private static long descriptors(Proxy proxy) throws IOException {
        try (Stream<Path> open = Files.list(Path.of("/proc", Long.toString(proxy.pid()), "fd"))) {
            return open.count();
        }
    }
}
