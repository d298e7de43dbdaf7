package dev.mure.manager.api.metrics;

import dev.mure.manager.api.grpc.CallLogger;
import io.grpc.Status;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Histogram;
import java.time.Duration;

/** Metrics of the API calls, by method. */
public final class RequestMetrics implements CallLogger.Listener {

    private static final double NANOS = 1e9;

    private final Counter calls;
    private final Histogram seconds;

    /** Registers the metrics. */
    public RequestMetrics(Metrics metrics) {
        calls = metrics.counter("mure_calls_total", "Calls of the APIs that ended, by method and gRPC status.",
                "method",
                "code");
        seconds = metrics.latency("mure_call_seconds",
                "Time from the whole request until the end of its answer, for calls that answer once.", "method");
    }

    @Override
    public void ended(String method, Status.Code code, Duration took) {
        calls.labelValues(method, code.name()).inc();
        seconds.labelValues(method).observe(took.toNanos() / NANOS);
    }
}
