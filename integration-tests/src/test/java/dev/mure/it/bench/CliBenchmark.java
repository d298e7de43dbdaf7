package dev.mure.it.bench;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.Specs;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.CliResult;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import java.util.List;

/** Measures the wall time of {@code mure service ls} against a running cluster, from process start to exit. */
final class CliBenchmark implements Benchmark {

    private static final int WARM_UP_RUNS = 3;

    @Override
    public List<String> options() {
        return List.of("--samples");
    }

    @Override
    public JsonObject run(CommandLineOptions options) {
        int count = options.number("--samples", 50);
        Measurements samples = new Measurements();
        try (ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(3, 1), new AgentRuntime.Processes())) {
            for (int i = 1; i <= 5; i++) {
                cluster.control().create(Specs.service("service-" + i, "redis:3.0.6", 1));
            }
            for (int i = 0; i < WARM_UP_RUNS + count; i++) {
                CliResult result = cluster.cli().run("service", "ls");
                result.succeeded();
                if (i >= WARM_UP_RUNS) {
                    samples.add(result.took());
                }
            }
        }
        JsonObject json = new JsonObject();
        json.addProperty("measured", "wall time of `mure service ls`, 5 services, 3 managers");
        samples.describe(json);
        return json;
    }
}
