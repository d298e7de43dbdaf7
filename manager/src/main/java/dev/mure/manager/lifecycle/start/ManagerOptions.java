package dev.mure.manager.lifecycle.start;

import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.node.HostName;
import dev.mure.node.ManagerSocket;
import dev.mure.node.NodeAddress;
import dev.mure.trust.JoinToken;
import dev.mure.trust.ServerNames;
import dev.mure.v1.Node;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The options of a manager.
 *
 * @param listen the listen address; if empty, loopback when the advertised host is loopback, otherwise all addresses
 * @param advertise the host at which other nodes reach this manager
 * @param httpPort the port for HTTP over TLS, in addition to the Unix socket
 * @param certificateNames the names under which clients reach this manager, in addition to the hostname and the
 *     advertised host
 * @param socket the path of the Unix socket; if empty, the socket is in the data directory
 * @param socketGroup the group that may use the socket; if empty, the group of the process
 * @param snapshotEntries the number of log entries after which a snapshot is written
 * @param standby wait on a worker's directory until the node is promoted
 * @param init create a new cluster in a fresh directory
 * @param join the managers of the cluster to join with a fresh directory, HOST:PORT; empty if none were given
 * @param token the join token, if one was given
 * @param autolock for a new cluster: its managers must be unlocked after every start
 * @param unlockKey the key that unlocks this manager, if one was given
 * @param availability the availability with which the node joins; unspecified for the default
 */
public record ManagerOptions(Path dataDir, String name, Optional<String> listen, String advertise, int grpcPort,
        int raftPort,
        Optional<Integer> httpPort, List<String> certificateNames, Optional<Path> socket, Optional<String> socketGroup,
        int electionTimeoutMillis,
        int snapshotEntries, boolean standby, boolean init, List<String> join, Optional<JoinToken> token,
        boolean autolock, Optional<UnlockKey> unlockKey, Node.Availability availability) {

    private static final int MIN_ELECTION_TIMEOUT_MILLIS = 50;
    private static final int MAX_ELECTION_TIMEOUT_MILLIS = 60_000;
    private static final int MIN_SNAPSHOT_ENTRIES = 100;
    private static final int MAX_SNAPSHOT_ENTRIES = 1_000_000;
    /** Keeps the certificate request just within its size limit with names of maximum length. */
    private static final int MAX_CERTIFICATE_NAMES = 10;

    public ManagerOptions {
        join = List.copyOf(join);
        certificateNames = List.copyOf(certificateNames);
    }

    /**
     * Returns the names under which clients reach this manager. Includes localhost, which may be the end of a tunnel.
     */
    public ServerNames hosts() {
        return ServerNames.of(Stream.concat(certificateNames.stream(),
                Stream.of(advertise, HostName.local(), "localhost", AdvertisedAddress.LOOPBACK)).toList());
    }

    public String grpcAddress() {
        return new NodeAddress(advertise, grpcPort).toString();
    }

    public String raftAddress() {
        return new NodeAddress(advertise, raftPort).toString();
    }

    /** Returns the address for remote clients; empty if there is no HTTP port. */
    public String httpAddress() {
        return httpPort.map(port -> new NodeAddress(advertise, port).toString()).orElse("");
    }

    /** Returns the absolute path of the Unix socket. */
    public Path socketPath() {
        return socket.orElse(dataDir.resolve(ManagerSocket.NAME)).toAbsolutePath();
    }

    /** True if the manager is reachable only from this host. */
    public boolean isOnLoopback() {
        return AdvertisedAddress.isLoopback(advertise);
    }

    /** Returns the address to listen on. */
    public String bindHost() {
        return listen.orElse(AdvertisedAddress.bindHost(advertise));
    }

    /**
     * Checks everything that can be checked before startup.
     *
     * @throws UsageException with one line that gives the problem, the option and the fix
     */
    public void validate() throws UsageException {
        validatePort("--grpc-port", grpcPort);
        validatePort("--raft-port", raftPort);
        if (httpPort.isPresent()) {
            validatePort("--http-port", httpPort.get());
        }
        if (grpcPort == raftPort || httpPort.filter(port -> port == grpcPort || port == raftPort).isPresent()) {
            throw new UsageException("--grpc-port, --raft-port and --http-port must differ");
        }
        if (listen.filter(AdvertisedAddress::isLoopback).isPresent() && !isOnLoopback()) {
            throw new UsageException("--advertise " + advertise + " can't be reached from outside while --listen "
                    + listen.get() + " is a loopback address: leave --listen out");
        }
        if (electionTimeoutMillis < MIN_ELECTION_TIMEOUT_MILLIS
                || electionTimeoutMillis > MAX_ELECTION_TIMEOUT_MILLIS) {
            throw new UsageException("--election-timeout " + electionTimeoutMillis + " must be from "
                    + MIN_ELECTION_TIMEOUT_MILLIS + " to " + MAX_ELECTION_TIMEOUT_MILLIS + " milliseconds");
        }
        if (snapshotEntries < MIN_SNAPSHOT_ENTRIES || snapshotEntries > MAX_SNAPSHOT_ENTRIES) {
            throw new UsageException("--snapshot-entries " + snapshotEntries + " must be from "
                    + MIN_SNAPSHOT_ENTRIES + " to " + MAX_SNAPSHOT_ENTRIES);
        }
        if (socketGroup.isPresent() && socket.isEmpty()) {
            throw new UsageException(
                    "--socket-group " + socketGroup.get()
                            + " has no effect in the data directory, which only its owner can access: add --socket"
                            + " PATH, for example /run/mure.sock");
        }
        if (init && standby) {
            throw new UsageException(
                    "--init creates a new cluster and --standby waits in an existing one: use only one");
        }
        if (init && !join.isEmpty()) {
            throw new UsageException("--init creates a new cluster and --join joins an existing one: use only one");
        }
        if (availability != Node.Availability.AVAILABILITY_UNSPECIFIED && join.isEmpty()) {
            throw new UsageException("--availability is for a new node and requires --join: 'mure node update'"
                    + " changes it later");
        }
        if (autolock && !init) {
            throw new UsageException("--autolock is for a new cluster and requires --init: 'mure swarm update"
                    + " --autolock=true' enables it in an existing cluster");
        }
        if (certificateNames.size() > MAX_CERTIFICATE_NAMES) {
            throw new UsageException("--certificate-name is given " + certificateNames.size()
                    + " times: the maximum is " + MAX_CERTIFICATE_NAMES);
        }
        for (String host : certificateNames) {
            if (!ServerNames.isValidHost(host)) {
                throw new UsageException("--certificate-name " + host
                        + " is not a valid host: give a name or an address without a port, for example"
                        + " manager1.example.org");
            }
        }
        for (String address : join) {
            if (NodeAddress.parse(address).isEmpty()) {
                throw new UsageException("--join " + address + " is not HOST:PORT, for example 127.0.0.1:7370");
            }
        }
    }

    private static void validatePort(String option, int port) throws UsageException {
        if (port < 1 || port > 65_535) {
            throw new UsageException(option + " " + port + " must be from 1 to 65535");
        }
    }
}
