package dev.mure.agent.session;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.storage.ClusterFile;
import dev.mure.agent.storage.ClusterRecord;
import dev.mure.features.ProtoTime;
import dev.mure.node.ReconnectSchedule;
import dev.mure.node.ReconnectSchedule.Failure;
import dev.mure.v1.AgentMessage;
import dev.mure.v1.Assignments;
import dev.mure.v1.Heartbeat;
import dev.mure.v1.Hello;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.StatusReport;
import dev.mure.v1.Welcome;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains a session with one of the managers. {@link #run} blocks for the lifetime of the agent. During a session two
 * more virtual threads run: one sends statuses and heartbeats, the other probes the manager. Losing a manager or a
 * session never affects a container; it only interrupts updates.
 */
public final class SessionClient {

    private static final Logger log = LoggerFactory.getLogger(SessionClient.class);

    /** Bounds each wait for a message, so that no thread blocks forever. Expiry has no effect. */
    private static final Duration RECEIVE_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration DEFAULT_HEARTBEAT = Duration.ofSeconds(1);
    private static final Duration MIN_HEARTBEAT = Duration.ofMillis(10);
    /** Per outage. Bounded because a reason that contains a time differs on every attempt. */
    private static final int MAX_LOGGED_FAILURES = 20;

    private final String nodeId;
    private final ClusterFile cluster;
    private final StatusOutbox outbox;
    private final NodeReports reports;
    private final ManagerOrders orders;
    private final Function<String, ManagedChannel> dial;
    private final SessionSettings settings;
    private final ReconnectSchedule schedule;
    private final CountDownLatch firstSession = new CountDownLatch(1);
    private volatile boolean ownsNode;

    // Accessed only by the thread that calls run().
    private boolean hadSession;
    private final Set<String> loggedFailures = new HashSet<>();

    /**
     * Creates the client without connecting.
     *
     * @param joinAddresses the manager addresses given at startup, in addition to those in the cluster record
     * @param dial opens a channel to an address; this client closes the channel
     */
    public SessionClient(String nodeId, List<String> joinAddresses, ClusterFile cluster, StatusOutbox outbox,
            NodeReports reports, ManagerOrders orders, Function<String, ManagedChannel> dial, SessionSettings settings,
            Random random) {
        this.nodeId = nodeId;
        this.cluster = cluster;
        this.outbox = outbox;
        this.reports = reports;
        this.orders = orders;
        this.dial = dial;
        this.settings = settings;
        this.schedule = new ReconnectSchedule(joinAddresses, cluster.record().managers(), settings.minRetryDelay(),
                settings.maxRoundDelay(), random);
    }

    /**
     * Runs one session after another until the thread is interrupted.
     *
     * @throws WrongClusterException if a manager reports that this node is not a member of its cluster
     */
    public void run() throws WrongClusterException, InterruptedException {
        while (true) {
            String manager = schedule.next();
            Failure failure = Failure.REFUSED;
            hadSession = false;
            try {
                adoptIfJoined();
                runSession(manager);
            } catch (SessionEndedException e) {
                if (e.isRejected()) {
                    throw new WrongClusterException(
                            "manager " + manager + " rejects this node: " + e.reason());
                }
                if (e.isRefusedAsClone()) {
                    ownsNode = false;
                }
                if (e.isRefusedAsClone() && cluster.record().refusedAs(nodeId).isEmpty()) {
                    // After a restart, nothing else would distinguish this agent from the one that has the node.
                    cluster.update(record -> record.withRefusal(nodeId, reports.description().get().getProcess()));
                }
                failure = e.failure();
                logFailure("manager " + manager + ": " + e.reason());
            } catch (ContainerRuntimeException e) {
                logFailure("the node can't accept tasks yet: " + e.reason());
            }
            Thread.sleep(
                    hadSession ? schedule.afterSession(manager, failure) : schedule.afterAttempt(manager, failure));
        }
    }

    /** True if a manager has admitted this process, and none has refused it as a clone since. Thread-safe. */
    public boolean ownsNode() {
        return ownsNode;
    }

    /** Waits until the cluster has committed a session of this process; returns false on timeout. Thread-safe. */
    public boolean awaitFirstSession(Duration timeout) throws InterruptedException {
        return firstSession.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    private void adoptIfJoined() throws ContainerRuntimeException, InterruptedException {
        String stored = cluster.record().clusterId();
        if (!stored.isEmpty()) {
            adopt(stored);
        }
    }

    /**
     * Tolerates an unavailable engine: the node still opens a session, so that its tasks are left alone and the problem
     * is visible to users.
     */
    private void adopt(String clusterId) throws ContainerRuntimeException, InterruptedException {
        try {
            orders.tasks().adopt(clusterId);
        } catch (ContainerRuntimeException e) {
            if (reports.problem().get().isEmpty()) {
                throw e;
            }
            log.debug("Cannot list this node's containers yet", e);
        }
    }

    /** Runs one session, from the hello message until it ends. */
    private void runSession(String manager)
            throws SessionEndedException, WrongClusterException, ContainerRuntimeException, InterruptedException {
        ManagedChannel channel = dial.apply(manager);
        try (ManagerStream stream = ManagerStream.open(channel)) {
            Hello hello = hello();
            stream.send(AgentMessage.newBuilder().setHello(hello).build(), settings.welcomeTimeout());
            Welcome welcome = awaitWelcome(stream);
            cluster.update(record -> record.withRefusal(nodeId, ""));
            ownsNode = true;
            joinCluster(manager, welcome.getClusterId());
            log.info("Session {} with manager {}", welcome.getSessionId(), manager);
            hadSession = true;
            firstSession.countDown();
            orders.onSessionStarted(manager);
            loggedFailures.clear();
            try {
                serve(channel, stream, heartbeatPeriod(welcome), hello.getDescription());
            } finally {
                orders.onSessionEnded();
            }
        } finally {
            // Shut down gracefully, so that the half-close reaches the manager.
            if (!channel.shutdown().awaitTermination(SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                channel.shutdownNow();
            }
        }
    }

    private Hello hello() {
        ClusterRecord stored = cluster.record();
        return reports.hello()
                .setNodeId(nodeId)
                .setClusterId(stored.clusterId())
                .setClusterEpoch(stored.epoch())
                .setAppliedIndex(stored.index())
                .setRefusedAs(stored.refusedAs(nodeId))
                .setLeadershipId(stored.leadershipId())
                .setWantsHeartbeatReplies(true)
                .build();
    }

    private Welcome awaitWelcome(ManagerStream stream) throws SessionEndedException, InterruptedException {
        Duration timeout = settings.welcomeTimeout().plus(schedule.window());
        Optional<ManagerMessage> first = stream.receive(timeout);
        if (first.isEmpty() || !first.get().hasWelcome()) {
            SessionEndedException cause = first.isEmpty()
                    ? new SessionEndedException("no welcome within " + timeout.toMillis() + " ms", Failure.SILENT)
                    : new SessionEndedException("no welcome");
            stream.fail(cause);
            throw cause;
        }
        return first.get().getWelcome();
    }

    /** Persists the cluster id before any task runs, so that a restarted agent can identify its containers. */
    private void joinCluster(String manager, String clusterId)
            throws WrongClusterException, ContainerRuntimeException, InterruptedException {
        String stored = cluster.record().clusterId();
        if (stored.isEmpty()) {
            cluster.update(record -> record.withClusterId(clusterId));
            try {
                cluster.flush();
            } catch (ClosedByInterruptException e) {
                throw new InterruptedException("the agent is shutting down");
            } catch (IOException e) {
                throw new UncheckedIOException("can't store the cluster id", e);
            }
            log.info("Joined cluster {}", clusterId);
        } else if (!stored.equals(clusterId)) {
            throw new WrongClusterException(
                    "manager " + manager + " belongs to cluster " + clusterId + ", this node to cluster " + stored);
        }
        adopt(clusterId);
    }

    private void serve(ManagedChannel channel, ManagerStream stream, Duration heartbeat,
            NodeDescription sentDescription)
            throws SessionEndedException, InterruptedException {
        outbox.reset();
        Thread sender =
                Thread.ofVirtual().name("session-sender").start(() -> runSender(stream, heartbeat, sentDescription));
        ManagerProbe probe = new ManagerProbe(channel, settings.probeInterval(), settings.probeTimeout());
        Thread prober = Thread.ofVirtual().name("session-probe").start(() -> runProbe(probe, stream));
        ExecutorService executor =
                Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("session-query").factory());
        try {
            while (true) {
                Optional<ManagerMessage> message = stream.receive(RECEIVE_TIMEOUT);
                if (message.isPresent()) {
                    probe.onMessage();
                    handle(message.get(), stream, executor);
                }
            }
        } finally {
            executor.shutdownNow();
            sender.interrupt();
            prober.interrupt();
            sender.join();
            prober.join();
        }
    }

    private void handle(ManagerMessage message, ManagerStream stream, Executor executor) throws SessionEndedException {
        switch (message.getKindCase()) {
            case ASSIGNMENTS -> {
                requireCurrent(message.getAssignments());
                orders.handle(message, executor, response -> respond(response, stream));
                cluster.onApplied(message.getAssignments());
            }
            case STATUS_ACK -> outbox.acknowledge(message.getStatusAck().getSequence());
            case MANAGERS -> {
                List<String> managers = message.getManagers().getGrpcAddressesList();
                schedule.update(managers);
                cluster.update(record -> record.withManagers(managers));
            }
            case HEARTBEAT_REPLY ->
                    schedule.setWindow(ProtoTime.toDuration(message.getHeartbeatReply().getReconnectWindow()));
            case WELCOME -> throw new SessionEndedException("a second welcome");
            default -> orders.handle(message, executor, response -> respond(response, stream));
        }
    }

    private void requireCurrent(Assignments assignments) throws SessionEndedException {
        ClusterRecord stored = cluster.record();
        long epoch = assignments.getClusterEpoch();
        long index = assignments.getAppliedIndex();
        if (epoch < stored.epoch() || (epoch == stored.epoch() && index < stored.index())) {
            throw new SessionEndedException(
                    "assignments of index " + epoch + "/" + index + " are older than the stored ones, "
                            + stored.epoch() + "/" + stored.index());
        }
    }

    private void respond(AgentMessage response, ManagerStream stream) {
        try {
            stream.send(response, settings.ackTimeout());
        } catch (SessionEndedException | InterruptedException e) {
            log.debug("Dropping a response: the session has ended");
        }
    }

    // --- Sender thread

    private void runSender(ManagerStream stream, Duration heartbeat, NodeDescription sentDescription) {
        NodeReports.Heartbeats heartbeats = reports.new Heartbeats();
        try {
            while (true) {
                Optional<StatusReport> report = outbox.awaitReport(heartbeat);
                if (report.isPresent()) {
                    stream.send(AgentMessage.newBuilder().setStatuses(report.get()).build(), settings.ackTimeout());
                }
                Optional<Heartbeat> next = heartbeats.next(report.isEmpty());
                if (next.isPresent()) {
                    stream.send(AgentMessage.newBuilder().setHeartbeat(next.get()).build(), settings.ackTimeout());
                }
                if (reports.needsNewHello(sentDescription)) {
                    throw new SessionEndedException(
                            "the node's description has changed: starting a new session to report it");
                }
                Duration ackTimeout = settings.ackTimeout().plus(schedule.window());
                if (outbox.unacknowledgedFor().compareTo(ackTimeout) > 0) {
                    throw new SessionEndedException(
                            "no acknowledgement of statuses within " + ackTimeout.toMillis() + " ms");
                }
            }
        } catch (SessionEndedException e) {
            stream.fail(e);
        } catch (InterruptedException e) {
            log.debug("Session ended");
        }
    }

    // --- Probe thread

    private void runProbe(ManagerProbe probe, ManagerStream stream) {
        try {
            probe.awaitSilence();
            stream.fail(new SessionEndedException("the manager does not answer within "
                    + settings.probeInterval().plus(settings.probeTimeout()).toMillis() + " ms", Failure.SILENT));
        } catch (InterruptedException e) {
            log.debug("Session ended");
        }
    }

    private static Duration heartbeatPeriod(Welcome welcome) {
        Duration period = ProtoTime.toDuration(welcome.getHeartbeatPeriod());
        if (period.isZero()) {
            return DEFAULT_HEARTBEAT;
        }
        return period.compareTo(MIN_HEARTBEAT) < 0 ? MIN_HEARTBEAT : period;
    }

    /**
     * Logs each distinct reason once per outage: the first one is often not the root cause, which only another manager
     * reports.
     */
    private void logFailure(String reason) {
        if (loggedFailures.size() < MAX_LOGGED_FAILURES && loggedFailures.add(reason)) {
            log.warn("No session with a manager; retrying: {}", reason);
        } else {
            log.debug("No session: {}", reason);
        }
    }
}
