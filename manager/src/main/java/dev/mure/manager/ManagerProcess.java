package dev.mure.manager;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.api.forwarding.ManagerChannels;
import dev.mure.manager.lifecycle.cluster.KnownPeers;
import dev.mure.manager.lifecycle.join.JoinableCluster;
import dev.mure.manager.lifecycle.join.ManagerCertificate;
import dev.mure.manager.lifecycle.join.ManagerEnrolment;
import dev.mure.manager.lifecycle.join.Registration;
import dev.mure.manager.lifecycle.join.StandbyManager;
import dev.mure.manager.lifecycle.recovery.StateCopyFetcher;
import dev.mure.manager.lifecycle.recovery.StateReplacement;
import dev.mure.manager.lifecycle.start.LastStart;
import dev.mure.manager.lifecycle.start.ManagerOptions;
import dev.mure.manager.lifecycle.start.OlderManagerCheck;
import dev.mure.manager.lifecycle.start.RaftTermConverter;
import dev.mure.manager.lifecycle.start.ReadyNotifier;
import dev.mure.manager.lifecycle.start.StartupException;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.manager.replication.raft.FatalReason;
import dev.mure.manager.replication.raft.RaftBootstrap;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.StateCopy;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.workarounds.PeerTls;
import dev.mure.node.Deadline;
import dev.mure.node.StandbyFile;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.NodeIdentity;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.grpc.GrpcTls;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lifecycle of a manager process, as a state machine. {@link #run} calls the method of the current state, which
 * blocks until it knows the next one. Any state may instead throw, which fails the process; a signal ends it in
 * {@link #onShutdown}.
 *
 * <pre>
 * Inspecting  → Starting | StandingBy
 * StandingBy  → Starting | Exited
 * Starting    → Registering
 * Registering → Serving | Demoted
 * Serving     → NotAVoter | Replacing | Left | Failed
 * Replacing   → Starting
 * NotAVoter   → Demoted | Left | Failed
 * Demoted     → Inspecting
 * Left        → Exited
 * Failed      → Exited
 * </pre>
 */
final class ManagerProcess {

    private static final Logger log = LoggerFactory.getLogger(ManagerProcess.class);

    private static final Duration DISCOVERY_TIMEOUT = Duration.ofSeconds(60);
    /** A leave in progress needs the next leader, whose election may take a while on a busy host. */
    private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private sealed interface State {}

    private record Inspecting() implements State {}
    private record StandingBy(StandbyManager standby) implements State {}
    /** Has an identity if the node already is a manager, or credentials if it was just promoted, or neither. */
    private record Starting(Optional<RaftIdentity> identity, Optional<Credentials> promoted,
            List<String> managers, Optional<UnlockKey> unlockKey) implements State {}
    private record Registering(Running manager, boolean createdCluster) implements State {}
    private record Serving(Running manager) implements State {}
    private record NotAVoter(Running manager) implements State {}
    /** The manager has applied lost history, and an operator has accepted the loss. */
    private record Replacing(Running manager, StateCopy copy) implements State {}

    private record Demoted(Running manager) implements State {}
    private record Left(Running manager) implements State {}
    private record Failed(FatalReason reason) implements State {}
    private record Exited(int code) implements State {}

    /** The parts of a manager that has started. */
    private record Running(RaftMember member, ManagerServer server, Registration registration,
            StateCopyFetcher stateCopies) {}

    private final ManagerOptions options;
    private final LastStart lastStart;
    private final ManagerDirectory directory;
    private final SecureRandom random = new SecureRandom();
    /** The running server, which the shutdown hook has to stop first. */
    private volatile Optional<ManagerServer> serverToStop = Optional.empty();
    /** The exit code of the process. This thread and the shutdown hook both set it; the first one wins. */
    private final CompletableFuture<Integer> exitCode = new CompletableFuture<>();

    /** Locks the data directory, in which {@code lastStart} is stored once the start has succeeded. */
    ManagerProcess(ManagerOptions options, LastStart lastStart) throws StartupException, IOException {
        this.options = options;
        this.lastStart = lastStart;
        this.directory = ManagerDirectory.lock(options, random);
    }

    /** Runs the state machine, and returns the exit code of the process unless the JVM is halted first. */
    int run() throws StartupException, RaftStartException, IOException, InterruptedException {
        Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().name("stop").unstarted(this::onShutdown));
        try {
            State state = new Inspecting();
            while (true) {
                switch (state) {
                    case Inspecting() -> state = inspect();
                    case StandingBy(var standby) -> state = awaitPromotion(standby);
                    case Starting starting -> state = start(starting);
                    case Registering(var manager, var createdCluster) -> state = register(manager, createdCluster);
                    case Serving(var manager) -> state = serve(manager);
                    case NotAVoter(var manager) -> state = findOutWhyNotAVoter(manager);
                    case Replacing(var manager, var copy) -> state = replaceState(manager, copy);
                    case Demoted(var manager) -> state = becomeWorker(manager);
                    case Left(var manager) -> state = cleanUpAfterLeaving(manager);
                    case Failed(var reason) -> state = fail(reason);
                    case Exited(var code) -> {
                        return code;
                    }
                }
            }
        } catch (Exception e) {
            exitCode.complete(switch (e) {
                case StartupException start -> start.exitCode();
                case RaftStartException start -> start.exitCode();
                default -> 1;
            });
            throw e;
        }
    }

    /** Determines from the data directory and the options whether the node is a manager or a worker. */
    private State inspect() throws StartupException, RaftStartException, IOException {
        new CredentialFile(directory.data()).writeHosts(options.hosts());
        StandbyManager standby = new StandbyManager(options, directory.data(), directory.nodeId(), random);
        new StateReplacement(directory.data()).finish();
        directory.discardJoinIfFailed();
        Optional<RaftIdentity> identity = RaftIdentity.load(directory.raft());
        if (identity.isPresent() && (ManagerCertificate.hasWorkerCertificate(directory.data())
                || wasDemotedToMove(standby.managers()))) {
            // A demotion was interrupted after the certificate had been replaced, or never reached this manager.
            directory.convertToStandby(identity.get(), standby.managers());
            return new StandingBy(standby);
        }
        boolean worker = identity.isEmpty() && standby.isRequired();
        return worker
                ? new StandingBy(standby)
                : new Starting(identity, Optional.empty(), standby.managers(), options.unlockKey());
    }

    /** Calls the other managers if this one has a new address, at which Raft cannot tell it of its demotion. */
    private boolean wasDemotedToMove(List<String> managers) throws StartupException, RaftStartException, IOException {
        if (RaftIdentity.addressIn(options.dataDir()).filter(old -> !old.equals(options.raftAddress())).isEmpty()) {
            return false;
        }
        NodeTls tls = new NodeTls(ManagerCertificate.require(directory.data()));
        try (ManagerChannels channels = new ManagerChannels(GrpcTls.client(tls), System::nanoTime)) {
            Registration.Role role = Registration.queryRole(channels, managers);
            return role == Registration.Role.WORKER || role == Registration.Role.PROMOTED;
        }
    }

    /** Waits on a worker until the node is promoted. Exits instead if the agent starts this process on promotion. */
    private State awaitPromotion(StandbyManager standby) throws StartupException, IOException, InterruptedException {
        Optional<Credentials> promoted = standby.awaitPromotion();
        if (promoted.isPresent()) {
            return new Starting(Optional.empty(), promoted, standby.managers(), options.unlockKey());
        }
        // The agent will start this process again without options, so they are saved for that start.
        lastStart.write(directory.data());
        return new Exited(0);
    }

    /** Obtains the certificate and the data keys, and starts the Raft member and the servers. */
    private State start(Starting starting)
            throws StartupException, RaftStartException, IOException, InterruptedException {
        ManagerEnrolment.Enrolled enrolled = new ManagerEnrolment(options, directory.data(), directory.nodeId(), random)
                .enrol(starting.identity(), starting.promoted(), starting.unlockKey());
        DataKeys keys = enrolled.keys();
        NodeTls tls = new NodeTls(enrolled.credentials());
        ManagerChannels channels = new ManagerChannels(GrpcTls.client(tls), System::nanoTime);
        RaftMember member = startRaftMember(starting, tls, keys, channels);
        Registration registration =
                new Registration(options, directory.nodeId(), member, keys, channels, starting.managers());
        ManagerServer server = new ManagerServer(options, directory.data(), tls, keys, member, channels,
                registration::otherManagers, random);
        // Before the server starts: only then does this manager write to the log as a leader.
        if (isBelowMinimumLevel(member)) {
            OlderManagerCheck.requireAbsent(registration.otherManagers(), channels::to);
        }
        serverToStop = Optional.of(server);
        server.start();
        return new Registering(
                new Running(member, server, registration, new StateCopyFetcher(member.histories(), channels)),
                createsCluster(starting));
    }

    /** True if the log does not lock out older managers yet. Waits for the replay only if it may still show that. */
    private static boolean isBelowMinimumLevel(RaftMember member) throws InterruptedException {
        if (member.feed().current().featureLevel() < FeatureLevel.MINIMUM) {
            member.histories().awaitReplay();
        }
        return member.feed().current().featureLevel() < FeatureLevel.MINIMUM;
    }

    private boolean createsCluster(Starting starting) {
        return options.init() && starting.identity().isEmpty() && starting.promoted().isEmpty();
    }

    private RaftMember startRaftMember(Starting starting, NodeTls tls, DataKeys keys, ManagerChannels channels)
            throws StartupException, RaftStartException, InterruptedException {
        KnownPeers knownPeers = new KnownPeers();
        PeerTls peers = new PeerTls(tls.keyManager(), tls.trustManager(Set.of(NodeRole.MANAGER), knownPeers::isManager),
                knownPeers::isRemoved);
        NodeIdentity self = tls.credentials().identity();
        RaftMember member;
        if (starting.identity().isPresent()) {
            if (options.init() || !options.join().isEmpty()) {
                log.info("{} already belongs to cluster {}: {} is ignored", directory.data().path(),
                        starting.identity().get().clusterId(), options.init() ? "--init" : "--join");
            }
            member = RaftBootstrap.restart(directory.raft(), peers, keys);
        } else if (createsCluster(starting)) {
            member = RaftBootstrap.initialise(directory.raft(), peers, keys, self.clusterId(), self.nodeId());
        } else {
            var cluster = new JoinableCluster(channels, starting.managers()).describe(DISCOVERY_TIMEOUT);
            member = RaftBootstrap.join(directory.raft(), peers, keys, cluster.getClusterId(),
                    UUID.fromString(cluster.getRaftGroupId()), self.nodeId());
        }
        RaftTermConverter.setTermSupplier(member::currentTerm);
        knownPeers.follow(member.feed());
        return member;
    }

    /** Has the cluster record this manager and announces readiness, unless the node was demoted while it was down. */
    private State register(Running manager, boolean createdCluster)
            throws StartupException, RaftStartException, IOException, InterruptedException {
        try {
            manager.registration().register();
        } catch (StartupException e) {
            if (manager.registration().queryRole() == Registration.Role.WORKER) {
                return new Demoted(manager);
            }
            manager.server().stop();
            directory.discardJoinIfFailed();
            throw manager.server().keyRejected().isDone() ? keyRejectedError(manager) : e;
        }
        // Not done at promotion: if the process exits before this line, the next start needs the file to resume the
        // join.
        new StandbyFile(directory.data()).delete();
        lastStart.write(directory.data());
        ReadyNotifier.notifyReady();
        log.info("Manager {} ({}) is ready: {}, gRPC {}, Raft {}", options.name(), directory.nodeId(),
                options.socketPath(), options.grpcAddress(), options.raftAddress());
        if (createdCluster) {
            JoinInstructions.of(options, directory.nodeId()).print(manager.member().feed(), System.out);
        }
        return new Serving(manager);
    }

    /** Waits until this manager leaves, its Raft member fails, its state must be replaced, or its key is rejected. */
    private static State serve(Running manager) throws StartupException, InterruptedException {
        CompletableFuture<Void> departed = manager.server().departed();
        CompletableFuture<FatalReason> fatalError = manager.member().fatalError();
        CompletableFuture<StateCopy> replacement = manager.stateCopies().start();
        Object _ = CompletableFuture.anyOf(departed, fatalError, replacement, manager.server().keyRejected()).join();
        if (departed.isDone()) {
            return new Left(manager);
        }
        if (fatalError.isDone()) {
            FatalReason reason = fatalError.join();
            return reason.kind() == FatalReason.Kind.REMOVED ? new NotAVoter(manager) : new Failed(reason);
        }
        if (replacement.isDone()) {
            return new Replacing(manager, replacement.join());
        }
        manager.server().stop();
        throw keyRejectedError(manager);
    }

    private State replaceState(Running manager, StateCopy copy) throws IOException, InterruptedException {
        List<String> others = manager.registration().otherManagers();
        RaftIdentity identity = manager.member().identity();
        manager.server().stop();
        Optional<UnlockKey> unlockKey =
                new StateReplacement(directory.data()).replace(directory.raft(), identity, copy, random);
        return new Starting(Optional.of(identity), Optional.empty(), others, unlockKey);
    }

    private static StartupException keyRejectedError(Running manager) {
        return new StartupException("the certificate of this manager is not valid, and could not be renewed: "
                + manager.server().keyRejected().join());
    }

    /** Polls the other managers, because Raft does not say whether this one was demoted, was removed, or is leaving. */
    private static State findOutWhyNotAVoter(Running manager) throws InterruptedException {
        Deadline deadline = Deadline.after(LEAVE_TIMEOUT);
        while (!manager.server().departed().isDone() && !deadline.isExpired()) {
            Registration.Role role = manager.registration().queryRole();
            // A node that was promoted again in the meantime still has to join from scratch.
            if (role == Registration.Role.WORKER || role == Registration.Role.PROMOTED) {
                return new Demoted(manager);
            }
            if (role == Registration.Role.NOT_A_MEMBER && !manager.server().isLeaving()) {
                break;
            }
            Thread.sleep(POLL_INTERVAL);
        }
        boolean left = manager.server().departed().isDone();
        return left ? new Left(manager) : new Failed(manager.member().fatalError().join());
    }

    private State becomeWorker(Running manager) throws IOException, InterruptedException {
        List<String> others = manager.registration().otherManagers();
        serverToStop = Optional.empty();
        manager.server().stopAfterDemotion();
        directory.convertToStandby(manager.member().identity(), others);
        return new Inspecting();
    }

    private State cleanUpAfterLeaving(Running manager) throws InterruptedException {
        manager.server().stop();
        directory.clearAfterLeaving(manager.member().identity(), manager.member().feed().current());
        halt(0);
        return new Exited(0); // Not reached.
    }

    /** Halts without an orderly stop, unless a signal arrived first and the shutdown hook is already stopping. */
    private State fail(FatalReason reason) {
        if (exitCode.complete(reason.kind().exitCode())) {
            log.error("Manager exiting: {}", reason.message());
            halt(reason.kind().exitCode());
        }
        return new Exited(exitCode.join());
    }

    /**
     * The shutdown hook. A requested stop exits with 0 instead of the JVM's code for a signal; a failed start keeps its
     * own code.
     */
    private void onShutdown() {
        exitCode.complete(0);
        try {
            Optional<ManagerServer> server = serverToStop;
            if (server.isPresent()) {
                server.get().stop();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        halt(exitCode.join());
    }

    private void halt(int code) {
        directory.restoreOwnership();
        Runtime.getRuntime().halt(code);
    }
}
