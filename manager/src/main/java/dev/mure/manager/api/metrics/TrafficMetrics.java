package dev.mure.manager.api.metrics;

import dev.mure.manager.api.control.usage.TrafficReport;
import dev.mure.node.LatencyBuckets;
import dev.mure.v1.RequestCounts;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.List;
import java.util.Map;

/** Metrics of the requests to domains, by service, revision, and the node that received them. */
public final class TrafficMetrics {

    private static final double NANOS_PER_SECOND = 1e9;
    private static final List<String> LABELS = List.of("service", "revision", "node");
    /** Number of the agents' buckets that are merged into one, because each bucket is a time series. */
    private static final int MERGED_BUCKETS = 4;

    private TrafficMetrics() {}

    /** Adds the metrics of the totals, and returns {@code metrics}. */
    public static Metrics addTo(Metrics metrics, Map<TrafficReport.Source, RequestCounts> totals) {
        metrics.counters("mure_service_requests_total", "Requests to a service's domains.", LABELS,
                callback -> totals
                        .forEach((source, counts) -> callback.call((double) counts.getRequests(), labels(source))));
        metrics.counters("mure_service_request_errors_total", "Requests that ended with a server error or a timeout.",
                LABELS, callback -> totals
                        .forEach((source, counts) -> callback.call((double) counts.getErrors(), labels(source))));
        metrics.histograms("mure_service_request_duration_seconds", "Time from a request to its response head.",
                totals.entrySet().stream().map(total -> histogram(total.getKey(), total.getValue())).toList());
        return metrics;
    }

    private static String[] labels(TrafficReport.Source source) {
        return new String[]{source.serviceName(), Long.toString(source.revision()), source.nodeName()};
    }

    private static HistogramDataPointSnapshot histogram(TrafficReport.Source source, RequestCounts counts) {
        int last = Math.ceilDiv(LatencyBuckets.COUNT - 1, MERGED_BUCKETS);
        double[] bounds = new double[last + 1];
        long[] buckets = new long[last + 1];
        for (int i = 0; i < last; i++) {
            bounds[i] = LatencyBuckets.upperBoundNanos(i * MERGED_BUCKETS) / NANOS_PER_SECOND;
        }
        bounds[last] = Double.POSITIVE_INFINITY;
        for (int i = 0; i < counts.getLatenciesCount(); i++) {
            buckets[Math.min(last, Math.ceilDiv(i, MERGED_BUCKETS))] += counts.getLatencies(i);
        }
        return HistogramDataPointSnapshot.builder()
                .labels(Labels.of(LABELS.toArray(String[]::new), labels(source)))
                .classicHistogramBuckets(ClassicHistogramBuckets.of(bounds, buckets))
                .build();
    }
}
