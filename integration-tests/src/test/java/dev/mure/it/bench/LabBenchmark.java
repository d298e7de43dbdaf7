package dev.mure.it.bench;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.lab.CliResult;
import dev.mure.lab.MureCli;
import dev.mure.lab.internal.TestDirectory;
import java.util.List;

/** Measures {@code mure lab start} end to end, with five managers and three agents. */
final class LabBenchmark implements Benchmark {

    @Override
    public List<String> options() {
        return List.of("--starts");
    }

    @Override
    public JsonObject run(CommandLineOptions options) {
        int starts = options.number("--starts", 5);
        Measurements startTimes = new Measurements();
        try (TestDirectory home = TestDirectory.create()) {
            MureCli mure = MureCli.withoutCluster(home).with("MURE_LAB", "bench-" + ProcessHandle.current().pid());
            for (int i = 1; i <= starts; i++) {
                CliResult start = mure.run("lab", "start", "--managers", "5", "--agents", "3");
                start.succeeded();
                mure.run("lab", "stop").succeeded();
                startTimes.add(start.took());
                BenchMain.progress("start " + i + " of " + starts + ": " + start.took().toMillis() + " ms");
            }
        }
        JsonObject json = new JsonObject();
        json.addProperty("measured", "mure lab start --managers 5 --agents 3");
        startTimes.describe(json, "");
        return json;
    }
}
