package dev.mure.manager.api.metrics;

import java.util.Optional;
import java.util.function.Supplier;

/** The readiness metric of a manager. */
public final class HealthMetrics {

    private HealthMetrics() {}

    /**
     * Registers the metric.
     *
     * @param notServingReason the reason why the manager cannot serve, if any
     */
    public static void register(Metrics metrics, Supplier<Optional<String>> notServingReason) {
        metrics.gauge("mure_ready", "1 while this manager can serve, else 0; /health/ready says why not.",
                () -> notServingReason.get().isEmpty() ? 1 : 0);
    }
}
