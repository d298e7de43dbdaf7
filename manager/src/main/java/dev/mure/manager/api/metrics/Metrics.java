package dev.mure.manager.api.metrics;

import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.core.metrics.SummaryWithCallback;
import io.prometheus.metrics.expositionformats.ExpositionFormatWriter;
import io.prometheus.metrics.expositionformats.ExpositionFormats;
import io.prometheus.metrics.instrumentation.jvm.JvmMetrics;
import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.OptionalDouble;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The metrics registry of one manager, and its text exposition. Names start with {@code mure_}. Thread-safe. */
public final class Metrics {

    /** Histogram bucket bounds in seconds, from a commit on a fast disk to the longest time that a client waits. */
    private static final double[] LATENCY_BUCKETS_SECONDS =
            {0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10};

    /**
     * One scrape of all metrics.
     *
     * @param contentType the content type, including the format version
     */
    public record Scrape(String contentType, String text) {}

    private final PrometheusRegistry registry = new PrometheusRegistry();
    private final ExpositionFormats formats = ExpositionFormats.init();

    /** Registers the process and JVM metrics: {@code process_…} and {@code jvm_…}. */
    public void registerProcessMetrics() {
        JvmMetrics.builder().register(registry);
    }

    /**
     * Renders all metrics.
     *
     * @param accept the HTTP Accept header; if null, the Prometheus text format is used
     */
    public Scrape scrape(@Nullable String accept) throws IOException {
        ExpositionFormatWriter writer = formats.getOpenMetricsTextFormatWriter().accepts(accept)
                ? formats.getOpenMetricsTextFormatWriter()
                : formats.getPrometheusTextFormatWriter();
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        writer.write(text, registry.scrape());
        return new Scrape(writer.getContentType(), text.toString(StandardCharsets.UTF_8));
    }

    /** Registers a gauge that is evaluated at each scrape. */
    void gauge(String name, String help, DoubleSupplier value) {
        GaugeWithCallback.builder().name(name).help(help).callback(callback -> callback.call(value.getAsDouble()))
                .register(registry);
    }

    /** Registers a gauge that is omitted while its value is unknown. */
    void gaugeIfKnown(String name, String help, Supplier<OptionalDouble> value) {
        GaugeWithCallback.builder().name(name).help(help)
                .callback(callback -> value.get().ifPresent(known -> callback.call(known)))
                .register(registry);
    }

    /** Registers a gauge with one label. */
    void gauges(String name, String help, String label, Consumer<GaugeWithCallback.Callback> values) {
        gauges(name, help, List.of(label), values);
    }

    /** Registers a gauge with several labels. */
    void gauges(String name, String help, List<String> labels, Consumer<GaugeWithCallback.Callback> values) {
        GaugeWithCallback.builder().name(name).help(help).labelNames(labels.toArray(String[]::new)).callback(values)
                .register(registry);
    }

    /** Registers a labelled counter whose values are maintained elsewhere. The name ends with {@code _total}. */
    void counters(String name, String help, List<String> labels, Consumer<CounterWithCallback.Callback> values) {
        CounterWithCallback.builder().name(name).help(help).labelNames(labels.toArray(String[]::new)).callback(values)
                .register(registry);
    }

    /**
     * Registers a counter whose value is maintained elsewhere, for the lifetime of the process. The name ends with
     * {@code _total}.
     */
    void counter(String name, String help, LongSupplier value) {
        CounterWithCallback.builder().name(name).help(help)
                .callback(callback -> callback.call((double) value.getAsLong()))
                .register(registry);
    }

    /** Registers a labelled counter that the caller increments. */
    Counter counter(String name, String help, String... labels) {
        return Counter.builder().name(name).help(help).labelNames(labels).register(registry);
    }

    /** Registers a summary whose quantiles are measured elsewhere. */
    void summary(String name, String help, Consumer<SummaryWithCallback.Callback> values) {
        SummaryWithCallback.builder().name(name).help(help).callback(values).register(registry);
    }

    /** Registers histograms that were measured elsewhere. */
    void histograms(String name, String help, List<HistogramSnapshot.HistogramDataPointSnapshot> values) {
        HistogramSnapshot.Builder snapshot = HistogramSnapshot.builder().name(name).help(help);
        values.forEach(snapshot::dataPoint);
        registry.register((Collector) snapshot::build);
    }

    /** Registers a histogram of durations in seconds. */
    Histogram latency(String name, String help, String... labels) {
        return Histogram.builder().name(name).help(help).labelNames(labels).classicOnly()
                .classicUpperBounds(LATENCY_BUCKETS_SECONDS).withoutExemplars().register(registry);
    }
}
