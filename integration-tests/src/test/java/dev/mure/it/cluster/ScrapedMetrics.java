package dev.mure.it.cluster;

import dev.mure.client.transport.HttpConnection.Request;
import dev.mure.lab.ManagerNode;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/**
 * One scrape of a manager's metrics.
 *
 * @param values the samples, keyed by name and labels exactly as exposed
 */
public record ScrapedMetrics(Map<String, Double> values) {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** Scrapes {@code /metrics}. */
    public static ScrapedMetrics of(ManagerNode manager) throws IOException {
        return of(manager, "/metrics");
    }

    /** Scrapes the given path. */
    public static ScrapedMetrics of(ManagerNode manager, String path) throws IOException {
        Map<String, Double> values = new TreeMap<>();
        manager.api().exchange(Request.get(path), TIMEOUT).text().lines()
                .filter(line -> !line.startsWith("#"))
                .forEach(line -> {
                    int space = line.lastIndexOf(' ');
                    values.put(line.substring(0, space), Double.valueOf(line.substring(space + 1)));
                });
        return new ScrapedMetrics(values);
    }

    /** Returns the value of a metric that must exist. */
    public double value(String name) {
        Double value = values.get(name);
        if (value == null) {
            throw new IllegalStateException("no metric " + name);
        }
        return value;
    }
}
