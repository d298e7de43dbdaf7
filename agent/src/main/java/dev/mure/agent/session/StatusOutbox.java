package dev.mure.agent.session;

import dev.mure.agent.task.ReportPriority;
import dev.mure.agent.task.StatusSink;
import dev.mure.v1.StatusReport;
import dev.mure.v1.TaskObservation;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.VolumeDeletion;
import dev.mure.v1.VolumeResult;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Holds the most advanced status of each task until a manager acknowledges it, so its size is bounded by the number of
 * tasks. At most one report is in flight; statuses that arrive meanwhile are batched into the next one, and everything
 * unacknowledged is resent on a new stream.
 *
 * <p>Urgent statuses are sent immediately, together with any deferred ones.
 */
public final class StatusOutbox implements StatusSink {

    /** Keeps a report far below gRPC's message size limit. */
    private static final int MAX_OBSERVATIONS = 1_000;

    private final long lingerNanos;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    // Guarded by lock.
    private final LinkedHashMap<String, Entry> entries = new LinkedHashMap<>();
    private final Map<String, VolumeDeletion> volumes = new LinkedHashMap<>();
    private final Map<String, VolumeResult> results = new LinkedHashMap<>();
    private long lastSequence;
    private Optional<InFlight> inFlight = Optional.empty();

    /**
     * Creates an empty outbox.
     *
     * @param linger the maximum time for which a non-urgent status is held back
     */
    public StatusOutbox(Duration linger) {
        this.lingerNanos = linger.toNanos();
    }

    @Override
    public void report(String taskId, TaskStatus status, ReportPriority priority) {
        lock.lock();
        try {
            Entry pending = entries.get(taskId);
            // Task states only advance, so the newest status is the most advanced. A terminal state is never
            // overwritten by an earlier one.
            if (pending == null || pending.status().getState().getNumber() <= status.getState().getNumber()) {
                long due = System.nanoTime() + (priority == ReportPriority.IMMEDIATE ? 0 : lingerNanos);
                entries.put(taskId, new Entry(status, pending == null || isInFlight(taskId, pending)
                        ? due
                        : Math.min(due, pending.dueNanos())));
                changed.signalAll();
            }
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void report(VolumeDeletion volume) {
        lock.lock();
        try {
            volumes.put(volume.getName(), volume);
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Reports the result of a volume order. Does not block. */
    public void report(VolumeResult result) {
        lock.lock();
        try {
            results.put(result.getOrderId(), result);
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Resets the outbox for a new stream, so that the report in flight on the old stream is resent. */
    void reset() {
        lock.lock();
        try {
            lastSequence = 0;
            inFlight = Optional.empty();
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Waits at most {@code timeout} until a report is due and none is in flight. The returned report counts as in
     * flight.
     */
    Optional<StatusReport> awaitReport(Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        lock.lock();
        try {
            while (true) {
                long now = System.nanoTime();
                long due = inFlight.isPresent() ? Long.MAX_VALUE : nanosUntilDue(now);
                if (due <= 0) {
                    return Optional.of(buildReport(now));
                }
                long remainingNanos = deadline - now;
                if (remainingNanos <= 0) {
                    return Optional.empty();
                }
                boolean _ = changed.await(Math.min(remainingNanos, due), TimeUnit.NANOSECONDS);
            }
        } finally {
            lock.unlock();
        }
    }

    /**
     * Handles the acknowledgement of a committed report: removes the statuses that have not changed since it was sent.
     */
    void acknowledge(long sequence) {
        lock.lock();
        try {
            if (inFlight.isPresent() && inFlight.get().sequence() == sequence) {
                inFlight.get().sent().forEach(entries::remove);
                inFlight.get().volumes().forEach(volumes::remove);
                inFlight.get().results().forEach(results::remove);
                inFlight = Optional.empty();
                changed.signalAll();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Returns how long the in-flight report has been waiting for its acknowledgement; zero if none is in flight. */
    Duration unacknowledgedFor() {
        lock.lock();
        try {
            return inFlight.map(sent -> Duration.ofNanos(System.nanoTime() - sent.sentAtNanos())).orElse(Duration.ZERO);
        } finally {
            lock.unlock();
        }
    }

    private boolean isInFlight(String taskId, Entry entry) {
        return inFlight.filter(sent -> entry.equals(sent.sent().get(taskId))).isPresent();
    }

    /** Returns the nanoseconds until the next report is due; 0 or less if it is due now. */
    private long nanosUntilDue(long now) {
        if (!volumes.isEmpty() || !results.isEmpty()) {
            return 0;
        }
        return entries.values().stream().mapToLong(entry -> entry.dueNanos() - now).min().orElse(Long.MAX_VALUE);
    }

    private StatusReport buildReport(long now) {
        lastSequence++;
        StatusReport.Builder report = StatusReport.newBuilder().setSequence(lastSequence);
        Map<String, Entry> sent = new LinkedHashMap<>();
        for (Map.Entry<String, Entry> entry : entries.entrySet()) {
            if (sent.size() == MAX_OBSERVATIONS) {
                break;
            }
            sent.put(entry.getKey(), entry.getValue());
            report.addObservations(
                    TaskObservation.newBuilder().setTaskId(entry.getKey()).setStatus(entry.getValue().status()));
        }
        report.addAllDeletedVolumes(volumes.values()).addAllVolumeResults(results.values());
        inFlight = Optional.of(new InFlight(lastSequence, now, sent, Map.copyOf(volumes), Map.copyOf(results)));
        return report.build();
    }

    private record Entry(TaskStatus status, long dueNanos) {}

    private record InFlight(long sequence, long sentAtNanos, Map<String, Entry> sent,
            Map<String, VolumeDeletion> volumes, Map<String, VolumeResult> results) {}
}
