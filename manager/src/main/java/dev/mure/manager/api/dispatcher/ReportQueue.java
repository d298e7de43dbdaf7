package dev.mure.manager.api.dispatcher;

import dev.mure.manager.api.common.AgentReporter;
import dev.mure.v1.AttachedContainers;
import dev.mure.v1.NodeObservations;
import dev.mure.v1.ReportRequest;
import dev.mure.v1.SessionLost;
import dev.mure.v1.SessionOpened;
import dev.mure.v1.TaskObservation;
import dev.mure.v1.VolumeDeletion;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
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

        boolean over();

        /** Called when the session's opening has been committed at the given state index. */
        void opened(long index);

        /** Called when the agent's reports up to the given sequence number have been committed. */
        void committed(long sequence);
    }

    private static final Logger log = LoggerFactory.getLogger(ReportQueue.class);
    private static final Duration SEND_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration FIRST_PAUSE = Duration.ofMillis(100);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);
    /** A report becomes one transaction, which must stay below 1 MiB. */
    private static final int MAX_BYTES = 512 << 10;

    /** The uncommitted observations of one session's agent. */
    private static final class Observed {
        private final Map<String, TaskObservation> waiting = new LinkedHashMap<>();
        private final Map<String, VolumeDeletion> volumes = new LinkedHashMap<>();
        private long sequence;
        /** The node's problem, if it has changed. */
        private Optional<String> trouble = Optional.empty();
        /**
         * State index of the routes that the agent has acknowledged, if the leader is waiting for that; otherwise 0.
         */
        private long routesTaken;
        /** Not requeued after a failure: the session reports the containers again until the state has them. */
        private Optional<AttachedContainers> containers = Optional.empty();
    }

    private record Sent(Reporter reporter, List<TaskObservation> observations, List<VolumeDeletion> volumes,
            long sequence, Optional<String> trouble, long routesTaken) {}

    private record Batch(ReportRequest request, Map<Reporter, SessionOpened> opened, List<Sent> sent,
            List<SessionLost> lost) {}

    private final String managerId;
    private final AgentReporter reports;
    private final LongSupplier nanoTime;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final Map<Reporter, SessionOpened> opened = new LinkedHashMap<>();
    private final Map<Reporter, Observed> observed = new LinkedHashMap<>();
    private final Map<String, SessionLost> lost = new LinkedHashMap<>();
    private Duration pause = Duration.ZERO;
    private long pausedNanos;
    private boolean paused;
    private volatile boolean closed;

    ReportQueue(String managerId, AgentReporter reports, LongSupplier nanoTime) {
        this.managerId = managerId;
        this.reports = reports;
        this.nanoTime = nanoTime;
    }

    /**
     * Queues the opening of a session.
     *
     * @param problem the node's problem at the time of opening; empty if there is none
     */
    void open(Reporter reporter, String trouble, SessionOpened opening) {
        change(() -> {
            opened.put(reporter, opening);
            if (!trouble.isEmpty()) {
                observed.computeIfAbsent(reporter, none -> new Observed()).trouble = Optional.of(trouble);
            }
        });
    }

    /**
     * Queues an agent's status report.
     *
     * @param observations may be empty: then the report is acknowledged once the earlier ones are committed
     */
    void observe(Reporter reporter, long sequence, List<TaskObservation> observations,
            List<VolumeDeletion> volumes) {
        change(() -> {
            Observed session = observed.computeIfAbsent(reporter, none -> new Observed());
            session.sequence = Math.max(session.sequence, sequence);
            observations.forEach(seen -> session.waiting.put(seen.getTaskId(), seen));
            volumes.forEach(seen -> session.volumes.put(seen.getName(), seen));
        });
    }

    /**
     * Queues a change of the node's problem.
     *
     * @param problem empty if the problem is resolved
     */
    void complain(Reporter reporter, String trouble) {
        change(() -> observed.computeIfAbsent(reporter, none -> new Observed()).trouble = Optional.of(trouble));
    }

    void observeContainers(Reporter reporter, AttachedContainers containers) {
        change(() -> observed.computeIfAbsent(reporter, none -> new Observed()).containers = Optional.of(containers));
    }

    /** Queues the agent's acknowledgement of the routes at the given state index. */
    void takeRoutes(Reporter reporter, long index) {
        change(() -> observed.computeIfAbsent(reporter, none -> new Observed()).routesTaken = index);
    }

    /** Queues the loss of a session. A later loss for the same node replaces it. */
    void lose(SessionLost loss) {
        change(() -> lost.put(loss.getNodeId(), loss));
    }

    int waiting() {
        lock.lock();
        try {
            return observed.size();
        } finally {
            lock.unlock();
        }
    }

    long newestWaiting() {
        lock.lock();
        try {
            return observed.values().stream().mapToLong(session -> session.sequence).max().orElse(0);
        } finally {
            lock.unlock();
        }
    }

    /** Ends the backoff if it has elapsed, or unconditionally if {@code force} is set. */
    void tick(boolean now) {
        lock.lock();
        try {
            // Signal only when the backoff ends, to avoid ten useless wake-ups per second.
            if (paused && (now || nanoTime.getAsLong() - pausedNanos >= pause.toNanos())) {
                paused = false;
                changed.signalAll();
            }
        } finally {
            lock.unlock();
        }
    }

    void close() {
        change(() -> closed = true);
    }

    private void change(Runnable change) {
        lock.lock();
        try {
            change.run();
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
                batch.opened.keySet().forEach(reporter -> reporter.opened(index));
            }
            succeeded(batch).forEach(done -> done.reporter.committed(done.sequence));
        } catch (StatusException e) {
            log.info("A report to the leader was not committed and is sent again: {}", e.getMessage());
            failed(batch);
        } catch (RuntimeException e) {
            log.error("A report to the leader failed and is sent again", e);
            failed(batch);
        }
    }

    private Batch take() throws InterruptedException {
        lock.lock();
        try {
            dropFinished();
            while (!closed && (paused || (opened.isEmpty() && observed.isEmpty() && lost.isEmpty()))) {
                changed.await();
                dropFinished();
            }
            return batch();
        } finally {
            lock.unlock();
        }
    }

    private void dropFinished() {
        opened.keySet().removeIf(Reporter::over);
        observed.keySet().removeIf(Reporter::over);
    }

    private Batch batch() {
        ReportRequest.Builder request = ReportRequest.newBuilder().setManagerId(managerId);
        int bytes = 0;
        Map<Reporter, SessionOpened> openedNow = new LinkedHashMap<>();
        for (Iterator<Map.Entry<Reporter, SessionOpened>> all = opened.entrySet().iterator(); all.hasNext()
                && bytes < MAX_BYTES;) {
            Map.Entry<Reporter, SessionOpened> next = all.next();
            bytes += next.getValue().getSerializedSize();
            if (bytes < MAX_BYTES || openedNow.isEmpty()) {
                openedNow.put(next.getKey(), next.getValue());
                request.addOpened(next.getValue());
                all.remove();
            }
        }
        List<Sent> sent = new ArrayList<>();
        for (Iterator<Map.Entry<Reporter, Observed>> all = observed.entrySet().iterator(); all.hasNext()
                && bytes < MAX_BYTES;) {
            Map.Entry<Reporter, Observed> session = all.next();
            List<TaskObservation> taken = new ArrayList<>();
            Iterator<TaskObservation> waiting = session.getValue().waiting.values().iterator();
            while (waiting.hasNext() && bytes < MAX_BYTES) {
                TaskObservation next = waiting.next();
                taken.add(next);
                bytes += next.getSerializedSize() + 64;
                waiting.remove();
            }
            Optional<String> trouble = session.getValue().trouble;
            session.getValue().trouble = Optional.empty();
            List<VolumeDeletion> volumes = List.copyOf(session.getValue().volumes.values());
            session.getValue().volumes.clear();
            long routes = session.getValue().routesTaken;
            session.getValue().routesTaken = 0;
            Optional<AttachedContainers> containers = session.getValue().containers;
            session.getValue().containers = Optional.empty();
            bytes += containers.map(AttachedContainers::getSerializedSize).orElse(0);
            sent.add(new Sent(session.getKey(), taken, volumes, session.getValue().sequence, trouble, routes));
            if (!taken.isEmpty() || !volumes.isEmpty() || trouble.isPresent() || routes > 0 || containers.isPresent()) {
                NodeObservations.Builder seen = NodeObservations.newBuilder()
                        .setNodeId(session.getKey().nodeId())
                        .setSessionId(session.getKey().id())
                        .addAllObservations(taken)
                        .addAllDeletedVolumes(volumes);
                trouble.ifPresent(seen::setTrouble);
                containers.ifPresent(seen::setContainers);
                if (routes > 0) {
                    seen.setRoutesTaken(routes);
                }
                request.addObserved(seen);
            }
            if (session.getValue().waiting.isEmpty()) {
                all.remove();
            }
        }
        List<SessionLost> losses = List.copyOf(lost.values());
        lost.clear();
        return new Batch(request.addAllLost(losses).build(), openedNow, sent, losses);
    }

    /**
     * Resets the backoff and returns the entries that can be acknowledged, because nothing older is pending for their
     * sessions.
     */
    private List<Sent> succeeded(Batch batch) {
        lock.lock();
        try {
            pause = Duration.ZERO;
            return batch.sent.stream().filter(sent -> !leftOver(sent)).toList();
        } finally {
            lock.unlock();
        }
    }

    /**
     * True if part of the same agent report did not fit into the batch; the report is acknowledged with that remainder.
     */
    private boolean leftOver(Sent sent) {
        Observed rest = observed.get(sent.reporter);
        return rest != null && rest.sequence == sent.sequence;
    }

    private void failed(Batch batch) {
        change(() -> {
            batch.opened.forEach(opened::putIfAbsent);
            for (Sent sent : batch.sent) {
                Observed session = observed.computeIfAbsent(sent.reporter, none -> new Observed());
                session.sequence = Math.max(session.sequence, sent.sequence);
                sent.observations.forEach(seen -> session.waiting.putIfAbsent(seen.getTaskId(), seen));
                sent.volumes.forEach(seen -> session.volumes.putIfAbsent(seen.getName(), seen));
                session.trouble = session.trouble.or(() -> sent.trouble);
                session.routesTaken = Math.max(session.routesTaken, sent.routesTaken);
            }
            batch.lost.forEach(loss -> lost.putIfAbsent(loss.getNodeId(), loss));
            long longer = Math.max(FIRST_PAUSE.toNanos(), Math.min(LONGEST_PAUSE.toNanos(), pause.toNanos() * 2));
            pause = Duration.of(longer, TimeUnit.NANOSECONDS.toChronoUnit());
            pausedNanos = nanoTime.getAsLong();
            paused = true;
        });
    }
}
