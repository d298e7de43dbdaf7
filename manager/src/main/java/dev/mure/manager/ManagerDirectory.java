package dev.mure.manager;

import dev.mure.features.BuildTime;
import dev.mure.manager.lifecycle.join.ManagerEnrolment;
import dev.mure.manager.lifecycle.start.LastStart;
import dev.mure.manager.lifecycle.start.ManagerOptions;
import dev.mure.manager.lifecycle.start.StartupException;
import dev.mure.manager.replication.encryption.KeyFile;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.disk.SnapshotPolicy;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.DataDirectory;
import dev.mure.node.ManagerSocket;
import dev.mure.node.NativeLibraryDirectory;
import dev.mure.node.StandbyFile;
import dev.mure.trust.CredentialFile;
import dev.mure.v1.Node;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The locked data directory of a manager. Archives the manager's data when the node stops being a manager. */
record ManagerDirectory(DataDirectory data, String nodeId, RaftSettings raft, SecureRandom random) {

    private static final Logger log = LoggerFactory.getLogger(ManagerDirectory.class);

    /** Space for two log segments. With less, the manager would exit at its first write. */
    private static final long MIN_FREE_BYTES = 16 << 20;

    /** Checks that a manager can start with these options, creates the directory if necessary, and locks it. */
    static ManagerDirectory lock(ManagerOptions options, SecureRandom random) throws StartupException, IOException {
        // All certificates of a new cluster are dated by this clock.
        Optional<String> clockProblem = BuildTime.checkClock(Instant.now());
        if (clockProblem.isPresent() && options.init() && !RaftIdentity.existsIn(options.dataDir())) {
            throw new StartupException(clockProblem.get());
        }
        boolean fresh = !Files.isDirectory(options.dataDir());
        if (fresh) {
            if (!options.init() && !options.standby() && options.join().isEmpty()) {
                throw ManagerEnrolment.noClusterError(options.dataDir());
            }
            requireFreePorts(options);
        }
        DataDirectory data = DataDirectory.open(options.dataDir());
        NativeLibraryDirectory.configure(data.path());
        // Held until the process exits, because the shutdown hook still writes to the directory.
        if (data.lock("manager").isEmpty()) {
            throw new StartupException(
                    "another manager is running on " + data.path() + ": stop it or use another --data-dir");
        }
        // Delete the stale socket of a killed manager. The CLI would try it even if this manager listens elsewhere.
        Files.deleteIfExists(data.resolve(ManagerSocket.NAME));
        StandbyFile standby = new StandbyFile(data);
        if (new CredentialFile(data).read().isEmpty()) {
            standby.delete(); // The node has left the cluster in which it was a standby.
        }
        // A standby does not listen until it is promoted.
        if (!fresh && !options.standby() && !standby.read().demoted()) {
            requireFreePorts(options);
        }
        long free = Files.getFileStore(data.path()).getUsableSpace();
        if (free < MIN_FREE_BYTES) {
            throw new StartupException("only " + (free >> 20) + " MiB are free on the disk of " + data.path()
                    + ": free up at least " + (MIN_FREE_BYTES >> 20) + " MiB");
        }
        Duration electionTimeout = Duration.ofMillis(options.electionTimeoutMillis());
        RaftSettings raft = RaftSettings.of(data.path(), options.bindHost(), options.raftPort(), options.raftAddress())
                .withElectionTimeout(electionTimeout, electionTimeout.multipliedBy(2))
                .withSnapshots(SnapshotPolicy.ofEntries(options.snapshotEntries()));
        return new ManagerDirectory(data, data.nodeId(random), raft, random);
    }

    /**
     * Discards the identity of a member that was never admitted. No other member has recorded it, so the next start
     * joins from scratch, with whatever options it is given.
     */
    void discardJoinIfFailed() throws RaftStartException, IOException {
        Optional<RaftIdentity> identity = RaftIdentity.load(raft);
        if (identity.isPresent() && !identity.get().isAdmitted(raft)) {
            RaftIdentity.deleteArchive(archive(identity.get()));
        }
    }

    /** Turns the directory into that of a worker, which contacts the given managers. */
    void convertToStandby(RaftIdentity identity, List<String> managers) throws IOException {
        new StandbyFile(data).write(new StandbyFile.Contents(managers, true));
        log.info("Node demoted to worker; manager data archived in {}", archive(identity));
    }

    /** Removes the node's membership. If the node has an agent, that agent still needs the certificate to leave. */
    void clearAfterLeaving(RaftIdentity identity, ClusterState state) {
        try {
            if (state.node(data.nodeId(random)).filter(Node::hasSession).isEmpty()) {
                new CredentialFile(data).delete();
            }
            LastStart.delete(data);
            log.info("This node left the swarm; manager data archived in {}", archive(identity));
        } catch (IOException e) {
            log.error("This node left the swarm, but {} still lists it as a member: empty it before the next start"
                    + " ({})", data.path(), e.toString());
        }
    }

    /** Moves the Raft data and its keys aside, and returns their new directory. */
    private Path archive(RaftIdentity identity) throws IOException {
        Path archive = identity.archive(raft);
        new KeyFile(data, random).moveTo(archive);
        return archive;
    }

    /** Returns the files to the directory's owner, so that the service can take over after root ran a manager. */
    void restoreOwnership() {
        try {
            data.restoreOwnership();
        } catch (IOException e) {
            log.warn("Failed to restore ownership; some files in {} now belong to root: {}", data.path(), e.toString());
        }
    }

    /**
     * Binds each listen port briefly, before anything is created or changed.
     *
     * @throws StartupException for the first port that is unavailable
     */
    private static void requireFreePorts(ManagerOptions options) throws StartupException {
        requireFreePort(options.bindHost(), "--grpc-port", options.grpcPort());
        requireFreePort(options.bindHost(), "--raft-port", options.raftPort());
        if (options.httpPort().isPresent()) {
            requireFreePort(options.bindHost(), "--http-port", options.httpPort().get());
        }
    }

    private static void requireFreePort(String host, String option, int port) throws StartupException {
        InetSocketAddress address = new InetSocketAddress(host, port);
        if (address.isUnresolved()) {
            throw new StartupException("can't listen on " + host + ": unknown host or address on this machine");
        }
        try (ServerSocketChannel channel = ServerSocketChannel.open()) {
            // Ignore the TIME_WAIT sockets of a manager that has just exited.
            channel.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            channel.bind(address);
        } catch (IOException e) {
            throw new StartupException("can't listen on port " + port + " of " + host + " (" + e.getMessage()
                    + "): stop the process that uses it, perhaps another manager, or choose another port with "
                    + option);
        }
    }
}
