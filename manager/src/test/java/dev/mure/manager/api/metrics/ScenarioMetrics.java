package dev.mure.manager.api.metrics;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

/** Scrapes the metrics that depend only on a scenario's state. */
final class ScenarioMetrics {

    private final Metrics metrics = new Metrics();

    ScenarioMetrics(Scenario cluster) {
        StateMetrics.register(metrics, cluster::state);
        CapacityMetrics.register(metrics, cluster::state);
        ProblemMetrics.register(metrics, cluster::state,
                state -> new Explanations(state, cluster.now(), ManagerObservations.HEALTHY).all());
    }

    String text() throws IOException {
        return metrics.scrape(null).text();
    }

    /** Returns the values by name and labels. */
    Map<String, Double> scrape() throws IOException {
        Map<String, Double> values = new TreeMap<>();
        for (String line : text().lines().filter(line -> !line.startsWith("#")).toList()) {
            int space = line.lastIndexOf(' ');
            values.put(line.substring(0, space), Double.valueOf(line.substring(space + 1)));
        }
        return values;
    }
}
