package dev.mure.trust.grpc;

import dev.mure.node.DataDirectory;
import dev.mure.node.Deadline;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.NodeTls;
import dev.mure.trust.enrolment.CertificateEnroller;
import dev.mure.trust.enrolment.UnknownKeyException;
import io.grpc.ManagedChannel;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.channels.Channel;
import java.nio.channels.FileLock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rejoins a node whose certificate is not currently valid, because the node was offline for too long or a clock was
 * wrong. Also completes if the clock is corrected, or if another process of the node obtains a new certificate.
 *
 * @param managers HOST:PORT addresses; at least one
 */
public record RejoinRequest(DataDirectory directory, List<String> managers) {

    private static final Logger log = LoggerFactory.getLogger(RejoinRequest.class);

    private static final Duration RETRY_DELAY = Duration.ofMillis(500);
    private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);

    public RejoinRequest {
        managers = List.copyOf(managers);
    }

    /**
     * Retries without a timeout until the node is admitted.
     *
     * @param stored the credentials in the data directory
     * @throws UnknownKeyException if the cluster has not recorded the node's key
     */
    public Credentials rejoin(Credentials stored) throws UnknownKeyException, InterruptedException {
        log.info("The certificate is valid from {}, but the time is {}; requesting a new one for the same key",
                stored.formatValidity(), Instant.now());
        SslContext tls = GrpcTls.anonymousClient(new NodeTls(stored));
        Deadline nextWarning = Deadline.after(Duration.ZERO);
        while (true) {
            StringJoiner failures = new StringJoiner("; ");
            for (String manager : managers) {
                try {
                    Optional<Credentials> valid = tryReissue(manager, tls);
                    if (valid.isPresent()) {
                        return valid.get();
                    }
                } catch (UnknownKeyException e) {
                    throw e;
                } catch (IOException e) {
                    failures.add(manager + ": " + e.getMessage());
                }
            }
            if (failures.length() > 0 && nextWarning.isExpired()) {
                log.warn("No certificate yet: {}", failures);
                nextWarning = Deadline.after(WARNING_INTERVAL);
            }
            Thread.sleep(RETRY_DELAY);
        }
    }

    /** Returns valid credentials; empty if another process of the node holds the certificate lock. */
    private Optional<Credentials> tryReissue(String manager, SslContext tls) throws IOException, InterruptedException {
        Optional<FileLock> lock = directory.lock("certificates");
        if (lock.isEmpty()) {
            return Optional.empty();
        }
        ManagedChannel channel = ManagerConnection.channelBuilder(manager, tls).build();
        try (Channel _ = lock.get().acquiredBy()) {
            CredentialFile file = new CredentialFile(directory);
            Credentials stored =
                    file.read().orElseThrow(() -> new UnknownKeyException(file.path() + " no longer exists"));
            return Optional.of(stored.isValidAt(Instant.now())
                    ? stored
                    : new CertificateEnroller(file).reissue(stored,
                            request -> ReissueCall.send(channel, stored.identity().nodeId(), request)));
        } finally {
            channel.shutdownNow();
        }
    }
}
