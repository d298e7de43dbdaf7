package dev.mure.manager.lifecycle.recovery;

import dev.mure.manager.lifecycle.start.AdvertisedAddress;
import dev.mure.manager.lifecycle.start.StartupException;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.KeyFile;
import dev.mure.manager.replication.encryption.KeyRing;
import dev.mure.manager.replication.raft.RestoredMember;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.DataDirectory;
import dev.mure.node.Directories;
import dev.mure.node.NodeAddress;
import dev.mure.trust.CertificateAuthority;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.NodeIdentity;
import dev.mure.trust.NodeRole;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterTrust;
import java.io.IOException;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * Writes the data directory of the first manager of a restored cluster. All or nothing: a failure leaves no files
 * behind.
 */
public final class RestoredDirectory {

    private final Path path;
    private final String advertise;
    private final int raftPort;

    /**
     * Describes the new manager's directory and address.
     *
     * @param advertise the host at which other managers will reach it
     */
    public RestoredDirectory(Path path, String advertise, int raftPort) {
        this.path = path;
        this.advertise = advertise;
        this.raftPort = raftPort;
    }

    /**
     * Checks that the directory is empty or absent.
     *
     * @throws StartupException if it is not
     */
    public void requireEmpty() throws StartupException, IOException {
        if (Files.exists(path) && !Files.isDirectory(path)) {
            throw new StartupException(path + " is not a directory");
        }
        if (!Directories.list(path).isEmpty()) {
            throw new StartupException(path + " is not empty: specify an empty directory with --data-dir");
        }
    }

    /**
     * Writes a manager's data directory from a backup's state.
     *
     * @return the manager's node id
     * @throws StartupException if the state has no CA to sign with, or another process has locked the directory
     */
    public String write(ClusterState saved, String nodeName, RandomGenerator random, Instant now, Duration timeout)
            throws StartupException, RaftStartException, IOException {
        CertificateAuthority authority = parseCa(saved);
        boolean createsDirectory = !Files.exists(path, LinkOption.NOFOLLOW_LINKS);
        try {
            return write(saved, authority, nodeName, random, now, timeout);
        } catch (StartupException | RaftStartException | IOException | RuntimeException e) {
            for (Path created : createsDirectory ? List.of(path) : Directories.list(path)) {
                Directories.deleteTree(created);
            }
            throw e;
        }
    }

    private String write(ClusterState saved, CertificateAuthority authority, String nodeName, RandomGenerator random,
            Instant now, Duration timeout) throws StartupException, RaftStartException, IOException {
        DataDirectory directory = DataDirectory.open(path);
        Optional<FileLock> lock = directory.lock("manager");
        if (lock.isEmpty()) {
            throw new StartupException("another process is using " + path);
        }
        try (FileLock _ = lock.get()) {
            String clusterId = saved.cluster().map(Cluster::getId).orElseThrow();
            String nodeId = directory.nodeId(random);
            Credentials founder = Credentials.ofFirstManager(authority,
                    new NodeIdentity(nodeId, NodeRole.MANAGER, clusterId), random, now);
            new CredentialFile(directory).write(founder);
            RaftSettings settings = RaftSettings.of(directory.path(), AdvertisedAddress.bindHost(advertise), raftPort,
                    new NodeAddress(advertise, raftPort).toString());
            ClusterState state = RestoredCluster.of(saved, founder, nodeName, now, timeout);
            int dataKeyId = state.cluster().orElseThrow().getEncryption().getDataKeyId();
            DataKeys keys = new KeyFile(directory, random).create(KeyRing.generate(clusterId, dataKeyId, random));
            var _ = RestoredMember.write(settings, keys, clusterId, nodeId, state);
            directory.restoreOwnership();
            return nodeId;
        }
    }

    private static CertificateAuthority parseCa(ClusterState saved) throws StartupException {
        ClusterTrust trust = saved.cluster().map(Cluster::getTrust).orElse(ClusterTrust.getDefaultInstance());
        try {
            return CertificateAuthority.parse(trust.getRootCertificate().toByteArray(),
                    trust.getRootKey().toByteArray());
        } catch (GeneralSecurityException e) {
            throw new StartupException("the backup does not contain a certificate authority: " + e.getMessage());
        }
    }
}
