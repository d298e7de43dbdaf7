package dev.mure.it.bench;

import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.cluster.ProcessMemory;
import dev.mure.it.cluster.TestImages;
import dev.mure.it.https.H2load;
import dev.mure.it.https.PeerProxy;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.FreePorts;
import dev.mure.lab.SystemCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Compares a domain with Caddy and Traefik, in alternating runs on loopback. All three have the same certificate and
 * the same task behind them. Requires {@code h2load}, {@code haproxy} and {@code openssl}.
 */
final class HttpsBenchmark implements Benchmark {

    /** Lets the JVM compile the proxy, as it has on any node that has served for a minute. */
    private static final int WARM_UP_REQUESTS = 100_000;
    private static final int HANDSHAKES_PER_RUN = 2_000;
    /** Slow enough for every proxy, and fast enough to end before an idle timeout. */
    private static final int CONNECTIONS_PER_SECOND = 250;

    private static final Workload HTTP1 = new Workload("http1", List.of("--h1", "--clients=32"));
    private static final Workload HTTP2 = new Workload("http2", List.of("--clients=4", "--max-concurrent-streams=8"));
    private static final Workload HANDSHAKES =
            new Workload("handshake", List.of("--h1", "--clients=8", "--header=Connection: close"));

    /** @param options those of h2load */
    private record Workload(String label, List<String> options) {}

    private record Proxy(String name, int port, long pid) {

        List<String> command(List<String> options, String... more) {
            return H2load.command("https://localhost:" + port + "/", "127.0.0.1:" + port,
                    Stream.concat(options.stream(), Stream.of(more)).toList());
        }
    }

    @Override
    public List<String> options() {
        return List.of("--rounds", "--seconds", "--idle");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws IOException {
        int rounds = options.number("--rounds", 3);
        int seconds = options.number("--seconds", 5);
        int idleConnections = options.number("--idle", 10_000);
        List<Process> peers = new ArrayList<>();
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 1), new AgentRuntime.Processes())) {
            Path credentials = createCredentials(cluster.directory());
            int backendPort = FreePorts.next();
            TestImages.addTo(cluster);
            cluster.cli().run("secret", "create", "localhost", credentials.toString()).succeeded();
            cluster.cli().run("service", "create", "--name", "web", "--env", "PORT=" + backendPort,
                    "--env", "PORT_80=" + backendPort, "--env", "PORT_81=" + FreePorts.next(),
                    "--domain", "name=localhost,target=80,certificate=localhost", "fast:1").succeeded();
            List<Proxy> proxies = new ArrayList<>();
            proxies.add(new Proxy("mure", cluster.httpsPort(), cluster.agent("a1").pid()));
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
            measureThroughput(proxies, rounds, seconds, cluster.directory().resolve("latencies"), json);
            for (Proxy proxy : proxies) {
                measureIdleConnections(proxy, idleConnections, json);
            }
            return json;
        } finally {
            peers.forEach(Process::destroyForcibly);
        }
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

    private static void measureThroughput(List<Proxy> proxies, int rounds, int seconds, Path log, JsonObject json)
            throws IOException {
        for (Workload workload : List.of(HTTP1, HTTP2)) {
            var _ = H2load.run(proxies.getFirst().command(workload.options, "--requests=" + WARM_UP_REQUESTS));
        }
        Comparison comparison = new Comparison();
        for (Workload workload : List.of(HTTP1, HTTP2, HANDSHAKES)) {
            // h2load never ends a timed run whose clients reconnect.
            String length = workload.equals(HANDSHAKES) ? "--requests=" + HANDSHAKES_PER_RUN : "--duration=" + seconds;
            for (Proxy proxy : proxies) {
                comparison.add(workload.label() + "_per_s_" + proxy.name(), () -> {
                    Files.deleteIfExists(log);
                    H2load.Result result = H2load.run(proxy.command(workload.options, length, "--log-file=" + log));
                    if (result.failed() > 0) {
                        throw new IOException(proxy.name() + " failed requests: " + result.output());
                    }
                    return result.perSecond();
                });
                // Reads the log of the run above.
                comparison.add(workload.label() + "_p99_ms_" + proxy.name(), () -> p99Millis(log));
            }
        }
        comparison.measure(rounds);
        comparison.describe(json);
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
