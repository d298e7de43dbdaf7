package dev.mure.manager.lifecycle.start;

import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.node.HostName;
import dev.mure.node.ManagerSocket;
import dev.mure.node.NodeAddress;
import dev.mure.trust.JoinToken;
import dev.mure.trust.ServerNames;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * How a manager is to run.
 *
 * @param listen address to listen on; empty: loopback if others reach it there, else all
 * @param advertise host at which others reach it
 * @param httpPort where HTTP over TLS is served besides the socket
 * @param certificateNames at which clients look for this manager, besides the machine's name and where others reach it
 * @param socket path of the Unix socket; empty: in the data directory
 * @param socketGroup whose members may use the socket; empty: the group of the process
 * @param snapshotEntries log entries after which a snapshot is written
 * @param standby waits on the directory of a worker until the node is made a manager
 * @param init makes a new cluster on a fresh directory
 * @param join managers of the cluster to join on a fresh directory, HOST:PORT; empty if none were named
 * @param token join token, where one was given
 * @param autolock of a new cluster: its managers must be unlocked after each start
 * @param unlockKey unlocks this manager, where one was given
 */
public record ManagerOptions(Path dataDir, String name, Optional<String> listen, String advertise, int grpcPort,
        int raftPort,
        Optional<Integer> httpPort, List<String> certificateNames, Optional<Path> socket, Optional<String> socketGroup,
        int electionTimeoutMillis,
        int snapshotEntries, boolean standby, boolean init, List<String> join, Optional<JoinToken> token,
        boolean autolock, Optional<UnlockKey> unlockKey) {

    private static final int MIN_ELECTION_TIMEOUT_MILLIS = 50;
    private static final int MAX_ELECTION_TIMEOUT_MILLIS = 60_000;
    private static final int MIN_SNAPSHOT_ENTRIES = 100;
    private static final int MAX_SNAPSHOT_ENTRIES = 1_000_000;
    /** With the longest names the request is just short enough. */
    private static final int MAX_CERTIFICATE_NAMES = 10;

    public ManagerOptions {
        join = List.copyOf(join);
        certificateNames = List.copyOf(certificateNames);
    }

    /** Where clients look for this manager; on this machine too, which may be the end of a tunnel. */
    public ServerNames hosts() {
        return ServerNames.of(Stream.concat(certificateNames.stream(),
                Stream.of(advertise, HostName.ofThisMachine(), "localhost", AdvertisedAddress.LOOPBACK)).toList());
    }

    public String grpcAddress() {
        return new NodeAddress(advertise, grpcPort).toString();
    }

    public String raftAddress() {
        return new NodeAddress(advertise, raftPort).toString();
    }

    /** Where clients on other machines are served; empty if they are not. */
    public String httpAddress() {
        return httpPort.map(port -> new NodeAddress(advertise, port).toString()).orElse("");
    }

    /** Where the Unix socket is. */
    public Path socketPath() {
        return socket.orElse(dataDir.resolve(ManagerSocket.NAME)).toAbsolutePath();
    }

    /** Whether only processes of this machine reach it. */
    public boolean isOnLoopback() {
        return AdvertisedAddress.isLoopback(advertise);
    }

    /** The address to listen on. */
    public String bindHost() {
        return listen.orElse(AdvertisedAddress.bindHost(advertise));
    }

    /**
     * Checks what can be known before anything is started.
     *
     * @throws UsageException with one line that says what, where, and what to do
     */
    public void validate() throws UsageException {
        port("--grpc-port", grpcPort);
        port("--raft-port", raftPort);
        if (httpPort.isPresent()) {
            port("--http-port", httpPort.get());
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
                    "--socket-group " + socketGroup.get() + " has no effect in the data directory, which"
                            + " only its owner may enter: add --socket PATH, for example /run/mure.sock");
        }
        if (init && standby) {
            throw new UsageException("--init makes a new cluster and --standby waits in one: give one of them");
        }
        if (init && !join.isEmpty()) {
            throw new UsageException("--init makes a new cluster and --join joins one: give one of them");
        }
        if (autolock && !init) {
            throw new UsageException("--autolock is for a new cluster and goes with --init: 'mure swarm update"
                    + " --autolock=true' turns it on in one that is there");
        }
        if (certificateNames.size() > MAX_CERTIFICATE_NAMES) {
            throw new UsageException("--certificate-name is given " + certificateNames.size()
                    + " times: a certificate takes " + MAX_CERTIFICATE_NAMES);
        }
        for (String host : certificateNames) {
            if (!ServerNames.isHost(host)) {
                throw new UsageException("--certificate-name " + host
                        + " is no host: give a name or an address without a port, for example manager1.example.org");
            }
        }
        for (String address : join) {
            if (NodeAddress.parse(address).isEmpty()) {
                throw new UsageException("--join " + address + " is not HOST:PORT, for example 127.0.0.1:7370");
            }
        }
    }

    private static void port(String option, int port) throws UsageException {
        if (port < 1 || port > 65_535) {
            throw new UsageException(option + " " + port + " must be from 1 to 65535");
        }
    }
}
