package dev.mure.manager;

import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.lifecycle.start.AdvertisedAddress;
import dev.mure.manager.lifecycle.start.LastStart;
import dev.mure.manager.lifecycle.start.ManagerOptions;
import dev.mure.manager.lifecycle.start.NetworkLink;
import dev.mure.manager.lifecycle.start.UsageException;
import dev.mure.manager.lifecycle.unlock.UnlockKeyOption;
import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.node.DataDirectory;
import dev.mure.node.HostName;
import dev.mure.node.NodeAddress;
import dev.mure.node.StandbyFile;
import dev.mure.trust.JoinToken;
import dev.mure.trust.JoinTokenOption;
import dev.mure.v1.Node;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command line of {@code mure manager}. */
@Command(name = "mure manager", mixinStandardHelpOptions = true, sortOptions = false, usageHelpAutoWidth = true,
        description = "Runs a manager, which replicates the cluster's state with the other managers.", footer = {
            "",
            "The data directory stores this manager's identity and the addresses it last used, so a plain 'mure"
                    + " manager' restarts it. If the directory already belongs to a cluster, --init and --join"
                    + " are ignored.",
            "Joining requires a token: get one on a manager with 'mure swarm join-token manager'. Nodes communicate"
                    + " over TLS 1.3, with certificates from the cluster's own CA."})
final class ManagerCommand implements Callable<Integer> {

    static final int DEFAULT_GRPC_PORT = 7370;
    static final int DEFAULT_RAFT_PORT = 7371;

    @Option(names = "--data-dir", paramLabel = "DIR",
            description = "Data directory of this node; an agent on the same directory is the same node (default: $MURE_DATA_DIR, else"
                    + " /var/lib/mure for root, else ~/.local/share/mure).")
    private Optional<Path> dataDir = Optional.empty();

    @Option(names = "--name", paramLabel = "NAME", description = "Name of this node (default: the host name).")
    private Optional<String> name =
            Optional.empty();

    @Option(names = "--advertise", paramLabel = "HOST",
            description = "Host name or address at which the other managers and the agents reach this one (default:"
                    + " the machine's only address, or the address it uses to reach the managers that it"
                    + " joins).")
    private Optional<String> advertise = Optional.empty();

    @Option(names = "--listen", paramLabel = "HOST",
            description = "Address to listen on (default: loopback if --advertise is a loopback address, else all"
                    + " addresses).")
    private Optional<String> listen = Optional.empty();

    @Option(names = "--grpc-port", paramLabel = "PORT",
            description = "Port for agents, API clients and managers (default: " + DEFAULT_GRPC_PORT + ").")
    private Optional<Integer> grpcPort = Optional.empty();

    @Option(names = "--raft-port", paramLabel = "PORT",
            description = "Port for Raft replication between managers (default: " + DEFAULT_RAFT_PORT + ").")
    private Optional<Integer> raftPort = Optional.empty();

    @Option(names = "--http-port", paramLabel = "PORT",
            description = "HTTPS port for the CLI and API clients on other machines; they need a client certificate"
                    + " ('mure swarm client-certificate'). Without it, HTTP is served only on the Unix socket.")
    private Optional<Integer> httpPort =
            Optional.empty();

    @Option(names = "--certificate-name", paramLabel = "HOST",
            description = "Additional name or address for this manager's certificate, for clients that verify it,"
                    + " such as Docker's. --advertise and the host name are always included. Can be repeated.")
    private List<String> certificateNames = List.of();

    @Option(names = "--socket", paramLabel = "PATH",
            description = "Path of the Unix socket (default: mure.sock in the data directory, which only its owner"
                    + " can access).")
    private Optional<Path> socket = Optional.empty();

    @Option(names = "--socket-group", paramLabel = "GROUP",
            description = "Group whose members may use the socket, which gives them full access; requires --socket.")
    private Optional<String> socketGroup = Optional.empty();

    @Option(names = "--init", description = "Creates a new cluster.")
    private boolean init;

    @Option(names = "--join", split = ",", paramLabel = "HOST:PORT",
            description = "Joins the cluster of these managers (their gRPC ports).")
    private List<String> join =
            List.of();

    @Option(names = "--standby",
            description = "On a worker's data directory: waits until the node is promoted ('mure node promote'),"
                    + " then joins.")
    private boolean standby;

    @Option(names = "--token", paramLabel = "TOKEN",
            description = "Join token for managers, needed once (default: $MURE_JOIN_TOKEN). Other users of the"
                    + " machine can see the command line, so prefer --token-file or the variable.")
    private Optional<String> token = Optional.empty();

    @Option(names = "--token-file", paramLabel = "FILE", description = "File that holds the join token.")
    private Optional<Path> tokenFile =
            Optional.empty();

