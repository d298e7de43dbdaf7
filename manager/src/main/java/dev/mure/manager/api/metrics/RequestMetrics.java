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
        calls = metrics.counter("mure_calls_total", "Completed API calls, by method and gRPC status.",
                "method",
                "code");
        latency = metrics.latency("mure_call_seconds",
                "Duration of unary calls, from the end of the request to the end of the response.", "method");
    }

    @Override
    public void onCompleted(String method, Status.Code code, Duration duration) {
        calls.labelValues(method, code.name()).inc();
        latency.labelValues(method).observe(duration.toNanos() / NANOS_PER_SECOND);
    }
}
