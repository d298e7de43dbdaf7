package dev.mure.agent.traffic.ports;

import dev.mure.agent.traffic.ports.PortTable.Destination;
import dev.mure.v1.Domain;
import dev.mure.v1.PortConfig;
import dev.mure.v1.RouteTarget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Selects the task for each new connection or request, and tracks connection attempts in flight: a task that has
 * left the routes is stopped only when no attempt to it is in flight. Thread-safe; does not block.
 */
public final class LoadBalancer {

    /** The time for which a task that refused a connection is deprioritized. */
    private static final Duration PENALTY_DURATION = Duration.ofSeconds(5);

    private static final int MAX_WAITING = 5_000;

    /** The result of selecting a task. */
    public sealed interface Selection {

        /** Connect to this task. {@link #onConnected} or {@link #onFailed} must follow. */
        record Target(String serviceId, RouteTarget target, int port) implements Selection {}

        /** No task is available now, but one is expected soon. */
        record Wait() implements Selection {}

        /** No task is available or expected. */
        record Unavailable() implements Selection {}
    }

    /** A client's preference among tasks, which replaces round-robin. */
    public interface Affinity {
        /** Returns true for the task that already serves the client. */
        boolean isPinned(RouteTarget task);

        /** Ranks the other tasks; the highest is selected. */
        long rank(RouteTarget task);
    }

    private record TaskKey(String serviceId, String taskId) {}

    /** The tasks that have left the routes but still have connection attempts in flight. */
    private record PendingDrain(Set<TaskKey> tasks, CompletableFuture<Void> drained) {}

    private final String nodeId;
    private final Predicate<String> isSilent;
    private final ReentrantLock lock = new ReentrantLock();
    // Guarded by lock.
    private final Map<TaskKey, Integer> inFlight = new HashMap<>();
    private final List<PendingDrain> pendingDrains = new ArrayList<>();
    private final Map<String, Integer> roundRobinCounters = new HashMap<>();
    private final Map<String, Long> penalizedUntil = new HashMap<>();
    private final AtomicInteger waitingConnections = new AtomicInteger();
    /**
     * Counted separately, because flows can be created in any number from spoofed addresses and must not crowd out TCP
     * connections.
     */
    private final AtomicInteger waitingFlows = new AtomicInteger();

    // Written under lock, read without it.
    private volatile PortTable table = PortTable.EMPTY;

    /** @param isSilent tests whether a node has stopped responding, so that its tasks are only a last resort */
    public LoadBalancer(String nodeId, Predicate<String> isSilent) {
        this.nodeId = nodeId;
        this.isSilent = isSilent;
    }

    public PortTable table() {
        return table;
    }

    /** Applies new routes. The future completes when no connection attempt uses older routes any more. */
    public CompletableFuture<Void> applyRoutes(PortTable newTable) {
        PendingDrain drain = new PendingDrain(new HashSet<>(), new CompletableFuture<>());
        List<PendingDrain> completed;
        lock.lock();
        try {
            table = newTable;
            roundRobinCounters.keySet().retainAll(newTable.routes().services().keySet());
            drain.tasks.addAll(inFlight.keySet());
            pendingDrains.add(drain);
            // A task may have returned to the routes.
            pendingDrains
                    .forEach(pending -> pending.tasks.removeIf(key -> newTable.hasTarget(key.serviceId, key.taskId)));
            completed = removeCompleted();
        } finally {
            lock.unlock();
        }
        completed.forEach(pending -> pending.drained.complete(null));
        return drain.drained;
    }

    /**
     * Selects the task for a connection.
     *
     * @param port the published port that received the connection
     * @param tried the ids of the tasks that have not accepted it
     */
    Selection select(PublishedPort port, Set<String> tried) {
        lock.lock();
        try {
            Destination destination = table.ports().get(port);
            return destination == null
                    ? new Selection.Unavailable()
                    : select(destination, tried, Optional.empty(), Optional.empty());
        } finally {
            lock.unlock();
        }
    }

