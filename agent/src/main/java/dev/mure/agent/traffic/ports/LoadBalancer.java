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
 * Says where each new connection goes, and knows of those that have not arrived yet: a task that left is stopped only when none is on its way
 * to it. Thread-safe; does not block.
 */
public final class LoadBalancer {

    /** So long a task that did not take a connection is tried after the others. */
    private static final Duration MISTRUST = Duration.ofSeconds(5);

    private static final int MAX_WAITING = 5_000;

    /** Where to go. */
    sealed interface Way {

        /** To that task. {@link #arrived} or {@link #failed} has to follow. */
        record To(String serviceId, RouteTarget target, int port) implements Way {}

        /** Nowhere now, but there may be a task soon. */
        record Later() implements Way {}

        /** Nowhere. */
        record Nowhere() implements Way {}
    }

    private record Trip(String serviceId, String taskId) {}

    /** Those of older routes that are still on their way. */
    private record Leftovers(Set<Trip> trips, CompletableFuture<Void> arrived) {}

    private final String nodeId;
    private final ReentrantLock lock = new ReentrantLock();
    // Guarded by lock.
    private final Map<Trip, Integer> onTheWay = new HashMap<>();
    private final List<Leftovers> leftovers = new ArrayList<>();
    private final Map<String, Integer> turns = new HashMap<>();
    private final Map<String, Long> mistrustedUntil = new HashMap<>();
    private final AtomicInteger waitingConnections = new AtomicInteger();
    /** Anybody can send any number of these, from addresses that are not theirs, and must not keep out connections. */
    private final AtomicInteger waitingFlows = new AtomicInteger();

    // Written under lock, read without.
    private volatile PortTable table = PortTable.EMPTY;

    public LoadBalancer(String nodeId) {
        this.nodeId = nodeId;
    }

    public PortTable table() {
        return table;
    }

    /** Goes by these routes from now on; the answer is done when no connection goes by older ones any more. */
    public CompletableFuture<Void> follow(PortTable next) {
        Leftovers left = new Leftovers(new HashSet<>(), new CompletableFuture<>());
        List<Leftovers> done;
        lock.lock();
        try {
            table = next;
            turns.keySet().retainAll(next.routes().services().keySet());
            left.trips.addAll(onTheWay.keySet());
            leftovers.add(left);
            // A task may have come back.
            leftovers.forEach(those -> those.trips.removeIf(trip -> next.leadsTo(trip.serviceId, trip.taskId)));
            done = takeDone();
        } finally {
            lock.unlock();
        }
        done.forEach(those -> those.arrived.complete(null));
        return left.arrived;
    }

    /**
     * The way for a connection.
     *
     * @param port
     *            to which it came
     * @param tried
     *            tasks that did not take it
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

    /** Whether what took that way once may still go by it. */
    boolean leads(PublishedPort port, Way.To way) {
        Destination destination = table.ports().get(port);
        return destination != null
                && destination.route().getServiceId().equals(way.serviceId)
                && destination.port().getTargetPort() == way.port
                && destination.route().getTargetsList().stream()
                        .anyMatch(target -> target.getTaskId().equals(way.target.getTaskId())
                                && isReachable(target, destination));
    }

    /** The task took what came, and does not any more. */
    void mistrust(Way.To way) {
        lock.lock();
        try {
            mistrustedUntil.put(way.target.getTaskId(), System.nanoTime() + MISTRUST.toNanos());
        } finally {
            lock.unlock();
        }
    }

    /** For a task that may come soon; {@link #endToWait} has to follow. Answers whether there is room for one more. */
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

    /** Where only other nodes' tasks serve, that is how it is: whoever spreads connections over nodes has to hear it at once. */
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

    /** The task has taken the connection. */
    void arrived(Way.To way) {
        end(way, false);
    }

    /** It has not; answers whether that is news. */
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
