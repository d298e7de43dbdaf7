package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.ports.ConnectRetry;
import dev.mure.agent.traffic.ports.LoadBalancer.Selection;
import dev.mure.agent.traffic.tunnel.TaskRefusedException;
import dev.mure.v1.Domain;
import dev.mure.v1.RouteTarget;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Selects a task for one request and connects to it, and has each attempt counted. Runs on the client's event loop. */
final class TaskConnector {
    private final Downstream client;
    private final ProxyContext proxy;
    /** Each counts one error, however many of its tasks refuse the request and however often. */
    private Set<Long> refusingRevisions = Set.of();

    TaskConnector(Downstream client) {
        this.client = client;
        proxy = client.connection.proxy;
    }

    /** @param isWanted tested before each attempt */
    void connect(ForwardedRequest request, UpstreamPool.Reuse reuse, BooleanSupplier isWanted,
            Consumer<Optional<ConnectRetry.Connected<Upstream>>> onResult) {
        Site site = request.route.site();
        Optional<Predicate<RouteTarget>> revisions = site.drawRevisions(request.visitor);
        UpstreamPool pool = proxy.pool(client.channel);
        ConnectRetry.start(client.channel.eventLoop(), client.connection.port, proxy.loadBalancer,
                tried -> isWanted.getAsBoolean()
                        ? proxy.loadBalancer.select(site.domain(), tried, revisions, request.stickyTask)
                        : new Selection.Unavailable(),
                (task, port) -> pool.acquire(site.route().getServiceName(), task, port, request.protocol(), reuse)
                        .whenComplete((_, failure) -> countIfRefused(task, request.visitor, failure)),
                onResult);
    }

    /** Starts to count one transmission of the request. */
    RequestAttempt startAttempt(ForwardedRequest request, Selection.Target selection) {
        RouteTarget task = selection.target();
        return new RequestAttempt(proxy.counters.of(task), request.visitor,
                () -> proxy.pool(client.channel).isNodeReachable(task, selection.port()),
                () -> mustRespond(task, request));
    }

    /** A task that has left the routes is being stopped. An HTTP/2 server need not understand an upgrade. */
    private boolean mustRespond(RouteTarget task, ForwardedRequest request) {
        return proxy.hosts().hasTarget(task.getTaskId())
                && !(request.upgrade.isPresent() && request.route.site().domain().getProtocol() == Domain.Protocol.H2C);
    }

    /**
     * True if the node of a task that is late has died, and another task could respond. On a pooled connection, nothing
     * else shows that.
     */
    boolean shouldLeave(Site site, RouteTarget task) {
        return proxy.pool(client.channel).dialer().checkNode(task)
                && proxy.loadBalancer.hasResponsiveTarget(site.domain());
    }

    private void countIfRefused(RouteTarget task, Optional<Visitor> visitor, @Nullable Throwable failure) {
        if (TaskRefusedException.isCauseOf(failure) && !refusingRevisions.contains(task.getRevision())) {
            refusingRevisions = new HashSet<>(refusingRevisions);
            refusingRevisions.add(task.getRevision());
            proxy.counters.of(task).ifPresent(counter -> counter.revision().countRefusal(visitor));
        }
    }
}
