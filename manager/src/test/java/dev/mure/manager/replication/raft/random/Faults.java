package dev.mure.manager.replication.raft.random;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/**
 * The active faults of a cluster. A fault delays or drops the events that it matches, until its end. Every end has a
 * time limit, so faults that wait for each other cannot deadlock. Thread-safe.
 */
final class Faults {

    enum Effect {
        DELAY, DROP
    }

    private record Fault(Effect effect, Predicate<Event> matches, long startNanos, CompletableFuture<?> end) {
        boolean affects(Event event) {
            return System.nanoTime() - startNanos >= 0 && !end.isDone() && matches.test(event);
        }
    }

    private record Trigger(Predicate<Event> matches, CompletableFuture<Boolean> fired) {}

    private final RoundTrace trace;
    private final List<Fault> faults = new CopyOnWriteArrayList<>();
    private final Set<Trigger> triggers = ConcurrentHashMap.newKeySet();

    Faults(RoundTrace trace) {
        this.trace = trace;
    }

    /** Returns a predicate that is true only for the n-th event that matches. */
    static Predicate<Event> nth(int n, Predicate<Event> matches) {
        AtomicInteger seen = new AtomicInteger();
        return event -> matches.test(event) && seen.incrementAndGet() == n;
    }

    /** Returns a predicate that is true for every n-th event that matches. */
    static Predicate<Event> every(int n, Predicate<Event> matches) {
        AtomicInteger seen = new AtomicInteger();
        return event -> matches.test(event) && seen.incrementAndGet() % n == 0;
    }

    /** Adds a fault that starts after the onset, and lasts until {@code end} completes. */
    void add(String name, Effect effect, Predicate<Event> matches, Duration onset, CompletableFuture<?> end) {
        Fault fault = new Fault(effect, matches, System.nanoTime() + onset.toNanos(), end);
        trace.add("FAULT " + effect + " " + name + ", in " + onset.toMillis() + " ms");
        faults.add(fault);
        var _ = end.thenRun(() -> {
            faults.remove(fault);
            trace.add("END " + effect + " " + name);
        });
    }

    /** Returns a future that completes with true at the next matching event, or with false at the limit. */
    CompletableFuture<Boolean> next(Predicate<Event> matches, Duration limit) {
        Trigger trigger = new Trigger(matches, new CompletableFuture<>());
        triggers.add(trigger);
        var _ = trigger.fired().completeOnTimeout(false, limit.toNanos(), TimeUnit.NANOSECONDS)
                .thenRun(() -> triggers.remove(trigger));
        return trigger.fired();
    }

    /** Returns a future that completes after the duration, or when the cluster is healed. */
    CompletableFuture<Boolean> after(Duration duration) {
        return next(_ -> false, duration);
    }

    /** Traces an event that has happened, and ends the faults that wait for it. */
    void publish(Event event) {
        trace.add(event);
        for (Trigger trigger : triggers) {
            if (trigger.matches().test(event)) {
                trigger.fired().complete(true);
            }
        }
    }

    boolean drops(Event event) {
        for (Fault fault : faults) {
            if (fault.effect() == Effect.DROP && fault.affects(event)) {
                return true;
            }
        }
        return false;
    }

    /** Returns a future that completes when no fault delays the event any more. */
    CompletableFuture<?> release(Event event) {
        CompletableFuture<?> release = CompletableFuture.completedFuture(true);
        for (Fault fault : faults) {
            if (fault.effect() == Effect.DELAY && fault.affects(event)) {
                release = CompletableFuture.allOf(release, fault.end());
            }
        }
        if (!release.isDone()) {
            trace.add("DELAYED " + event);
            return release.thenRun(() -> trace.add("RELEASED " + event));
        }
        return release;
    }

    /** Blocks the calling thread while a fault delays the event. */
    void awaitRelease(Event event) {
        release(event).join();
    }

    /** Ends all faults. */
    void heal() {
        trace.add("HEAL");
        for (Trigger trigger : triggers) {
            trigger.fired().complete(false);
        }
    }
}
