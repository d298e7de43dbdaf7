package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.connections.DeliveryTimer;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.AsciiString;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Limits the time for which a request makes no progress before its response begins. A retry is no progress, so one
 * timeout covers them all.
 */
final class ResponseTimeout {
    private static final AsciiString GRPC_TIMEOUT = AsciiString.cached("grpc-timeout");
    private static final Pattern GRPC_DURATION = Pattern.compile("([0-9]{1,8})([HMSmun])");

    private final DeliveryTimer timer;
    private final boolean grpc;
    private final long limitNanos;
    private long progressNanos = System.nanoTime();

    /** Starts the timeout. The timer also expires in between, so that the task's node can be checked. */
    ResponseTimeout(DeliveryTimer timer, Duration ofDomain, HttpHeaders request) {
        this.timer = timer;
        grpc = isGrpc(request);
        limitNanos = Math.max(TimeUnit.NANOSECONDS.convert(ofDomain),
                grpc ? parseGrpcNanos(request.get(GRPC_TIMEOUT, "")) : 0);
        schedule(limitNanos);
    }

    private static boolean isGrpc(HttpHeaders request) {
        return request.get(HttpHeaderNames.CONTENT_TYPE, "").startsWith("application/grpc");
    }

    /** Returns 0 for a malformed value. */
    static long parseGrpcNanos(String value) {
        Matcher duration = GRPC_DURATION.matcher(value);
        if (!duration.matches()) {
            return 0;
        }
        TimeUnit unit = switch (duration.group(2)) {
            case "H" -> TimeUnit.HOURS;
            case "M" -> TimeUnit.MINUTES;
            case "S" -> TimeUnit.SECONDS;
            case "m" -> TimeUnit.MILLISECONDS;
            case "u" -> TimeUnit.MICROSECONDS;
            default -> TimeUnit.NANOSECONDS;
        };
        return unit.toNanos(Long.parseLong(duration.group(1)));
    }

    /** Records that the task has taken more of the body, or has sent an interim response. */
    void onProgress() {
        progressNanos = System.nanoTime();
    }

    /** Sets the timer again after it has expired, or returns false if the time is up. */
    boolean tryContinue() {
        long remainingNanos = limitNanos - (System.nanoTime() - progressNanos);
        if (remainingNanos > 0) {
            schedule(remainingNanos);
        }
        return remainingNanos > 0;
    }

    private void schedule(long remainingNanos) {
        timer.restart(Duration.ofNanos(Math.min(remainingNanos, HttpLimits.NODE_CHECK_INTERVAL.toNanos())));
    }

    /** A gRPC client may keep its stream open without sending, and does not understand 408. */
    HttpResponseStatus status(boolean waitsForTask) {
        return waitsForTask || grpc ? HttpResponseStatus.GATEWAY_TIMEOUT : HttpResponseStatus.REQUEST_TIMEOUT;
    }
}
