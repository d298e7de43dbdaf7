package dev.mure.agent;

import dev.mure.node.DataDirectory;
import dev.mure.node.Deadline;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.JoinToken;
import dev.mure.trust.NodeRole;
import dev.mure.trust.UnknownKeyException;
import dev.mure.trust.grpc.EnrolmentRefusedException;
import dev.mure.trust.grpc.JoinRequest;
import dev.mure.trust.grpc.JoinResult;
import dev.mure.trust.grpc.RejoinRequest;
import java.io.IOException;
import java.nio.channels.Channel;
import java.nio.channels.FileLock;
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
record AgentEnrolment(DataDirectory directory, String nodeId, String nodeName, List<String> join, Optional<JoinToken> token) {

    private static final Logger log = LoggerFactory.getLogger(AgentEnrolment.class);

    /** Effectively unlimited: an agent waits for its managers indefinitely. */
    private static final Duration EVER = Duration.ofDays(3650);
    private static final Duration MANAGER_STARTS = Duration.ofSeconds(10);
    private static final Duration LOOK = Duration.ofMillis(100);

    /**
     * Blocks until the node has a certificate.
     *
     * @param managers the known managers as HOST:PORT; at least one
     * @throws EnrolmentRefusedException if the node cannot get a certificate
     */
    JoinResult enter(List<String> managers) throws EnrolmentRefusedException, IOException, InterruptedException {
        CredentialFile file = new CredentialFile(directory);
        Optional<Credentials> present = file.read();
        if (token.isPresent() && (present.isEmpty() || file.isOutdatedBy(token.get()))) {
            return byToken(token.get());
        }
        if (present.isEmpty()) {
            return new JoinResult(ofManager(file), 0, 0);
        }
        if (present.get().isGood(Instant.now())) {
            return new JoinResult(present.get(), 0, 0);
        }
        try {
            return new JoinResult(new RejoinRequest(directory, managers).untilAnswered(present.get()), 0, 0);
        } catch (UnknownKeyException e) {
            log.warn("The cluster does not know this node by its key: {}", e.getMessage());
            return byToken(token.orElseThrow(() -> new EnrolmentRefusedException(
                    "the certificate of this node is not good now, and it gets no other one: " + e.getMessage())));
        }
    }

    private JoinResult byToken(JoinToken shown) throws EnrolmentRefusedException, IOException, InterruptedException {
        return new JoinRequest(directory, nodeId, nodeName, Optional.of(NodeRole.WORKER), shown, join).join(EVER);
    }

    /** Waits for the credentials written by a manager that is starting on the same directory. */
    private Credentials ofManager(CredentialFile file)
            throws EnrolmentRefusedException, IOException, InterruptedException {
        log.info("No certificate and no token: waiting for a manager that is started on {}", directory.path());
        Deadline deadline = Deadline.in(MANAGER_STARTS);
        while (!deadline.isOver()) {
            Optional<Credentials> found = file.read();
            if (found.isPresent()) {
                return found.get();
            }
            Thread.sleep(LOOK);
        }
        throw new EnrolmentRefusedException("this node has no certificate yet and there is no join token: add --token"
                + " TOKEN; get it with 'mure swarm join-token worker' on a manager");
    }

    /**
     * Deletes the node's credentials and id after it has left, so that it joins as a new node next time. First waits
     * for the node's manager, if any, to exit.
     */
    void forget() throws IOException, InterruptedException {
        Deadline deadline = Deadline.in(MANAGER_STARTS);
        Optional<FileLock> alone = directory.lock("manager");
        while (alone.isEmpty() && !deadline.isOver()) {
            Thread.sleep(LOOK);
            alone = directory.lock("manager");
        }
        if (alone.isEmpty()) {
            log.warn("A manager still runs on {}: empty it before the node joins again", directory.path());
            return;
        }
        try (Channel _ = alone.get().acquiredBy()) {
            new CredentialFile(directory).delete();
            directory.forgetNodeId();
        }
    }
}
