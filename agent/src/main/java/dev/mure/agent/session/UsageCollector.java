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
 * Measures what the running tasks use, when somebody asks and never else. The kernel counts processor time, not load: that comes of the
 * reading of the question before, or of two that are a moment apart. Thread-safe.
 */
final class UsageCollector {

    /** Processor time is counted in hundredths of a second. */
    private static final Duration SHORTEST = Duration.ofMillis(500);
    /** A mean over more says nothing of now. */
    private static final Duration LONGEST = Duration.ofMinutes(2);
    /** So long all managers get the same answer. */
    private static final Duration SHARED = Duration.ofSeconds(1);
    private static final double NANOS_PER_CORE = 1e9;

    /** Reads counters: {@link ContainerRuntime#measure}. */
    interface Counters {
        UsageSample read(List<ContainerRef> containers, Duration limit) throws InterruptedException;
    }

    /** Lets time pass. */
    interface Pause {
        void of(Duration time) throws InterruptedException;
    }

    private final Counters counters;
    private final Supplier<List<ContainerRef>> running;
    private final LongSupplier nanoTime;
    private final Pause pause;
    private final ReentrantLock lock = new ReentrantLock();
    // Guarded by the lock.
    private final Map<ContainerRef, Reading> before = new HashMap<>();
    private TasksMeasured last = TasksMeasured.getDefaultInstance();
    private Deadline shared;

    /** One for the containers that run whenever it is asked. */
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

    /** What can be found out within the limit. */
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

    /** Adds those of which there is an earlier reading, and returns the others. */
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

    /** The clock of an engine may have been set meanwhile. */
    private static boolean areComparable(Reading earlier, Reading now) {
        Duration apart = now.at().minus(earlier.at());
        return apart.isPositive() && apart.compareTo(LONGEST) <= 0;
    }

    private static TaskMeasure between(ContainerRef container, Reading earlier, Reading now) {
        // A plain process that ends as an orphan takes its time with it.
        long spent = Math.max(0, now.cpuTime().minus(earlier.cpuTime()).toNanos());
        return TaskMeasure.newBuilder()
                .setTaskId(container.taskId())
                .setMemoryBytes(now.memoryBytes())
                .setNanoCpus(Math.round(spent * NANOS_PER_CORE / now.at().minus(earlier.at()).toNanos()))
                .setCpuNanos(now.cpuTime().toNanos())
                .build();
    }
}
