package dev.mure.manager.lifecycle.join;

import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.http.HttpApiServer;
import dev.mure.manager.lifecycle.start.CloneCheck;
import dev.mure.manager.lifecycle.start.ManagerOptions;
import dev.mure.manager.lifecycle.start.StartupException;
import dev.mure.manager.lifecycle.unlock.StoredKeys;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.node.DataDirectory;
import dev.mure.node.RandomId;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.JoinToken;
import dev.mure.trust.NodeIdentity;
import dev.mure.trust.NodeRole;
import dev.mure.trust.grpc.EnrolmentRejectedException;
import dev.mure.trust.grpc.JoinRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Obtains a manager's credentials and data keys: from its data directory, by creating a cluster, or with a join token.
 */
public final class ManagerEnrolment {

    /** The credentials and data keys that a manager needs to run. */
    public record Enrolled(Credentials credentials, DataKeys keys) {}

    private static final Logger log = LoggerFactory.getLogger(ManagerEnrolment.class);

    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(60);
    /**
     * Short, because this manager may be able to continue without a new certificate, and all other managers may have
     * been down just as long.
     */
    private static final Duration REISSUE_TIMEOUT = Duration.ofSeconds(2);

    private final ManagerOptions options;
    private final DataDirectory directory;
    private final String nodeId;
    private final SecureRandom random;

    /** Creates the enrolment of the node that owns the directory. */
    public ManagerEnrolment(ManagerOptions options, DataDirectory directory, String nodeId, SecureRandom random) {
        this.options = options;
        this.directory = directory;
        this.nodeId = nodeId;
        this.random = random;
    }

    /**
     * Blocks until both the credentials and the data keys are available.
     *
     * @param existing this manager's Raft identity, if it already belongs to a cluster
     * @param promoted the credentials of a node that was just promoted
    * @param unlockKey unlocks the data keys of an existing manager
     */
    public Enrolled enrol(Optional<RaftIdentity> existing, Optional<Credentials> promoted,
            Optional<UnlockKey> unlockKey) throws StartupException, IOException, InterruptedException {
        if (promoted.isPresent()) {
            return withKeys(promoted.get());
        }
        return existing.isPresent() ? resume(existing.get(), unlockKey) : createOrJoin();
    }

    /** Loads the credentials and keys of a manager that already belongs to a cluster. */
    private Enrolled resume(RaftIdentity identity, Optional<UnlockKey> unlockKey)
            throws StartupException, IOException, InterruptedException {
        DataKeys keys = new StoredKeys(directory, random)
                .await(identity.clusterId(), unlockKey,
                        new HttpApiServer.Socket(options.socketPath(), options.socketGroup()));
        return new Enrolled(loadCredentials(), keys);
    }

    /**
     * Returns the stored credentials, or obtains new ones with the join token if they are no longer accepted. An
     * expired certificate may still work: the other managers' certificates may have expired too, and they recognize
     * this manager by its key.
     */
    private Credentials loadCredentials() throws StartupException, IOException, InterruptedException {
        Credentials stored = requireSameNode(ManagerCertificate.require(directory));
        CloneCheck.requireAbsent(options, stored);
        Optional<JoinToken> token = options.token().filter(_ -> !options.join().isEmpty());
        if (token.isPresent() && new CredentialFile(directory).isOutdatedBy(token.get())) {
            return join(token.get(), JOIN_TIMEOUT);
        }
        if (token.isPresent() && !stored.isValidAt(Instant.now())) {
            try {
                return join(token.get(), REISSUE_TIMEOUT);
            } catch (StartupException e) {
                log.info("Failed to obtain a new certificate with the join token: {}", Statuses.message(e));
            }
        }
        return stored;
    }

    /** A node that lost its id file was given a new id, and the other managers would see it as a different node. */
    private Credentials requireSameNode(Credentials credentials) throws StartupException {
        String certificateNodeId = credentials.identity().nodeId();
        if (!certificateNodeId.equals(nodeId)) {
            throw new StartupException(directory.resolve("node") + " says that this is node " + nodeId
                    + ", but its certificate is that of " + certificateNodeId + ": write id=" + certificateNodeId
                    + " into that file, or empty " + directory.path() + " and join as a new manager");
        }
        return credentials;
    }

    /** Creates a cluster or joins one. */
    private Enrolled createOrJoin() throws StartupException, IOException, InterruptedException {
        if (options.init()) {
            return new NewCluster(directory, options.name(), options.autolock(), random)
                    .bootstrap(RandomId.next(random), nodeId, Instant.now());
        }
        return withKeys(obtainJoinCredentials());
    }

    /** Opens the data keys left by an earlier attempt; the leader supplies the missing ones. */
    private Enrolled withKeys(Credentials credentials) throws StartupException, IOException {
        return new Enrolled(credentials, new StoredKeys(directory, random)
                .open(credentials.identity().clusterId(), options.unlockKey()));
    }

    private Credentials obtainJoinCredentials() throws StartupException, IOException, InterruptedException {
        if (options.join().isEmpty()) {
            throw new CredentialFile(directory).read()
                    .map(worker -> workerDirectoryError(directory.path(), worker.identity()))
                    .orElseGet(() -> noClusterError(directory.path()));
        }
        Optional<JoinToken> token = options.token();
        if (token.isPresent()) {
            return join(token.get(), JOIN_TIMEOUT);
        }
        return ManagerCertificate.find(directory)
                .orElseThrow(() -> new StartupException("joining needs a token: add --token TOKEN; get it with"
                        + " 'mure swarm join-token manager' on a manager of the cluster"));
    }

    public static StartupException noClusterError(Path directory) {
        return new StartupException(
                directory + " belongs to no cluster yet: add --init to create one, or --join HOST:PORT and --token"
                        + " TOKEN to join one");
    }

    private static StartupException workerDirectoryError(Path directory, NodeIdentity worker) {
        return new StartupException(
                directory + " belongs to a worker of cluster " + worker.clusterId() + ": run 'mure node"
                        + " promote " + worker.nodeId()
                        + "' on a manager, and add --join HOST:PORT here with that manager's address");
    }

    private Credentials join(JoinToken token, Duration timeout)
            throws StartupException, IOException, InterruptedException {
        try {
            return new JoinRequest(directory, nodeId, options.name(), Optional.of(NodeRole.MANAGER), token,
                    options.join(), options.availability())
                    .join(timeout).credentials();
        } catch (EnrolmentRejectedException e) {
            throw new StartupException(Statuses.message(e));
        }
    }

}
