package dev.mure.agent.traffic.ports;

import dev.mure.agent.traffic.ports.LoadBalancer.Selection;
import dev.mure.node.Deadline;
import dev.mure.node.ExponentialBackoff;
import dev.mure.v1.RouteTarget;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a client, or one of its requests, to a task. Tries one task after another, and waits while no task is
 * available but one is expected. Runs on one event loop.
 *
 * @param <T> the type of the connection to a task
 */
public final class ConnectRetry<T> {

    private static final Logger log = LoggerFactory.getLogger(ConnectRetry.class);

    /** Long enough for a task to replace another one; most clients wait longer. */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    /** Covers the drain of a service's last task, its stop grace period, and the start of its successor. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);
    static final ExponentialBackoff BACKOFF = new ExponentialBackoff(Duration.ofMillis(50), Duration.ofMillis(500));

    /** Makes one attempt to connect to a task. */
    public interface Connector<T> {

        CompletableFuture<T> connect(RouteTarget target, int port);
    }

    /** The selected task and the connection to it. */
    public record Connected<T>(Selection.Target selection, T connection) {}

    private final EventLoop loop;
    private final PublishedPort port;
    private final LoadBalancer loadBalancer;
    private final Function<Set<String>, Selection> selector;
    private final Connector<T> connector;
    private final Consumer<Optional<Connected<T>>> onResult;
    private final Deadline deadline;
    private final Set<String> tried = new HashSet<>();
    private int failedRounds;

    private ConnectRetry(EventLoop loop, PublishedPort port, LoadBalancer loadBalancer,
            Function<Set<String>, Selection> selector, Connector<T> connector,
            Consumer<Optional<Connected<T>>> onResult) {
        this.loop = loop;
        this.port = port;
        this.loadBalancer = loadBalancer;
        this.selector = selector;
        this.connector = connector;
        this.onResult = onResult;
        deadline = Deadline.after(port.servesDomains() ? REQUEST_TIMEOUT : TIMEOUT);
    }

    /** Starts connecting. The future fails if no task accepts. */
    static <T> CompletableFuture<Connected<T>> start(EventLoop loop, PublishedPort port, LoadBalancer loadBalancer,
            Connector<T> connector) {
        CompletableFuture<Connected<T>> result = new CompletableFuture<>();
        start(loop, port, loadBalancer, tried -> loadBalancer.select(port, tried), connector,
                connected -> connected.ifPresentOrElse(result::complete,
                        () -> result.completeExceptionally(new IOException("no task is available"))));
        return result;
    }

    /**
     * Starts connecting to a task that the caller selects.
     *
     * @param selector selects with the load balancer, given the ids of the tasks that have not accepted
     * @param onResult gets an empty result if no task accepts; the attempt counts as in flight until it returns
     */
    public static <T> void start(EventLoop loop, PublishedPort port, LoadBalancer loadBalancer,
            Function<Set<String>, Selection> selector, Connector<T> connector,
            Consumer<Optional<Connected<T>>> onResult) {
        new ConnectRetry<>(loop, port, loadBalancer, selector, connector, onResult).tryNext();
    }

    private void tryNext() {
        if (deadline.isExpired()) {
            fail();
            return;
        }
        switch (selector.apply(tried)) {
            case Selection.Target selection -> {
                var _ = connector.connect(selection.target(), selection.port())
                        .whenComplete((connection, failure) -> onAttemptFinished(selection, connection, failure));
            }
            case Selection.Wait _ -> waitForTask();
            case Selection.Unavailable _ -> fail();
        }
    }

    private void fail() {
        onResult.accept(Optional.empty());
    }

    private void onAttemptFinished(Selection.Target selection, T connection, Throwable failure) {
        if (failure == null) {
            try {
                onResult.accept(Optional.of(new Connected<>(selection, connection)));
            } finally {
                loadBalancer.onConnected(selection);
            }
            return;
        }
        if (loadBalancer.onFailed(selection)) {
            Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
            log.info("Port {}: task {} does not accept connections: {}", port, selection.target().getTaskId(),
                    Objects.requireNonNullElse(cause, failure).getMessage());
        }
        tried.add(selection.target().getTaskId());
        tryNext();
    }

    private void waitForTask() {
        if (!loadBalancer.tryStartWaiting(port)) {
            fail();
            return;
        }
        var _ = loop.schedule(() -> {
            loadBalancer.stopWaiting(port);
            if (!tried.isEmpty()) { // Back off only after failed attempts, which are costly.
                failedRounds++;
                tried.clear();
            }
            tryNext();
        }, BACKOFF.delay(failedRounds).toMillis(), TimeUnit.MILLISECONDS);
    }
}
