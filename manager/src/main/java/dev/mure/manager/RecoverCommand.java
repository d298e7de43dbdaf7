package dev.mure.manager;

import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.lifecycle.join.ManagerCertificate;
import dev.mure.manager.lifecycle.start.AdvertisedAddress;
import dev.mure.manager.lifecycle.start.LastStart;
import dev.mure.manager.lifecycle.start.StartupException;
import dev.mure.manager.lifecycle.start.UsageException;
import dev.mure.manager.lifecycle.unlock.StoredKeys;
import dev.mure.manager.lifecycle.unlock.UnlockKeyOption;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.manager.replication.raft.ForcedRecovery;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.workarounds.PeerTls;
import dev.mure.node.DataDirectory;
import dev.mure.node.NodeAddress;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code mure manager recover}: shows the Raft state in a manager's data directory, and optionally forces a new cluster
 * from it.
 */
@Command(name = "recover", mixinStandardHelpOptions = true, sortOptions = false, usageHelpAutoWidth = true,
        description = {"Shows how much of the Raft log this manager has, and recovers a single-manager cluster from"
                + " it.",
            "",
            "For a cluster that has permanently lost more than half of its managers. Stop the manager first."},
        footer = {"",
            "Run this on every remaining manager, and choose the one with the highest term, then the highest index:"
                    + " changes that it lacks are lost. Services, tasks and agents are kept. The other"
                    + " managers must not be started again with their old directories."})
final class RecoverCommand implements Callable<Integer> {

    private final PrintStream out;

    @Option(names = "--data-dir", paramLabel = "DIR",
            description = "Data directory of the manager (default: as for 'mure manager').")
    private Optional<Path> dataDir = Optional.empty();

    @Option(names = "--advertise", paramLabel = "HOST",
            description = "With --force-new-cluster: new address at which other nodes reach the manager (default:"
                    + " unchanged).")
    private Optional<String> advertise = Optional.empty();

    @Option(names = "--raft-port", paramLabel = "PORT",
            description = "With --force-new-cluster: new Raft port of the manager (default: unchanged).")
    private Optional<Integer> raftPort = Optional.empty();

    @Option(names = "--unlock-key-file", paramLabel = "FILE",
            description = "File that holds the unlock key, if the manager is locked (default: $MURE_UNLOCK_KEY).")
    private Optional<Path> unlockKeyFile = Optional.empty();

    @Option(names = "--force-new-cluster", description = "Makes this manager the only one.")
    private boolean forceNewCluster;

    RecoverCommand(PrintStream out) {
        this.out = out;
    }

    @Override
    public Integer call()
            throws StartupException, UsageException, RaftStartException, IOException, InterruptedException {
        Optional<String> host = AdvertisedAddress.parseHost("--advertise", advertise);
        if (host.isPresent()) {
            AdvertisedAddress.requireResolvable(host.get());
        }
        Path path = dataDir.orElseGet(DataDirectory::defaultPath);
        if (!Files.isDirectory(path)) {
            throw new StartupException(path + " does not exist: specify the manager's directory with --data-dir");
        }
        DataDirectory directory = DataDirectory.open(path);
        Optional<FileLock> lock = directory.lock("manager");
        if (lock.isEmpty()) {
            throw new StartupException("a manager is running on " + directory.path() + ": stop it first");
        }
        try (FileLock _ = lock.get()) {
            return recover(directory, host);
        } finally {
            // Inspecting the log opens it, which also writes files.
            directory.restoreOwnership();
        }
    }

    private int recover(DataDirectory directory, Optional<String> host)
            throws StartupException, RaftStartException, IOException, InterruptedException {
        NodeAddress oldAddress = RaftIdentity.addressIn(directory.path()).flatMap(NodeAddress::parse)
                .orElse(new NodeAddress(AdvertisedAddress.LOOPBACK, ManagerCommand.DEFAULT_RAFT_PORT));
        RaftSettings settings = settings(directory, oldAddress);
        RaftIdentity identity = RaftIdentity.load(settings)
                .orElseThrow(() -> new StartupException(
                        directory.path() + " belongs to no cluster: there is nothing to recover"));
        DataKeys keys = new StoredKeys(directory, new SecureRandom()).open(identity.clusterId(), unlockKey());
        NodeTls tls = new NodeTls(ManagerCertificate.require(directory));
        PeerTls peers =
                new PeerTls(tls.keyManager(), tls.trustManager(Set.of(NodeRole.MANAGER)), certificate -> false);
        if (forceNewCluster) {
            NodeAddress newAddress =
                    new NodeAddress(host.orElse(oldAddress.host()), raftPort.orElse(oldAddress.port()));
            printSummary(ForcedRecovery.forceNewCluster(settings, settings(directory, newAddress), peers, keys));
            out.println("This manager is the only one. Start it as usual, and join new ones.");
            if (!newAddress.host().equals(oldAddress.host())) {
                out.println("Restart the agents on other machines once with --join "
                        + new NodeAddress(newAddress.host(), LastStart.read(directory.path()).grpcPort()
                                .orElse(ManagerCommand.DEFAULT_GRPC_PORT))
                        + ": their tasks keep running, and they have five minutes to reconnect.");
            }
        } else {
            printSummary(ForcedRecovery.inspect(settings, peers, keys));
            out.println("Nothing was changed. --force-new-cluster makes this manager the only one.");
        }
        return 0;
    }

    private static RaftSettings settings(DataDirectory directory, NodeAddress address) {
        return RaftSettings.of(directory.path(), AdvertisedAddress.bindHost(address.host()), address.port(),
                address.toString());
    }

    private Optional<UnlockKey> unlockKey() throws StartupException {
        try {
            return UnlockKeyOption.find(unlockKeyFile, System.getenv());
        } catch (IllegalArgumentException e) {
            throw new StartupException(Statuses.message(e));
        }
    }

    private void printSummary(ForcedRecovery.Survivor survivor) {
        out.println("Cluster:    " + survivor.identity().clusterId());
        out.println("Manager:    " + survivor.identity().peerId());
        out.println("Last entry: term " + survivor.lastTerm() + ", index " + survivor.lastIndex());
        out.println("Managers:   " + survivor.voters().stream()
                .map(voter -> voter.peerId() + " (" + voter.address() + ")")
                .collect(Collectors.joining(", ")));
    }
}