    @Option(names = "--availability", paramLabel = "STATE",
            description = "With --join: availability of the new node: active (default), pause or drain.")
    private String availability = "";

    /** Only for 'mure swarm leave', which knows that the node's agent has never started. */
    @Option(names = "--abandon-join", hidden = true, description = "Undoes an unfinished join, and exits.")
    private boolean abandonJoin;

    @Option(names = "--autolock",
            description = "With --init: managers must be unlocked after each start, with a key that is printed now and by"
                    + " 'mure swarm unlock-key'.")
    private boolean autolock;

    @Option(names = "--unlock-key-file", paramLabel = "FILE",
            description = "File that holds the unlock key (default: $MURE_UNLOCK_KEY; without either, waits for"
                    + " 'mure swarm unlock'). Don't store it on the disk that the lock protects.")
    private Optional<Path> unlockKeyFile =
            Optional.empty();

    @Option(names = "--election-timeout", paramLabel = "MILLIS",
            defaultValue = "" + RaftSettings.DEFAULT_ELECTION_TIMEOUT_MILLIS,
            description = "A manager starts an election if the leader is silent for at least this long. A leader whose"
                    + " process exits is replaced immediately (default: ${DEFAULT-VALUE}).")
    private int electionTimeoutMillis;

    @Option(names = "--snapshot-entries", paramLabel = "COUNT", defaultValue = "10000",
            description = "Number of log entries between snapshots; half as many are retained for managers that"
                    + " need to catch up (default: ${DEFAULT-VALUE}).")
    private int snapshotEntries;

    @Override
    public Integer call() throws Exception {
        Path directory = dataDir.orElseGet(DataDirectory::defaultPath);
        LastStart last = LastStart.read(directory);
        String nodeName = name.or(last::name).orElseGet(HostName::local);
        // Must be set before the first logger is created, because the log pattern includes it.
        System.setProperty("mure.node", nodeName);
        LastStart merged =
                mergeWithLastStart(last.withRaftAddress(RaftIdentity.addressIn(directory).flatMap(NodeAddress::parse)));
        ManagerOptions options = new ManagerOptions(
                directory,
                nodeName,
                merged.listen(),
                merged.advertise().isPresent() ? merged.advertise().get() : detectAddress(directory),
                merged.grpcPort().orElse(DEFAULT_GRPC_PORT),
                merged.raftPort().orElse(DEFAULT_RAFT_PORT),
                httpPort,
                certificateNames,
                socket,
                socketGroup,
                electionTimeoutMillis,
                snapshotEntries,
                standby,
                init,
                join,
                token(),
                autolock,
                unlockKey(),
                availability());
        options.validate();
        if (abandonJoin) {
            AbandonedJoin.undo(options, System.err);
            return 0;
        }
        return new ManagerProcess(options, merged).run();
    }

    private Node.Availability availability() throws UsageException {
        return switch (availability) {
            case "" -> Node.Availability.AVAILABILITY_UNSPECIFIED;
            case "active" -> Node.Availability.ACTIVE;
            case "pause" -> Node.Availability.PAUSE;
            case "drain" -> Node.Availability.DRAIN;
            default -> throw new UsageException("--availability " + availability + " must be active, pause or drain");
        };
    }

    /** Merges this command line's options with those of the last start, which serve as defaults. */
    private LastStart mergeWithLastStart(LastStart last) throws UsageException {
        Optional<String> host = AdvertisedAddress.parseHost("--advertise", advertise);
        boolean addressChanged = host.isPresent() && !host.equals(last.advertise());
        if (addressChanged) {
            AdvertisedAddress.requireResolvable(host.get());
        }
        return new LastStart(name.or(last::name), host.or(last::advertise),
                AdvertisedAddress.parseHost("--listen", listen)
                        .or(() -> addressChanged ? Optional.empty() : last.listen()),
                grpcPort.or(last::grpcPort), raftPort.or(last::raftPort));
    }

    private String detectAddress(Path directory) throws UsageException, IOException {
        if (init) {
            return AdvertisedAddress.fromLinks(NetworkLink.ofThisHost());
        }
        List<String> managers = new ArrayList<>(join);
        managers.addAll(new StandbyFile(directory).read().managers());
        return AdvertisedAddress.fromRouteTo(managers).orElse(AdvertisedAddress.LOOPBACK);
    }

    private Optional<UnlockKey> unlockKey() throws UsageException {
        try {
            return UnlockKeyOption.find(unlockKeyFile, System.getenv());
        } catch (IllegalArgumentException e) {
            throw new UsageException(Statuses.message(e));
        }
    }

    private Optional<JoinToken> token() throws UsageException {
        try {
            return JoinTokenOption.find(token, tokenFile, System.getenv());
        } catch (IllegalArgumentException e) {
            throw new UsageException(Statuses.message(e));
        }
    }
}
