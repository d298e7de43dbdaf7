package dev.mure.manager.lifecycle.join;

import com.google.protobuf.ByteString;
import dev.mure.features.FeatureLevel;
import dev.mure.features.ProtoTime;
import dev.mure.manager.lifecycle.start.StartupException;
import dev.mure.manager.planning.node.NodeGrace;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.KeyFile;
import dev.mure.manager.replication.encryption.KeyRing;
import dev.mure.manager.replication.encryption.SecretFileCipher;
import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.history.History;
import dev.mure.node.DataDirectory;
import dev.mure.trust.AuthorityFile;
import dev.mure.trust.CertificateAuthority;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.JoinToken;
import dev.mure.trust.NodeIdentity;
import dev.mure.trust.NodeRole;
import dev.mure.trust.SecretCipher;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterEncryption;
import dev.mure.v1.ClusterTrust;
import dev.mure.v1.EnrolNode;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeEnrolment;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * Bootstraps a new cluster. The CA and the first manager's certificate are written to that manager's data directory
 * before anything else. The initial state objects are committed as soon as the manager leads, and then the CA file is
 * deleted.
 */
public final class NewCluster {

    /** Docker's default. */
    private static final int TASK_HISTORY_LIMIT = 5;

    private static final int HEARTBEAT_PERIOD_SECONDS = 1;

    private static final int FIRST_DATA_KEY_ID = 1;

    private final DataDirectory directory;
    private final CredentialFile credentialFile;
    private final String nodeName;
    private final boolean autolock;
    private final RandomGenerator random;

    /**
     * Prepares to create a cluster in the given directory.
     *
     * @param autolock true if managers must be unlocked after every start
     */
    public NewCluster(DataDirectory directory, String nodeName, boolean autolock, RandomGenerator random) {
        this.directory = directory;
        credentialFile = new CredentialFile(directory);
        this.nodeName = nodeName;
        this.autolock = autolock;
        this.random = random;
    }

    /**
     * Creates the first data key, the CA and the first manager's certificate. Leftovers of an earlier attempt are
     * replaced, because nothing depends on them yet.
     *
     * @throws StartupException if the node already belongs to a cluster
     */
    public ManagerEnrolment.Enrolled bootstrap(String clusterId, String nodeId, Instant now)
            throws IOException, StartupException {
        Optional<Credentials> existing = credentialFile.read();
        if (existing.isPresent() && !new AuthorityFile(directory, SecretCipher.NONE).exists()) {
            throw new StartupException("this node belongs to cluster " + existing.get().identity().clusterId()
                    + " already (" + credentialFile.path() + "): use another --data-dir for a new cluster");
        }
        DataKeys keys = new KeyFile(directory, random).create(KeyRing.generate(clusterId, FIRST_DATA_KEY_ID, random));
        CertificateAuthority authority = CertificateAuthority.create(clusterId, random, now);
        new AuthorityFile(directory, new SecretFileCipher(keys)).write(authority);
        Credentials credentials = Credentials.ofFirstManager(authority,
                new NodeIdentity(nodeId, NodeRole.MANAGER, clusterId), credentialFile.hosts(), random, now);
        credentialFile.write(credentials);
        return new ManagerEnrolment.Enrolled(credentials, keys);
    }

    /**
     * Commits the initial state objects unless they exist. Must be called on the leader.
     *
     * @param keys this manager's data keys
     */
    public void completeBootstrap(DataKeys keys, Decisions decisions, Duration timeout)
            throws IOException, RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        AuthorityFile authorityFile = new AuthorityFile(directory, new SecretFileCipher(keys));
        Optional<CertificateAuthority> authority = authorityFile.read();
        if (authority.isEmpty()) {
            return;
        }
        Credentials founder = credentialFile.read()
                .orElseThrow(() -> new IOException(credentialFile.path() + " is missing: restore it"));
        decisions.commit(initializeIfAbsent(authority.get(), founder, keys.ring().newestId()), timeout);
        authorityFile.delete();
    }

    private Decision<Boolean> initializeIfAbsent(CertificateAuthority authority, Credentials founder, int dataKeyId) {
        Cluster cluster =
                settings(authority, founder.identity().clusterId()).setEncryption(encryption(dataKeyId)).build();
        Mutation enrolment = Mutation.newBuilder()
                .setEnrolNode(EnrolNode.newBuilder()
                        .setNodeId(founder.identity().nodeId())
                        .setName(nodeName)
                        .setEnrolment(NodeEnrolment.newBuilder()
                                .setRole(CertificateRole.CERTIFICATE_ROLE_MANAGER)
                                .setKeyDigest(ByteString.copyFrom(founder.keyDigest()))))
                .build();
        long leadershipId = random.nextLong();
        return (pending, now) -> {
            if (pending.cluster().isPresent()) {
                return DecisionResult.unchanged(false);
            }
            // The first leader had no cluster in which to record its leadership.
            Mutation creation = Mutation.newBuilder()
                    .setPutCluster(History.withLeadership(cluster, leadershipId, pending.index() + 1))
                    .build();
            return new DecisionResult<>(List.of(creation, enrolment), Optional.empty(), true);
        };
    }

    private ClusterEncryption.Builder encryption(int dataKeyId) {
        ClusterEncryption.Builder encryption = ClusterEncryption.newBuilder()
                .setDataKeyId(dataKeyId)
                .setSettledDataKeyId(dataKeyId);
        return autolock
                ? encryption.setUnlockKey(ByteString.copyFrom(UnlockKey.generate(random).encoded()))
                : encryption;
    }

    private Cluster.Builder settings(CertificateAuthority authority, String clusterId) {
        return Cluster.newBuilder()
                .setId(clusterId)
                .setEpoch(1)
                .setFeatureLevel(FeatureLevel.MINIMUM)
                .setTaskHistoryLimit(TASK_HISTORY_LIMIT)
                .setHeartbeatPeriod(com.google.protobuf.Duration.newBuilder().setSeconds(HEARTBEAT_PERIOD_SECONDS))
                .setNodeGrace(ProtoTime.toProto(NodeGrace.DEFAULT))
                .setTrust(ClusterTrust.newBuilder()
                        .setRootCertificate(ByteString.copyFrom(authority.root().encoded()))
                        .setRootKey(ByteString.copyFrom(authority.encodedKey()))
                        .setWorkerSecret(JoinToken.newSecret(random))
                        .setManagerSecret(JoinToken.newSecret(random)));
    }
}