    /**
     * Selects the task for a request to a domain.
     *
     * @param tried the ids of the tasks that have not accepted it
     * @param preferred tests for the tasks that get the request if any of them can
     * @param affinity selects among those tasks
     */
    public Selection select(Domain domain, Set<String> tried, Optional<Predicate<RouteTarget>> preferred,
            Optional<? extends Affinity> affinity) {
        lock.lock();
        try {
            Optional<Destination> destination = table.destinationOf(domain);
            return destination.isEmpty()
                    ? new Selection.Unavailable()
                    : select(destination.get(), tried, preferred, affinity);
        } finally {
            lock.unlock();
        }
    }

    private Selection select(Destination destination, Set<String> tried, Optional<Predicate<RouteTarget>> preferred,
            Optional<? extends Affinity> affinity) {
        String serviceId = destination.route().getServiceId();
        if (!penalizedUntil.isEmpty()) {
            long now = System.nanoTime();
            penalizedUntil.values().removeIf(until -> until - now < 0);
        }
        int counter = roundRobinCounters.merge(serviceId, 1, Integer::sum);
        List<RouteTarget> targets = destination.route().getTargetsList();
        Predicate<RouteTarget> eligible = task -> !tried.contains(task.getTaskId()) && isReachable(task, destination);
        // One refused connection must not move all clients of a task, so each tries its own.
        Predicate<RouteTarget> failedRecently = task -> isSilent.test(task.getNodeId())
                || (penalizedUntil.containsKey(task.getTaskId())
                        && !(affinity.isPresent() && affinity.get().isPinned(task)));
        Function<List<RouteTarget>, Optional<RouteTarget>> selectAmong = candidates -> affinity.isPresent()
                ? TargetSelector.select(candidates, affinity.get(), eligible, failedRecently)
                : TargetSelector.select(candidates, counter, eligible, failedRecently);
        Optional<RouteTarget> target = preferred
                .map(filter -> targets.stream().filter(filter).filter(task -> !isSilent.test(task.getNodeId()))
                        .toList())
                .flatMap(selectAmong)
                .or(() -> selectAmong.apply(targets))
                .or(() -> destination.route().getDisconnectedList().stream()
                        .filter(away -> !tried.contains(away.getTaskId())
                                && !destination.port().getClientAddressKept()
                                && destination.port().getProtocol() != PortConfig.Protocol.UDP)
                        .findFirst());
        if (target.isEmpty()) {
            return isTaskExpected(destination) ? new Selection.Wait() : new Selection.Unavailable();
        }
        inFlight.merge(new TaskKey(serviceId, target.get().getTaskId()), 1, Integer::sum);
        return new Selection.Target(serviceId, target.get(), destination.targetPortOf(target.get()));
    }

    /** Returns true if the domain has a task on a node that is not silent. */
    public boolean hasResponsiveTarget(Domain domain) {
        return table.destinationOf(domain).stream()
                .flatMap(destination -> destination.route().getTargetsList().stream())
                .anyMatch(target -> !isSilent.test(target.getNodeId()));
    }

    /** Returns true if an earlier selection is still valid under the current routes. */
    boolean isStillValid(PublishedPort port, Selection.Target selection) {
        Destination destination = table.ports().get(port);
        return destination != null
                && destination.route().getServiceId().equals(selection.serviceId)
                && destination.route().getTargetsList().stream()
                        .anyMatch(target -> target.getTaskId().equals(selection.target.getTaskId())
                                && destination.targetPortOf(target) == selection.port
                                && isReachable(target, destination));
    }

    /** Deprioritizes a task that accepted traffic earlier but no longer does. */
    void penalize(Selection.Target selection) {
        lock.lock();
        try {
            penalizedUntil.put(selection.target.getTaskId(), System.nanoTime() + PENALTY_DURATION.toNanos());
        } finally {
            lock.unlock();
        }
    }

