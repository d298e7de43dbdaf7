package dev.mure.manager;

import dev.mure.features.BuildTime;
import dev.mure.features.FeatureLevel;
import dev.mure.features.MureVersion;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.enrolment.DesiredMembership;
import dev.mure.manager.api.forwarding.ManagerChannels;
import dev.mure.manager.lifecycle.cluster.KnownPeers;
import dev.mure.manager.lifecycle.cluster.RaftMembership;
import dev.mure.manager.lifecycle.join.JoinableCluster;
import dev.mure.manager.lifecycle.join.ManagerCertificate;
import dev.mure.manager.lifecycle.join.ManagerEnrolment;
import dev.mure.manager.lifecycle.join.Reregistration;
import dev.mure.manager.lifecycle.join.StandbyManager;
import dev.mure.manager.lifecycle.start.LastStart;
import dev.mure.manager.lifecycle.start.ListeningPorts;
import dev.mure.manager.lifecycle.start.ManagerOptions;
import dev.mure.manager.lifecycle.start.RaftTermConverter;
import dev.mure.manager.lifecycle.start.ReadyNotifier;
import dev.mure.manager.lifecycle.start.StartupException;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.KeyFile;
import dev.mure.manager.replication.raft.FatalReason;
import dev.mure.manager.replication.raft.RaftBootstrap;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.disk.SnapshotPolicy;
import dev.mure.manager.replication.raft.workarounds.PeerTls;
import dev.mure.node.DataDirectory;
import dev.mure.node.Deadline;
import dev.mure.node.ManagerSocket;
import dev.mure.node.NativeLibraryDirectory;
import dev.mure.node.standby.StandbyFile;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.NodeIdentity;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.v1.AdmitManagerRequest;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.DescribeClusterResponse;
import dev.mure.v1.GetStandingResponse;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Node;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lifecycle of a manager process: locks the data directory, joins or creates the cluster, starts the servers, and
 * waits for shutdown.
 */
final class ManagerProcess {

    private static final Logger log = LoggerFactory.getLogger(ManagerProcess.class);

    private static final Duration DISCOVERY_TIMEOUT = Duration.ofSeconds(60);
    /** A leave in progress needs the next leader, whose election may take a while on a busy host. */
    private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(15);
    /** Space for two log segments. */
    private static final long MIN_FREE_BYTES = 16 << 20;
    private static final Duration ADMISSION_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private final ManagerOptions options;
    private final LastStart lastStart;
    private final SecureRandom random = new SecureRandom();
    /** The running manager, which the shutdown hook has to stop first. */
    private final AtomicReference<Optional<ManagerServer>> running = new AtomicReference<>(Optional.empty());
    /** The exit code of the process; the first one set wins. */
    private final CompletableFuture<Integer> exitCode = new CompletableFuture<>();

    /**
     * Creates the process without starting it.
     *
     * @param lastStart the name and addresses to store in the data directory for the next start
     */
    ManagerProcess(ManagerOptions options, LastStart lastStart) {
        this.options = options;
        this.lastStart = lastStart;
    }

    /**
     * Runs the manager. Returns only if the manager cannot continue or is not needed on a worker; a requested shutdown
     * halts the JVM instead.
     *
     * @return the exit code of the process
     */
    int run() throws StartupException, RaftStartException, IOException, InterruptedException {
        requirePlausibleClock();
        boolean fresh = !Files.isDirectory(options.dataDir());
        if (fresh) {
            if (!options.init() && !options.standby() && options.join().isEmpty()) {
                throw ManagerEnrolment.noClusterError(options.dataDir());
            }
            ListeningPorts.requireFree(options);
        }
        DataDirectory directory = DataDirectory.open(options.dataDir());
        NativeLibraryDirectory.configure(directory.path());
        // Held until the process exits, because the shutdown hook still writes to the directory.
        if (directory.lock("manager").isEmpty()) {
            throw new StartupException(
                    "another manager is running on " + directory.path() + ": stop it or use another --data-dir");
        }
        // Delete the stale socket of a killed manager. The CLI would try it even if this manager listens elsewhere.
        Files.deleteIfExists(directory.resolve(ManagerSocket.NAME));
        StandbyFile standby = new StandbyFile(directory);
        if (new CredentialFile(directory).read().isEmpty()) {
            // The node has left the cluster in which it was a standby.
            standby.delete();
        }
        // A standby does not listen until it is promoted.
        if (!fresh && !options.standby() && !standby.read().demoted()) {
            ListeningPorts.requireFree(options);
        }
        requireFreeSpace(directory);
        return run(directory);
    }

