package dev.mure.it.bench;

import com.google.gson.JsonObject;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A series of samples: durations in seconds, ratios of durations, or other values. */
public final class Measurements {

    private final List<Double> samples = new ArrayList<>();

    public void add(Duration sample) {
        samples.add(seconds(sample));
    }

    /** Adds a sample that is not a duration. */
    public void add(double sample) {
        samples.add(sample);
    }

    void addRatio(Duration sample, Duration reference) {
        samples.add(seconds(sample) / seconds(reference));
    }

    int count() {
        return samples.size();
    }

    public double median() {
        List<Double> sorted = sorted();
        int middle = sorted.size() / 2;
        return sorted.size() % 2 == 1 ? sorted.get(middle) : (sorted.get(middle - 1) + sorted.get(middle)) / 2;
    }

    /** Returns the smallest sample that is greater than or equal to at least the given fraction of all samples. */
    public double quantile(double fraction) {
        List<Double> sorted = sorted();
        return sorted.get(Math.max(0, (int) Math.ceil(fraction * sorted.size()) - 1));
    }

    public double max() {
        return sorted().getLast();
    }

    private List<Double> sorted() {
        if (samples.isEmpty()) {
            throw new IllegalStateException("nothing was measured");
        }
        return samples.stream().sorted().toList();
    }

    /** Adds {@code samples}, {@code p50_s}, {@code p99_s} and {@code max_s}. */
    public void describe(JsonObject json) {
        describe(json, "");
    }

    /** Like {@link #describe(JsonObject)}, but prefixes each name. Adds nothing if there are no samples. */
    public void describe(JsonObject json, String prefix) {
        if (count() > 0) {
            json.addProperty(prefix + "samples", count());
            json.addProperty(prefix + "p50_s", rounded(median()));
            json.addProperty(prefix + "p99_s", rounded(quantile(0.99)));
            json.addProperty(prefix + "max_s", rounded(max()));
        }
    }

    private static double seconds(Duration duration) {
        return duration.toNanos() / 1e9;
    }

    public static BigDecimal rounded(double value) {
        return BigDecimal.valueOf(value).setScale(3, RoundingMode.HALF_UP);
    }
}