    /**
     * Registers a client that waits for an expected task. Returns false if too many are waiting; otherwise
     * {@link #stopWaiting} must follow.
     */
    boolean tryStartWaiting(PublishedPort port) {
        boolean admitted = waitingCounter(port).incrementAndGet() <= MAX_WAITING;
        if (!admitted) {
            stopWaiting(port);
        }
        return admitted;
    }

    void stopWaiting(PublishedPort port) {
        waitingCounter(port).decrementAndGet();
    }

    private AtomicInteger waitingCounter(PublishedPort port) {
        return port.isUdp() ? waitingFlows : waitingConnections;
    }

    /**
     * Returns false if tasks are serving, but only on other nodes that this port cannot use: that will not change, so
     * an external load balancer must see the failure immediately.
     */
    private boolean isTaskExpected(Destination destination) {
        List<RouteTarget> targets = destination.route().getTargetsList();
        return destination.route().getTasksExpected()
                && (targets.isEmpty() || targets.stream().anyMatch(target -> isReachable(target, destination)));
    }

    private boolean isReachable(RouteTarget target, Destination destination) {
        return target.getNodeId().equals(nodeId)
                || (!destination.port().getClientAddressKept() && !target.getTrafficAddress().isEmpty());
    }

    /** Records that the task has accepted the connection. */
    void onConnected(Selection.Target selection) {
        finishAttempt(selection, false);
    }

    /**
     * Records that the task has not accepted the connection. Returns true if the task was not already deprioritized.
     */
    boolean onFailed(Selection.Target selection) {
        return finishAttempt(selection, true);
    }

    private boolean finishAttempt(Selection.Target selection, boolean failed) {
        List<PendingDrain> completed;
        boolean newlyPenalized;
        lock.lock();
        try {
            TaskKey key = new TaskKey(selection.serviceId, selection.target.getTaskId());
            newlyPenalized =
                    failed && penalizedUntil.put(key.taskId, System.nanoTime() + PENALTY_DURATION.toNanos()) == null;
            if (inFlight.computeIfPresent(key, (_, count) -> count == 1 ? null : count - 1) == null) {
                pendingDrains.forEach(pending -> pending.tasks.remove(key));
            }
            completed = removeCompleted();
        } finally {
            lock.unlock();
        }
        completed.forEach(pending -> pending.drained.complete(null));
        return newlyPenalized;
    }

    private List<PendingDrain> removeCompleted() {
        if (pendingDrains.isEmpty()) {
            return List.of();
        }
        List<PendingDrain> completed = pendingDrains.stream().filter(pending -> pending.tasks.isEmpty()).toList();
        pendingDrains.removeAll(completed);
        return completed;
    }

    /** Selects the task for the next connection. Pure. */
    static final class TargetSelector {

        private TargetSelector() {}

        /**
         * Selects round-robin. A task that recently refused a connection is used only as a last resort.
         *
         * @param counter incremented for each connection
         * @param eligible tests whether the connection may be routed to a target
         */
        static Optional<RouteTarget> select(List<RouteTarget> targets, int counter, Predicate<RouteTarget> eligible,
                Predicate<RouteTarget> failedRecently) {
            Optional<RouteTarget> lastResort = Optional.empty();
            for (int i = 0; i < targets.size(); i++) {
                RouteTarget target = targets.get(Math.floorMod(counter + i, targets.size()));
                if (eligible.test(target)) {
                    if (!failedRecently.test(target)) {
                        return Optional.of(target);
                    }
                    lastResort = lastResort.or(() -> Optional.of(target));
                }
            }
            return lastResort;
        }

        /** Selects by a client's affinity, with the same last resort. */
        static Optional<RouteTarget> select(List<RouteTarget> targets, Affinity affinity,
                Predicate<RouteTarget> eligible, Predicate<RouteTarget> failedRecently) {
            return targets.stream().filter(eligible).max(Comparator.comparing(failedRecently.negate()::test)
                    .thenComparing(affinity::isPinned).thenComparingLong(affinity::rank));
        }
    }
}
