package dev.mure.manager.api.dispatcher;

import dev.mure.manager.api.common.AgentReporter;
import dev.mure.manager.state.limits.EntryLimit;
import dev.mure.node.ExponentialBackoff;
import dev.mure.v1.AttachedContainers;
import dev.mure.v1.NodeImages;
import dev.mure.v1.NodeObservations;
import dev.mure.v1.ReportRequest;
import dev.mure.v1.SessionLost;
import dev.mure.v1.SessionOpened;
import dev.mure.v1.TaskObservation;
import dev.mure.v1.VolumeDeletion;
import dev.mure.v1.VolumeResult;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Batches the reports of all sessions on this manager for the leader. One report is in flight at a time; everything
 * that arrives meanwhile goes into the next. The queue is bounded by the number of sessions and tasks, because a newer
 * observation of a task replaces the older one. Failed reports are retried with a backoff of up to one second, until
 * their session ends.
 */
final class ReportQueue {

    /** The queue's view of a session. Its methods are called without holding a lock. */
    interface Reporter {

        /** Returns the session id. */
        String id();

        String nodeId();

        boolean isEnded();

        /** Called when the session's opening has been committed at the given state index. */
        void onOpened(long index);

        /** Called when the agent's reports up to the given sequence number have been committed. */
        void onCommitted(long sequence);
    }

    private static final Logger log = LoggerFactory.getLogger(ReportQueue.class);
    private static final Duration SEND_TIMEOUT = Duration.ofSeconds(5);
    private static final ExponentialBackoff BACKOFF =
            new ExponentialBackoff(Duration.ofMillis(100), Duration.ofSeconds(1));
    private static final Duration ACK_LINGER_PER_SESSION = Duration.ofNanos(200_000);
    private static final Duration MAX_ACK_LINGER = Duration.ofMillis(100);
    /** A report becomes one transaction, which is larger than the report. */
    private static final int MAX_BYTES = EntryLimit.PREFERRED_BYTES / 2;
    /** An allowance for each volume's result, which rewrites the whole record of its move or backups. */
    private static final int RECORD_BYTES = 4 << 10;

    /** The uncommitted observations of one session's agent. */
    private static final class PendingObservations {
        private final Map<String, TaskObservation> tasks = new LinkedHashMap<>();
        private final Map<String, VolumeDeletion> volumes = new LinkedHashMap<>();
        private final Map<String, VolumeResult> results = new LinkedHashMap<>();
        private long sequence;
        /** The node's problem, if it has changed. */
        private Optional<String> problem = Optional.empty();
        /**
         * State index of the routes that the agent has acknowledged, if the leader is waiting for that; otherwise 0.
         */
        private long ackedRoutesIndex;
        /** Not requeued after a failure: the session reports the containers again until the state has them. */
        private Optional<AttachedContainers> containers = Optional.empty();
        /** Not requeued either. */
        private Optional<NodeImages> images = Optional.empty();
    }

    private record SentObservations(Reporter reporter, List<TaskObservation> observations, List<VolumeDeletion> volumes,
            List<VolumeResult> results, long sequence, Optional<String> problem, long ackedRoutesIndex) {}

    private record Batch(ReportRequest request, Map<Reporter, SessionOpened> opened, List<SentObservations> sent,
            List<SessionLost> lost) {}

    private final String managerId;
    private final AgentReporter reports;
    private final LongSupplier nanoTime;
    private final Runnable onBackoff;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final Map<Reporter, SessionOpened> opened = new LinkedHashMap<>();
    private final Map<Reporter, PendingObservations> observed = new LinkedHashMap<>();
    private final Map<String, SessionLost> lost = new LinkedHashMap<>();
    /** Positive while only acknowledgements of routes are queued, and have yet to wait for more. */
    private long ackLingerNanos;
    private int failures;
    private long backoffStartNanos;
    private volatile boolean backingOff;
    private volatile boolean closed;

    /** @param onBackoff called when a backoff starts, which only {@link #tick} ends; must not block */
    ReportQueue(String managerId, AgentReporter reports, LongSupplier nanoTime, Runnable onBackoff) {
        this.managerId = managerId;
        this.reports = reports;
        this.nanoTime = nanoTime;
        this.onBackoff = onBackoff;
    }

    /**
     * Queues the opening of a session.
     *
     * @param problem the node's problem at the time of opening; empty if there is none
     */
    void open(Reporter reporter, String problem, SessionOpened opening) {
        update(() -> {
            opened.put(reporter, opening);
            if (!problem.isEmpty()) {
                observed.computeIfAbsent(reporter, key -> new PendingObservations()).problem = Optional.of(problem);
            }
        });
    }

