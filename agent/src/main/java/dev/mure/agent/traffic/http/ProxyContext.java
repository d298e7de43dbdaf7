package dev.mure.agent.traffic.http;

import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.traffic.ports.LoadBalancer;
import dev.mure.agent.traffic.ports.TaskDialer;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** The parts of the proxy that all connections share. Thread-safe. */
final class ProxyContext {
    final RequestRouter router;
    final HttpBudget budget;
    final LoadBalancer loadBalancer;
    /** For a client that reads nothing. */
    final Duration stallTimeout;
    final RequestCounters counters = new RequestCounters(System::nanoTime);
    final ServerContexts tls = new ServerContexts();
    final BasicAuthenticator authenticator = new BasicAuthenticator();
    private final Map<EventExecutor, UpstreamPool> pools = new HashMap<>();
    private final Map<EventExecutor, OpenStreams> streams = new HashMap<>();
    private volatile HostTable hosts = HostTable.EMPTY;
    private volatile boolean draining;

    ProxyContext(EventLoopGroup loops, RequestRouter router, HttpBudget budget, LoadBalancer loadBalancer,
            TaskDialer dialer, Duration stallTimeout) {
        this.stallTimeout = stallTimeout;
        this.router = router;
        this.budget = budget;
        this.loadBalancer = loadBalancer;
        SilentClosers silentClosers = new SilentClosers(System::nanoTime);
        for (EventExecutor loop : loops) {
            pools.put(loop, new UpstreamPool((EventLoop) loop, dialer, budget, silentClosers,
                    target -> !draining && hosts.hasTarget(target.getTaskId())));
            streams.put(loop, new OpenStreams((EventLoop) loop, () -> hosts.blockingTaskIds()));
        }
    }

    HostTable hosts() {
        return hosts;
    }

    /** True once the agent is stopping. Its routes are then no longer updated. */
    boolean isDraining() {
        return draining;
    }

    UpstreamPool pool(Channel client) {
        return Objects.requireNonNull(pools.get(client.eventLoop()));
    }

    OpenStreams streams(Channel client) {
        return Objects.requireNonNull(streams.get(client.eventLoop()));
    }

    void applyRoutes(RouteTable routes) {
        counters.applyRoutes(routes);
        hosts = HostTable.of(routes);
        tls.retain(hosts);
        prunePools();
        if (!hosts.blockingTaskIds().isEmpty()) {
            streams.forEach((loop, open) -> loop.execute(open::closeBlocking));
        }
    }

    void startDraining() {
        draining = true;
        prunePools();
    }

    private void prunePools() {
        pools.forEach((loop, pool) -> loop.execute(pool::prune));
    }
}
