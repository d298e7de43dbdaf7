package dev.mure.manager.api.metrics;

import java.util.Optional;
import java.util.function.Supplier;

/** Whether a manager can serve. */
public final class HealthMetrics {

    private HealthMetrics() {}

    /**
     * Adds them.
     *
     * @param obstacle why it can't
     */
    public static void add(Metrics metrics, Supplier<Optional<String>> obstacle) {
        metrics.gauge("mure_ready", "1 while this manager can serve, else 0; /health/ready says why not.",
                () -> obstacle.get().isEmpty() ? 1 : 0);
    }
}
