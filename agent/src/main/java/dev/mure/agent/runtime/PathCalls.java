package dev.mure.agent.runtime;

import dev.mure.node.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Runs calls on users' paths, whose file systems may hang for good. A virtual thread would keep its carrier meanwhile,
 * and heartbeats need those. So each call gets a platform thread, and a path has at most one unfinished call.
 */
public final class PathCalls {

    private static final Map<String, Unfinished> BY_PATH = new ConcurrentHashMap<>();

    /** A blocking call that changes nothing, because it may be abandoned. */
    public interface Call<T, E extends Exception> {
        T run() throws E;
    }

    private record Unfinished(CountDownLatch done, Deadline deadline) {
        boolean await(Deadline ofCaller) throws InterruptedException {
            return done.await(deadline.remaining(ofCaller.remaining()).toNanos(), TimeUnit.NANOSECONDS);
        }
    }

    private PathCalls() {}

    /** Returns the call's result; empty after the timeout, or at once while an earlier call on the path is overdue. */
    @SuppressWarnings("unchecked") // The call throws no other checked exception.
    public static <T, E extends Exception> Optional<T> run(String path, Duration timeout, Call<T, E> call)
            throws E, InterruptedException {
        Unfinished own = new Unfinished(new CountDownLatch(1), Deadline.after(timeout));
        Unfinished earlier;
        while ((earlier = BY_PATH.putIfAbsent(path, own)) != null) {
            if (!earlier.await(own.deadline)) {
                return Optional.empty();
            }
        }
        FutureTask<T> task = new FutureTask<>(call::run);
        Thread.ofPlatform().daemon().name("path " + path).start(() -> {
            task.run();
            BY_PATH.remove(path);
            own.done.countDown();
        });
        try {
            return own.await(own.deadline) ? Optional.of(task.get()) : Optional.empty();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Exception cause) {
                throw (E) cause;
            }
            throw new IllegalStateException("accessing " + path, e);
        }
    }

    /** Runs a call on all paths concurrently, and returns the results of those that do not hang. */
    public static <T> Map<String, T> runAll(Collection<String> paths, Duration timeout, Function<String, T> call)
            throws InterruptedException {
        List<Callable<Optional<Map.Entry<String, T>>>> calls = new ArrayList<>();
        for (String path : paths) {
            calls.add(() -> run(path, timeout, () -> Map.entry(path, call.apply(path))));
        }
        Map<String, T> results = new HashMap<>();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (var finished : threads.invokeAll(calls)) {
                finished.resultNow().ifPresent(result -> results.put(result.getKey(), result.getValue()));
            }
        }
        return results;
    }
}
