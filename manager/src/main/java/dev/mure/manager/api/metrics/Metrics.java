package dev.mure.manager.api.metrics;

import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.core.metrics.SummaryWithCallback;
import io.prometheus.metrics.expositionformats.ExpositionFormatWriter;
import io.prometheus.metrics.expositionformats.ExpositionFormats;
import io.prometheus.metrics.instrumentation.jvm.JvmMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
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

/** The metrics of one manager: where they are declared, and their text. Names begin with {@code mure_}. Thread-safe. */
public final class Metrics {

    /** Upper bounds in seconds, from what a quick disk needs for a commit to what a client waits for at most. */
    private static final double[] LATENCY_SECONDS =
            {0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10};

    /**
     * All metrics at a moment.
     *
     * @param contentType with the version of the format
     */
    public record Page(String contentType, String text) {}

    private final PrometheusRegistry registry = new PrometheusRegistry();
    private final ExpositionFormats formats = ExpositionFormats.init();

    /** Adds what the process and its virtual machine tell: {@code process_…} and {@code jvm_…}. */
    public void addProcess() {
        JvmMetrics.builder().register(registry);
    }

    /**
     * Writes them out.
     *
     * @param accept what the reader asks for, as in HTTP; without it Prometheus' plain text
     */
    public Page page(@Nullable String accept) throws IOException {
        ExpositionFormatWriter writer = formats.getOpenMetricsTextFormatWriter().accepts(accept)
                ? formats.getOpenMetricsTextFormatWriter()
                : formats.getPrometheusTextFormatWriter();
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        writer.write(text, registry.scrape());
        return new Page(writer.getContentType(), text.toString(StandardCharsets.UTF_8));
    }

    /** What goes up and down, looked at when it is asked for. */
    void gauge(String name, String help, DoubleSupplier value) {
        GaugeWithCallback.builder().name(name).help(help).callback(to -> to.call(value.getAsDouble()))
                .register(registry);
    }

    /** The same; left out while its value is not known. */
    void gaugeIfKnown(String name, String help, Supplier<OptionalDouble> value) {
        GaugeWithCallback.builder().name(name).help(help)
                .callback(to -> value.get().ifPresent(known -> to.call(known)))
                .register(registry);
    }

    /** The same, with a value per label. */
    void gauges(String name, String help, String label, Consumer<GaugeWithCallback.Callback> values) {
        gauges(name, help, List.of(label), values);
    }

    /** The same, with several labels. */
    void gauges(String name, String help, List<String> labels, Consumer<GaugeWithCallback.Callback> values) {
        GaugeWithCallback.builder().name(name).help(help).labelNames(labels.toArray(String[]::new)).callback(values)
                .register(registry);
    }

    /** What only grows, counted elsewhere per labels; the name ends with {@code _total}. */
    void counters(String name, String help, List<String> labels, Consumer<CounterWithCallback.Callback> values) {
        CounterWithCallback.builder().name(name).help(help).labelNames(labels.toArray(String[]::new)).callback(values)
                .register(registry);
    }

    /** What only grows while the process runs, counted elsewhere; the name ends with {@code _total}. */
    void counter(String name, String help, LongSupplier value) {
        CounterWithCallback.builder().name(name).help(help).callback(to -> to.call((double) value.getAsLong()))
                .register(registry);
    }

    /** What is counted here, per labels. */
    Counter counter(String name, String help, String... labels) {
        return Counter.builder().name(name).help(help).labelNames(labels).register(registry);
    }

    /** Quantiles that are measured elsewhere. */
    void summary(String name, String help, Consumer<SummaryWithCallback.Callback> values) {
        SummaryWithCallback.builder().name(name).help(help).callback(values).register(registry);
    }

    /** Seconds that something took. */
    Histogram latency(String name, String help, String... labels) {
        return Histogram.builder().name(name).help(help).labelNames(labels).classicOnly()
                .classicUpperBounds(LATENCY_SECONDS).withoutExemplars().register(registry);
    }
}
