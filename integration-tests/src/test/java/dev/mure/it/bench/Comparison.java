package dev.mure.it.bench;

import com.google.gson.JsonObject;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/** Samples several metrics in alternation, so that background load on the host affects all of them equally. */
final class Comparison {

    /** Takes one sample of a metric. */
    interface Metric {
        double measure() throws IOException;
    }

    private final Map<String, Metric> metrics = new LinkedHashMap<>();
    private final Map<String, Measurements> samples = new LinkedHashMap<>();

    void add(String name, Metric metric) {
        metrics.put(name, metric);
        samples.put(name, new Measurements());
    }

    /** Samples every metric once per round, after one warm-up round. */
    void measure(int rounds) throws IOException {
        for (int round = 0; round <= rounds; round++) {
            for (Map.Entry<String, Metric> metric : metrics.entrySet()) {
                double value = metric.getValue().measure();
                if (round > 0) {
                    samples(metric.getKey()).add(value);
                }
            }
            BenchMain.progress("round " + round + " of " + rounds);
        }
    }

    double median(String name) {
        return samples(name).median();
    }

    private Measurements samples(String name) {
        return Objects.requireNonNull(samples.get(name), name);
    }

    void describe(JsonObject json) {
        samples.keySet().forEach(name -> json.addProperty(name, Measurements.rounded(median(name))));
    }
}
