package dev.mure.agent.traffic.ports;

import dev.mure.agent.traffic.ports.PortTable.Destination;
import dev.mure.v1.PortConfig;
import dev.mure.v1.RouteTarget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Selects the task for each new connection, and tracks connection attempts in flight: a task that has left the routes
 * is stopped only when no attempt to it is in flight. Thread-safe; does not block.
 */
public final class LoadBalancer {

    /** The time for which a task that refused a connection is deprioritized. */
    private static final Duration MISTRUST = Duration.ofSeconds(5);

    private static final int MAX_WAITING = 5_000;

    /** The result of selecting a task. */
    sealed interface Way {

        /** Connect to this task. {@link #onConnected} or {@link #onFailed} must follow. */
        record To(String serviceId, RouteTarget target, int port) implements Way {}

        /** No task is available now, but one is expected soon. */
        record Later() implements Way {}

        /** No task is available or expected. */
        record Nowhere() implements Way {}
    }

    private record Trip(String serviceId, String taskId) {}

    /** The tasks that have left the routes but still have connection attempts in flight. */
    private record Leftovers(Set<Trip> trips, CompletableFuture<Void> arrived) {}

    private final String nodeId;
    private final ReentrantLock lock = new ReentrantLock();
    // Guarded by lock.
    private final Map<Trip, Integer> onTheWay = new HashMap<>();
    private final List<Leftovers> leftovers = new ArrayList<>();
    private final Map<String, Integer> turns = new HashMap<>();
    private final Map<String, Long> mistrustedUntil = new HashMap<>();
    private final AtomicInteger waitingConnections = new AtomicInteger();
    /**
     * Counted separately, because flows can be created in any number from spoofed addresses and must not crowd out TCP
     * connections.
     */
    private final AtomicInteger waitingFlows = new AtomicInteger();

    // Written under lock, read without it.
    private volatile PortTable table = PortTable.EMPTY;

    public LoadBalancer(String nodeId) {
        this.nodeId = nodeId;
    }

    public PortTable table() {
        return table;
    }

    /** Applies new routes. The future completes when no connection attempt uses older routes any more. */
    public CompletableFuture<Void> follow(PortTable next) {
        Leftovers left = new Leftovers(new HashSet<>(), new CompletableFuture<>());
        List<Leftovers> done;
        lock.lock();
        try {
            table = next;
            turns.keySet().retainAll(next.routes().services().keySet());
            left.trips.addAll(onTheWay.keySet());
            leftovers.add(left);
            // A task may have returned to the routes.
            leftovers.forEach(those -> those.trips.removeIf(trip -> next.leadsTo(trip.serviceId, trip.taskId)));
            done = takeDone();
        } finally {
            lock.unlock();
        }
        done.forEach(those -> those.arrived.complete(null));
        return left.arrived;
    }

    /**
     * Selects the task for a connection.
     *
     * @param port the published port that received the connection
     * @param tried the ids of the tasks that have not accepted it
     */
    Way next(PublishedPort port, Set<String> tried) {
        lock.lock();
        try {
            Destination destination = table.ports().get(port);
            if (destination == null) {
                return new Way.Nowhere();
            }
            String serviceId = destination.route().getServiceId();
            long now = System.nanoTime();
            mistrustedUntil.values().removeIf(until -> until - now < 0);
            Optional<RouteTarget> target = TargetSelector.next(destination.route().getTargetsList(),
                    turns.merge(serviceId, 1, Integer::sum),
                    possible -> !tried.contains(possible.getTaskId()) && isReachable(possible, destination),
                    mistrusted -> mistrustedUntil.containsKey(mistrusted.getTaskId()));
            if (target.isEmpty()) {
                target = destination.route().getAwayList().stream()
                        .filter(away -> !tried.contains(away.getTaskId())
                                && !destination.port().getClientAddressKept()
                                && destination.port().getProtocol() != PortConfig.Protocol.UDP)
                        .findFirst();
            }
            if (target.isEmpty()) {
                return mayComeSoon(destination) ? new Way.Later() : new Way.Nowhere();
            }
            onTheWay.merge(new Trip(serviceId, target.get().getTaskId()), 1, Integer::sum);
            return new Way.To(serviceId, target.get(), destination.port().getTargetPort());
        } finally {
            lock.unlock();
        }
    }

    /** Returns true if an earlier selection is still valid under the current routes. */
    boolean leads(PublishedPort port, Way.To way) {
        Destination destination = table.ports().get(port);
        return destination != null
                && destination.route().getServiceId().equals(way.serviceId)
                && destination.port().getTargetPort() == way.port
                && destination.route().getTargetsList().stream()
                        .anyMatch(target -> target.getTaskId().equals(way.target.getTaskId())
                                && isReachable(target, destination));
    }

    /** Deprioritizes a task that accepted traffic earlier but no longer does. */
    void mistrust(Way.To way) {
        lock.lock();
        try {
            mistrustedUntil.put(way.target.getTaskId(), System.nanoTime() + MISTRUST.toNanos());
        } finally {
            lock.unlock();
        }
    }

    /**
     * Registers a client that waits for an expected task. Returns false if too many are waiting; otherwise
     * {@link #stopWaiting} must follow.
     */
    boolean beginToWait(PublishedPort port) {
        boolean room = waiting(port).incrementAndGet() <= MAX_WAITING;
        if (!room) {
            endToWait(port);
        }
        return room;
    }

    void endToWait(PublishedPort port) {
        waiting(port).decrementAndGet();
    }

    private AtomicInteger waiting(PublishedPort port) {
        return port.isUdp() ? waitingFlows : waitingConnections;
    }

    /**
     * Returns false if tasks are serving, but only on other nodes that this port cannot use: that will not change, so
     * an external load balancer must see the failure immediately.
     */
    private boolean mayComeSoon(Destination destination) {
        List<RouteTarget> targets = destination.route().getTargetsList();
        return destination.route().getTasksExpected()
                && (targets.isEmpty() || targets.stream().anyMatch(target -> isReachable(target, destination)));
    }

    private boolean isReachable(RouteTarget target, Destination destination) {
        return target.getNodeId().equals(nodeId)
                || (!destination.port().getClientAddressKept() && !target.getTrafficAddress().isEmpty()
                        && (destination.port().getProtocol() != PortConfig.Protocol.UDP || target.getDatagrams()));
    }

    /** Records that the task has accepted the connection. */
    void arrived(Way.To way) {
        end(way, false);
    }

    /**
     * Records that the task has not accepted the connection. Returns true if the task was not already deprioritized.
     */
    boolean failed(Way.To way) {
        return end(way, true);
    }

    private boolean end(Way.To way, boolean failed) {
        List<Leftovers> done;
        boolean news;
        lock.lock();
        try {
            Trip trip = new Trip(way.serviceId, way.target.getTaskId());
            news = failed && mistrustedUntil.put(trip.taskId, System.nanoTime() + MISTRUST.toNanos()) == null;
            if (onTheWay.computeIfPresent(trip, (_, count) -> count == 1 ? null : count - 1) == null) {
                leftovers.forEach(those -> those.trips.remove(trip));
            }
            done = takeDone();
        } finally {
            lock.unlock();
        }
        done.forEach(those -> those.arrived.complete(null));
        return news;
    }

    private List<Leftovers> takeDone() {
        List<Leftovers> done = leftovers.stream().filter(those -> those.trips.isEmpty()).toList();
        leftovers.removeAll(done);
        return done;
    }
}
