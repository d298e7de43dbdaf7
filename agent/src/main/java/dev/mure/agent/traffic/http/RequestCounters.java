package dev.mure.agent.traffic.http;

import dev.mure.agent.routes.RouteTable;
import dev.mure.v1.CountRequests;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/** Holds a counter for each revision that serves a domain. Thread-safe. */
final class RequestCounters {
    /** Long enough for the last requests to end, and for the managers to collect them. */
    private static final long RETENTION_NANOS = Duration.ofMinutes(1).toNanos();
    private static final long WARM_UP_NANOS = Duration.ofMinutes(1).toNanos();

    /**
     * The counter of a task's revision.
     *
     * @param warmAtNanos the end of the task's first minute in this node's routes
     */
    record TaskCounter(RevisionCounter revision, long warmAtNanos) {
        boolean isWarm(long nowNanos) {
            return nowNanos - warmAtNanos > 0;
        }
    }

    private record Key(String serviceId, long revision) {}

    private final LongSupplier nanoTime;
    // Guarded by this.
    private final Map<Key, RevisionCounter> counters = new HashMap<>();
    private final Map<Key, Long> unroutedSinceNanos = new HashMap<>();
    private Map<String, Set<Long>> revisionsByService = Map.of();
    // Written under the lock, read without it.
    private volatile Map<String, TaskCounter> byTask = Map.of();

    RequestCounters(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Returns empty for a task that is not in the routes. */
    Optional<TaskCounter> of(RouteTarget target) {
        return Optional.ofNullable(byTask.get(target.getTaskId()));
    }

    synchronized void applyRoutes(RouteTable routes) {
        long now = nanoTime.getAsLong();
        Map<String, TaskCounter> tasks = new HashMap<>();
        Map<String, Set<Long>> revisions = new HashMap<>();
        for (Route route : routes.services().values()) {
            if (route.getDomainsCount() > 0) {
                revisions.put(route.getServiceId(), addRevisions(route));
                for (RouteTarget target : route.getTargetsList()) {
                    tasks.put(target.getTaskId(), new TaskCounter(counter(route, target.getRevision()),
                            of(target).map(TaskCounter::warmAtNanos).orElse(now + WARM_UP_NANOS)));
                }
            }
        }
        for (Key key : counters.keySet()) {
            if (revisions.getOrDefault(key.serviceId, Set.of()).contains(key.revision)) {
                unroutedSinceNanos.remove(key);
            } else {
                unroutedSinceNanos.putIfAbsent(key, now);
            }
        }
        revisionsByService = revisions;
        byTask = tasks;
        removeExpired();
    }

    private Set<Long> addRevisions(Route route) {
        Set<Long> revisions = route.getTargetsList().stream().map(RouteTarget::getRevision).collect(Collectors.toSet());
        if (!revisions.equals(revisionsByService.get(route.getServiceId()))) {
            revisions.forEach(revision -> counter(route, revision).resetVisitors(revisions.size() > 1));
        }
        return revisions;
    }

    private RevisionCounter counter(Route route, long revision) {
        return counters.computeIfAbsent(new Key(route.getServiceId(), revision), _ -> new RevisionCounter(nanoTime));
    }

    private void removeExpired() {
        long now = nanoTime.getAsLong();
        counters.keySet().removeIf(key -> now - unroutedSinceNanos.getOrDefault(key, now) > RETENTION_NANOS);
        unroutedSinceNanos.keySet().retainAll(counters.keySet());
    }

    synchronized RequestsCounted snapshot(CountRequests query) {
        removeExpired();
        Set<String> services = Set.copyOf(query.getServiceIdsList());
        return RequestsCounted.newBuilder().addAllRevisions(counters.entrySet().stream()
                .filter(entry -> services.isEmpty() || services.contains(entry.getKey().serviceId))
                .map(entry -> entry.getValue().snapshot().setServiceId(entry.getKey().serviceId)
                        .setRevision(entry.getKey().revision).build())
                .filter(revision -> revision.getTotal().getRequests() > 0 || revision.getPending() > 0)
                .toList()).build();
    }
}
