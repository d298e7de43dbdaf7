package dev.mure.agent.session;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.UsageSample;
import dev.mure.agent.runtime.UsageSample.Reading;
import dev.mure.node.Deadline;
import dev.mure.v1.TaskMeasure;
import dev.mure.v1.TasksMeasured;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Measures the resource usage of running tasks, only on demand. The kernel reports cumulative CPU time, so the load is
 * computed from the previous query's reading, or else from two readings taken a moment apart. Thread-safe.
 */
final class UsageCollector {

    /** CPU time has a resolution of 10 ms. */
    private static final Duration MIN_SAMPLE_INTERVAL = Duration.ofMillis(500);
    /** An average over a longer time does not reflect the current load. */
    private static final Duration MAX_SAMPLE_INTERVAL = Duration.ofMinutes(2);
    /** All managers get the same cached result for this long. */
    private static final Duration CACHE_TTL = Duration.ofSeconds(1);
    private static final double NANOS_PER_CORE = 1e9;

    /** Reads the usage counters; see {@link ContainerRuntime#sampleUsage}. */
    interface Counters {
        UsageSample read(List<ContainerRef> containers, Duration timeout) throws InterruptedException;
    }

    interface Sleeper {
        void sleep(Duration duration) throws InterruptedException;
    }

    private final Counters counters;
    private final Supplier<List<ContainerRef>> running;
    private final LongSupplier nanoTime;
    private final Sleeper sleeper;
    private final ReentrantLock lock = new ReentrantLock();
    // Guarded by lock.
    private final Map<ContainerRef, Reading> previousReadings = new HashMap<>();
    private TasksMeasured cached = TasksMeasured.getDefaultInstance();
    private Deadline cacheExpiry;

    /** Creates a collector for the containers that are running at the time of each query. */
    UsageCollector(ContainerRuntime runtime, Supplier<List<ContainerRef>> running) {
        this(runtime::sampleUsage, running, System::nanoTime, Thread::sleep);
    }

    UsageCollector(Counters counters, Supplier<List<ContainerRef>> running, LongSupplier nanoTime, Sleeper sleeper) {
        this.counters = counters;
        this.running = running;
        this.nanoTime = nanoTime;
        this.sleeper = sleeper;
        cacheExpiry = Deadline.after(Duration.ZERO, nanoTime);
    }

    /** Returns the usage that can be measured within the timeout. */
    TasksMeasured measure(Duration timeout) throws InterruptedException {
        Deadline deadline = Deadline.after(timeout, nanoTime);
        if (!lock.tryLock(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
            return TasksMeasured.newBuilder().setProblem("its agent is still measuring for another request").build();
        }
        try {
            if (cacheExpiry.isExpired()) {
                cached = measureUncached(deadline);
                cacheExpiry = Deadline.after(CACHE_TTL, nanoTime);
            }
            return cached;
        } finally {
            lock.unlock();
        }
    }

    private TasksMeasured measureUncached(Deadline deadline) throws InterruptedException {
        List<ContainerRef> containers = running.get();
        previousReadings.keySet().retainAll(Set.copyOf(containers));
        TasksMeasured.Builder measured = TasksMeasured.newBuilder();
        List<ContainerRef> firstSeen = read(containers, deadline, measured);
        if (!firstSeen.isEmpty()) {
            if (deadline.remaining().compareTo(MIN_SAMPLE_INTERVAL) > 0) {
                sleeper.sleep(MIN_SAMPLE_INTERVAL);
                var _ = read(firstSeen, deadline, measured);
            } else if (measured.getProblem().isEmpty()) {
                measured.setProblem("there was no time for a second sample: try again");
            }
        }
        return measured.build();
    }

    /**
     * Reads the counters and adds a measurement for each container that has a usable earlier reading. Returns the other
     * containers.
     */
    private List<ContainerRef> read(List<ContainerRef> containers, Deadline deadline, TasksMeasured.Builder measured)
            throws InterruptedException {
        UsageSample sample = counters.read(containers, deadline.remaining());
        if (!sample.problem().isEmpty()) {
            measured.setProblem(sample.problem());
        }
        List<ContainerRef> firstSeen = new ArrayList<>();
        sample.readings().forEach((container, current) -> {
            Reading previous = previousReadings.put(container, current);
            if (previous != null && areComparable(previous, current)) {
                measured.addTasks(toMeasure(container, previous, current));
            } else {
                firstSeen.add(container);
            }
        });
        return firstSeen;
    }

    /** The engine's clock may have been adjusted between the readings. */
    private static boolean areComparable(Reading previous, Reading current) {
        Duration interval = current.at().minus(previous.at());
        return interval.isPositive() && interval.compareTo(MAX_SAMPLE_INTERVAL) <= 0;
    }

    private static TaskMeasure toMeasure(ContainerRef container, Reading previous, Reading current) {
        // The total can decrease: when a plain process exits as an orphan, its CPU time no longer counts for the task.
        long cpuNanos = Math.max(0, current.cpuTime().minus(previous.cpuTime()).toNanos());
        return TaskMeasure.newBuilder()
                .setTaskId(container.taskId())
                .setMemoryBytes(current.memoryBytes())
                .setNanoCpus(Math.round(cpuNanos * NANOS_PER_CORE / current.at().minus(previous.at()).toNanos()))
                .setCpuNanos(current.cpuTime().toNanos())
                .build();
    }
}