    /**
     * Queues an agent's status report.
     *
     * @param observations may be empty: then the report is acknowledged once the earlier ones are committed
     */
    void observe(Reporter reporter, long sequence, List<TaskObservation> observations,
            List<VolumeDeletion> volumes, List<VolumeResult> results) {
        update(() -> {
            PendingObservations session = observed.computeIfAbsent(reporter, key -> new PendingObservations());
            session.sequence = Math.max(session.sequence, sequence);
            observations.forEach(observation -> session.tasks.put(observation.getTaskId(), observation));
            volumes.forEach(observation -> session.volumes.put(observation.getName(), observation));
            results.forEach(result -> session.results.put(result.getOrderId(), result));
        });
    }

    /**
     * Queues a change of the node's problem.
     *
     * @param problem empty if the problem is resolved
     */
    void reportProblem(Reporter reporter, String problem) {
        update(() -> observed.computeIfAbsent(reporter, key -> new PendingObservations()).problem =
                Optional.of(problem));
    }

    void observeContainers(Reporter reporter, AttachedContainers containers) {
        update(() -> observed.computeIfAbsent(reporter, key -> new PendingObservations()).containers =
                Optional.of(containers));
    }

    void observeImages(Reporter reporter, NodeImages images) {
        update(() -> observed.computeIfAbsent(reporter, key -> new PendingObservations()).images = Optional.of(images));
    }

    /**
     * Queues the agent's acknowledgement of the routes at the given state index. The leader needs those of all agents,
     * so it waits briefly for the others, unless there is something else to report.
     *
     * @param sessionCount the number of this manager's sessions
     */
    void reportRouteAck(Reporter reporter, long index, int sessionCount) {
        lock.lock();
        try {
            if (isEmpty()) {
                ackLingerNanos = Math.min(MAX_ACK_LINGER.toNanos(), sessionCount * ACK_LINGER_PER_SESSION.toNanos());
                changed.signalAll();
            }
            observed.computeIfAbsent(reporter, key -> new PendingObservations()).ackedRoutesIndex = index;
        } finally {
            lock.unlock();
        }
    }

    private boolean isEmpty() {
        return opened.isEmpty() && observed.isEmpty() && lost.isEmpty();
    }

    /** Queues the loss of a session. A later loss for the same node replaces it. */
    void reportLoss(SessionLost loss) {
        update(() -> lost.put(loss.getNodeId(), loss));
    }

    int pendingCount() {
        lock.lock();
        try {
            return observed.size();
        } finally {
            lock.unlock();
        }
    }

    long maxPendingSequence() {
        lock.lock();
        try {
            return observed.values().stream().mapToLong(session -> session.sequence).max().orElse(0);
        } finally {
            lock.unlock();
        }
    }

    boolean isBackingOff() {
        return backingOff;
    }

    /** Ends the backoff if it has elapsed, or unconditionally if {@code force} is set. */
    void tick(boolean force) {
        lock.lock();
        try {
            if (backingOff
                    && (force || nanoTime.getAsLong() - backoffStartNanos >= BACKOFF.delay(failures - 1).toNanos())) {
                backingOff = false;
                changed.signalAll();
            }
        } finally {
            lock.unlock();
        }
    }

    void close() {
        update(() -> closed = true);
    }

