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
    private static final Duration SHORTEST = Duration.ofMillis(500);
    /** An average over a longer time does not reflect the current load. */
    private static final Duration LONGEST = Duration.ofMinutes(2);
    /** All managers get the same cached result for this long. */
    private static final Duration SHARED = Duration.ofSeconds(1);
    private static final double NANOS_PER_CORE = 1e9;

    /** Reads the usage counters; see {@link ContainerRuntime#measure}. */
    interface Counters {
        UsageSample read(List<ContainerRef> containers, Duration limit) throws InterruptedException;
    }

    interface Pause {
        void of(Duration time) throws InterruptedException;
    }

    private final Counters counters;
    private final Supplier<List<ContainerRef>> running;
    private final LongSupplier nanoTime;
    private final Pause pause;
    private final ReentrantLock lock = new ReentrantLock();
    // Guarded by lock.
    private final Map<ContainerRef, Reading> before = new HashMap<>();
    private TasksMeasured last = TasksMeasured.getDefaultInstance();
    private Deadline shared;

    /** Creates a collector for the containers that are running at the time of each query. */
    UsageCollector(ContainerRuntime runtime, Supplier<List<ContainerRef>> running) {
        this(runtime::measure, running, System::nanoTime, Thread::sleep);
    }

    UsageCollector(Counters counters, Supplier<List<ContainerRef>> running, LongSupplier nanoTime, Pause pause) {
        this.counters = counters;
        this.running = running;
        this.nanoTime = nanoTime;
        this.pause = pause;
        shared = Deadline.in(Duration.ZERO, nanoTime);
    }

    /** Returns the usage that can be measured within the timeout. */
    TasksMeasured measure(Duration limit) throws InterruptedException {
        Deadline end = Deadline.in(limit, nanoTime);
        if (!lock.tryLock(limit.toNanos(), TimeUnit.NANOSECONDS)) {
            return TasksMeasured.newBuilder().setTrouble("its agent still measures for somebody else").build();
        }
        try {
            if (shared.isOver()) {
                last = anew(end);
                shared = Deadline.in(SHARED, nanoTime);
            }
            return last;
        } finally {
            lock.unlock();
        }
    }

    private TasksMeasured anew(Deadline end) throws InterruptedException {
        List<ContainerRef> containers = running.get();
        before.keySet().retainAll(Set.copyOf(containers));
        TasksMeasured.Builder measured = TasksMeasured.newBuilder();
        List<ContainerRef> firstSeen = read(containers, end, measured);
        if (!firstSeen.isEmpty()) {
            if (end.left().compareTo(SHORTEST) > 0) {
                pause.of(SHORTEST);
                var _ = read(firstSeen, end, measured);
            } else if (measured.getTrouble().isEmpty()) {
                measured.setTrouble("there was no time to measure twice: ask again");
            }
        }
        return measured.build();
    }

    /**
     * Reads the counters and adds a measurement for each container that has a usable earlier reading. Returns the other
     * containers.
     */
    private List<ContainerRef> read(List<ContainerRef> containers, Deadline end, TasksMeasured.Builder measured)
            throws InterruptedException {
        UsageSample readings = counters.read(containers, end.left());
        if (!readings.trouble().isEmpty()) {
            measured.setTrouble(readings.trouble());
        }
        List<ContainerRef> firstSeen = new ArrayList<>();
        readings.found().forEach((container, now) -> {
            Reading earlier = before.put(container, now);
            if (earlier != null && areComparable(earlier, now)) {
                measured.addTasks(between(container, earlier, now));
            } else {
                firstSeen.add(container);
            }
        });
        return firstSeen;
    }

    /** The engine's clock may have been adjusted between the readings. */
    private static boolean areComparable(Reading earlier, Reading now) {
        Duration apart = now.at().minus(earlier.at());
        return apart.isPositive() && apart.compareTo(LONGEST) <= 0;
    }

    private static TaskMeasure between(ContainerRef container, Reading earlier, Reading now) {
        // The total can decrease: when a plain process exits as an orphan, its CPU time no longer counts for the task.
        long spent = Math.max(0, now.cpuTime().minus(earlier.cpuTime()).toNanos());
        return TaskMeasure.newBuilder()
                .setTaskId(container.taskId())
                .setMemoryBytes(now.memoryBytes())
                .setNanoCpus(Math.round(spent * NANOS_PER_CORE / now.at().minus(earlier.at()).toNanos()))
                .setCpuNanos(now.cpuTime().toNanos())
                .build();
    }
}
