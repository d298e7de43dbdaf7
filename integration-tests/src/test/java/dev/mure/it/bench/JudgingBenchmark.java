package dev.mure.it.bench;

import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.services.PacedLoad;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Counts the requests that fail when a service is updated to a healthy image that fails every fifth request: with a
 * judged stage of 10 %, and without judging.
 */
final class JudgingBenchmark implements Benchmark {

    private static final String DOMAIN = "shop.test";

    @Override
    public List<String> options() {
        return List.of("--replicas", "--rate", "--seconds");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws InterruptedException {
        int replicas = options.number("--replicas", 3);
        int rate = options.number("--rate", 100);
        Duration duration = Duration.ofSeconds(options.number("--seconds", 60));
        JsonObject json = new JsonObject();
        json.addProperty("measured", "failed requests in the " + duration.toSeconds() + " s after a bad update starts");
        json.addProperty("replicas", replicas);
        json.addProperty("requests_per_s", rate);
        json.add("judged", measure(replicas, rate, duration, "--update-shares", "10%", "--update-canary-wait", "5m"));
        json.add("unjudged", measure(replicas, rate, duration, "--update-no-judge"));
        return json;
    }

    private static JsonObject measure(int replicas, int rate, Duration duration, String... flags)
            throws InterruptedException {
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(1, 1), new AgentRuntime.Processes())) {
            cluster.cli().run("service", "create", "--name", "shop", "--replicas", Integer.toString(replicas),
                    "--domain", "name=" + DOMAIN + ",target=80,tls=off", "--health-http", "/health",
                    "--health-start-period", "1m", "--health-start-interval", "200ms", "web:1").succeeded();
            await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                    .until(() -> PacedLoad.succeeds(DOMAIN, cluster.httpPort()));
            try (PacedLoad load = new PacedLoad(DOMAIN, cluster.httpPort(), rate)) {
                CliResult update = cluster.cli().start(Stream.concat(
                        Stream.of("service", "update", "--image", "web:flaky", "--update-failure-action", "rollback"),
                        Stream.concat(Stream.of(flags), Stream.of("shop"))).toArray(String[]::new))
                        .await(Duration.ofMinutes(10));
                BenchMain.progress(update.out() + update.err());
                Thread.sleep(duration.minus(update.took()));
                JsonObject json = new JsonObject();
                json.addProperty("exit_code", update.exitCode());
                json.addProperty("update_s", update.took().toSeconds());
                json.addProperty("sent", load.sent());
                json.addProperty("failed", load.failed());
                return json;
            }
        }
    }
}
