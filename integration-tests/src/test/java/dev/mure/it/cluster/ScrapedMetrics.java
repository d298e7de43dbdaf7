package dev.mure.it.cluster;

import dev.mure.client.transport.HttpConnection.Request;
import dev.mure.lab.ManagerNode;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/**
 * What a manager's metrics are at a moment.
 *
 * @param values by name and labels, as they are written
 */
public record ScrapedMetrics(Map<String, Double> values) {

    private static final Duration LIMIT = Duration.ofSeconds(5);

    /** Asks for them. */
    public static ScrapedMetrics of(ManagerNode manager) throws IOException {
        return of(manager, "/metrics");
    }

    /** Those of another page. */
    public static ScrapedMetrics of(ManagerNode manager, String path) throws IOException {
        Map<String, Double> values = new TreeMap<>();
        manager.api().exchange(Request.get(path), LIMIT).text().lines()
                .filter(line -> !line.startsWith("#"))
                .forEach(line -> {
                    int space = line.lastIndexOf(' ');
                    values.put(line.substring(0, space), Double.valueOf(line.substring(space + 1)));
                });
        return new ScrapedMetrics(values);
    }

    /** One that has to be there. */
    public double value(String name) {
        Double value = values.get(name);
        if (value == null) {
            throw new IllegalStateException("no metric " + name);
        }
        return value;
    }
}
