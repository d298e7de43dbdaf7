package dev.mure.agent.traffic.ports;

import dev.mure.agent.traffic.ports.LoadBalancer.Way;
import dev.mure.node.Deadline;
import dev.mure.v1.RouteTarget;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects traffic from a published port to a task. Tries one task after another, and waits while no task is available
 * but one is expected. Runs on one event loop.
 *
 * @param <T> the type of the connection to a task
 */
final class ConnectRetry<T> {

    private static final Logger log = LoggerFactory.getLogger(ConnectRetry.class);

    /** Long enough for a task to replace another one; most clients wait longer. */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration FIRST_PAUSE = Duration.ofMillis(50);
    private static final Duration LONGEST_PAUSE = Duration.ofMillis(500);

    /** Makes one attempt to connect to a task. */
    interface Attempt<T> {

        CompletableFuture<T> reach(RouteTarget target, int port);
    }

    /** The selected task and the connection to it. */
    record Found<T>(Way.To way, T task) {}

    private final EventLoop loop;
    private final PublishedPort port;
    private final LoadBalancer signpost;
    private final Attempt<T> attempt;
    private final CompletableFuture<Found<T>> found = new CompletableFuture<>();
    private final Deadline deadline = Deadline.in(TIMEOUT);
    private final Set<String> tried = new HashSet<>();
    private Duration pause = FIRST_PAUSE;

    private ConnectRetry(EventLoop loop, PublishedPort port, LoadBalancer signpost, Attempt<T> attempt) {
        this.loop = loop;
        this.port = port;
        this.signpost = signpost;
        this.attempt = attempt;
    }

    /** Starts connecting. The future fails if no task accepts. */
    static <T> CompletableFuture<Found<T>> begin(EventLoop loop, PublishedPort port, LoadBalancer signpost,
            Attempt<T> attempt) {
        ConnectRetry<T> search = new ConnectRetry<>(loop, port, signpost, attempt);
        search.seek();
        return search.found;
    }

    private void seek() {
        if (deadline.isOver()) {
            fail();
            return;
        }
        switch (signpost.next(port, tried)) {
            case Way.To way -> {
                var _ = attempt.reach(way.target(), way.port())
                        .whenComplete((task, failure) -> arrive(way, task, failure));
            }
            case Way.Later _ -> waitForTask();
            case Way.Nowhere _ -> fail();
        }
    }

    private void fail() {
        found.completeExceptionally(new IOException("no task serves"));
    }

    private void arrive(Way.To way, T task, Throwable failure) {
        if (failure == null) {
            found.complete(new Found<>(way, task));
            signpost.arrived(way);
            return;
        }
        if (signpost.failed(way)) {
            log.info("Port {}: task {} does not take connections: {}", port, way.target().getTaskId(),
                    failure.getMessage());
        }
        tried.add(way.target().getTaskId());
        seek();
    }

    private void waitForTask() {
        if (!signpost.beginToWait(port)) {
            fail();
            return;
        }
        var _ = loop.schedule(() -> {
            signpost.endToWait(port);
            if (!tried.isEmpty()) { // Back off only after failed attempts, which are costly.
                pause = pause.compareTo(LONGEST_PAUSE) < 0 ? pause.multipliedBy(2) : LONGEST_PAUSE;
                tried.clear();
            }
            seek();
        }, pause.toMillis(), TimeUnit.MILLISECONDS);
    }
}
