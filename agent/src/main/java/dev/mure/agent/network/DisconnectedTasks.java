package dev.mure.agent.network;

import dev.mure.agent.routes.NodeProbes;
import dev.mure.agent.routes.RouteListener;
import dev.mure.agent.routes.RouteTable;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Gives a service without targets its tasks on nodes whose agents are away, for as long as their machines respond. The
 * kernel there still forwards. Without the probes, the callers of a dead machine would time out instead of being refused.
 * Thread-safe.
 */
public final class DisconnectedTasks implements RouteListener, AutoCloseable {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration IDLE_INTERVAL = Duration.ofHours(1);

    private final RouteListener next;
    private final NodeProbes probes = new NodeProbes(_ -> false);
    // Guarded by this.
    private RouteTable received = RouteTable.EMPTY;
    private Map<String, Route> fallbacks = Map.of();
    private Optional<ReconcileLoop> loop = Optional.empty();

    /** @param next gets the routes with those targets, and again whenever a machine dies or returns */
    public DisconnectedTasks(RouteListener next) {
        this.next = next;
    }

    @Override
    public synchronized CompletableFuture<Void> applyRoutes(RouteTable table) {
        received = table;
        fallbacks = findFallbacks();
        if (!fallbacks.isEmpty()) {
            loop = loop.or(() -> Optional.of(ReconcileLoop.start("disconnected-tasks", IDLE_INTERVAL, this::poll)));
            loop.orElseThrow().trigger();
        }
        return publish();
    }

    private Map<String, Route> findFallbacks() {
        Map<String, Route> found = new HashMap<>();
        for (Route route : received.services().values()) {
            if (route.getTargetsCount() == 0 && route.getDisconnectedCount() > 0 && route.getNetworksCount() > 0) {
                List<RouteTarget> alive = route.getDisconnectedList().stream()
                        .filter(task -> !probes.check(task.getNodeId(), received.trafficAddressOf(task))).toList();
                found.put(route.getServiceId(), route.toBuilder().addAllTargets(alive).build());
            }
        }
        return found;
    }

    private CompletableFuture<Void> publish() {
        if (fallbacks.isEmpty()) {
            return next.applyRoutes(received);
        }
        Map<String, Route> services = new HashMap<>(received.services());
        services.putAll(fallbacks);
        return next.applyRoutes(new RouteTable(services, received.removedNodes(), received.mesh()));
    }

    private void poll() throws InterruptedException {
        while (refresh()) {
            Thread.sleep(POLL_INTERVAL);
        }
    }

    /** Returns false once there is nothing to probe. */
    private synchronized boolean refresh() {
        Map<String, Route> latest = findFallbacks();
        if (!latest.equals(fallbacks)) {
            fallbacks = latest;
            var _ = publish();
        }
        return !latest.isEmpty();
    }

    @Override
    public void close() {
        Optional<ReconcileLoop> running;
        synchronized (this) {
            running = loop;
        }
        running.ifPresent(ReconcileLoop::close);
        probes.close();
    }
}
