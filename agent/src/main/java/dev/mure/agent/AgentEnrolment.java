package dev.mure.agent;

import dev.mure.node.DataDirectory;
import dev.mure.node.Deadline;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.JoinToken;
import dev.mure.trust.NodeRole;
import dev.mure.trust.enrolment.UnknownKeyException;
import dev.mure.trust.grpc.EnrolmentRejectedException;
import dev.mure.trust.grpc.JoinRequest;
import dev.mure.trust.grpc.JoinResult;
import dev.mure.trust.grpc.RejoinRequest;
import java.io.IOException;
import java.nio.channels.Channel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Obtains the agent's credentials. Tries, in order: the certificate in the data directory, the key of an expired
 * certificate, a join token, and a manager that is starting on the same directory.
 */
record AgentEnrolment(DataDirectory directory, String nodeId, String nodeName, List<String> joinAddresses,
        Optional<JoinToken> token) {

    private static final Logger log = LoggerFactory.getLogger(AgentEnrolment.class);

    /** Effectively unlimited: an agent waits for its managers indefinitely. */
    private static final Duration JOIN_TIMEOUT = Duration.ofDays(3650);
    private static final Duration LOCAL_MANAGER_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /**
     * Blocks until the node has a certificate.
     *
     * @param managers the known managers as HOST:PORT; at least one
     * @throws EnrolmentRejectedException if the node cannot get a certificate
     */
    JoinResult enrol(List<String> managers) throws EnrolmentRejectedException, IOException, InterruptedException {
        CredentialFile file = new CredentialFile(directory);
        Optional<Credentials> existing = file.read();
        if (token.isPresent() && (existing.isEmpty() || file.isOutdatedBy(token.get()))) {
            return joinWithToken(token.get());
        }
        if (existing.isEmpty()) {
            return new JoinResult(awaitManagerCredentials(file), 0, 0);
        }
        if (existing.get().isValidAt(Instant.now())) {
            return new JoinResult(existing.get(), 0, 0);
        }
        try {
            return new JoinResult(new RejoinRequest(directory, managers).rejoin(existing.get()), 0, 0);
        } catch (UnknownKeyException e) {
            log.warn("The cluster does not recognize this node's key: {}", e.getMessage());
            return joinWithToken(token.orElseThrow(() -> new EnrolmentRejectedException(
                    "the certificate of this node is not valid, and could not be renewed: " + e.getMessage())));
        }
    }

    private JoinResult joinWithToken(JoinToken joinToken)
            throws EnrolmentRejectedException, IOException, InterruptedException {
        return new JoinRequest(directory, nodeId, nodeName, Optional.of(NodeRole.WORKER), joinToken, joinAddresses)
                .join(JOIN_TIMEOUT);
    }

    /** Waits for the credentials written by a manager that is starting on the same directory. */
    private Credentials awaitManagerCredentials(CredentialFile file)
            throws EnrolmentRejectedException, IOException, InterruptedException {
        log.info("No certificate and no token: waiting for a manager to start on {}", directory.path());
        Deadline deadline = Deadline.after(LOCAL_MANAGER_TIMEOUT);
        while (!deadline.isExpired()) {
            Optional<Credentials> credentials = file.read();
            if (credentials.isPresent()) {
                return credentials.get();
            }
            Thread.sleep(POLL_INTERVAL);
        }
        throw new EnrolmentRejectedException("this node has no certificate yet and there is no join token: add --token"
                + " TOKEN; get it with 'mure swarm join-token worker' on a manager");
    }

    /**
     * Deletes the node's credentials, id and stored options after it has left, so that it joins as a new node next
     * time. First waits for the node's manager, if any, to exit.
     */
    void deleteIdentity() throws IOException, InterruptedException {
        Deadline deadline = Deadline.after(LOCAL_MANAGER_TIMEOUT);
        Optional<FileLock> managerLock = directory.lock("manager");
        while (managerLock.isEmpty() && !deadline.isExpired()) {
            Thread.sleep(POLL_INTERVAL);
            managerLock = directory.lock("manager");
        }
        if (managerLock.isEmpty()) {
            log.warn("A manager still runs on {}: empty it before the node joins again", directory.path());
            return;
        }
        try (Channel _ = managerLock.get().acquiredBy()) {
            new CredentialFile(directory).delete();
            directory.deleteNodeId();
            Files.deleteIfExists(directory.resolve(DataDirectory.LAST_START));
        }
    }
}
