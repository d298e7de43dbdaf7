package dev.mure.manager.api.metrics;

import dev.mure.manager.api.grpc.CallLogger;
import io.grpc.Status;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Histogram;
import java.time.Duration;

/** Metrics of the API calls, by method. */
public final class RequestMetrics implements CallLogger.Listener {

    private static final double NANOS_PER_SECOND = 1e9;

    private final Counter calls;
    private final Histogram latency;

    /** Registers the metrics. */
    public RequestMetrics(Metrics metrics) {
        calls = metrics.counter("mure_calls_total", "Calls of the APIs that ended, by method and gRPC status.",
                "method",
                "code");
        latency = metrics.latency("mure_call_seconds",
                "Time from the whole request until the end of its answer, for calls that answer once.", "method");
    }

    @Override
    public void onCompleted(String method, Status.Code code, Duration duration) {
        calls.labelValues(method, code.name()).inc();
        latency.labelValues(method).observe(duration.toNanos() / NANOS_PER_SECOND);
    }
}