    private void update(Runnable action) {
        lock.lock();
        try {
            action.run();
            ackLingerNanos = 0;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Sends batches until the queue is closed. */
    void run() {
        try {
            for (Batch batch = take(); !closed; batch = take()) {
                send(batch);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void send(Batch batch) throws InterruptedException {
        try {
            if (batch.request.getOpenedCount() + batch.request.getLostCount() + batch.request.getObservedCount() > 0) {
                long index = reports.report(batch.request, SEND_TIMEOUT).getIndex();
                batch.opened.keySet().forEach(reporter -> reporter.onOpened(index));
            }
            onSuccess(batch).forEach(done -> done.reporter.onCommitted(done.sequence));
        } catch (StatusException e) {
            log.info("Report to the leader not committed; will retry: {}", e.getMessage());
            onFailure(batch);
        } catch (RuntimeException e) {
            log.error("Report to the leader failed; will retry", e);
            onFailure(batch);
        }
    }

    private Batch take() throws InterruptedException {
        lock.lock();
        try {
            dropEndedSessions();
            while (!closed && (backingOff || isEmpty() || ackLingerNanos > 0)) {
                if (ackLingerNanos > 0) {
                    long _ = changed.awaitNanos(ackLingerNanos);
                    ackLingerNanos = 0;
                } else {
                    changed.await();
                }
                dropEndedSessions();
            }
            return buildBatch();
        } finally {
            lock.unlock();
        }
    }

    private void dropEndedSessions() {
        opened.keySet().removeIf(Reporter::isEnded);
        observed.keySet().removeIf(Reporter::isEnded);
    }

    private Batch buildBatch() {
        ReportRequest.Builder request = ReportRequest.newBuilder().setManagerId(managerId);
        int bytes = 0;
        Map<Reporter, SessionOpened> batchOpenings = new LinkedHashMap<>();
        for (Iterator<Map.Entry<Reporter, SessionOpened>> iterator = opened.entrySet().iterator(); iterator.hasNext()
                && bytes < MAX_BYTES;) {
            Map.Entry<Reporter, SessionOpened> next = iterator.next();
            bytes += next.getValue().getSerializedSize();
            if (bytes < MAX_BYTES || batchOpenings.isEmpty()) {
                batchOpenings.put(next.getKey(), next.getValue());
                request.addOpened(next.getValue());
                iterator.remove();
            }
        }
        List<SentObservations> sent = new ArrayList<>();
        for (Iterator<Map.Entry<Reporter, PendingObservations>> iterator = observed.entrySet().iterator(); iterator
                .hasNext()
                && bytes < MAX_BYTES;) {
            Map.Entry<Reporter, PendingObservations> session = iterator.next();
            List<TaskObservation> observations = new ArrayList<>();
            Iterator<TaskObservation> tasks = session.getValue().tasks.values().iterator();
            while (tasks.hasNext() && bytes < MAX_BYTES) {
                TaskObservation next = tasks.next();
                observations.add(next);
                bytes += next.getSerializedSize() + 64;
                tasks.remove();
            }
            Optional<String> problem = session.getValue().problem;
            session.getValue().problem = Optional.empty();
            List<VolumeDeletion> volumes = List.copyOf(session.getValue().volumes.values());
            session.getValue().volumes.clear();
            List<VolumeResult> results = List.copyOf(session.getValue().results.values());
            session.getValue().results.clear();
            bytes += results.stream().mapToInt(result -> result.getSerializedSize() + RECORD_BYTES).sum();
            long routesIndex = session.getValue().ackedRoutesIndex;
            session.getValue().ackedRoutesIndex = 0;
            Optional<AttachedContainers> containers = session.getValue().containers;
            session.getValue().containers = Optional.empty();
            bytes += containers.map(AttachedContainers::getSerializedSize).orElse(0);
            Optional<NodeImages> images = session.getValue().images;
            session.getValue().images = Optional.empty();
            bytes += images.map(NodeImages::getSerializedSize).orElse(0);
            sent.add(new SentObservations(session.getKey(), observations, volumes, results, session.getValue().sequence,
                    problem,
                    routesIndex));
            if (!observations.isEmpty() || !volumes.isEmpty() || !results.isEmpty() || problem.isPresent()
                    || routesIndex > 0
                    || containers.isPresent() || images.isPresent()) {
                NodeObservations.Builder observation = NodeObservations.newBuilder()
                        .setNodeId(session.getKey().nodeId())
                        .setSessionId(session.getKey().id())
                        .addAllObservations(observations)
                        .addAllDeletedVolumes(volumes)
                        .addAllVolumeResults(results);
                problem.ifPresent(observation::setProblem);
                containers.ifPresent(observation::setContainers);
                images.ifPresent(observation::setImages);
                if (routesIndex > 0) {
                    observation.setRoutesAck(routesIndex);
                }
                request.addObserved(observation);
            }
            if (session.getValue().tasks.isEmpty()) {
                iterator.remove();
            }
        }
        List<SessionLost> losses = List.copyOf(lost.values());
        lost.clear();
        return new Batch(request.addAllLost(losses).build(), batchOpenings, sent, losses);
    }

    /**
     * Resets the backoff and returns the entries that can be acknowledged, because nothing older is pending for their
     * sessions.
     */
    private List<SentObservations> onSuccess(Batch batch) {
        lock.lock();
        try {
            failures = 0;
            return batch.sent.stream().filter(sent -> !hasRemainder(sent)).toList();
        } finally {
            lock.unlock();
        }
    }

    /**
     * True if part of the same agent report did not fit into the batch; the report is acknowledged with that remainder.
     */
    private boolean hasRemainder(SentObservations sent) {
        PendingObservations remainder = observed.get(sent.reporter);
        return remainder != null && remainder.sequence == sent.sequence;
    }

    private void onFailure(Batch batch) {
        update(() -> {
            batch.opened.forEach(opened::putIfAbsent);
            for (SentObservations sent : batch.sent) {
                PendingObservations session = observed.computeIfAbsent(sent.reporter, key -> new PendingObservations());
                session.sequence = Math.max(session.sequence, sent.sequence);
                sent.observations
                        .forEach(observation -> session.tasks.putIfAbsent(observation.getTaskId(), observation));
                sent.volumes.forEach(observation -> session.volumes.putIfAbsent(observation.getName(), observation));
                sent.results.forEach(result -> session.results.putIfAbsent(result.getOrderId(), result));
                session.problem = session.problem.or(() -> sent.problem);
                session.ackedRoutesIndex = Math.max(session.ackedRoutesIndex, sent.ackedRoutesIndex);
            }
            batch.lost.forEach(loss -> lost.putIfAbsent(loss.getNodeId(), loss));
            failures++;
            backoffStartNanos = nanoTime.getAsLong();
            backingOff = true;
        });
        onBackoff.run();
    }
}