    /** Checks the clock before creating a cluster, because all of its certificates are dated by this clock. */
    private void requirePlausibleClock() throws StartupException {
        Optional<String> problem = options.init() && !RaftIdentity.existsIn(options.dataDir())
                ? BuildTime.checkClock(Instant.now())
                : Optional.empty();
        if (problem.isPresent()) {
            throw new StartupException(problem.get());
        }
    }

    private int run(DataDirectory directory)
            throws StartupException, RaftStartException, IOException, InterruptedException {
        String nodeId = directory.nodeId(random);
        Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().name("stop").unstarted(this::onShutdown));
        try {
            while (true) {
                OptionalInt end = manageOrStandBy(directory, nodeId);
                if (end.isPresent()) {
                    return end.getAsInt();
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

    private OptionalInt manageOrStandBy(DataDirectory directory, String nodeId)
            throws StartupException, RaftStartException, IOException, InterruptedException {
        new CredentialFile(directory).writeHosts(options.hosts());
        StandbyManager standby = new StandbyManager(options, directory, nodeId, random);
        discardFailedJoin(directory);
        Optional<RaftIdentity> storedIdentity = RaftIdentity.load(raftSettings(directory));
        if (storedIdentity.isPresent() && ManagerCertificate.hasWorkerCertificate(directory)) {
            convertToStandby(directory, storedIdentity.get(), standby.managers());
            storedIdentity = Optional.empty();
        }
        if (storedIdentity.isPresent() || !standby.isRequired()) {
            return manage(directory, nodeId, storedIdentity, Optional.empty(), standby.managers());
        }
        Optional<Credentials> promoted = standby.awaitPromotion();
        if (promoted.isEmpty()) {
            // The start after a promotion lacks the options that only the first start is given.
            lastStart.write(directory);
            return OptionalInt.of(0);
        }
        return manage(directory, nodeId, storedIdentity, promoted, standby.managers());
    }

    /**
     * Runs as a manager.
     *
     * @param promoted the credentials of a node that was just promoted; it joins regardless of the startup options
     * @param managers HOST:PORT of the cluster's known managers
     * @return the exit code; empty if the node was demoted to a worker
     */
    private OptionalInt manage(DataDirectory directory, String nodeId, Optional<RaftIdentity> storedIdentity,
            Optional<Credentials> promoted, List<String> managers)
            throws StartupException, RaftStartException, IOException, InterruptedException {
        RaftSettings settings = raftSettings(directory);
        boolean init = options.init() && promoted.isEmpty();
        ManagerEnrolment.Enrolled enrolled =
                new ManagerEnrolment(options, directory, nodeId, random).enrol(storedIdentity, promoted);
        DataKeys keys = enrolled.keys();
        NodeTls tls = new NodeTls(enrolled.credentials());
        ManagerChannels channels = new ManagerChannels(GrpcTls.client(tls), System::nanoTime);
        KnownPeers knownPeers = new KnownPeers();
        PeerTls peers = new PeerTls(tls.keyManager(), tls.trustManager(Set.of(NodeRole.MANAGER), knownPeers::isManager),
                knownPeers::isRemoved);
        RaftMember member =
                startRaftMember(settings, storedIdentity, init, managers, tls.credentials().identity(), keys, peers,
                        channels);
        RaftTermConverter.setTermSupplier(member::currentTerm);
        knownPeers.follow(member.feed());
        ManagerServer manager =
                new ManagerServer(options, directory, tls, keys, member, channels,
                        () -> otherManagers(member, managers), random);
        running.set(Optional.of(manager));
        manager.start();
        try {
            register(member, channels, managers, keys, nodeId);
        } catch (StartupException e) {
            List<String> others = otherManagers(member, managers);
            if (nodeStatus(channels, others) == NodeStatus.WORKER) {
                handleDemotion(member, manager, directory, others);
                return OptionalInt.empty();
            }
            boolean soleVoter = isVoter(member) && member.voters().size() == 1;
            manager.stop();
            discardFailedJoin(directory);
            throw manager.keyRejected().isDone() ? keyRejectedError(manager) : soleVoter ? withAddressAdvice(e) : e;
        }
        // Not done at promotion: if the process exits before this line, the next start needs the file to resume the
        // join.
        new StandbyFile(directory).delete();
        lastStart.write(directory);
        ReadyNotifier.notifyReady();
        log.info("Manager {} ({}) is ready: {}, gRPC {}, Raft {}", options.name(), nodeId, options.socketPath(),
                options.grpcAddress(), options.raftAddress());
        if (init && storedIdentity.isEmpty()) {
            JoinInstructions.of(options, nodeId).print(member.feed(), System.out);
        }
        return awaitTermination(member, manager, channels, managers, directory);
    }

    private static StartupException keyRejectedError(ManagerServer manager) {
        return new StartupException(
                "the certificate of this manager is not valid, and could not be renewed: "
                        + manager.keyRejected().join());
    }

    private static boolean isVoter(RaftMember member) {
        return member.isVoter(member.peerId());
    }

    /**
     * Adds advice for a sole manager: the manager that it failed to reach is itself, so its address may have changed.
     */
    private StartupException withAddressAdvice(StartupException failure) {
        return new StartupException(Statuses.message(failure) + "; if this machine has another address than "
                + options.advertise()
                + " now, move the manager with 'mure manager recover --force-new-cluster --advertise"
                + " HOST'", failure.exitCode());
    }

    /**
     * Discards the identity of a member that was never admitted. No other member has recorded it, so the next start
     * joins from scratch, with whatever options it is given.
     */
    private void discardFailedJoin(DataDirectory directory) throws RaftStartException, IOException {
        RaftSettings settings = raftSettings(directory);
        Optional<RaftIdentity> storedIdentity = RaftIdentity.load(settings);
        if (storedIdentity.isPresent() && !storedIdentity.get().isAdmitted(settings)) {
            RaftIdentity.deleteArchive(archiveManagerData(directory, storedIdentity.get()));
        }
    }

    private RaftSettings raftSettings(DataDirectory directory) {
        Duration electionTimeout = Duration.ofMillis(options.electionTimeoutMillis());
        return RaftSettings.of(directory.path(), options.bindHost(), options.raftPort(), options.raftAddress())
                .withElectionTimeout(electionTimeout, electionTimeout.multipliedBy(2))
                .withSnapshots(SnapshotPolicy.ofEntries(options.snapshotEntries()));
    }

    /** Fails early, because a log that cannot grow would terminate this manager at its first write. */
    private static void requireFreeSpace(DataDirectory directory) throws StartupException, IOException {
        long free = Files.getFileStore(directory.path()).getUsableSpace();
        if (free < MIN_FREE_BYTES) {
            throw new StartupException("only " + (free >> 20) + " MiB are free on the disk of " + directory.path()
                    + ": free up at least " + (MIN_FREE_BYTES >> 20) + " MiB");
        }
    }

    private RaftMember startRaftMember(RaftSettings settings, Optional<RaftIdentity> storedIdentity, boolean init,
            List<String> managers,
            NodeIdentity self, DataKeys keys, PeerTls peers, ManagerChannels channels)
            throws StartupException, RaftStartException, InterruptedException {
        if (storedIdentity.isPresent()) {
            if (options.init() || !options.join().isEmpty()) {
                log.info("{} already belongs to cluster {}: {} is ignored", settings.dataDir(),
                        storedIdentity.get().clusterId(),
                        options.init() ? "--init" : "--join");
            }
            return RaftBootstrap.restart(settings, peers, keys);
        }
        if (init) {
            return RaftBootstrap.initialise(settings, peers, keys, self.clusterId(), self.nodeId());
        }
        DescribeClusterResponse cluster = new JoinableCluster(channels, managers).describe(DISCOVERY_TIMEOUT);
        return RaftBootstrap.join(settings, peers, keys, cluster.getClusterId(),
                UUID.fromString(cluster.getRaftGroupId()), self.nodeId());
    }

    /**
     * Registers this manager's addresses with the cluster, and gets it admitted if it is new. Returns when that is
     * applied locally.
     */
    private void register(RaftMember member, ManagerChannels channels, List<String> managers, DataKeys keys,
            String nodeId) throws StartupException, InterruptedException {
        AdmitManagerRequest request = AdmitManagerRequest.newBuilder()
                .setClusterId(member.identity().clusterId())
                .setNodeId(nodeId)
                .setNodeName(options.name())
                .setRole(ManagerRole.newBuilder()
                        .setRaftPeerId(member.peerId())
                        .setRaftAddress(options.raftAddress())
                        .setGrpcAddress(options.grpcAddress())
                        .setMureVersion(MureVersion.CURRENT)
                        .setFeatureLevel(FeatureLevel.CURRENT))
                .build();
        boolean voter = isVoter(member);
        // A voter can find the leader itself. A non-voter tries the other managers first, because its own server would
        // wait for a leader.
        List<String> targets = new ArrayList<>(managers);
        targets.add(voter ? 0 : targets.size(), options.grpcAddress());
        Reregistration.Registrar registration =
                () -> new JoinableCluster(channels, targets).admit(request, keys, ADMISSION_TIMEOUT,
                        member.fatalError());
        // A sole voter always calls itself at its advertised address, because the host may no longer have that address.
        if (voter && member.voters().size() > 1 && RaftMembership.isRegistered(member.feed().current(), request)) {
            Reregistration.watch(member, request, registration);
        } else {
            registration.register();
        }
    }

    /**
     * Waits until this manager fails, leaves or is removed. A manager that loses its vote learns of the loss first, and
     * of the reason later.
     *
     * @return the exit code; empty if the node was demoted to a worker
     * @throws StartupException if the cluster has not recorded this manager's key
     */
    private OptionalInt awaitTermination(RaftMember member, ManagerServer manager, ManagerChannels channels,
            List<String> managers,
            DataDirectory directory) throws StartupException, IOException, InterruptedException {
        CompletableFuture<Void> departed = manager.departed();
        try {
            Object _ = CompletableFuture.anyOf(departed, member.fatalError(), manager.keyRejected()).get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("the fatal error future never completes exceptionally", e);
        }
        if (!departed.isDone() && !member.fatalError().isDone()) {
            manager.stop();
            throw keyRejectedError(manager);
        }
        if (!departed.isDone() && member.fatalError().join().kind() == FatalReason.Kind.REMOVED) {
            List<String> others = otherManagers(member, managers);
            if (wasDemoted(manager, channels, others)) {
                handleDemotion(member, manager, directory, others);
                return OptionalInt.empty();
            }
        }
        if (departed.isDone()) {
            return OptionalInt.of(leave(member, manager, directory));
        }
        FatalReason reason = member.fatalError().join();
        if (exitCode.complete(reason.kind().exitCode())) {
            log.error("Manager exiting: {}", reason.message());
            halt(reason.kind().exitCode());
        }
        return OptionalInt.of(exitCode.join());
    }

    /**
     * True if a manager that lost its vote was demoted; false if it was removed or is leaving. Blocks until the reason
     * is known.
     */
    private static boolean wasDemoted(ManagerServer manager, ManagerChannels channels, List<String> others)
            throws InterruptedException {
        Deadline end = Deadline.after(LEAVE_TIMEOUT);
        while (!manager.departed().isDone() && !end.isExpired()) {
            switch (nodeStatus(channels, others)) {
                case WORKER, PROMOTED -> {
                    return true;
                }
                case NOT_A_MEMBER -> {
                    if (!manager.isLeaving()) {
                        return false;
                    }
                }
                case UNKNOWN -> {
                }
            }
            Thread.sleep(POLL_INTERVAL);
        }
        return false;
    }

    /** This node's status according to the other managers. */
    private enum NodeStatus {
        WORKER,
        /** Has yet to join as a manager, or to rejoin if it was demoted and promoted again before this query. */
        PROMOTED, NOT_A_MEMBER, UNKNOWN
    }

    private static NodeStatus nodeStatus(ManagerChannels channels, List<String> others) {
        try {
            return StandbyManager.queryMembership(channels, others)
                    .filter(response -> !response.getDesired().getLeaving())
                    .map(ManagerProcess::nodeStatus)
                    .orElse(NodeStatus.UNKNOWN);
        } catch (StartupException e) {
            log.debug("Node is not a worker either: {}", e.getMessage());
            return NodeStatus.NOT_A_MEMBER;
        }
    }

    private static NodeStatus nodeStatus(GetStandingResponse response) {
        if (response.getDesired().getRole() == CertificateRole.CERTIFICATE_ROLE_WORKER) {
            return NodeStatus.WORKER;
        }
        return response.getManagerAwaited() ? NodeStatus.PROMOTED : NodeStatus.UNKNOWN;
    }

    /** Returns the addresses of the other known managers. */
    private List<String> otherManagers(RaftMember member, List<String> managers) {
        Set<String> others = new LinkedHashSet<>(DesiredMembership.managers(member.feed().current()));
        others.addAll(managers);
        others.remove(options.grpcAddress());
        return List.copyOf(others);
    }

    private void handleDemotion(RaftMember member, ManagerServer manager, DataDirectory directory, List<String> others)
            throws IOException, InterruptedException {
        running.set(Optional.empty());
        manager.stopAfterDemotion();
        convertToStandby(directory, member.identity(), others);
    }

    /** Turns the data directory into a worker's, and archives the manager's data. */
    private void convertToStandby(DataDirectory directory, RaftIdentity identity, List<String> managers)
            throws IOException {
        new StandbyFile(directory).write(new StandbyFile.Contents(managers, true));
        log.info("Node demoted to worker; manager data archived in {}",
                archiveManagerData(directory, identity));
    }

    private Path archiveManagerData(DataDirectory directory, RaftIdentity identity) throws IOException {
        Path archive = identity.archive(raftSettings(directory));
        new KeyFile(directory, random).moveTo(archive);
        return archive;
    }

    private int leave(RaftMember member, ManagerServer manager, DataDirectory directory) throws InterruptedException {
        manager.stop();
        try {
            if (member.feed().current().node(directory.nodeId(random)).filter(Node::hasSession).isEmpty()) {
                new CredentialFile(directory).delete();
            }
            LastStart.delete(directory);
            log.info("This node left the swarm; manager data archived in {}",
                    archiveManagerData(directory, member.identity()));
        } catch (IOException e) {
            log.error(
                    "This node left the swarm, but {} still lists it as a member: empty it before the next start"
                            + " ({})",
                    directory.path(), e.toString());
        }
        halt(0);
        return 0;
    }

    /**
     * The shutdown hook. A requested stop exits with 0 instead of the JVM's code for a signal; a failed start keeps its
     * own code.
     */
    private void onShutdown() {
        exitCode.complete(0);
        try {
            Optional<ManagerServer> manager = running.get();
            if (manager.isPresent()) {
                manager.get().stop();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        halt(exitCode.join());
    }

    /**
     * Halts the JVM immediately. First returns the files to the directory's owner, so that the service can take over
     * after root ran a manager by hand.
     */
    private void halt(int code) {
        try {
            DataDirectory.open(options.dataDir()).restoreOwnership();
        } catch (IOException e) {
            log.warn("Failed to restore ownership; some files in {} now belong to root: {}", options.dataDir(),
                    e.toString());
        }
        Runtime.getRuntime().halt(code);
    }
}
