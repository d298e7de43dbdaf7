package dev.mure.agent.session;

import dev.mure.agent.images.ImageCleanup;
import dev.mure.agent.routes.RouteAssembler;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.storage.ClusterFile;
import dev.mure.agent.storage.ClusterRecord;
import dev.mure.agent.task.TaskRegistry;
import dev.mure.v1.AgentMessage;
import dev.mure.v1.AgentQuestion;
import dev.mure.v1.Assignments;
import dev.mure.v1.AttachedContainers;
import dev.mure.v1.Heartbeat;
import dev.mure.v1.Hello;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.NodeStanding;
import dev.mure.v1.Routes;
import dev.mure.v1.RoutesTaken;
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
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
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
    private static final Duration LISTEN_LIMIT = Duration.ofMinutes(1);
    private static final Duration GOODBYE_LIMIT = Duration.ofSeconds(1);
    private static final Duration DEFAULT_HEARTBEAT = Duration.ofSeconds(1);
    private static final Duration MIN_HEARTBEAT = Duration.ofMillis(10);
    /** Per outage. Bounded because a reason that contains a time differs on every attempt. */
    private static final int MOST_COMPLAINTS = 20;

    private final String nodeId;
    private final String nodeName;
    private final Supplier<NodeDescription> description;
    private final ClusterFile cluster;
    private final TaskRegistry tasks;
    private final StatusOutbox outbox;
    private final QueryHandler answers;
    private final ImageCleanup images;
    private final RouteAssembler routes;
    private final Function<String, ManagedChannel> dial;
    private final SessionSettings settings;
    private final Random random;
    private final Consumer<NodeStanding> standing;
    private final Supplier<String> trouble;
    private final Supplier<Optional<AttachedContainers>> containers;
    private final ManagerSelector roster;

    // Accessed only by the thread that calls run().
    private int fruitless;
    private final Set<String> complaints = new HashSet<>();

    /**
     * Creates the client without connecting.
     *
     * @param description the node description for managers; a change starts a new session
     * @param joinAddresses the manager addresses given at startup, in addition to those in the cluster record
     * @param dial opens a channel to an address; this client closes the channel
     * @param onStanding receives the cluster's desired state for this node; must not block
     * @param nodeProblem the reason why the node cannot run tasks; empty if it can
     * @param containers the standalone containers in attachable networks; empty while they are unknown
     */
    public SessionClient(String nodeId, String nodeName, Supplier<NodeDescription> description, List<String> join,
            ClusterFile cluster,
            TaskRegistry tasks, StatusOutbox outbox, QueryHandler answers, ImageCleanup images,
            RouteAssembler routes, Function<String, ManagedChannel> dial,
            SessionSettings settings,
            Random random, Consumer<NodeStanding> standing, Supplier<String> trouble,
            Supplier<Optional<AttachedContainers>> containers) {
        this.nodeId = nodeId;
        this.nodeName = nodeName;
        this.description = description;
        this.cluster = cluster;
        this.tasks = tasks;
        this.outbox = outbox;
        this.answers = answers;
        this.images = images;
        this.routes = routes;
        this.dial = dial;
        this.settings = settings;
        this.random = random;
        this.standing = standing;
        this.trouble = trouble;
        this.containers = containers;
        this.roster = new ManagerSelector(join, cluster.record().managers(), random);
    }

    /**
     * Runs one session after another until the thread is interrupted.
     *
     * @throws WrongClusterException if a manager reports that this node is not a member of its cluster
     */
    public void run() throws WrongClusterException, InterruptedException {
        while (true) {
            String manager = roster.next();
            try {
                takeOverContainers();
                converse(manager);
            } catch (SessionEndedException e) {
                if (e.isRefused()) {
                    throw new WrongClusterException(
                            "manager " + manager + " refuses this node: " + e.reason());
                }
                complain("manager " + manager + ": " + e.reason());
            } catch (ContainerRuntimeException e) {
                fruitless++;
                complain("the node can't take tasks yet: " + e.reason());
            }
            pause();
        }
    }

    private void takeOverContainers() throws ContainerRuntimeException, InterruptedException {
        String known = cluster.record().clusterId();
        if (!known.isEmpty()) {
            adopt(known);
        }
    }

    /**
     * Tolerates an unavailable engine: the node still opens a session, so that its tasks are left alone and the problem
     * is visible to users.
     */
    private void adopt(String clusterId) throws ContainerRuntimeException, InterruptedException {
        try {
            tasks.adopt(clusterId);
        } catch (ContainerRuntimeException e) {
            if (trouble.get().isEmpty()) {
                throw e;
            }
            log.debug("The containers of this node are not known yet", e);
        }
    }

    /** Runs one session, from the hello message until it ends. */
    private void converse(String manager)
            throws SessionEndedException, WrongClusterException, ContainerRuntimeException, InterruptedException {
        fruitless++;
        ManagedChannel channel = dial.apply(manager);
        try (ManagerStream stream = ManagerStream.open(channel)) {
            Hello hello = hello();
            stream.send(AgentMessage.newBuilder().setHello(hello).build(), settings.welcomeLimit());
            Welcome welcome = awaitWelcome(stream);
            join(manager, welcome.getClusterId());
            log.info("Session {} with manager {}", welcome.getSessionId(), manager);
            roster.served(manager);
            fruitless = 0;
            complaints.clear();
            try {
                serve(channel, stream, heartbeatPeriod(welcome), hello.getDescription());
            } finally {
                roster.lost(manager);
            }
        } finally {
            // Shut down gracefully, so that the half-close reaches the manager.
            if (!channel.shutdown().awaitTermination(GOODBYE_LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
                channel.shutdownNow();
            }
        }
    }

    private Hello hello() {
        ClusterRecord known = cluster.record();
        return Hello.newBuilder()
                .setNodeId(nodeId)
                .setNodeName(nodeName)
                .setClusterId(known.clusterId())
                .setClusterEpoch(known.epoch())
                .setAppliedIndex(known.index())
                .setDescription(description.get())
                .addAllHeldTaskIds(tasks.heldTaskIds())
                .setTrouble(trouble.get())
                .addAllNeighbours(tasks.formerNodes().neighbours())
                .addAllVolumes(tasks.formerNodes().volumes())
                .build();
    }

    private Welcome awaitWelcome(ManagerStream stream) throws SessionEndedException, InterruptedException {
        Optional<ManagerMessage> first = stream.receive(settings.welcomeLimit());
        if (first.isEmpty() || !first.get().hasWelcome()) {
            SessionEndedException why = new SessionEndedException(
                    first.isEmpty() ? "no welcome within " + settings.welcomeLimit().toMillis() + " ms" : "no welcome");
            stream.fail(why);
            throw why;
        }
        return first.get().getWelcome();
    }

    /** Persists the cluster id before any task runs, so that a restarted agent can identify its containers. */
    private void join(String manager, String clusterId)
            throws WrongClusterException, ContainerRuntimeException, InterruptedException {
        String known = cluster.record().clusterId();
        if (known.isEmpty()) {
            cluster.update(record -> record.joined(clusterId));
            try {
                cluster.flush();
            } catch (ClosedByInterruptException e) {
                throw new InterruptedException("the agent ends");
            } catch (IOException e) {
                throw new UncheckedIOException("can't remember the cluster", e);
            }
            log.info("Joined cluster {}", clusterId);
        } else if (!known.equals(clusterId)) {
            throw new WrongClusterException(
                    "manager " + manager + " belongs to cluster " + clusterId + ", this node to cluster " + known);
        }
        adopt(clusterId);
    }

    private void serve(ManagedChannel channel, ManagerStream stream, Duration heartbeat, NodeDescription told)
            throws SessionEndedException, InterruptedException {
        outbox.restart();
        Thread sender = Thread.ofVirtual().name("session-sender").start(() -> send(stream, heartbeat, told));
        Thread probe = Thread.ofVirtual().name("session-probe").start(() -> probe(channel, stream));
        ExecutorService answering =
                Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("session-answer").factory());
        try {
            while (true) {
                Optional<ManagerMessage> message = stream.receive(LISTEN_LIMIT);
                if (message.isPresent() && message.get().hasQuestion()) {
                    answering.execute(() -> answer(message.get().getQuestion(), stream));
                } else if (message.isPresent() && message.get().hasRoutes()) {
                    follow(message.get().getRoutes(), stream, answering);
                } else if (message.isPresent()) {
                    take(message.get());
                }
            }
        } finally {
            answering.shutdownNow();
            sender.interrupt();
            probe.interrupt();
            sender.join();
            probe.join();
        }
    }

    private void take(ManagerMessage message) throws SessionEndedException {
        switch (message.getKindCase()) {
            case ASSIGNMENTS -> take(message.getAssignments());
            case STATUS_ACK -> outbox.acknowledge(message.getStatusAck().getSequence());
            case MANAGERS -> {
                List<String> managers = message.getManagers().getGrpcAddressesList();
                roster.learn(managers);
                cluster.update(record -> record.withManagers(managers));
            }
            case STANDING -> standing.accept(message.getStanding());
            case WELCOME -> throw new SessionEndedException("a second welcome");
            case SPARE_IMAGES -> images.spare(message.getSpareImages().getImagesList());
            case QUESTION, ROUTES, KIND_NOT_SET -> log.debug("A message of a later version");
        }
    }

    private void take(Assignments assignments) throws SessionEndedException {
        ClusterRecord known = cluster.record();
        long epoch = assignments.getClusterEpoch();
        long index = assignments.getAppliedIndex();
        if (epoch < known.epoch() || (epoch == known.epoch() && index < known.index())) {
            throw new SessionEndedException(
                    "assignments of index " + epoch + "/" + index + " are older than those we have, "
                            + known.epoch() + "/" + known.index());
        }
        tasks.apply(assignments);
        cluster.update(record -> record.served(epoch, index));
    }

    private void answer(AgentQuestion question, ManagerStream stream) {
        try {
            answer(AgentMessage.newBuilder().setAnswer(answers.answer(question)).build(), stream);
        } catch (InterruptedException e) {
            log.debug("Nobody waits for the answer any more");
        }
    }

    private void answer(AgentMessage answer, ManagerStream stream) {
        try {
            stream.send(answer, settings.ackLimit());
        } catch (SessionEndedException | InterruptedException e) {
            log.debug("Nobody waits for the answer any more");
        }
    }

    /** Applies the routes and acknowledges them. A task's stop may be held until this acknowledgement. */
    private void follow(Routes changed, ManagerStream stream, Executor answering) {
        AgentMessage confirmation = AgentMessage.newBuilder()
                .setRoutesTaken(RoutesTaken.newBuilder().setIndex(changed.getIndex()))
                .build();
        routes.take(changed).ifPresent(taken -> {
            var _ = taken.thenRunAsync(() -> answer(confirmation, stream), answering);
        });
    }

    // --- Sender thread

    private void send(ManagerStream stream, Duration heartbeat, NodeDescription told) {
        Optional<AttachedContainers> sent = Optional.empty();
        try {
            while (true) {
                Optional<StatusReport> report = outbox.await(heartbeat);
                if (report.isPresent()) {
                    stream.send(AgentMessage.newBuilder().setStatuses(report.get()).build(), settings.ackLimit());
                }
                Optional<AttachedContainers> attached = containers.get();
                boolean changed = !attached.equals(sent);
                if (report.isEmpty() || changed) {
                    Heartbeat.Builder beat =
                            Heartbeat.newBuilder().setTrouble(trouble.get()).addAllSpareImages(images.asking());
                    attached.filter(_ -> changed).ifPresent(beat::setContainers);
                    sent = attached;
                    stream.send(AgentMessage.newBuilder().setHeartbeat(beat).build(), settings.ackLimit());
                }
                if (!description.get().equals(told) || (!tasks.isAdopted() && trouble.get().isEmpty())) {
                    throw new SessionEndedException(
                            "the container engine or the node's address has changed: a new session says so");
                }
                if (outbox.unacknowledgedFor().compareTo(settings.ackLimit()) > 0) {
                    throw new SessionEndedException(
                            "no acknowledgement of statuses within " + settings.ackLimit().toMillis() + " ms");
                }
            }
        } catch (SessionEndedException e) {
            stream.fail(e);
        } catch (InterruptedException e) {
            log.debug("Session ended");
        }
    }

    // --- Probe thread

    private void probe(ManagedChannel channel, ManagerStream stream) {
        try {
            while (true) {
                Thread.sleep(settings.probePeriod());
                boolean answers = ManagerProbe.answers(channel, settings.probeLimit());
                if (!answers && !Thread.currentThread().isInterrupted()) {
                    stream.fail(new SessionEndedException(
                            "the manager does not answer within " + settings.probeLimit().toMillis() + " ms"));
                    return;
                }
            }
        } catch (InterruptedException e) {
            log.debug("Session ended");
        }
    }

    private static Duration heartbeatPeriod(Welcome welcome) {
        Duration period = Duration.ofSeconds(welcome.getHeartbeatPeriod().getSeconds(),
                welcome.getHeartbeatPeriod().getNanos());
        if (period.isZero()) {
            return DEFAULT_HEARTBEAT;
        }
        return period.compareTo(MIN_HEARTBEAT) < 0 ? MIN_HEARTBEAT : period;
    }

    /** Sleeps with jitter, so that the agents of a failed manager do not all reconnect at the same time. */
    private void pause() throws InterruptedException {
        long longest = settings.longestPause(fruitless, roster.size()).toNanos();
        Thread.sleep(Duration.ofNanos(longest / 2 + random.nextLong(longest / 2 + 1)));
    }

    /**
     * Logs each distinct reason once per outage: the first one is often not the root cause, which only another manager
     * reports.
     */
    private void complain(String what) {
        if (complaints.size() < MOST_COMPLAINTS && complaints.add(what)) {
            log.warn("No session, trying on: {}", what);
        } else {
            log.debug("No session: {}", what);
        }
    }
}
